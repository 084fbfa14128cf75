/* A node is ready when a read would be answered, and soon. */
#include "unit/node/node_fixture.h"

#include <string.h>

#include "support/run.h"

static struct node_view view;

/* The leader's word on what it has committed. */
static void hear_commit(raft_index committed)
{
    node_lag_heard(fixture.node, committed);
    node_status_turn(fixture.node);
}

static bool is_ready(void)
{
    fixture.node->context.view.leader_contact_ms = fixture.now_ms;
    node_status_changed(fixture.node);
    node_status_turn(fixture.node);
    node_view_copy(fixture.node, &view);
    return view.is_ready;
}

/* Leads, and is in the catalog: all that a node needs to be ready. */
static void set_up(void)
{
    fixture_open();
    fixture_lead();
    fixture_apply();
    fixture.node->context.standing = STANDING_MEMBER;
    fixture.node->status.numbers.is_listed = true;
    ck_assert(is_ready());
}

START_TEST(node_is_not_ready_before_it_has_applied_what_is_committed)
{
    fixture.node->status.numbers.has_caught_up = false;
    fixture.node->status.log_end_at_start = fixture.node->context.view.last.index;
    fixture.node->context.last_applied--;
    ck_assert(!is_ready());
    ck_assert_ptr_nonnull(strstr(view.not_ready_reason, "not applied"));
    fixture.node->context.last_applied++;
    ck_assert(is_ready());
}
END_TEST

START_TEST(node_that_lags_longer_than_a_read_may_take_is_not_ready)
{
    const uint32_t bound_ms = 2 * fixture.options.election_timeout_ms;

    hear_commit(fixture.node->context.last_applied + 1);
    ck_assert(is_ready());
    fixture.now_ms += bound_ms;
    fixture.node->context.now_ms = fixture.now_ms;
    ck_assert(is_ready());
    fixture.now_ms++;
    ck_assert(!is_ready());
    ck_assert_ptr_nonnull(strstr(view.not_ready_reason, "lags"));
}
END_TEST

/* Behind all the time, and never for long: that is what a follower under load is like. */
START_TEST(node_that_is_always_a_little_behind_is_ready)
{
    for (int i = 0; i < 100; i++) {
        hear_commit(fixture.node->context.last_applied + 2);
        fixture.now_ms += fixture.options.election_timeout_ms;
        fixture.node->context.now_ms = fixture.now_ms;
        ck_assert(is_ready());
        fixture.node->context.last_applied += 2;
        hear_commit(fixture.node->context.last_applied + 2);
    }
}
END_TEST

START_TEST(node_is_not_ready_before_the_catalog_has_it)
{
    const struct sm_command set = {
        .type = SM_COMMAND_NODE_SET,
        .node = {.term = 1,
                 .name = {.data = (const uint8_t *)"n1", .size = 2},
                 .id = fixture.node->context.id,
                 .status = SM_CHECK_PASSING},
    };
    const struct sm_place place = {.term = 1, .index = fixture.node->context.last_applied + 1};
    struct sm_result result;
    struct rk_buf command;

    fixture.node->status.numbers.is_listed = false;
    ck_assert(!is_ready());
    ck_assert_ptr_nonnull(strstr(view.not_ready_reason, "catalog"));
    rk_buf_init(&command, 4096);
    sm_command_encode(&set, &command);
    sm_result_init(&result);
    ck_assert_int_eq(sm_apply(fixture.node->sm, &place, rk_buf_bytes(&command), &result), RK_OK);
    sm_result_done(&result);
    rk_buf_done(&command);
    ck_assert(is_ready());
}
END_TEST

/* Where a member is too old to read what the leader would write, nobody is written down. */
START_TEST(catalog_that_never_has_the_node_does_not_keep_it_back_for_ever)
{
    fixture.node->status.numbers.is_listed = false;
    ck_assert(!is_ready());
    fixture.node->context.now_ms += 10 * (uint64_t)fixture.options.election_timeout_ms;
    ck_assert(is_ready());
}
END_TEST

TEST_SUITE(node_lag)
{
    tcase_add_checked_fixture(tcase, set_up, fixture_close);
    tcase_add_test(tcase, node_is_not_ready_before_it_has_applied_what_is_committed);
    tcase_add_test(tcase, node_that_lags_longer_than_a_read_may_take_is_not_ready);
    tcase_add_test(tcase, node_that_is_always_a_little_behind_is_ready);
    tcase_add_test(tcase, node_is_not_ready_before_the_catalog_has_it);
    tcase_add_test(tcase, catalog_that_never_has_the_node_does_not_keep_it_back_for_ever);
}
