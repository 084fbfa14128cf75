/* When a committed registry change gets an extra round of Raft heartbeats. */
#include "unit/node/propose/leader_fixture.h"

static const struct sm_command write_command = {.type = SM_COMMAND_KV_DELETE_PREFIX};

static bool is_due(raft_index index)
{
    return announce_is_due(&fixture.node->announced, context, index);
}

START_TEST(each_follower_is_notified_once_when_it_has_the_entry)
{
    commit_command(&write_command);
    const raft_index change = context->last_applied;
    ck_assert(is_due(change));
    ck_assert(!is_due(change));
    acknowledge("n3");
    ck_assert(is_due(change));
    ck_assert(!is_due(change));
}
END_TEST

START_TEST(round_waits_until_no_entry_is_in_flight)
{
    const raft_index change = context->last_applied;

    (void)proposals_add_own(proposals, &write_command);
    ck_assert(!is_due(change));
    commit();
    ck_assert(is_due(change));
}
END_TEST

TEST_SUITE(announce)
{
    tcase_add_checked_fixture(tcase, leader_open, fixture_close);
    tcase_add_test(tcase, each_follower_is_notified_once_when_it_has_the_entry);
    tcase_add_test(tcase, round_waits_until_no_entry_is_in_flight);
}
