/* What the leader sees of the members, and whose votes it counts on. */
#include "node/peer/member_facts.h"

#include <check.h>

#include "node/peer/peer_reports.h"
#include "node/propose/leader.h"
#include "support/run.h"

enum { SELF = 1, OTHER = 2, LEARNER = 3, TIMEOUT_MS = 400, START_MS = 10000, LAST = 9000 };

static struct options options = {.election_timeout_ms = TIMEOUT_MS};
static struct node_context context;
static struct node_peers peers;
static struct peer *other;
static struct peer *learner;
static struct raft_peer_view progress[RAFT_MEMBERS_MAX]; /* by id */
static struct member_facts facts;

/* -- what the part asks of the others -- */

enum rk_status node_progress(const struct node *node, raft_node_id id, struct raft_peer_view *ret)
{
    (void)node;
    if (id == SELF) {
        return RK_NOT_FOUND;
    }
    *ret = progress[id];
    return RK_OK;
}

struct peer *node_peer(struct node *node, raft_node_id id)
{
    (void)node;
    return id == SELF ? NULL : &peers.items[id - OTHER];
}

bool node_peer_is_itself(const struct peer *peer)
{
    return peer->refusals_reported == 0;
}

/* -- */

/* A leader of three, one of them a learner; both others have all and answered just now. */
static void setup(void)
{
    context = (struct node_context){
        .options = &options,
        .now_ms = START_MS,
        .id = SELF,
        .membership = {.members_count = 3,
                       .members = {{.id = SELF, .incarnation = 1, .is_voter = true},
                                   {.id = OTHER, .incarnation = 2, .is_voter = true},
                                   {.id = LEARNER, .incarnation = 3, .is_learner = true}}},
        .view = {.role = RAFT_LEADER, .hard_state = {.term = 1}, .last = {.index = LAST}},
    };
    peers.count = 2;
    other = &peers.items[0];
    learner = &peers.items[1];
    *other = (struct peer){.id = OTHER};
    *learner = (struct peer){.id = LEARNER};
    for (uint32_t i = 0; i < RAFT_MEMBERS_MAX; i++) {
        progress[i] = (struct raft_peer_view){.match_index = LAST, .contact_ms = START_MS};
    }
}

static void look(void)
{
    member_facts_make(&context, &facts, NULL);
}

START_TEST(member_answers_until_it_was_silent_for_an_election_timeout)
{
    ck_assert(member_answers(&context, SELF, NULL));
    context.now_ms += TIMEOUT_MS - 1;
    ck_assert(member_answers(&context, OTHER, NULL));
    context.now_ms++;
    ck_assert(!member_answers(&context, OTHER, NULL));
    progress[OTHER].contact_ms = 0; /* never, in this term */
    context.now_ms = 1;
    ck_assert(!member_answers(&context, OTHER, NULL));
}
END_TEST

START_TEST(nobody_answers_who_does_not_lead)
{
    context.view.role = RAFT_FOLLOWER;
    ck_assert(!member_answers(&context, SELF, NULL));
    ck_assert(!member_answers(&context, OTHER, NULL));
}
END_TEST

START_TEST(member_that_answers_may_give_no_vote)
{
    look();
    ck_assert(facts.members[0].may_vote);
    ck_assert(facts.members[1].may_vote);
    progress[OTHER].is_recovering = _i == 0;
    progress[OTHER].match_index = _i == 1 ? 0 : LAST;
    other->differs = _i == 2 ? 5 : 0;
    look();
    ck_assert(facts.members[1].is_alive);
    ck_assert(!facts.members[1].may_vote);
}
END_TEST

START_TEST(silent_member_is_neither_there_nor_votes)
{
    progress[OTHER].contact_ms = START_MS - TIMEOUT_MS;
    look();
    ck_assert(!facts.members[1].is_alive);
    ck_assert(!facts.members[1].may_vote);
    ck_assert(!facts.members[1].is_there);
    ck_assert_uint_eq(facts.members[1].match_index, LAST);
}
END_TEST

START_TEST(member_is_not_there_while_somebody_else_is_at_its_address)
{
    other->refusals_reported = 1;
    look();
    ck_assert(facts.members[1].is_alive);
    ck_assert(!facts.members[1].is_there);
}
END_TEST

/* Two turns: in the first its rounds begin. */
static void catch_up(void)
{
    member_facts_turn(&peers, &context, NULL);
    member_facts_turn(&peers, &context, NULL);
    look();
}

START_TEST(learner_has_caught_up_after_a_short_round)
{
    look();
    ck_assert(!facts.members[2].is_caught_up);
    catch_up();
    ck_assert(facts.members[2].is_caught_up);
}
END_TEST

START_TEST(learner_far_behind_or_not_written_down_has_not_caught_up)
{
    catch_up();
    context.view.last.index = LAST + 4097;
    look();
    ck_assert(!facts.members[2].is_caught_up);
    context.view.last.index--;
    look();
    ck_assert(facts.members[2].is_caught_up);
    context.membership.members[2].incarnation = 0;
    look();
    ck_assert(!facts.members[2].is_caught_up);
}
END_TEST

START_TEST(time_since_which_a_member_answers_is_kept)
{
    member_facts_turn(&peers, &context, NULL);
    ck_assert(other->was_alive);
    ck_assert_uint_ne(other->stable_since_ms, 0);
    other->stable_since_ms = 1;
    member_facts_turn(&peers, &context, NULL);
    ck_assert_uint_eq(other->stable_since_ms, 1);
    context.now_ms += TIMEOUT_MS;
    member_facts_turn(&peers, &context, NULL);
    ck_assert(!other->was_alive);
    ck_assert_uint_ne(other->stable_since_ms, 1);
}
END_TEST

/* The learner's vote is not counted on. */
START_TEST(cluster_tolerates_the_failure_of_voters_it_does_not_need)
{
    ck_assert_uint_eq(member_failure_tolerance(&context, NULL), 0);
    context.membership.members[2].is_voter = true;
    ck_assert_uint_eq(member_failure_tolerance(&context, NULL), 1);
    other->differs = 5;
    ck_assert_uint_eq(member_failure_tolerance(&context, NULL), 0);
    learner->differs = 5; /* fewer than are needed */
    ck_assert_uint_eq(member_failure_tolerance(&context, NULL), 0);
    context.view.role = RAFT_FOLLOWER;
    ck_assert_uint_eq(member_failure_tolerance(&context, NULL), 0);
}
END_TEST

TEST_SUITE(member_facts)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, member_answers_until_it_was_silent_for_an_election_timeout);
    tcase_add_test(tcase, nobody_answers_who_does_not_lead);
    tcase_add_loop_test(tcase, member_that_answers_may_give_no_vote, 0, 3);
    tcase_add_test(tcase, silent_member_is_neither_there_nor_votes);
    tcase_add_test(tcase, member_is_not_there_while_somebody_else_is_at_its_address);
    tcase_add_test(tcase, learner_has_caught_up_after_a_short_round);
    tcase_add_test(tcase, learner_far_behind_or_not_written_down_has_not_caught_up);
    tcase_add_test(tcase, time_since_which_a_member_answers_is_kept);
    tcase_add_test(tcase, cluster_tolerates_the_failure_of_voters_it_does_not_need);
}
