/* How the leader records the health of members in the catalog. */
#include "unit/node/propose/leader_fixture.h"

#include "support/sm_commands.h"

static bool is_n3_down;

/* Returns the number of entries that one iteration proposes after `ms`. */
static uint64_t turn_after(uint64_t ms)
{
    const raft_index before = context->view.last.index;

    fixture_advance(ms);
    health_turn(&fixture.node->health);
    return context->view.last.index - before;
}

/* The followers keep responding for `ms`, and nothing is proposed. */
static void pass_ms(uint64_t ms)
{
    while (ms > 0) {
        const uint64_t step_ms = ms < HEALTH_SCAN_MS ? ms : HEALTH_SCAN_MS;
        ck_assert_uint_eq(turn_after(step_ms), 0);
        acknowledge("n2");
        if (!is_n3_down) {
            acknowledge("n3");
        }
        ms -= step_ms;
    }
}

static void commit_after(uint64_t ms, uint64_t entries_count)
{
    ck_assert_uint_eq(turn_after(ms), entries_count);
    commit();
}

static uint64_t deadline_ms(void)
{
    return health_deadline_ms(&fixture.node->health);
}

static struct sm_node row_of(const char *name)
{
    const struct sm_root root = sm_view(context->sm);
    struct sm_node row;

    ck_assert(sm_node_get(&root, bytes_of(name), &row));
    return row;
}

/* Writes the row as an earlier leader might have left it. */
static void set_row(const char *name, enum sm_check_status status)
{
    commit_command(
        &(struct sm_command){.type = SM_COMMAND_NODE_SET,
                             .node = {.term = 1,
                                      .name = bytes_of(name),
                                      .status = status,
                                      .id = fixture_peer("n3")->id,
                                      .address = bytes_of(fixture_peer("n3")->address)}});
}

static void create_session(const char *name)
{
    commit_command(
        &(struct sm_command){.type = SM_COMMAND_SESSION_CREATE,
                             .session = {.id = {.bytes = {7}},
                                         .record = {.node = bytes_of(name),
                                                    .checks_count = 1,
                                                    .checks = {bytes_of("serfHealth")}}}});
    ck_assert_uint_eq(sm_tied_count(context->sm, bytes_of(name)), 1);
}

START_TEST(members_are_recorded_once)
{
    commit_after(0, 3);
    ck_assert_int_eq(row_of("n1").status, SM_CHECK_PASSING);
    ck_assert_int_eq(row_of("n2").status, SM_CHECK_PASSING);
    ck_assert_int_eq(row_of("n3").status, SM_CHECK_PASSING);
    pass_ms(2000);
}
END_TEST

START_TEST(new_address_of_a_member_is_recorded)
{
    struct member *moved = &context->membership.members[1];

    commit_after(0, 3);
    memcpy(moved->peer_address, "h4:1", sizeof("h4:1"));
    commit_after(HEALTH_SCAN_MS, 1);
    ck_assert_int_eq(row_of(moved->name).status, SM_CHECK_PASSING);
    ck_assert_mem_eq(row_of(moved->name).address.data, "h4:1", 4);
}
END_TEST

START_TEST(unreachable_member_is_critical_after_the_timeout_and_not_before)
{
    commit_after(0, 3);
    pass_ms(2000);
    is_n3_down = true;
    pass_ms(fixture.options.health_timeout_ms - 1);
    commit_after(HEALTH_SCAN_MS, 1);
    ck_assert_int_eq(row_of("n3").status, SM_CHECK_CRITICAL);
}
END_TEST

/* An election must invalidate no session. */
START_TEST(timeout_starts_with_the_leadership_at_the_earliest)
{
    set_row("n3", SM_CHECK_PASSING);
    is_n3_down = true;
    commit_after(0, 2);
    pass_ms(2000);
    context->led_since_ms = context->now_ms;
    pass_ms(fixture.options.health_timeout_ms - 1);
    commit_after(HEALTH_SCAN_MS, 1);
    ck_assert_int_eq(row_of("n3").status, SM_CHECK_CRITICAL);
}
END_TEST

START_TEST(timeout_restarts_after_the_leader_has_stalled)
{
    commit_after(0, 3);
    is_n3_down = true;
    pass_ms(fixture.options.health_timeout_ms - HEALTH_SCAN_MS);
    ck_assert_uint_eq(turn_after(HEALTH_SCAN_MS + HEALTH_STALL_MS + 1), 0);
    pass_ms(fixture.options.health_timeout_ms - 1);
    commit_after(HEALTH_SCAN_MS, 1);
}
END_TEST

