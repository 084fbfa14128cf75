/* How a process learns that it is a copy, and which candidates get a vote. */
#include "node/bootstrap/copy_check.h"

#include "support/run.h"
#include "unit/node/node_fixture.h"

enum { REAL = 71, OTHER = 72, SILENT = 0 };

static struct node_context *context;

/* This node follows n2. */
static void setup(void)
{
    fixture_open();
    fixture_lead();
    fixture_lose_handshakes();
    context = &fixture.node->context;
    context->membership
        .members[membership_by_name(&context->membership, "n3") - context->membership.members]
        .incarnation = fixture_incarnation("n3");
    peers_update(&fixture.node->peers, context);
    fixture_follow("n2", 5);
}

static void begin_round(void)
{
    fixture_lose_handshakes();
    fixture_advance(100);
    fixture.node->bootstrap.copy_check_due_ms = 0;
    copy_check_turn(&fixture.node->bootstrap);
}

/* `name` answers from the process `process`, and reports that its check number `checks` found `seen` at this node's
 * address. */
static void peer_reports(const char *name, uint64_t process, uint64_t checks, uint64_t seen)
{
    struct wire_identity response = fixture_new_identity(name);

    begin_round();
    response.envelope.process = process;
    response.asked_checks = checks;
    response.asked_answers = seen != SILENT;
    response.asked_process = seen;
    fixture_identify(fixture_post_to("/raft/identity", name), &response);
}

static void own_address_answers(uint64_t incarnation, uint64_t process)
{
    struct wire_identity response;
    const uint32_t first = fixture.posts_count;

    begin_round();
    handshake_fill(&fixture.node->bootstrap, &response);
    response.envelope.from_incarnation = incarnation;
    response.envelope.process = process;
    fixture_identify(&fixture.posts[first], &response);
}

static bool hears_candidate(const char *name, uint64_t process)
{
    struct wire_message request = {
        .envelope = fixture_envelope(fixture_peer(name)),
        .message = {.type = RAFT_VOTE_REQUEST, .term = 6, .vote_request.last = context->view.last},
    };

    request.envelope.process = process;
    return transport_message_refusal(&fixture.node->transport, &request) == NULL;
}

START_TEST(own_address_decides_and_silence_changes_nothing)
{
    begin_round();
    own_address_answers(context->incarnation + 1, OTHER); /* another node has the address */
    ck_assert(!context->is_copy);
    own_address_answers(context->incarnation, _i == 0 ? OTHER : 0); /* 0: release 0.4.0 */
    begin_round();
    begin_round();
    ck_assert(context->is_copy);
    ck_assert_uint_eq(consensus_deadline_ms(&fixture.node->consensus), UINT64_MAX);
    ck_assert(!hears_candidate("n2", 0));
    own_address_answers(context->incarnation, context->process);
    ck_assert(!context->is_copy);
}
END_TEST

START_TEST(memory_of_the_previous_process_makes_no_copy)
{
    peer_reports("n2", REAL, 40, OTHER);
    peer_reports("n2", REAL, 41, OTHER); /* this check may have begun before this process */
    peer_reports("n3", REAL, 90, OTHER);
    peer_reports("n2", REAL + 100, 50, OTHER); /* n2 has restarted */
    peer_reports("n3", REAL, 92, SILENT);
    ck_assert(!context->is_copy);
    peer_reports("n3", REAL, 93, OTHER);
    ck_assert(context->is_copy);
}
END_TEST

START_TEST(only_a_peer_withdraws_the_report_of_a_peer)
{
    peer_reports("n2", REAL, 1, OTHER);
    peer_reports("n2", REAL, 3, OTHER);
    own_address_answers(context->incarnation, context->process);
    peer_reports("n2", REAL, 4, SILENT);
    ck_assert(context->is_copy);
    peer_reports("n3", REAL, 1, context->process);
    ck_assert(!context->is_copy);
}
END_TEST

