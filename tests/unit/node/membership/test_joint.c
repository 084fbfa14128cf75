/* The steps of a configuration, into a joint one and out of it (diss. 4.3). */
#include "node/membership/joint.h"

#include <check.h>

#include "support/run.h"

static struct membership membership;

/* Two voters, and a learner that is to take the place of the second. */
static void setup(void)
{
    membership = (struct membership){
        .members_count = 3,
        .members = {{.id = 1, .is_voter = true},
                    {.id = 2, .is_voter = true},
                    {.id = 3, .is_learner = true, .wants_vote = true, .replaces = 2}},
    };
}

START_TEST(old_half_is_who_voted_before)
{
    joint_enter(&membership);
    joint_give_vote(&membership.members[2]);
    ck_assert(membership.is_joint);
    ck_assert(membership.members[0].is_old_voter);
    ck_assert(membership.members[1].is_old_voter);
    ck_assert(!membership.members[2].is_old_voter);
    ck_assert(membership.members[2].is_voter);
    ck_assert(!membership.members[2].is_learner);
    ck_assert(!membership.members[2].wants_vote);
}
END_TEST

START_TEST(voter_that_is_taken_away_stays_in_the_old_half_until_that_is_left)
{
    joint_take_away(&membership, 2);
    ck_assert_uint_eq(membership.members_count, 3);
    ck_assert(membership.members[1].is_old_voter);
    ck_assert(!membership.members[1].is_voter);
    joint_leave(&membership);
    ck_assert(!membership.is_joint);
    ck_assert_uint_eq(membership.members_count, 2);
    ck_assert_uint_eq(membership.members[1].id, 3);
    ck_assert_uint_eq(membership.members[1].replaces, 0); /* nobody is there to be replaced */
    ck_assert(!membership.members[0].is_old_voter);
}
END_TEST

/* The second must not make an old half of what is left of the new one. */
START_TEST(voters_that_are_taken_away_together_share_an_old_half)
{
    joint_take_away(&membership, 1);
    joint_take_away(&membership, 2);
    ck_assert(membership.members[0].is_old_voter);
    ck_assert(membership.members[1].is_old_voter);
}
END_TEST

START_TEST(learner_goes_at_once)
{
    joint_take_away(&membership, 3);
    ck_assert(!membership.is_joint);
    ck_assert_uint_eq(membership.members_count, 2);
    ck_assert_ptr_null(membership_by_id(&membership, 3));
}
END_TEST

TEST_SUITE(joint)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, old_half_is_who_voted_before);
    tcase_add_test(tcase, voter_that_is_taken_away_stays_in_the_old_half_until_that_is_left);
    tcase_add_test(tcase, voters_that_are_taken_away_together_share_an_old_half);
    tcase_add_test(tcase, learner_goes_at_once);
}
