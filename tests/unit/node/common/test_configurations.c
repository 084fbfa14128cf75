/* Which configuration counts while entries come, go, and are applied. */
#include "node/common/configurations.h"

#include <check.h>
#include <string.h>

#include "support/run.h"

static struct node_identity identity;
static struct node_context context;

/* The one at `index` has that many members. */
static void add(uint32_t members_count, raft_index index)
{
    const struct membership membership = {.members_count = members_count};

    configurations_add(&identity, &context, &membership, index);
}

static void setup(void)
{
    memset(&identity, 0, sizeof(identity));
    context = (struct node_context){.last_applied = 0};
    add(1, 10);
    add(2, 20);
}

static void assert_latest(uint32_t members_count, raft_index index)
{
    ck_assert_uint_eq(context.membership.members_count, members_count);
    ck_assert_uint_eq(context.membership_index, index);
}

START_TEST(one_before_counts_again_when_the_latest_is_cut_off)
{
    ck_assert(!configurations_cut(&identity, &context, 21));
    assert_latest(2, 20);
    ck_assert(configurations_cut(&identity, &context, 20));
    assert_latest(1, 10);
}
END_TEST

START_TEST(none_counts_when_both_are_cut_off)
{
    ck_assert(configurations_cut(&identity, &context, 10));
    assert_latest(0, 0);
    ck_assert(!configurations_cut(&identity, &context, 1));
}
END_TEST

static void assert_applied(raft_index last_applied, uint32_t members_count)
{
    raft_index index = 0;

    context.last_applied = last_applied;
    const struct membership *applied = configurations_applied(&identity, &context, &index);
    ck_assert_uint_eq(applied == NULL ? 0 : applied->members_count, members_count);
    ck_assert(applied == NULL || index == 10 * members_count);
}

START_TEST(one_in_force_at_an_entry_is_known_for_the_last_two)
{
    assert_applied(20, 2);
    assert_applied(19, 1);
    assert_applied(10, 1);
    assert_applied(9, 0);
}
END_TEST

START_TEST(one_before_is_not_known_without_its_log)
{
    configurations_forget(&identity);
    assert_applied(19, 0);
    assert_applied(20, 2);
}
END_TEST

TEST_SUITE(configurations)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, one_before_counts_again_when_the_latest_is_cut_off);
    tcase_add_test(tcase, none_counts_when_both_are_cut_off);
    tcase_add_test(tcase, one_in_force_at_an_entry_is_known_for_the_last_two);
    tcase_add_test(tcase, one_before_is_not_known_without_its_log);
}
