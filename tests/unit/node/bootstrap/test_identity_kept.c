/* What a node keeps and says of itself while its place in a cluster is not certain. */
#include "node/bootstrap/identity_kept.h"

#include <check.h>
#include <string.h>

#include "support/run.h"

enum { OWN = 7, SEEN = 8 };

static struct node_identity identity;
static struct node_context context;

static void setup(void)
{
    memset(&identity, 0, sizeof(identity));
    identity.seen_cluster.high = SEEN;
    context = (struct node_context){.standing = STANDING_MEMBER,
                                    .membership = {.cluster = {.high = OWN}}};
}

static uint64_t said(void)
{
    return identity_cluster(&identity, &context).high;
}

/* Another one may come of the election: its name would keep those away who could tell. */
START_TEST(cluster_is_not_named_before_it_is_certain)
{
    ck_assert_uint_eq(said(), 0);
    context.is_firm = true;
    ck_assert_uint_eq(said(), OWN);
}
END_TEST

START_TEST(claimant_names_the_cluster_that_it_claims_a_place_in)
{
    context.standing = STANDING_CLAIMING;
    ck_assert_uint_eq(said(), SEEN);
}
END_TEST

/* The log's own memory of it is gone when the start is over. */
START_TEST(what_was_restored_is_kept_whole)
{
    struct raft_trail_run runs[2] = {{.first_index = 1, .term = 1}, {.first_index = 5, .term = 3}};
    struct raft_restored restored = {
        .hard_state = {.term = 4}, .last = {.term = 3, .index = 9}, .runs = runs, .runs_count = 2};

    identity_keep(&identity, &restored);
    memset(runs, 0, sizeof(runs));
    restored.last.index = 0;
    ck_assert_uint_eq(identity.kept->last.index, 9);
    ck_assert_uint_eq(identity.kept->runs[1].first_index, 5);
    identity_close(&identity);
}
END_TEST

START_TEST(empty_log_is_kept_as_well)
{
    const struct raft_restored restored = {.hard_state = {.term = 4}};

    identity_keep(&identity, &restored);
    ck_assert_uint_eq(identity.kept->hard_state.term, 4);
    identity_close(&identity);
}
END_TEST

TEST_SUITE(identity_kept)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, cluster_is_not_named_before_it_is_certain);
    tcase_add_test(tcase, claimant_names_the_cluster_that_it_claims_a_place_in);
    tcase_add_test(tcase, what_was_restored_is_kept_whole);
    tcase_add_test(tcase, empty_log_is_kept_as_well);
}
