/* The leader's view of the members: reachability, ability to vote, and catch-up rounds. */
#include "node/peer/member_health.h"

#include "raft/internal.h"
#include "support/run.h"
#include "unit/node/node_fixture.h"

enum { TIMEOUT_MS = 400, LAST = 9000 };

static struct node_context *context;
static struct node_peers *peers;
static struct peer *other;
static struct peer *learner;

static struct progress *progress_of(const struct peer *peer)
{
    return raft_peer(fixture.node->consensus.raft, peer->id);
}

static uint32_t position_of(raft_node_id id)
{
    return (uint32_t)(membership_by_id(&context->membership, id) - context->membership.members);
}

static struct member *member_of(const struct peer *peer)
{
    return &context->membership.members[position_of(peer->id)];
}

static void respond(const struct peer *peer, raft_index match_index)
{
    progress_of(peer)->match_index = match_index;
    progress_of(peer)->contact_ms = context->now_ms;
    progress_of(peer)->round_acked = 1;
}

/* A leader, a voter and a learner. Both followers have the whole log and have just responded. */
static void setup(void)
{
    fixture_open();
    fixture_lead();
    context = &fixture.node->context;
    context->view.last.index = LAST;
    peers = &fixture.node->peers;
    other = fixture_peer("n2");
    learner = fixture_peer("n3");
    member_of(learner)->is_voter = false;
    respond(other, LAST);
    respond(learner, LAST);
}

static struct member_fact fact_of(raft_node_id id)
{
    struct member_facts facts;

    member_facts_make(context, peers, &facts);
    return facts.members[position_of(id)];
}

START_TEST(member_is_reachable_for_an_election_timeout)
{
    ck_assert(member_is_reachable(context, context->id));
    context->now_ms += TIMEOUT_MS - 1;
    ck_assert(member_is_reachable(context, other->id));
    context->now_ms++;
    ck_assert(!member_is_reachable(context, other->id));
    progress_of(other)->contact_ms = 0; /* never, in this term */
    context->now_ms = 1;
    ck_assert(!member_is_reachable(context, other->id));
}
END_TEST

START_TEST(only_the_leader_knows_reachability)
{
    context->view.role = RAFT_FOLLOWER;
    ck_assert(!member_is_reachable(context, context->id));
    ck_assert(!member_is_reachable(context, other->id));
}
END_TEST

START_TEST(reachable_member_may_be_unable_to_vote)
{
    ck_assert(fact_of(context->id).may_vote);
    ck_assert(fact_of(other->id).may_vote);
    progress_of(other)->is_recovering = _i == 0;
    progress_of(other)->match_index = _i == 1 ? 0 : LAST;
    other->differs = _i == 2 ? 5 : 0;
    ck_assert(fact_of(other->id).is_alive);
    ck_assert(!fact_of(other->id).may_vote);
}
END_TEST

START_TEST(unreachable_member_is_absent_and_cannot_vote)
{
    progress_of(other)->contact_ms = context->now_ms - TIMEOUT_MS;
    ck_assert(!fact_of(other->id).is_alive);
    ck_assert(!fact_of(other->id).may_vote);
    ck_assert(!fact_of(other->id).is_there);
    ck_assert_uint_eq(fact_of(other->id).match_index, LAST);
}
END_TEST

START_TEST(member_is_absent_while_another_node_has_its_address)
{
    ck_assert(fact_of(other->id).is_there);
    other->refusals_reported = 1;
    ck_assert(fact_of(other->id).is_alive);
    ck_assert(!fact_of(other->id).is_there);
}
END_TEST

/* The learner reaches `match_index` within `ms`, during which the log grows by 10 entries. */
static void advance(uint64_t ms, raft_index match_index)
{
    context->now_ms += ms;
    context->view.last.index += 10;
    respond(learner, match_index);
    member_facts_turn(peers, context);
}

START_TEST(learner_has_caught_up_after_a_short_round)
{
    member_facts_turn(peers, context);
    ck_assert(!fact_of(learner->id).is_caught_up);
    advance(TIMEOUT_MS - 1, LAST);
    ck_assert(fact_of(learner->id).is_caught_up);
}
END_TEST

START_TEST(lagging_or_unrecorded_learner_has_not_caught_up)
{
    member_facts_turn(peers, context);
    advance(1, LAST);
    context->view.last.index = LAST + 4097;
    ck_assert(!fact_of(learner->id).is_caught_up);
    context->view.last.index--;
    ck_assert(fact_of(learner->id).is_caught_up);
    member_of(learner)->incarnation = 0;
    ck_assert(!fact_of(learner->id).is_caught_up);
}
END_TEST

START_TEST(time_of_the_last_change_of_liveness_is_kept)
{
    member_facts_turn(peers, context);
    ck_assert(other->was_alive);
    ck_assert_uint_ne(other->stable_since_ms, 0);
    other->stable_since_ms = 7;
    member_facts_turn(peers, context);
    ck_assert_uint_eq(other->stable_since_ms, 7);
    context->now_ms += TIMEOUT_MS;
    member_facts_turn(peers, context);
    ck_assert(!other->was_alive);
    ck_assert_uint_ne(other->stable_since_ms, 7);
}
END_TEST

