/* The leader's execution of membership changes, leadership transfers and repairs. */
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

/* Only n3 has responded within the last election timeout. */
static void make_n2_unreachable(void)
{
    for (uint32_t i = 0; i < 2; i++) {
        fixture_wait(fixture.options.election_timeout_ms / 2);
        peer_acknowledges("n3");
    }
    ck_assert(context_is_leader(context));
}

START_TEST(read_only_request_completes_at_once)
{
    client_begin(0, ADMIN_LOOK, "");
    ck_assert_int_eq(client_refusal(0), ADMIN_ALLOWED);
    ck_assert(members_are_idle(members));
}
END_TEST

/* A leader that removes itself has stepped down by then, but is still in its term. */
START_TEST(change_completes_when_the_final_configuration_commits)
{
    const bool removes_itself = _i == 1;
    const raft_index before = context->membership_index;

    client_begin(0, ADMIN_REMOVE, removes_itself ? "n1" : "n3");
    ck_assert(context->membership.is_joint);
    admin_turn();
    commit_log();
    admin_serve_turn(&members->serve); /* committed, but joint */
    admin_turn();
    ck_assert(!context->membership.is_joint);
    ck_assert(client_waits(0));
    peer_acknowledges("n2");
    if (removes_itself) {
        peer_acknowledges("n3");
        ck_assert(!context_is_leader(context));
    }
    admin_turn();
    ck_assert_int_eq(client_refusal(0), ADMIN_ALLOWED);
    ck_assert_uint_eq(clients[0].admin.outcome.index, before + 3); /* after its event */
    ck_assert(members_are_idle(members));
}
END_TEST

START_TEST(outcome_of_a_change_is_unknown_in_a_later_term)
{
    client_add_member(true);
    commit_log();
    follow("n2", 2);
    ck_assert(context->view.is_config_committed);
    admin_turn();
    ck_assert_int_eq(client_status(0), RK_UNKNOWN);
}
END_TEST

START_TEST(request_about_an_unknown_member_is_refused)
{
    static const enum admin_type types[] = {ADMIN_REMOVE, ADMIN_TRANSFER, ADMIN_REPAIR};

    client_begin(0, types[_i], "n9");
    ck_assert_int_eq(client_refusal(0), ADMIN_UNKNOWN_NODE);
    ck_assert_str_eq(clients[0].admin.outcome.who, "n9");
    ck_assert(members_are_idle(members));
}
END_TEST

START_TEST(request_is_refused_during_a_transfer_that_no_client_began)
{
    const struct raft_event event = {.type = RAFT_EVENT_TRANSFER, .peer = fixture_peer("n2")->id};

    ck_assert_int_eq(consensus_step(&fixture.node->consensus, &event), RK_OK);
    client_begin(0, _i == 0 ? ADMIN_REMOVE : ADMIN_TRANSFER, "n3");
    ck_assert_int_eq(client_refusal(0), ADMIN_IN_FLIGHT);
    ck_assert(members_are_idle(members));
}
END_TEST

START_TEST(second_change_or_transfer_is_refused)
{
    const enum admin_type type = _i == 0 ? ADMIN_REMOVE : ADMIN_TRANSFER;

    client_begin(0, type, "n3");
    client_begin(1, type, "n3");
    ck_assert(client_waits(0));
    ck_assert_int_eq(client_refusal(1), ADMIN_IN_FLIGHT);
}
END_TEST

START_TEST(new_member_gets_an_unused_id)
{
    client_add_member(true);
    ck_assert_uint_eq(context->membership.members_count, 4);
    ck_assert_uint_ne(clients[0].parsed.items[0].id, 0);
    ck_assert_uint_eq(fixture_peer("n4")->id, clients[0].parsed.items[0].id);
}
END_TEST

START_TEST(transfer_completes_when_the_target_leads)
{
    const char *target = _i == 0 ? "n2" : "n3";

    client_begin(0, ADMIN_TRANSFER, target);
    peer_acknowledges(target); /* the request's event */
    ck_assert_ptr_nonnull(fixture_post_to("/raft/timeout-now", target));
    follow(_i == 0 ? "n3" : "n2", 2);
    admin_turn();
    ck_assert(client_waits(0));
    follow(target, 3);
    admin_turn();
    ck_assert_int_eq(client_refusal(0), ADMIN_ALLOWED);
}
END_TEST

