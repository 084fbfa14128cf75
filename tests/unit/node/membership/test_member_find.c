/* Whom an administrator means. */
#include "node/membership/member_find.h"

#include <check.h>
#include <string.h>

#include "support/run.h"

/* The third takes the place of the second, under its name and at its address; the fourth is called by what
 * looks like the first one's id. */
static const struct membership membership = {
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
    const struct member *member = member_find(&membership, &item);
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

START_TEST(address_is_looked_for_as_an_address_alone)
{
    ck_assert_uint_eq(find("10.0.0.1:8301", true), 11);
    ck_assert_uint_eq(find("10.0.0.1:8301", false), 0);
    ck_assert_uint_eq(find("n1", true), 0);
}
END_TEST

START_TEST(who_replaces_another_is_meant_rather_than_that_one)
{
    ck_assert_uint_eq(find("n2", false), 13);
    ck_assert_uint_eq(find("10.0.0.2:8301", true), 13);
}
END_TEST

TEST_SUITE(member_find)
{
    tcase_add_test(tcase, member_is_found_by_name_then_by_id);
    tcase_add_test(tcase, address_is_looked_for_as_an_address_alone);
    tcase_add_test(tcase, who_replaces_another_is_meant_rather_than_that_one);
}
