/* What the node's thread shows the others: copied when it has changed, and from a leader now and then. */
#include "node/status/status.h"

#include <check.h>
#include <string.h>

#include "node/bootstrap/identity.h"
#include "node/log/space.h"
#include "node/peer/member_facts.h"
#include "node/peer/peers.h"
#include "node/propose/leader.h"
#include "support/run.h"

enum { INTERVAL_MS = 100, N1 = 1, N2, N3, LAST = 10, DIFFERS = 7 };

static struct options options;
static struct node_context context;
static struct node_peers peers;
static struct node_status status;
static struct sm *sm;
static raft_index differs;
static struct raft_peer_view progress[N3 + 1];

/* -- what the part asks of the others -- */

bool node_space_is_low(const struct node *node)
{
    return node == NULL;
}

const char *node_identity_refusal(const struct node *node)
{
    return node == NULL ? "refused" : "";
}

bool member_answers(const struct node_context *of, raft_node_id id, const struct node *node)
{
    ck_assert_ptr_null(node);
    return of == &context && id != N3;
}

uint32_t member_failure_tolerance(const struct node_context *of, struct node *node)
{
    ck_assert_ptr_null(node);
    return of == &context ? 1 : 0;
}

enum rk_status node_progress(const struct node *node, raft_node_id id, struct raft_peer_view *ret)
{
    ck_assert_ptr_null(node);
    *ret = progress[id];
    return context_is_leader(&context) ? RK_OK : RK_NOT_LEADER;
}

static const struct node_view *turn(void)
{
    status_turn(&status, &context, &peers, sm, differs, NULL);
    return &status.view;
}

/* Leads three; n3 is a learner and has not answered yet. */
static void setup(void)
{
    options = (struct options){.http_threads = 1,
                               .node_id = "n1",
                               .max_key_size = 512,
                               .feature_level_max = 3,
                               .election_timeout_ms = 400};
    context = (struct node_context){
        .options = &options,
        .now_ms = 1000,
        .standing = STANDING_MEMBER,
        .id = N1,
        .last_applied = LAST,
        .view = {.role = RAFT_LEADER,
                 .leader = N1,
                 .is_term_committed = true,
                 .hard_state = {.term = 4},
                 .commit_index = LAST,
                 .last = {.index = LAST}},
        .membership = {.members_count = 3,
                       .members = {{.id = N1, .incarnation = 1, .name = "n1", .is_voter = true},
                                   {.id = N2, .incarnation = 1, .name = "n2", .is_voter = true},
                                   {.id = N3, .name = "n3", .is_learner = true}}},
    };
    peers = (struct node_peers){.count = 2, .items = {{.id = N2}, {.id = N3}}};
    progress[N2] = (struct raft_peer_view){.match_index = 9, .contact_ms = 990};
    sm = sm_new();
    status_open(&status, &options);
    status.is_stale = true;
}

static void teardown(void)
{
    status_close(&status);
    sm_free(sm);
}

START_TEST(numbers_are_there_at_once_and_the_rest_when_it_has_changed)
{
    context.view.role = RAFT_FOLLOWER;
    context.view.leader = N2;
    ck_assert_uint_eq(turn()->term, 4);
    context.view.hard_state.term = 5;
    context.last_applied = LAST + 1;
    context.now_ms += 10 * INTERVAL_MS;
    ck_assert_uint_eq(turn()->term, 4);
    ck_assert_uint_eq(status.numbers.last_applied, LAST + 1);
    ck_assert_uint_eq(status.numbers.version, 1);
    status.is_stale = true;
    ck_assert_uint_eq(turn()->term, 5);
    ck_assert_uint_eq(status.numbers.version, 2);
}
END_TEST

START_TEST(former_leader_remembers_when_a_quorum_last_answered)
{
    context.view.leader_contact_ms = 990;
    (void)turn();
    context.view = (struct raft_view){.role = RAFT_FOLLOWER, .leader_contact_ms = 5};
    context.now_ms = 3000;
    (void)turn();
    ck_assert_uint_eq(status.numbers.leader_contact_ms, 990);
    context.view.leader_contact_ms = 2990;
    (void)turn();
    ck_assert_uint_eq(status.numbers.leader_contact_ms, 2990);
}
END_TEST

