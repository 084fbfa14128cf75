/* The automatic steps of a membership change, and the routing of a client's request. */
#include "unit/node/membership/admin_fixture.h"

static struct node_context *context;
static struct node_members *members;

static void setup(void)
{
    admin_setup();
    lead_healthy_cluster();
    context = &fixture.node->context;
    members = &fixture.node->members;
}

START_TEST(learner_is_promoted_when_it_has_caught_up)
{
    client_add_member(false);
    commit_log();
    const struct member *learner = membership_by_name(&context->membership, "n4");
    /* It has joined. */
    context->membership.members[learner - context->membership.members].incarnation = 1;
    admin_turn();
    ck_assert(!context->membership.is_joint);
    peer_acknowledges("n4");
    admin_turn();
    ck_assert(context->membership.is_joint);
    ck_assert(membership_by_name(&context->membership, "n4")->is_voter);
}
END_TEST

START_TEST(joint_configuration_is_left_once_after_it_commits)
{
    client_begin(0, ADMIN_REMOVE, "n3");
    const raft_index event = context->membership_index + 1;
    admin_turn();
    ck_assert_uint_eq(context->view.last.index, event);
    commit_log();
    admin_turn();
    ck_assert(!context->membership.is_joint);
    peer_acknowledges("n2");
    admin_turn();
    ck_assert_uint_eq(context->view.last.index, event + 1);
}
END_TEST

/* Only the view is changed, so that the Raft core would accept a proposal. */
START_TEST(only_a_leader_with_a_committed_term_takes_automatic_steps)
{
    client_begin(0, ADMIN_REMOVE, "n3");
    commit_log();
    if (_i == 0) {
        context->view.is_term_committed = false;
    } else {
        context->view.role = RAFT_FOLLOWER;
    }
    admin_turn();
    ck_assert(context->membership.is_joint);
}
END_TEST

START_TEST(request_waits_until_the_term_of_the_leader_commits)
{
    context->view.is_term_committed = false;
    client_begin(0, ADMIN_LOOK, "");
    ck_assert(client_waits(0));
    ck_assert(!members_are_idle(members));
    context->view.is_term_committed = true;
    admin_turn();
    ck_assert_int_eq(client_refusal(0), ADMIN_ALLOWED);
    ck_assert(members_are_idle(members));
}
END_TEST

START_TEST(deadline_is_the_earliest_of_all_requests)
{
    ck_assert_uint_eq(members_deadline_ms(members), UINT64_MAX);
    client_begin(0, ADMIN_TRANSFER, "n2");
    client_submit(1, ADMIN_LOOK, "");
    ck_assert_uint_eq(members_deadline_ms(members),
                      context->now_ms + 2 * (uint64_t)fixture.options.election_timeout_ms);
    clients[1].request.give_up_ms = context->now_ms + 1;
    ck_assert_uint_eq(members_deadline_ms(members), context->now_ms + 1);
}
END_TEST

START_TEST(stop_fails_the_queued_requests)
{
    client_submit(0, ADMIN_REMOVE, "n3");
    admin_stop();
    ck_assert_int_eq(client_status(0), RK_NO_LEADER);
    ck_assert(members_are_idle(members));
}
END_TEST

TEST_SUITE(members)
{
    tcase_add_checked_fixture(tcase, setup, admin_teardown);
    tcase_add_test(tcase, learner_is_promoted_when_it_has_caught_up);
    tcase_add_test(tcase, joint_configuration_is_left_once_after_it_commits);
    tcase_add_loop_test(tcase, only_a_leader_with_a_committed_term_takes_automatic_steps, 0, 2);
    tcase_add_test(tcase, request_waits_until_the_term_of_the_leader_commits);
    tcase_add_test(tcase, deadline_is_the_earliest_of_all_requests);
    tcase_add_test(tcase, stop_fails_the_queued_requests);
}
