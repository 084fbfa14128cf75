/* A member says that there is a cluster: what comes of it for a node that may have a place there. */
#include "node/bootstrap/claim.h"

#include <check.h>
#include <stdio.h>
#include <string.h>

#include "support/run.h"

enum { INCARNATION = 71, CLUSTER = 7, LEVEL = 3 };

static struct options options;
static struct node_context context;
static struct wire_identity word;

/* A new node, and a cluster that waits for it. */
static void setup(void)
{
    options = (struct options){
        .node_id = "n1", .peer_advertise = "10.0.0.1:8301", .feature_level_max = LEVEL};
    context = (struct node_context){
        .options = &options, .incarnation = INCARNATION, .standing = STANDING_ASKING};
    word = (struct wire_identity){
        .envelope = {.cluster_high = CLUSTER}, .asked_is_member = true, .cluster_level = LEVEL};
}

static void assert_verdict(enum claim_verdict verdict)
{
    ck_assert_int_eq(claim_judge(&context, &word).verdict, verdict);
}

static void assert_refused(const char *words)
{
    const struct claim claim = claim_judge(&context, &word);

    ck_assert_int_eq(claim.verdict, CLAIM_REFUSED);
    ck_assert_msg(strstr(claim.reason, words) != NULL, "%s", claim.reason);
}

START_TEST(place_that_waits_is_claimed_once)
{
    assert_verdict(CLAIM_BEGINS);
    context.standing = STANDING_REFUSED; /* an operator has added it since */
    assert_verdict(CLAIM_BEGINS);
    context.standing = STANDING_CLAIMING;
    assert_verdict(CLAIM_GOES_ON);
}
END_TEST

START_TEST(directory_that_the_cluster_knows_comes_back)
{
    word.asked_incarnation = INCARNATION;
    assert_verdict(CLAIM_BEGINS);
    context.standing = STANDING_CLAIMING;
    assert_verdict(CLAIM_GOES_ON);
}
END_TEST

START_TEST(other_directory_than_the_cluster_knows_is_refused)
{
    word.asked_incarnation = INCARNATION + 1;
    assert_refused("another data directory");
    context.standing = STANDING_CLAIMING;
    assert_verdict(CLAIM_WITHDRAWN);
}
END_TEST

START_TEST(unknown_name_is_refused_unless_it_waits_to_be_added)
{
    word.asked_is_member = false;
    assert_refused("does not know this node's name");
    options.join[0] = 'a';
    assert_verdict(CLAIM_UNKNOWN);
    context.standing = STANDING_CLAIMING;
    assert_verdict(CLAIM_WITHDRAWN);
}
END_TEST

/* Whoever cannot read the cluster's log must not even wait for a place. */
START_TEST(version_that_is_too_old_is_refused_first_of_all)
{
    options.join[0] = 'a';
    word.asked_is_member = false;
    word.cluster_level = LEVEL + 1;
    assert_refused("too old");
}
END_TEST

static void be_in_the_log(struct cluster_id cluster, const char *address)
{
    struct member self = {.id = 1, .incarnation = INCARNATION, .name = "n1", .is_voter = true};
    const struct member other = {.id = 2, .name = "n2", .peer_address = "b", .is_voter = true};

    (void)snprintf(self.peer_address, sizeof(self.peer_address), "%s", address);
    context.membership = (struct membership){.cluster = cluster};
    ck_assert_int_eq(membership_add(&context.membership, &self), RK_OK);
    ck_assert_int_eq(membership_add(&context.membership, &other), RK_OK);
}

START_TEST(member_believes_its_own_log_before_one_that_lags)
{
    be_in_the_log((struct cluster_id){.high = CLUSTER}, "10.0.0.1:8301");
    context.standing = STANDING_MEMBER;
    word.asked_is_member = false;
    assert_verdict(CLAIM_SETTLED);
}
END_TEST

/* Its own first entry never was committed. */
START_TEST(member_of_a_cluster_that_never_was_claims_its_place_in_the_other)
{
    be_in_the_log((struct cluster_id){.high = CLUSTER + 1}, "10.0.0.1:8301");
    context.standing = STANDING_MEMBER;
    assert_verdict(CLAIM_BEGINS);
    word.asked_incarnation = INCARNATION;
    assert_verdict(CLAIM_GOES_ON);
}
END_TEST

/* A copy of the directory may be left at the old address, and only one of two may vote. */
START_TEST(node_at_a_new_address_waits_until_its_cluster_knows_it_there)
{
    be_in_the_log((struct cluster_id){.high = CLUSTER}, "10.0.0.9:8301");
    word.asked_incarnation = INCARNATION;
    assert_verdict(CLAIM_MOVED);
    word.asked_is_there = true;
    assert_verdict(CLAIM_BEGINS);
    word.envelope.cluster_high++;
    assert_verdict(CLAIM_MOVED);
}
END_TEST

START_TEST(node_is_bound_to_its_id_by_all_that_it_may_have_promised)
{
    const struct raft_restored kept = {.hard_state = {.term = 5}};

    context.view.hard_state.term = 5;
    ck_assert(!claim_is_bound(&context, &kept));
    ck_assert(claim_is_bound(&context, NULL));
    context.view.hard_state.vote = 2;
    ck_assert(claim_is_bound(&context, &kept));
    context.view.hard_state = (struct raft_hard_state){.term = 6};
    ck_assert(claim_is_bound(&context, &kept));
    context.view.hard_state.term = 5;
    context.view.last.index = 1;
    ck_assert(claim_is_bound(&context, &kept));
    context.view.last.index = 0;
    context.standing = STANDING_FORMING;
    ck_assert(claim_is_bound(&context, &kept));
}
END_TEST

TEST_SUITE(claim)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, place_that_waits_is_claimed_once);
    tcase_add_test(tcase, directory_that_the_cluster_knows_comes_back);
    tcase_add_test(tcase, other_directory_than_the_cluster_knows_is_refused);
    tcase_add_test(tcase, unknown_name_is_refused_unless_it_waits_to_be_added);
    tcase_add_test(tcase, version_that_is_too_old_is_refused_first_of_all);
    tcase_add_test(tcase, member_believes_its_own_log_before_one_that_lags);
    tcase_add_test(tcase, member_of_a_cluster_that_never_was_claims_its_place_in_the_other);
    tcase_add_test(tcase, node_at_a_new_address_waits_until_its_cluster_knows_it_there);
    tcase_add_test(tcase, node_is_bound_to_its_id_by_all_that_it_may_have_promised);
}
