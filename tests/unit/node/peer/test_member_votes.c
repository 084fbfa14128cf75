/* How many voters would give their votes. */
#include "node/peer/member_votes.h"

#include <check.h>

#include "support/run.h"

/* The fourth is a learner, whose vote nobody counts on. */
static const struct membership now = {
    .members_count = 4,
    .members = {{.id = 1, .is_voter = true},
                {.id = 2, .is_voter = true},
                {.id = 3, .is_voter = true},
                {.id = 4, .is_learner = true}},
};

START_TEST(votes_are_those_of_voters_that_could_vote_now)
{
    const struct member_facts facts = {
        .members = {
            {.may_vote = true}, {.is_alive = true}, {.may_vote = true}, {.may_vote = true}}};
    const struct member_votes votes = member_votes_count(&now, &now, &facts);

    ck_assert_uint_eq(votes.voters, 3);
    ck_assert_uint_eq(votes.able, 2);
}
END_TEST

/* The facts stay where the members were. */
START_TEST(votes_of_the_next_configuration_are_found_by_id)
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

TEST_SUITE(member_votes)
{
    tcase_add_test(tcase, votes_are_those_of_voters_that_could_vote_now);
    tcase_add_test(tcase, votes_of_the_next_configuration_are_found_by_id);
}
