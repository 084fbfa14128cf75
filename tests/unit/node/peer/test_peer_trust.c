/* Whose word a node takes. */
#include "node/peer/peer_trust.h"

#include <check.h>
#include <string.h>

#include "support/run.h"

enum { SELF = 1, OTHER = 2, TERM = 5, DIRECTORY = 77 };

static const struct cluster_id cluster = {.high = 1, .low = 2};
static struct options options;
static struct node_context context;
static struct peer_trust sender;
static struct wire_envelope envelope;

static void setup(void)
{
    options = (struct options){.election_timeout_ms = 300};
    context = (struct node_context){
        .options = &options,
        .standing = STANDING_MEMBER,
        .is_firm = true,
        .id = SELF,
        .membership = {.cluster = cluster, .members_count = 3},
        .view = {.hard_state = {.term = TERM}, .last = {.term = TERM, .index = 10}},
    };
    sender = (struct peer_trust){.is_known = true, .incarnation = DIRECTORY};
    envelope = (struct wire_envelope){.cluster_high = cluster.high,
                                      .cluster_low = cluster.low,
                                      .from = OTHER,
                                      .from_incarnation = DIRECTORY,
                                      .to = SELF,
                                      .election_timeout_ms = 300};
}

static const char *refusal(bool may_be_unwritten)
{
    const char *reason = peer_trust_refusal(&context, &sender, &envelope, may_be_unwritten);

    return reason != NULL ? reason : "";
}

START_TEST(member_with_its_directory_is_heard)
{
    ck_assert_str_eq(refusal(false), "");
}
END_TEST

/* It has forgotten what it promised. */
START_TEST(member_with_a_new_directory_is_not_heard_whatever_it_says)
{
    envelope.from_incarnation++;
    ck_assert_ptr_nonnull(strstr(refusal(false), "its data directory was lost"));
    ck_assert_ptr_nonnull(strstr(refusal(true), "its data directory was lost"));
}
END_TEST

START_TEST(member_that_is_not_written_down_is_heard_only_where_that_may_be)
{
    sender.incarnation = 0;
    ck_assert_str_eq(refusal(false), "the sender's incarnation is not written down yet");
    ck_assert_str_eq(refusal(true), "");
}
END_TEST

START_TEST(another_cluster_is_heard_only_while_the_own_is_uncertain)
{
    envelope.cluster_low++;
    ck_assert_str_eq(refusal(false), "the sender is of another cluster");
    context.is_firm = false;
    ck_assert_str_eq(refusal(false), "");
    sender.is_known = false;
    ck_assert_str_eq(refusal(false), "the sender is of another cluster");
}
END_TEST

START_TEST(place_in_a_cluster_is_claimed_from_that_one_alone)
{
    context.standing = STANDING_CLAIMING;
    sender.expected = cluster;
    ck_assert_str_eq(refusal(false), "");
    sender.expected.high++;
    ck_assert_str_eq(refusal(false), "the sender is of another cluster, or of none yet");
}
END_TEST

static bool may_stand(raft_term term, struct raft_entry_id last)
{
    const struct raft_message request = {
        .type = RAFT_VOTE_REQUEST, .from = OTHER, .term = term, .vote_request = {.last = last}};

    return peer_trust_may_stand(&context, &request);
}

/* The entry that wrote the candidate down is one that this node lacks. */
START_TEST(candidate_may_be_unwritten_if_its_log_goes_on_where_this_one_ends)
{
    const struct raft_entry_id own = context.view.last;

    ck_assert(may_stand(TERM + 1, (struct raft_entry_id){.term = TERM, .index = own.index + 1}));
    ck_assert(may_stand(TERM + 1, (struct raft_entry_id){.term = TERM + 1, .index = 2}));
    ck_assert(!may_stand(TERM + 1, own));
    ck_assert(!may_stand(TERM + 1, (struct raft_entry_id){.term = TERM - 1, .index = 99}));
    ck_assert(!may_stand(TERM + 1, (struct raft_entry_id){0}));
}
END_TEST

/* What was promised in a term may have been promised to the directory that was there before. */
START_TEST(unwritten_candidate_is_heard_in_a_new_term_alone)
{
    ck_assert(!may_stand(TERM, (struct raft_entry_id){.term = TERM, .index = 11}));
}
END_TEST

/* Its answer is how a candidate of an old term hears of this one: without it the two never elect anybody. */
START_TEST(pre_vote_of_an_unwritten_candidate_is_answered_in_any_term)
{
    const struct raft_message request = {
        .type = RAFT_VOTE_REQUEST,
        .from = OTHER,
        .term = TERM - 1,
        .vote_request = {.pre_vote = true, .last = {.term = TERM, .index = 11}}};

    ck_assert(peer_trust_may_stand(&context, &request));
}
END_TEST

/* What was heard while forming is of no weight later: that directory may never have been written down. */
START_TEST(incarnation_that_was_heard_counts_while_forming_alone)
{
    sender.incarnation = 0;
    sender.heard_incarnation = DIRECTORY + 1;
    ck_assert_str_eq(refusal(true), "");
    context.standing = STANDING_FORMING;
    ck_assert_str_eq(refusal(true),
                     "the sender's incarnation changed while the cluster was being formed");
}
END_TEST

START_TEST(leader_may_be_unwritten_if_the_cluster_is_certain)
{
    ck_assert(peer_trust_may_lead(&context, &envelope, TERM));
    context.is_firm =
        false; /* the leader says that it is the same one, and says so only if certain */
    ck_assert(peer_trust_may_lead(&context, &envelope, TERM));
    envelope.cluster_high = 0;
    envelope.cluster_low = 0;
    ck_assert(!peer_trust_may_lead(&context, &envelope, TERM));
}
END_TEST

START_TEST(leader_may_be_unwritten_if_this_node_elected_it)
{
    context.is_firm = false;
    envelope.cluster_high = 0;
    envelope.cluster_low = 0;
    context.view.hard_state.vote = OTHER;
    ck_assert(peer_trust_may_lead(&context, &envelope, TERM));
    ck_assert(!peer_trust_may_lead(&context, &envelope, TERM + 1));
}
END_TEST

TEST_SUITE(peer_trust)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, member_with_its_directory_is_heard);
    tcase_add_test(tcase, member_with_a_new_directory_is_not_heard_whatever_it_says);
    tcase_add_test(tcase, member_that_is_not_written_down_is_heard_only_where_that_may_be);
    tcase_add_test(tcase, another_cluster_is_heard_only_while_the_own_is_uncertain);
    tcase_add_test(tcase, place_in_a_cluster_is_claimed_from_that_one_alone);
    tcase_add_test(tcase, candidate_may_be_unwritten_if_its_log_goes_on_where_this_one_ends);
    tcase_add_test(tcase, unwritten_candidate_is_heard_in_a_new_term_alone);
    tcase_add_test(tcase, pre_vote_of_an_unwritten_candidate_is_answered_in_any_term);
    tcase_add_test(tcase, incarnation_that_was_heard_counts_while_forming_alone);
    tcase_add_test(tcase, leader_may_be_unwritten_if_the_cluster_is_certain);
    tcase_add_test(tcase, leader_may_be_unwritten_if_this_node_elected_it);
}
