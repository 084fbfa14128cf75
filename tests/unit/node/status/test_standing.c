/* What a node says of itself. */
#include "node/status/standing.h"

#include <check.h>

#include "support/run.h"

static const char refusal[] = "refused";
static struct node_context context;

/* A follower that is well. */
static void setup(void)
{
    context = (struct node_context){.standing = STANDING_MEMBER,
                                    .view = {.role = RAFT_FOLLOWER, .leader = 2}};
}

static void check_says(enum standing standing, const char *role, const char *reason)
{
    context.standing = standing;
    ck_assert_str_eq(standing_role(&context, false), role);
    ck_assert_str_eq(standing_reason(&context, false, refusal), reason);
}

START_TEST(member_says_what_the_core_says)
{
    check_says(STANDING_MEMBER, "follower", "");
    context.view = (struct raft_view){.role = RAFT_CANDIDATE, .leader = 0};
    check_says(STANDING_MEMBER, "candidate", "no leader is known");
}
END_TEST

START_TEST(member_that_differs_says_so)
{
    ck_assert_str_eq(standing_role(&context, true), "differing");
}
END_TEST

START_TEST(node_outside_a_cluster_says_what_it_waits_for)
{
    check_says(STANDING_ASKING, "forming",
               "asking the members of initial-cluster whether there is a cluster");
    ck_assert_str_eq(standing_reason(&context, true, refusal),
                     "asking the address of join for its cluster");
    check_says(STANDING_FORMING, "forming", "forming the cluster");
    check_says(STANDING_CLAIMING, "waiting", "waiting for the leader to write this member down");
    check_says(STANDING_REFUSED, "waiting", refusal);
    check_says(STANDING_REMOVED, "removed",
               "removed: the cluster has no member with this node's id any more");
}
END_TEST

/* One that was refused, or removed, is not refilled by anybody. */
START_TEST(log_that_lost_its_end_counts_for_who_may_be_a_member)
{
    static const char reason[] =
        "recovering: the log lost its end or was damaged, a leader has to refill it";

    context.view.is_recovering = true;
    check_says(STANDING_MEMBER, "recovering", reason);
    check_says(STANDING_ASKING, "recovering", reason);
    check_says(STANDING_CLAIMING, "recovering", reason);
    check_says(STANDING_REFUSED, "waiting", refusal);
    check_says(STANDING_FORMING, "forming", "forming the cluster");
}
END_TEST

TEST_SUITE(standing)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, member_says_what_the_core_says);
    tcase_add_test(tcase, member_that_differs_says_so);
    tcase_add_test(tcase, node_outside_a_cluster_says_what_it_waits_for);
    tcase_add_test(tcase, log_that_lost_its_end_counts_for_who_may_be_a_member);
}
