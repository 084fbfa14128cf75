/* When a node asks the others who they are, and whom. */
#include "node/bootstrap/asking.h"

#include <check.h>
#include <string.h>

#include "support/run.h"

enum { SELF = 21, TIMEOUT_MS = 400, NOW_MS = 10000 };

static struct options options = {.election_timeout_ms = TIMEOUT_MS, .client_advertise = "c"};
static struct node_context context;
static struct node_peers peers;

/* A member that has just heard its leader, and two peers that do well. */
static void setup(void)
{
    context = (struct node_context){
        .options = &options,
        .now_ms = NOW_MS,
        .standing = STANDING_MEMBER,
        .is_firm = true,
        .id = SELF,
        .membership = {.members = {{.id = SELF, .client_address = "c"}}, .members_count = 1},
        .view = {.leader_contact_ms = NOW_MS},
    };
    memset(&peers, 0, sizeof(peers));
    peers.count = 2;
    peers.items[0].incarnation = 1;
    peers.items[1].incarnation = 2;
}

START_TEST(member_with_a_leader_has_nothing_to_ask)
{
    ck_assert(!asking_is_lost(&context, &peers));
    ck_assert(asking_is_settled(&context));
    ck_assert_uint_eq(asking_next_ms(NOW_MS, true, false), UINT64_MAX);
}
END_TEST

START_TEST(new_node_asks_everybody_and_soon_again)
{
    context.standing = STANDING_ASKING;
    ck_assert(!asking_is_lost(&context, &peers));
    ck_assert(!asking_is_settled(&context));
    ck_assert(asking_is_for(&context, &peers.items[0]));
    ck_assert_uint_eq(asking_next_ms(NOW_MS, false, false), NOW_MS + 200);
}
END_TEST

/* The others have more to do than to answer it. */
START_TEST(member_without_a_leader_asks_everybody_less_often)
{
    context.now_ms += 3 * TIMEOUT_MS;
    ck_assert(asking_is_lost(&context, &peers));
    ck_assert(!asking_is_settled(&context));
    ck_assert(asking_is_for(&context, &peers.items[0]));
    ck_assert_uint_eq(asking_next_ms(NOW_MS, false, true), NOW_MS + 1000);
}
END_TEST

START_TEST(leader_asks_whom_it_misses_and_nobody_else)
{
    context.view.role = RAFT_LEADER;
    ck_assert(!asking_is_lost(&context, &peers));
    peers.items[0].incarnation = 0; /* has not come up yet */
    ck_assert(asking_is_lost(&context, &peers));
    ck_assert(asking_is_for(&context, &peers.items[0]));
    ck_assert(!asking_is_for(&context, &peers.items[1]));
    peers.items[1].refusals_reported = 1;
    ck_assert(asking_is_for(&context, &peers.items[1]));
    ck_assert_uint_eq(asking_next_ms(NOW_MS, true, true), NOW_MS + 1000);
}
END_TEST

START_TEST(member_that_clients_reach_elsewhere_tells_by_asking)
{
    context.membership.members[0].client_address[0] = 'd';
    ck_assert(asking_is_lost(&context, &peers));
}
END_TEST

TEST_SUITE(asking)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, member_with_a_leader_has_nothing_to_ask);
    tcase_add_test(tcase, new_node_asks_everybody_and_soon_again);
    tcase_add_test(tcase, member_without_a_leader_asks_everybody_less_often);
    tcase_add_test(tcase, leader_asks_whom_it_misses_and_nobody_else);
    tcase_add_test(tcase, member_that_clients_reach_elsewhere_tells_by_asking);
}
