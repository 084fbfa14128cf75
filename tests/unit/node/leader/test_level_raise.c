/* When the leader raises the cluster's feature level, and what it admits until then. */
#include "base/feature_levels.h"
#include "unit/node/propose/leader_fixture.h"

static const struct sm_command deletion = {.type = SM_COMMAND_KV_DELETE_PREFIX};

/* Returns the cluster's level afterwards. */
static uint32_t settle(void)
{
    level_raise_turn(&fixture.node->level_raise);
    commit();
    return sm_feature_level(context->sm);
}

START_TEST(lowest_level_does_not_wait_for_an_absent_member)
{
    fixture_set_level((uint32_t)_i);
    ck_assert_int_eq(add_command(&deletion), RK_NOT_LEADER);
    ck_assert(!context_may_propose(context, (struct raft_entry_id){.index = 0}));
    ck_assert_uint_eq(settle(), RK_FEATURE_LEVEL_MIN);
    ck_assert_int_eq(add_command(&deletion), RK_OK);
    ck_assert(context_may_propose(context, (struct raft_entry_id){.index = 0}));
    commit();
}
END_TEST

/* n3 has reported the highest level, but does not respond at first. */
START_TEST(highest_level_follows_when_all_members_respond)
{
    fixture_set_level(RK_FEATURE_LEVEL_MIN);
    ck_assert_uint_eq(settle(), RK_FEATURE_LEVEL_MIN);
    acknowledge("n3");
    ck_assert_uint_eq(settle(), RK_FEATURE_LEVEL_MAX);
}
END_TEST

enum { BY_LEADER, BY_FIRST_PEER, BY_LAST_PEER, BY_LEARNER, HOLDERS_COUNT };

START_TEST(one_member_holds_the_way_back_open)
{
    fixture_set_level(2);
    acknowledge("n3");
    if (_i == BY_LEADER) {
        fixture.options.feature_level_max = RK_FEATURE_LEVEL_MIN;
    } else {
        fixture_peer(_i == BY_FIRST_PEER ? "n2" : "n3")->feature_level = RK_FEATURE_LEVEL_MIN;
    }
    if (_i == BY_LEARNER) {
        const struct member *n3 = membership_by_name(&context->membership, "n3");
        struct member *learner = &context->membership.members[n3 - context->membership.members];
        learner->is_voter = false;
        learner->is_learner = true;
    }
    ck_assert_uint_eq(settle(), RK_FEATURE_LEVEL_MIN);
    const raft_index last = context->view.last.index;
    ck_assert_uint_eq(settle(), RK_FEATURE_LEVEL_MIN);
    ck_assert_uint_eq(context->view.last.index, last);
}
END_TEST

START_TEST(raise_is_proposed_once)
{
    const raft_index before = context->view.last.index;

    fixture_set_level(2);
    acknowledge("n3");
    level_raise_turn(&fixture.node->level_raise);
    ck_assert_uint_eq(settle(), RK_FEATURE_LEVEL_MAX);
    ck_assert_uint_eq(settle(), RK_FEATURE_LEVEL_MAX);
    ck_assert_uint_eq(context->view.last.index, before + 1);
}
END_TEST

START_TEST(rejected_raise_is_proposed_again)
{
    fixture_set_level(2);
    fixture.node->log.jobs_count += NODE_DISK_JOBS_MAX;
    level_raise_turn(&fixture.node->level_raise);
    fixture.node->log.jobs_count -= NODE_DISK_JOBS_MAX;
    commit();
    ck_assert_uint_eq(sm_feature_level(context->sm), 2);
    ck_assert_uint_eq(settle(), RK_FEATURE_LEVEL_MIN);
}
END_TEST

START_TEST(forwarded_raise_is_refused)
{
    struct rk_buf frame = command_frame(
        &(struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL, .feature_level.level = 99});
    struct http_exchange exchange;
    struct rk_buf body;

    fixture_forward(&exchange, &frame, 1, &body);
    ck_assert_int_eq(fixture_forward_status(&exchange), RK_INVALID);
    rk_buf_done(&frame);
    rk_buf_done(&body);
    fixture_exchange_done(&exchange);
}
END_TEST

TEST_SUITE(level_raise)
{
    tcase_add_checked_fixture(tcase, leader_open, fixture_close);
    tcase_add_loop_test(tcase, lowest_level_does_not_wait_for_an_absent_member, 1,
                        RK_FEATURE_LEVEL_MIN);
    tcase_add_test(tcase, highest_level_follows_when_all_members_respond);
    tcase_add_loop_test(tcase, one_member_holds_the_way_back_open, 0, HOLDERS_COUNT);
    tcase_add_test(tcase, raise_is_proposed_once);
    tcase_add_test(tcase, rejected_raise_is_proposed_again);
    tcase_add_test(tcase, forwarded_raise_is_refused);
}