START_TEST(transfer_without_a_target_completes_when_any_peer_leads)
{
    client_begin(0, ADMIN_TRANSFER, "");
    admin_turn();
    ck_assert(client_waits(0));
    follow(_i == 0 ? "n2" : "n3", 2);
    admin_turn();
    ck_assert_int_eq(client_refusal(0), ADMIN_ALLOWED);
}
END_TEST

START_TEST(transfer_fails_after_two_election_timeouts)
{
    const uint64_t deadline_ms =
        context->now_ms + 2 * (uint64_t)fixture.options.election_timeout_ms;

    client_begin(0, ADMIN_TRANSFER, "n2");
    ck_assert_uint_eq(members_deadline_ms(members), deadline_ms);
    context->now_ms = deadline_ms - 1;
    admin_turn();
    ck_assert(client_waits(0));
    context->now_ms++;
    admin_turn();
    ck_assert_int_eq(client_refusal(0), ADMIN_TRANSFER_FAILED);
    ck_assert_uint_eq(members_deadline_ms(members), UINT64_MAX);
}
END_TEST

START_TEST(transfer_to_the_leader_or_an_unreachable_member_is_refused)
{
    make_n2_unreachable();
    client_begin(0, ADMIN_TRANSFER, _i == 0 ? "n1" : "n2");
    ck_assert_int_eq(client_refusal(0), ADMIN_NOT_TRANSFERABLE);
}
END_TEST

START_TEST(only_a_diverged_member_is_repaired)
{
    client_begin(0, ADMIN_REPAIR, "n2");
    ck_assert_int_eq(client_refusal(0), ADMIN_DOES_NOT_DIFFER);
    fixture_peer("n2")->differs = 1;
    client_begin(1, ADMIN_REPAIR, "n2");
    ck_assert_int_eq(client_refusal(1), ADMIN_ALLOWED);
    ck_assert(fixture_peer("n2")->is_repair_wanted);
    ck_assert_uint_eq(clients[1].admin.outcome.index, context->membership_index);
}
END_TEST

START_TEST(repair_of_an_unreachable_member_is_refused)
{
    make_n2_unreachable();
    fixture_peer("n2")->differs = 1;
    client_begin(0, ADMIN_REPAIR, "n2");
    ck_assert_int_eq(client_refusal(0), ADMIN_DOES_NOT_DIFFER);
    ck_assert(!fixture_peer("n2")->is_repair_wanted);
}
END_TEST

START_TEST(stop_reports_unknown_outcomes)
{
    client_begin(0, ADMIN_REMOVE, "n3");
    client_begin(1, ADMIN_TRANSFER, "n2");
    ck_assert(!members_are_idle(members));
    admin_stop();
    ck_assert_int_eq(client_status(0), RK_UNKNOWN);
    ck_assert_int_eq(client_status(1), RK_UNKNOWN);
    ck_assert(members_are_idle(members));
}
END_TEST

TEST_SUITE(admin_serve)
{
    tcase_add_checked_fixture(tcase, setup, admin_teardown);
    tcase_add_test(tcase, read_only_request_completes_at_once);
    tcase_add_loop_test(tcase, change_completes_when_the_final_configuration_commits, 0, 2);
    tcase_add_test(tcase, outcome_of_a_change_is_unknown_in_a_later_term);
    tcase_add_loop_test(tcase, request_about_an_unknown_member_is_refused, 0, 3);
    tcase_add_loop_test(tcase, request_is_refused_during_a_transfer_that_no_client_began, 0, 2);
    tcase_add_loop_test(tcase, second_change_or_transfer_is_refused, 0, 2);
    tcase_add_test(tcase, new_member_gets_an_unused_id);
    tcase_add_loop_test(tcase, transfer_completes_when_the_target_leads, 0, 2);
    tcase_add_loop_test(tcase, transfer_without_a_target_completes_when_any_peer_leads, 0, 2);
    tcase_add_test(tcase, transfer_fails_after_two_election_timeouts);
    tcase_add_loop_test(tcase, transfer_to_the_leader_or_an_unreachable_member_is_refused, 0, 2);
    tcase_add_test(tcase, only_a_diverged_member_is_repaired);
    tcase_add_test(tcase, repair_of_an_unreachable_member_is_refused);
    tcase_add_test(tcase, stop_reports_unknown_outcomes);
}
