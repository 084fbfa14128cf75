/* A member that comes up at another address than its cluster knows. */
#include "node/bootstrap/moved.h"

#include <check.h>
#include <string.h>

#include "support/run.h"

enum { SELF = 21, INCARNATION = 71 };

static struct options options;
static struct node_context context;
static struct member *const self = &context.membership.members[0];

static void setup(void)
{
    options = (struct options){.peer_advertise = "new:8301", .client_advertise = "new:8500"};
    context = (struct node_context){
        .options = &options,
        .id = SELF,
        .incarnation = INCARNATION,
        .standing = STANDING_MEMBER,
        .is_firm = true,
        .membership = {.members = {{.id = SELF,
                                    .incarnation = INCARNATION,
                                    .name = "n1",
                                    .peer_address = "old:8301",
                                    .client_address = "old:8500",
                                    .is_voter = true},
                                   {.id = SELF + 1, .is_voter = true}},
                       .members_count = 2},
    };
}

START_TEST(member_waits_until_its_cluster_knows_it_there)
{
    ck_assert(moved_waits(&context, self));
    ck_assert(!moved_waits(&context, NULL));
    memcpy(options.peer_advertise, "old", 3);
    ck_assert(!moved_waits(&context, self));
}
END_TEST

/* That directory was lost, which is worse. */
START_TEST(directory_that_is_not_the_members_has_not_moved)
{
    self->incarnation++;
    ck_assert(!moved_waits(&context, self));
}
END_TEST

START_TEST(only_voter_has_nobody_to_wait_for)
{
    context.membership.members[1].is_voter = false;
    ck_assert(!moved_waits(&context, self));
    context.membership.members[1].is_old_voter = true;
    ck_assert(moved_waits(&context, self));
}
END_TEST

START_TEST(operator_is_told_what_to_type)
{
    char text[512];

    moved_say(&options, self, text, sizeof(text));
    ck_assert_msg(strstr(text, "at peer address old:8301") != NULL, "%s", text);
    ck_assert_msg(strstr(text, "`raftkv member update n1 new:8301`") != NULL, "%s", text);
}
END_TEST

START_TEST(member_tells_the_leader_where_clients_find_it)
{
    ck_assert(moved_asks(&context));
    context.is_firm = false;
    ck_assert(!moved_asks(&context));
    context.is_firm = true;
    memcpy(options.client_advertise, "old", 3);
    ck_assert(!moved_asks(&context));
}
END_TEST

TEST_SUITE(moved)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, member_waits_until_its_cluster_knows_it_there);
    tcase_add_test(tcase, directory_that_is_not_the_members_has_not_moved);
    tcase_add_test(tcase, only_voter_has_nobody_to_wait_for);
    tcase_add_test(tcase, operator_is_told_what_to_type);
    tcase_add_test(tcase, member_tells_the_leader_where_clients_find_it);
}
