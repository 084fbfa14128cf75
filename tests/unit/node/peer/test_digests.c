/* Who is wrong, when members that applied the same entries do not hold the same. */
#include "node/peer/digests.h"

#include <check.h>

#include "support/run.h"
#include "support/sm_commands.h"

enum { RIGHT = 100, WRONG, OTHER, MEMBERS_MAX = 6 };

static struct digests digests;
static struct digest_said said[MEMBERS_MAX];
static uint32_t count;

/* Member after member, as of now; 0: it has not said. The first is who judges. */
static void say(uint64_t digest)
{
    said[count] = (struct digest_said){.id = count + 1, .is_known = digest != 0, .digest = digest};
    count++;
}

static void judge(const struct raft_config *config)
{
    digests_judge(config, 1, said, count);
}

static const struct raft_config three = {.voters = {1, 2, 3}, .voters_count = 3};

START_TEST(who_differs_from_a_quorum_is_wrong)
{
    say(RIGHT);
    say(WRONG);
    say(RIGHT);
    judge(&three);
    ck_assert_int_eq(said[0].verdict, VERDICT_NONE);
    ck_assert_int_eq(said[1].verdict, VERDICT_WRONG);
    ck_assert_int_eq(said[2].verdict, VERDICT_NONE);
}
END_TEST

START_TEST(who_judges_may_be_the_wrong_one)
{
    say(WRONG);
    say(RIGHT);
    say(RIGHT);
    judge(&three);
    ck_assert_int_eq(said[0].verdict, VERDICT_WRONG);
    ck_assert_int_eq(said[1].verdict, VERDICT_NONE);
}
END_TEST

START_TEST(without_a_quorum_it_stays_open)
{
    say(RIGHT);
    say(WRONG);
    say(0);
    judge(&three);
    ck_assert_int_eq(said[0].verdict, VERDICT_NONE);
    ck_assert_int_eq(said[1].verdict, VERDICT_OPEN);
    ck_assert_int_eq(said[2].verdict, VERDICT_NONE);
}
END_TEST

START_TEST(nothing_is_open_where_the_judge_has_nothing_to_compare)
{
    say(0);
    say(WRONG);
    say(RIGHT);
    judge(&three);
    ck_assert_int_eq(said[1].verdict, VERDICT_NONE);
    ck_assert_int_eq(said[2].verdict, VERDICT_NONE);
}
END_TEST

/* Two learners with the same mistake are no majority. */
START_TEST(learner_is_judged_and_does_not_judge)
{
    const struct raft_config config = {
        .voters = {1, 2, 3}, .voters_count = 3, .learners = {4, 5}, .learners_count = 2};

    say(RIGHT);
    say(RIGHT);
    say(0);
    say(WRONG);
    say(WRONG);
    judge(&config);
    ck_assert_int_eq(said[0].verdict, VERDICT_NONE);
    ck_assert_int_eq(said[3].verdict, VERDICT_WRONG);
    ck_assert_int_eq(said[4].verdict, VERDICT_WRONG);
}
END_TEST

START_TEST(while_voters_are_replaced_both_majorities_must_agree)
{
    const struct raft_config config = {
        .voters = {4, 5, 6}, .voters_count = 3, .old_voters = {1, 2, 3}, .old_voters_count = 3};

    say(RIGHT);
    say(RIGHT);
    say(0);
    say(OTHER);
    say(OTHER);
    say(RIGHT);
    judge(&config);
    ck_assert_int_eq(said[0].verdict, VERDICT_NONE);
    ck_assert_int_eq(said[3].verdict, VERDICT_OPEN);
    said[4].digest = RIGHT;
    judge(&config);
    ck_assert_int_eq(said[3].verdict, VERDICT_WRONG);
}
END_TEST

START_TEST(digest_is_kept_of_the_entries_that_all_come_by)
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

START_TEST(oldest_digest_goes_first)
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
    tcase_add_test(tcase, who_differs_from_a_quorum_is_wrong);
    tcase_add_test(tcase, who_judges_may_be_the_wrong_one);
    tcase_add_test(tcase, without_a_quorum_it_stays_open);
    tcase_add_test(tcase, nothing_is_open_where_the_judge_has_nothing_to_compare);
    tcase_add_test(tcase, learner_is_judged_and_does_not_judge);
    tcase_add_test(tcase, while_voters_are_replaced_both_majorities_must_agree);
    tcase_add_test(tcase, digest_is_kept_of_the_entries_that_all_come_by);
    tcase_add_test(tcase, oldest_digest_goes_first);
}
