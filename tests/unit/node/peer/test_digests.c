/* The history of state digests and their comparison. */
#include "node/peer/digests.h"

#include <check.h>

#include "support/run.h"
#include "support/sm_commands.h"

enum { RIGHT = 100, WRONG, OTHER, MEMBERS_MAX = 6 };

static struct digests digests;
static struct digest_report reports[MEMBERS_MAX];
static uint32_t count;

/* Adds the next member's report; 0: unknown. The first member is the leader. */
static void report(uint64_t digest)
{
    reports[count] =
        (struct digest_report){.id = count + 1, .is_known = digest != 0, .digest = digest};
    count++;
}

static void compare(const struct raft_config *config)
{
    digests_compare(config, 1, reports, count);
}

static const struct raft_config three = {.voters = {1, 2, 3}, .voters_count = 3};

START_TEST(member_that_disagrees_with_a_quorum_has_diverged)
{
    report(RIGHT);
    report(WRONG);
    report(RIGHT);
    compare(&three);
    ck_assert_int_eq(reports[0].verdict, VERDICT_NONE);
    ck_assert_int_eq(reports[1].verdict, VERDICT_DIVERGED);
    ck_assert_int_eq(reports[2].verdict, VERDICT_NONE);
}
END_TEST

START_TEST(leader_may_be_the_diverged_member)
{
    report(WRONG);
    report(RIGHT);
    report(RIGHT);
    compare(&three);
    ck_assert_int_eq(reports[0].verdict, VERDICT_DIVERGED);
    ck_assert_int_eq(reports[1].verdict, VERDICT_NONE);
}
END_TEST

START_TEST(difference_without_a_quorum_is_undecided)
{
    report(RIGHT);
    report(WRONG);
    report(0);
    compare(&three);
    ck_assert_int_eq(reports[0].verdict, VERDICT_NONE);
    ck_assert_int_eq(reports[1].verdict, VERDICT_UNDECIDED);
    ck_assert_int_eq(reports[2].verdict, VERDICT_NONE);
}
END_TEST

START_TEST(nothing_is_undecided_if_the_leader_has_no_digest)
{
    report(0);
    report(WRONG);
    report(RIGHT);
    compare(&three);
    ck_assert_int_eq(reports[1].verdict, VERDICT_NONE);
    ck_assert_int_eq(reports[2].verdict, VERDICT_NONE);
}
END_TEST

/* Two learners with the same wrong digest do not form a majority. */
START_TEST(learner_is_checked_but_not_counted)
{
    const struct raft_config config = {
        .voters = {1, 2, 3}, .voters_count = 3, .learners = {4, 5}, .learners_count = 2};

    report(RIGHT);
    report(RIGHT);
    report(0);
    report(WRONG);
    report(WRONG);
    compare(&config);
    ck_assert_int_eq(reports[0].verdict, VERDICT_NONE);
    ck_assert_int_eq(reports[3].verdict, VERDICT_DIVERGED);
    ck_assert_int_eq(reports[4].verdict, VERDICT_DIVERGED);
}
END_TEST

START_TEST(joint_configuration_needs_both_majorities)
{
    const struct raft_config config = {
        .voters = {4, 5, 6}, .voters_count = 3, .old_voters = {1, 2, 3}, .old_voters_count = 3};

    report(RIGHT);
    report(RIGHT);
    report(0);
    report(OTHER);
    report(OTHER);
    report(RIGHT);
    compare(&config);
    ck_assert_int_eq(reports[0].verdict, VERDICT_NONE);
    ck_assert_int_eq(reports[3].verdict, VERDICT_UNDECIDED);
    reports[4].digest = RIGHT;
    compare(&config);
    ck_assert_int_eq(reports[3].verdict, VERDICT_DIVERGED);
}
END_TEST

START_TEST(digest_is_recorded_at_fixed_intervals)
{
    struct sm *sm = sm_new();
    const struct sm_command_put put = {.key = bytes_of("k"), .value = bytes_of("v")};

    digests = (struct digests){.newest = 0};
    ck_assert_ptr_null(digests_find(&digests, 0));
    (void)sm_do_put(sm, 1, &put);
    digests_applied(&digests, sm, NODE_CHECK_EVERY - 1);
    ck_assert_ptr_null(digests_find(&digests, NODE_CHECK_EVERY - 1));
    digests_applied(&digests, sm, NODE_CHECK_EVERY);
    ck_assert_uint_eq(digests.newest, NODE_CHECK_EVERY);
    ck_assert_uint_eq(digests_find(&digests, NODE_CHECK_EVERY)->digest, sm_digest_now(sm));
    sm_free(sm);
}
END_TEST

START_TEST(oldest_digest_is_evicted_first)
{
    struct sm *sm = sm_new();

    digests = (struct digests){.newest = 0};
    for (raft_index i = 1; i <= NODE_CHECK_MARKS + 1; i++) {
        digests_applied(&digests, sm, i * NODE_CHECK_EVERY);
    }
    ck_assert_ptr_null(digests_find(&digests, NODE_CHECK_EVERY));
    ck_assert_ptr_nonnull(digests_find(&digests, (raft_index)2 * NODE_CHECK_EVERY));
    ck_assert_ptr_nonnull(digests_find(&digests, digests.newest));
    sm_free(sm);
}
END_TEST

TEST_SUITE(digests)
{
    tcase_add_test(tcase, member_that_disagrees_with_a_quorum_has_diverged);
    tcase_add_test(tcase, leader_may_be_the_diverged_member);
    tcase_add_test(tcase, difference_without_a_quorum_is_undecided);
    tcase_add_test(tcase, nothing_is_undecided_if_the_leader_has_no_digest);
    tcase_add_test(tcase, learner_is_checked_but_not_counted);
    tcase_add_test(tcase, joint_configuration_needs_both_majorities);
    tcase_add_test(tcase, digest_is_recorded_at_fixed_intervals);
    tcase_add_test(tcase, oldest_digest_is_evicted_first);
}
