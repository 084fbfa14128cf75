/* The configuration in force as entries are appended, truncated and applied, and the announced cluster ID. */
#include "node/common/identity.h"

#include <check.h>
#include <string.h>

#include "support/run.h"

static const struct options options = {.node_id = "n1"};
static struct node_identity identity;
static struct node_context context;

/* The tests tell configurations apart by their number of members. */
static void add(uint32_t members_count, raft_index index)
{
    const struct membership membership = {.members_count = members_count};

    identity_add_configuration(&identity, &context, &membership, index);
}

static void setup(void)
{
    memset(&identity, 0, sizeof(identity));
    context = (struct node_context){.options = &options, .incarnation = 71};
    add(1, 10);
    add(2, 20);
}

static void assert_latest(uint32_t members_count, raft_index index)
{
    ck_assert_uint_eq(context.membership.members_count, members_count);
    ck_assert_uint_eq(context.membership_index, index);
}

START_TEST(truncation_restores_the_previous_configuration)
{
    ck_assert(!identity_truncate(&identity, &context, 21));
    assert_latest(2, 20);
    ck_assert(identity_truncate(&identity, &context, 20));
    assert_latest(1, 10);
}
END_TEST

START_TEST(truncating_both_configurations_leaves_none)
{
    ck_assert(identity_truncate(&identity, &context, 10));
    assert_latest(0, 0);
    ck_assert(!identity_truncate(&identity, &context, 1));
}
END_TEST

static void assert_applied(raft_index last_applied, uint32_t members_count)
{
    raft_index index = 0;

    context.last_applied = last_applied;
    const struct membership *applied = identity_applied_configuration(&identity, &context, &index);
    ck_assert_uint_eq(applied == NULL ? 0 : applied->members_count, members_count);
    ck_assert(applied == NULL || index == 10 * members_count);
}

START_TEST(applied_configuration_is_one_of_the_last_two)
{
    assert_applied(20, 2);
    assert_applied(19, 1);
    assert_applied(10, 1);
    assert_applied(9, 0);
}
END_TEST

START_TEST(previous_configuration_is_forgotten_with_its_log)
{
    identity_forget_previous(&identity);
    assert_applied(19, 0);
    assert_applied(20, 2);
}
END_TEST

/* An uncommitted first entry may be replaced, and the node must not reject the leader that replaces it. */
START_TEST(cluster_id_is_announced_once_it_is_committed)
{
    context.membership.cluster.high = 7;
    identity.seen_cluster.high = 8;
    ck_assert_uint_eq(identity_cluster(&identity, &context).high, 0);
    context.is_firm = true;
    ck_assert_uint_eq(identity_cluster(&identity, &context).high, 7);
}
END_TEST

START_TEST(joining_node_announces_the_cluster_that_it_joins)
{
    context.membership.cluster.high = 7;
    identity.seen_cluster.high = 8;
    context.standing = STANDING_CLAIMING;
    ck_assert_uint_eq(identity_cluster(&identity, &context).high, 8);
}
END_TEST

START_TEST(node_is_found_by_name_and_incarnation)
{
    static const struct membership membership = {
        .members = {{.name = "n1", .incarnation = 70},
                    {.name = "n2", .incarnation = 71},
                    {.name = "n1", .incarnation = 71}},
        .members_count = 3,
    };

    ck_assert_ptr_eq(identity_find_self(&membership, &context), &membership.members[2]);
}
END_TEST

TEST_SUITE(identity)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, truncation_restores_the_previous_configuration);
    tcase_add_test(tcase, truncating_both_configurations_leaves_none);
    tcase_add_test(tcase, applied_configuration_is_one_of_the_last_two);
    tcase_add_test(tcase, previous_configuration_is_forgotten_with_its_log);
    tcase_add_test(tcase, cluster_id_is_announced_once_it_is_committed);
    tcase_add_test(tcase, joining_node_announces_the_cluster_that_it_joins);
    tcase_add_test(tcase, node_is_found_by_name_and_incarnation);
}
