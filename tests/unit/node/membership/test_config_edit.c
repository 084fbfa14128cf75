/* Lookups in a configuration, and the edits of joint consensus (dissertation 4.3). */
#include "node/membership/config_edit.h"

#include <check.h>
#include <string.h>

#include "support/run.h"

static struct membership membership;

/* Two voters, and a learner that replaces the second. */
static void setup(void)
{
    membership = (struct membership){
        .members_count = 3,
        .members = {{.id = 1, .is_voter = true},
                    {.id = 2, .is_voter = true},
                    {.id = 3, .is_learner = true, .wants_vote = true, .replaces = 2}},
    };
}

START_TEST(previous_voters_become_the_old_voters)
{
    joint_enter(&membership);
    member_promote(&membership.members[2]);
    ck_assert(membership.is_joint);
    ck_assert(membership.members[0].is_old_voter);
    ck_assert(membership.members[1].is_old_voter);
    ck_assert(!membership.members[2].is_old_voter);
    ck_assert(membership.members[2].is_voter);
    ck_assert(!membership.members[2].is_learner);
    ck_assert(!membership.members[2].wants_vote);
}
END_TEST

START_TEST(removed_voter_stays_until_the_joint_configuration_is_left)
{
    member_remove(&membership, 2);
    ck_assert_uint_eq(membership.members_count, 3);
    ck_assert(membership.members[1].is_old_voter);
    ck_assert(!membership.members[1].is_voter);
    joint_leave(&membership);
    ck_assert(!membership.is_joint);
    ck_assert_uint_eq(membership.members_count, 2);
    ck_assert_uint_eq(membership.members[1].id, 3);
    ck_assert_uint_eq(membership.members[1].replaces, 0); /* the replaced member is gone */
    ck_assert(!membership.members[0].is_old_voter);
}
END_TEST

/* The second removal must not overwrite C_old with the reduced C_new. */
START_TEST(voters_removed_together_all_stay_old_voters)
{
    member_remove(&membership, 1);
    member_remove(&membership, 2);
    ck_assert(membership.members[0].is_old_voter);
    ck_assert(membership.members[1].is_old_voter);
}
END_TEST

START_TEST(learner_is_removed_at_once)
{
    member_remove(&membership, 3);
    ck_assert(!membership.is_joint);
    ck_assert_uint_eq(membership.members_count, 2);
    ck_assert_ptr_null(membership_by_id(&membership, 3));
}
END_TEST

/* The third member replaces the second, with the same name and address. The name of the fourth is the ID of
 * the first. */
static const struct membership named = {
    .members_count = 4,
    .members = {{.id = 11, .name = "n1", .peer_address = "10.0.0.1:8301"},
                {.id = 12, .name = "n2", .peer_address = "10.0.0.2:8301"},
                {.id = 13, .name = "n2", .peer_address = "10.0.0.2:8301", .replaces = 12},
                {.id = 14, .name = "11", .peer_address = "10.0.0.4:8301"}},
};

static raft_node_id find(const char *who, bool is_address)
{
    struct admin_item item = {.is_address = is_address};

    memcpy(item.who, who, strlen(who) + 1);
    const struct member *member = member_find(&named, &item);
    return member != NULL ? member->id : 0;
}

START_TEST(member_is_found_by_name_then_by_id)
{
    ck_assert_uint_eq(find("n1", false), 11);
    ck_assert_uint_eq(find("12", false), 12);
    ck_assert_uint_eq(find("11", false), 14);
    ck_assert_uint_eq(find("n9", false), 0);
    ck_assert_uint_eq(find("99", false), 0);
}
END_TEST

START_TEST(addresses_and_names_are_not_confused)
{
    ck_assert_uint_eq(find("10.0.0.1:8301", true), 11);
    ck_assert_uint_eq(find("10.0.0.1:8301", false), 0);
    ck_assert_uint_eq(find("n1", true), 0);
}
END_TEST

START_TEST(replacement_is_found_instead_of_the_replaced_member)
{
    ck_assert_uint_eq(find("n2", false), 13);
    ck_assert_uint_eq(find("10.0.0.2:8301", true), 13);
}
END_TEST

TEST_SUITE(config_edit)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, previous_voters_become_the_old_voters);
    tcase_add_test(tcase, removed_voter_stays_until_the_joint_configuration_is_left);
    tcase_add_test(tcase, voters_removed_together_all_stay_old_voters);
    tcase_add_test(tcase, learner_is_removed_at_once);
    tcase_add_test(tcase, member_is_found_by_name_then_by_id);
    tcase_add_test(tcase, addresses_and_names_are_not_confused);
    tcase_add_test(tcase, replacement_is_found_instead_of_the_replaced_member);
}