START_TEST(follower_proposes_nothing)
{
    set_row("n9", SM_CHECK_PASSING);
    step_down();
    ck_assert_uint_eq(turn_after(HEALTH_SCAN_MS), 0);
    ck_assert(context_may_retry(context)); /* the core has not rejected a proposal */
    ck_assert_uint_eq(deadline_ms(), UINT64_MAX);
}
END_TEST

START_TEST(pitfall_131_changes_in_flight_are_not_proposed_again)
{
    ck_assert_uint_eq(turn_after(0), 3);
    ck_assert_uint_eq(deadline_ms(), UINT64_MAX);
    ck_assert_uint_eq(turn_after(HEALTH_SCAN_MS), 0);
    commit();
    ck_assert_uint_le(deadline_ms(), context->now_ms);
}
END_TEST

START_TEST(rejected_changes_are_retried_by_the_next_scan)
{
    fixture.node->log.is_nearly_full = true;
    ck_assert_uint_eq(turn_after(0), 0);
    fixture.node->log.is_nearly_full = false;
    ck_assert_uint_eq(deadline_ms(), context->now_ms + HEALTH_SCAN_MS);
    pass_ms(HEALTH_SCAN_MS - 1);
    commit_after(1, 3);
}
END_TEST

START_TEST(sessions_of_a_critical_member_are_invalidated_before_it_passes)
{
    commit_after(0, 3);
    create_session("n3");
    set_row("n3", SM_CHECK_CRITICAL);
    commit_after(HEALTH_SCAN_MS, 1);
    ck_assert_uint_eq(sm_tied_count(context->sm, bytes_of("n3")), 0);
    ck_assert_int_eq(row_of("n3").status, SM_CHECK_CRITICAL);
    commit_after(0, 1);
    ck_assert_int_eq(row_of("n3").status, SM_CHECK_PASSING);
}
END_TEST

START_TEST(former_member_becomes_critical_and_is_then_removed)
{
    struct sm_node row;

    commit_after(0, 3);
    set_row("n9", SM_CHECK_PASSING);
    commit_after(HEALTH_SCAN_MS, 1);
    ck_assert(row_of("n9").status == SM_CHECK_CRITICAL && row_of("n9").id == 0);
    commit_after(0, 1);
    const struct sm_root root = sm_view(context->sm);
    ck_assert(!sm_node_get(&root, bytes_of("n9"), &row));
    pass_ms(HEALTH_SCAN_MS);
}
END_TEST

/* Such sessions date from before the catalog had a table of nodes. */
START_TEST(sessions_of_an_unknown_node_are_invalidated)
{
    commit_after(0, 3);
    create_session("n9");
    commit_after(HEALTH_SCAN_MS, 1);
    ck_assert_uint_eq(sm_tied_count(context->sm, bytes_of("n9")), 0);
}
END_TEST

/* After the loss of a disk, two members have the same name until the old one is removed. */
START_TEST(replacement_takes_over_the_name_when_it_joins)
{
    const raft_node_id old = fixture_peer("n3")->id;
    struct member *replacement = &context->membership.members[context->membership.members_count++];

    *replacement = (struct member){.id = 77, .name = "n3", .peer_address = "h3:1", .replaces = old};
    commit_after(0, 3);
    ck_assert_uint_eq(row_of("n3").id, old);
    replacement->incarnation = 2;
    commit_after(HEALTH_SCAN_MS, 1);
    ck_assert_uint_eq(row_of("n3").id, 77);
}
END_TEST

TEST_SUITE(health)
{
    tcase_add_checked_fixture(tcase, leader_open_complete, fixture_close);
    tcase_add_test(tcase, members_are_recorded_once);
    tcase_add_test(tcase, new_address_of_a_member_is_recorded);
    tcase_add_test(tcase, unreachable_member_is_critical_after_the_timeout_and_not_before);
    tcase_add_test(tcase, timeout_starts_with_the_leadership_at_the_earliest);
    tcase_add_test(tcase, timeout_restarts_after_the_leader_has_stalled);
    tcase_add_test(tcase, follower_proposes_nothing);
    tcase_add_test(tcase, pitfall_131_changes_in_flight_are_not_proposed_again);
    tcase_add_test(tcase, rejected_changes_are_retried_by_the_next_scan);
    tcase_add_test(tcase, sessions_of_a_critical_member_are_invalidated_before_it_passes);
    tcase_add_test(tcase, former_member_becomes_critical_and_is_then_removed);
    tcase_add_test(tcase, sessions_of_an_unknown_node_are_invalidated);
    tcase_add_test(tcase, replacement_takes_over_the_name_when_it_joins);
}