/* Answers one whole round. The peers' reports are fresh from round 1 on. */
static void round_finds(uint32_t round, uint64_t own, uint64_t n2, uint64_t n3, bool is_copy)
{
    const uint64_t seen[] = {own, n2, n3};
    const uint32_t first = fixture.posts_count;

    begin_round();
    for (uint32_t i = 0; i < 3; i++) {
        const char *name = i == 2 ? "n3" : "n2";
        struct wire_identity response = fixture_new_identity(name);
        response.envelope.from_incarnation =
            i == 0 ? context->incarnation : response.envelope.from_incarnation;
        response.envelope.process = i == 0 ? own : REAL;
        response.asked_checks = 1 + 2 * round;
        response.asked_answers = true;
        response.asked_process = seen[i];
        fixture_identify(i == 0 ? &fixture.posts[first] : fixture_post_to("/raft/identity", name),
                         &response);
        ck_assert(round < 2 || context->is_copy == is_copy); /* it must not flip within a round */
    }
}

START_TEST(disagreeing_reports_give_a_steady_result)
{
    const uint64_t own = _i % 2 == 0 ? context->process : OTHER;
    const uint64_t n2 = _i / 2 % 2 == 0 ? context->process : OTHER;
    const uint64_t n3 = _i / 4 == 0 ? context->process : OTHER;

    for (uint32_t i = 0; i < 5; i++) {
        round_finds(i, own, n2, n3, (n2 == n3 ? n2 : own) == OTHER);
    }
}
END_TEST

START_TEST(only_the_process_at_the_address_gets_a_vote)
{
    const char *name = _i == 0 ? "n2" : "n3";

    peer_reports(name, REAL, 1, SILENT);
    ck_assert(hears_candidate(name, REAL));
    fixture_advance(10 * (uint64_t)fixture.options.election_timeout_ms);
    ck_assert(!hears_candidate(name, OTHER));
    ck_assert(!hears_candidate(name, 0));

    /* The member may have restarted, so the request causes a check before the next round. */
    ck_assert_uint_le(copy_check_deadline_ms(&fixture.node->bootstrap), context->now_ms);
    peer_reports(name, OTHER, 1, SILENT);
    ck_assert(hears_candidate(name, OTHER));
    ck_assert(!hears_candidate(name, REAL));
}
END_TEST

START_TEST(candidate_with_a_silent_address_comes_last)
{
    peer_reports("n3", REAL, 1, SILENT);
    begin_round();
    fixture_lose_handshakes();
    ck_assert(hears_candidate("n3", REAL));
    ck_assert(!hears_candidate("n3", OTHER));
    fixture_advance(3 * (uint64_t)fixture.options.election_timeout_ms);
    ck_assert(hears_candidate("n3", OTHER));
}
END_TEST

/* A learner sends nothing else that would reach an emptied leader in time. */
START_TEST(member_without_a_leader_checks_once_in_every_election_timeout)
{
    begin_round();
    fixture_lose_handshakes();
    ck_assert_uint_eq(copy_check_deadline_ms(&fixture.node->bootstrap), context->now_ms + 400);
    fixture_advance(700);
    fixture_follow("n2", 5);
    ck_assert_uint_eq(copy_check_deadline_ms(&fixture.node->bootstrap), context->now_ms + 300);
}
END_TEST

TEST_SUITE(copy_check)
{
    tcase_add_checked_fixture(tcase, setup, fixture_close);
    tcase_add_loop_test(tcase, own_address_decides_and_silence_changes_nothing, 0, 2);
    tcase_add_test(tcase, memory_of_the_previous_process_makes_no_copy);
    tcase_add_test(tcase, only_a_peer_withdraws_the_report_of_a_peer);
    tcase_add_loop_test(tcase, disagreeing_reports_give_a_steady_result, 0, 8);
    tcase_add_loop_test(tcase, only_the_process_at_the_address_gets_a_vote, 0, 2);
    tcase_add_test(tcase, member_without_a_leader_checks_once_in_every_election_timeout);
    tcase_add_test(tcase, candidate_with_a_silent_address_comes_last);
}