START_TEST(leader_shows_how_far_the_others_are_now_and_then)
{
    (void)turn();
    progress[N2].match_index = LAST;
    context.now_ms += INTERVAL_MS - 1;
    ck_assert_uint_eq(turn()->members[1].match_index, 9);
    context.now_ms += 1;
    ck_assert_uint_eq(turn()->members[1].match_index, LAST);
}
END_TEST

START_TEST(leader_shows_of_a_member_what_it_has_heard)
{
    const struct node_view_member *members = status.view.members;

    peers.items[0].feature_level = 2;
    peers.items[0].found_to_differ = DIFFERS;
    (void)turn();
    ck_assert(members[0].is_alive && members[1].is_alive && !members[2].is_alive);
    ck_assert_uint_eq(members[0].feature_level, 3);
    ck_assert_uint_eq(members[1].feature_level, 2);
    ck_assert_uint_eq(members[1].differs, DIFFERS);
    ck_assert_uint_eq(members[1].contact_age_ms, 10);
    ck_assert(members[1].has_progress);
    ck_assert(!members[0].has_progress && !members[2].has_progress);
    ck_assert(members[1].is_seen && !members[2].is_seen);
}
END_TEST

START_TEST(leader_shows_how_a_new_member_is_filled)
{
    const struct node_view_member *member = &status.view.members[2];

    progress[N3].contact_ms = 1000;
    peers.items[1].catch_up.rounds = 4;
    peers.items[1].sending =
        (struct node_sending){.is_active = true, .offset = 30, .ref = {.size = 90}};
    (void)turn();
    ck_assert_uint_eq(member->catch_up_rounds, 4);
    ck_assert_uint_eq(member->snapshot_sent, 30);
    ck_assert_uint_eq(member->snapshot_size, 90);
}
END_TEST

START_TEST(leader_is_named_where_it_is_a_member)
{
    context.view.leader = N2;
    ck_assert(turn()->has_leader);
    ck_assert_str_eq(status.view.leader_name, "n2");
    context.view.leader = 99;
    status.is_stale = true;
    ck_assert(!turn()->has_leader);
    ck_assert_str_eq(status.view.leader_name, "");
}
END_TEST

START_TEST(leader_is_ready_once_an_entry_of_its_term_is_committed)
{
    ck_assert(turn()->is_ready);
    context.view.is_term_committed = false;
    status.is_stale = true;
    ck_assert(!turn()->is_ready);
}
END_TEST

START_TEST(state_that_differs_is_the_reason_before_all_others)
{
    context.standing = STANDING_REFUSED;
    ck_assert_str_eq(turn()->not_ready_reason, "refused");
    differs = DIFFERS;
    status.is_stale = true;
    ck_assert_ptr_nonnull(strstr(turn()->not_ready_reason, "differ from the others' at entry 7"));
    ck_assert_uint_eq(status.view.differs, DIFFERS);
    ck_assert(!status.numbers.has_caught_up);
}
END_TEST

START_TEST(requests_are_judged_by_the_options_that_the_node_started_with)
{
    options.max_key_size = 1;
    ck_assert_uint_eq(status.api_options.key_size_max, 512);
}
END_TEST

TEST_SUITE(status)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, numbers_are_there_at_once_and_the_rest_when_it_has_changed);
    tcase_add_test(tcase, former_leader_remembers_when_a_quorum_last_answered);
    tcase_add_test(tcase, leader_shows_how_far_the_others_are_now_and_then);
    tcase_add_test(tcase, leader_shows_of_a_member_what_it_has_heard);
    tcase_add_test(tcase, leader_shows_how_a_new_member_is_filled);
    tcase_add_test(tcase, leader_is_named_where_it_is_a_member);
    tcase_add_test(tcase, leader_is_ready_once_an_entry_of_its_term_is_committed);
    tcase_add_test(tcase, state_that_differs_is_the_reason_before_all_others);
    tcase_add_test(tcase, requests_are_judged_by_the_options_that_the_node_started_with);
}
