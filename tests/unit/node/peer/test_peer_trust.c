/* Acceptance of messages from other nodes. */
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

static const char *refusal(bool may_be_unrecorded)
{
    const char *reason = peer_trust_refusal(&context, &sender, &envelope, may_be_unrecorded);

    return reason != NULL ? reason : "";
}

START_TEST(recorded_incarnation_is_accepted)
{
    ck_assert_str_eq(refusal(false), "");
}
END_TEST

/* A node with a new incarnation has lost its votes and acknowledged entries. */
START_TEST(new_incarnation_is_always_rejected)
{
    envelope.from_incarnation++;
    ck_assert_ptr_nonnull(strstr(refusal(false), "its data directory was lost"));
    ck_assert_ptr_nonnull(strstr(refusal(true), "its data directory was lost"));
}
END_TEST

START_TEST(unrecorded_member_is_accepted_only_where_allowed)
{
    sender.incarnation = 0;
    ck_assert_str_eq(refusal(false), "the sender's incarnation is not written down yet");
    ck_assert_str_eq(refusal(true), "");
}
END_TEST

START_TEST(another_cluster_is_accepted_only_until_the_id_is_committed)
{
    envelope.cluster_low++;
    ck_assert_str_eq(refusal(false), "the sender belongs to another cluster");
    context.is_firm = false;
    ck_assert_str_eq(refusal(false), "");
    sender.is_known = false;
    ck_assert_str_eq(refusal(false), "the sender belongs to another cluster");
}
END_TEST

START_TEST(joining_node_accepts_only_the_expected_cluster)
{
    context.standing = STANDING_CLAIMING;
    sender.expected = cluster;
    ck_assert_str_eq(refusal(false), "");
    sender.expected.high++;
    ck_assert_str_eq(refusal(false), "the sender belongs to another cluster, or to none yet");
}
END_TEST

static bool may_campaign(raft_term term, struct raft_entry_id last)
{
    const struct raft_message request = {
        .type = RAFT_VOTE_REQUEST, .from = OTHER, .term = term, .vote_request = {.last = last}};

    return peer_trust_may_campaign(&context, &request);
}

/* This node lacks the entry that recorded the candidate. */
START_TEST(unrecorded_candidate_needs_a_more_recent_log)
{
    const struct raft_entry_id own = context.view.last;

    ck_assert(may_campaign(TERM + 1, (struct raft_entry_id){.term = TERM, .index = own.index + 1}));
    ck_assert(may_campaign(TERM + 1, (struct raft_entry_id){.term = TERM + 1, .index = 2}));
    ck_assert(!may_campaign(TERM + 1, own));
    ck_assert(!may_campaign(TERM + 1, (struct raft_entry_id){.term = TERM - 1, .index = 99}));
    ck_assert(!may_campaign(TERM + 1, (struct raft_entry_id){0}));
}
END_TEST

/* In the current term, this node may have voted for the previous data directory. */
START_TEST(unrecorded_candidate_needs_a_new_term)
{
    ck_assert(!may_campaign(TERM, (struct raft_entry_id){.term = TERM, .index = 11}));
}
END_TEST

/* The response tells a candidate with an old term the current one. Without it no election could succeed. */
START_TEST(unrecorded_candidate_may_pre_vote_in_any_term)
{
    const struct raft_message request = {
        .type = RAFT_VOTE_REQUEST,
        .from = OTHER,
        .term = TERM - 1,
        .vote_request = {.pre_vote = true, .last = {.term = TERM, .index = 11}}};

    ck_assert(peer_trust_may_campaign(&context, &request));
}
END_TEST

/* An incarnation reported during bootstrap may never have been recorded. */
START_TEST(reported_incarnation_counts_only_during_bootstrap)
{
    sender.incarnation = 0;
    sender.reported_incarnation = DIRECTORY + 1;
    ck_assert_str_eq(refusal(true), "");
    context.standing = STANDING_FORMING;
    ck_assert_str_eq(refusal(true), "the sender's incarnation changed during bootstrap");
}
END_TEST

START_TEST(unrecorded_leader_is_accepted_if_the_cluster_id_is_committed)
{
    ck_assert(peer_trust_may_lead(&context, &envelope, TERM));
    context.is_firm = false; /* the leader sends a cluster ID only once it is committed */
    ck_assert(peer_trust_may_lead(&context, &envelope, TERM));
    envelope.cluster_high = 0;
    envelope.cluster_low = 0;
    ck_assert(!peer_trust_may_lead(&context, &envelope, TERM));
}
END_TEST

START_TEST(unrecorded_leader_is_accepted_if_this_node_voted_for_it)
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
    tcase_add_test(tcase, recorded_incarnation_is_accepted);
    tcase_add_test(tcase, new_incarnation_is_always_rejected);
    tcase_add_test(tcase, unrecorded_member_is_accepted_only_where_allowed);
    tcase_add_test(tcase, another_cluster_is_accepted_only_until_the_id_is_committed);
    tcase_add_test(tcase, joining_node_accepts_only_the_expected_cluster);
    tcase_add_test(tcase, unrecorded_candidate_needs_a_more_recent_log);
    tcase_add_test(tcase, unrecorded_candidate_needs_a_new_term);
    tcase_add_test(tcase, unrecorded_candidate_may_pre_vote_in_any_term);
    tcase_add_test(tcase, reported_incarnation_counts_only_during_bootstrap);
    tcase_add_test(tcase, unrecorded_leader_is_accepted_if_the_cluster_id_is_committed);
    tcase_add_test(tcase, unrecorded_leader_is_accepted_if_this_node_voted_for_it);
}