/* The learner does not count. */
START_TEST(failure_tolerance_counts_spare_voters)
{
    ck_assert_uint_eq(member_failure_tolerance(context, peers), 0);
    member_of(learner)->is_voter = true;
    ck_assert_uint_eq(member_failure_tolerance(context, peers), 1);
    other->differs = 5;
    ck_assert_uint_eq(member_failure_tolerance(context, peers), 0);
    learner->differs = 5; /* fewer healthy voters than a quorum */
    ck_assert_uint_eq(member_failure_tolerance(context, peers), 0);
    context->view.role = RAFT_FOLLOWER;
    ck_assert_uint_eq(member_failure_tolerance(context, peers), 0);
}
END_TEST

START_TEST(long_rounds_are_counted_until_a_short_one)
{
    member_facts_turn(peers, context);
    advance(TIMEOUT_MS, LAST);
    ck_assert(!learner->catch_up.is_done);
    advance(TIMEOUT_MS, LAST + 10);
    ck_assert_uint_eq(learner->catch_up.rounds, 2);
    advance(1, LAST + 20);
    ck_assert(learner->catch_up.is_done);
    ck_assert_uint_eq(learner->catch_up.rounds, 0);
}
END_TEST

START_TEST(round_lasts_until_its_target_is_reached)
{
    member_facts_turn(peers, context);
    advance(TIMEOUT_MS, LAST - 1);
    ck_assert_uint_eq(learner->catch_up.rounds, 0);
    advance(1, LAST);
    ck_assert_uint_eq(learner->catch_up.rounds, 1);
}
END_TEST

START_TEST(lost_contact_or_a_new_term_restarts_the_rounds)
{
    member_facts_turn(peers, context);
    advance(1, LAST);
    progress_of(learner)->contact_ms = 0;
    member_facts_turn(peers, context);
    ck_assert(!learner->catch_up.is_done);
    advance(1, LAST + 10);
    ck_assert(learner->catch_up.is_done);
    context->view.hard_state.term++;
    advance(1, LAST + 20);
    ck_assert(!learner->catch_up.is_done);
}
END_TEST

/* The fourth member is a learner. */
static const struct membership now = {
    .members_count = 4,
    .members = {{.id = 1, .is_voter = true},
                {.id = 2, .is_voter = true},
                {.id = 3, .is_voter = true},
                {.id = 4, .is_learner = true}},
};

START_TEST(only_voters_that_can_vote_are_counted)
{
    const struct member_facts facts = {
        .members = {
            {.may_vote = true}, {.is_alive = true}, {.may_vote = true}, {.may_vote = true}}};
    const struct member_votes votes = member_votes_count(&now, &now, &facts);

    ck_assert_uint_eq(votes.voters, 3);
    ck_assert_uint_eq(votes.able, 2);
}
END_TEST

/* facts.members is indexed by position in the current configuration, not the next one. */
START_TEST(voters_of_the_next_configuration_are_found_by_id)
{
    const struct member_facts facts = {
        .members = {[1] = {.may_vote = true}, [2] = {.may_vote = true}}};
    const struct membership next = {
        .members_count = 3,
        .members = {{.id = 2, .is_voter = true}, {.id = 3, .is_voter = true}, {.id = 9}}};
    const struct member_votes votes = member_votes_count(&next, &now, &facts);

    ck_assert_uint_eq(votes.voters, 2);
    ck_assert_uint_eq(votes.able, 2);
}
END_TEST

TEST_SUITE(member_health)
{
    tcase_add_checked_fixture(tcase, setup, fixture_close);
    tcase_add_test(tcase, member_is_reachable_for_an_election_timeout);
    tcase_add_test(tcase, only_the_leader_knows_reachability);
    tcase_add_loop_test(tcase, reachable_member_may_be_unable_to_vote, 0, 3);
    tcase_add_test(tcase, unreachable_member_is_absent_and_cannot_vote);
    tcase_add_test(tcase, member_is_absent_while_another_node_has_its_address);
    tcase_add_test(tcase, learner_has_caught_up_after_a_short_round);
    tcase_add_test(tcase, lagging_or_unrecorded_learner_has_not_caught_up);
    tcase_add_test(tcase, time_of_the_last_change_of_liveness_is_kept);
    tcase_add_test(tcase, failure_tolerance_counts_spare_voters);
    tcase_add_test(tcase, long_rounds_are_counted_until_a_short_one);
    tcase_add_test(tcase, round_lasts_until_its_target_is_reached);
    tcase_add_test(tcase, lost_contact_or_a_new_term_restarts_the_rounds);
    tcase_add_test(tcase, only_voters_that_can_vote_are_counted);
    tcase_add_test(tcase, voters_of_the_next_configuration_are_found_by_id);
}
