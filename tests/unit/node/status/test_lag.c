/* Whether a read would be served here, and soon. */
#include "node/status/status.h"

#include <string.h>

#include "support/run.h"
#include "support/sm_commands.h"

enum { TIMEOUT_MS = 400, LATE_MS = 2 * TIMEOUT_MS, LISTED_MS = 10 * TIMEOUT_MS, LAST = 10 };

static const struct options options = {.election_timeout_ms = TIMEOUT_MS, .node_id = "n1"};
static struct node_context context;
static struct node_status status;
static struct sm *sm;
static char reason[128];

static void turn(void)
{
    lag_turn(&status, &context, sm, false);
}

static bool is_small(void)
{
    return lag_is_small(&status, context.now_ms, reason, sizeof(reason));
}

/* Follows a leader, has all that is committed, and is in the catalog. */
static void setup(void)
{
    context = (struct node_context){
        .options = &options,
        .now_ms = 1000,
        .standing = STANDING_MEMBER,
        .view = {.leader = 2, .commit_index = LAST, .last = {.index = LAST}},
        .last_applied = LAST,
    };
    status = (struct node_status){.api_options.election_timeout_ms = TIMEOUT_MS,
                                  .numbers.is_listed = true};
    sm = sm_new();
    turn();
    ck_assert(is_small());
}

static void teardown(void)
{
    sm_free(sm);
}

/* Just started, with so much in its log, of which the leader has said that so much is committed. */
static void restart(raft_index commit_index)
{
    status.numbers.has_caught_up = false;
    status.log_end_at_start = LAST;
    context.view.commit_index = commit_index;
    context.last_applied = commit_index;
    turn();
}

START_TEST(what_was_there_at_the_start_is_applied_first)
{
    restart(0);
    ck_assert(!is_small());
    restart(LAST - 1);
    ck_assert(!is_small());
    ck_assert_ptr_nonnull(strstr(reason, "not applied"));
    restart(LAST);
    ck_assert(is_small());
}
END_TEST

/* A new leader may have cut it off: nobody ever commits that. */
START_TEST(end_of_the_log_that_is_gone_is_not_waited_for)
{
    context.view.last.index = LAST - 2;
    restart(LAST - 2);
    ck_assert(is_small());
}
END_TEST

START_TEST(without_a_leader_nothing_is_known_to_be_caught_up)
{
    context.view.leader = 0;
    restart(LAST);
    ck_assert(!is_small());
}
END_TEST

/* Pitfall 86. */
START_TEST(state_that_is_wrong_or_grows_old_is_not_caught_up)
{
    lag_turn(&status, &context, sm, true);
    ck_assert(!is_small());
    turn();
    ck_assert(is_small());
    context.standing = STANDING_REMOVED;
    turn();
    ck_assert(!is_small());
}
END_TEST

START_TEST(lag_counts_when_a_read_would_take_too_long)
{
    lag_heard(&status.lag, LAST + 1);
    turn();
    context.now_ms += LATE_MS;
    turn();
    ck_assert(is_small());
    context.now_ms += 1;
    ck_assert(!is_small());
    ck_assert_ptr_nonnull(strstr(reason, "801 ms ago"));
}
END_TEST

/* That is what a follower under load is like. */
START_TEST(always_a_little_behind_is_no_lag)
{
    for (int i = 0; i < 10; i++) {
        lag_heard(&status.lag, context.last_applied + 2);
        turn();
        context.now_ms += TIMEOUT_MS;
        ck_assert(is_small());
        context.last_applied += 1;
        lag_heard(&status.lag, context.last_applied + 2);
        turn();
        context.last_applied += 1;
    }
}
END_TEST

START_TEST(node_waits_until_the_catalog_has_it)
{
    const struct sm_command set = {
        .type = SM_COMMAND_NODE_SET,
        .node = {.term = 1, .name = bytes_of("n1"), .id = 1, .status = SM_CHECK_PASSING}};

    status.numbers.is_listed = false;
    turn();
    ck_assert(!is_small());
    ck_assert_ptr_nonnull(strstr(reason, "catalog"));
    (void)sm_do(sm, 1, &set);
    turn();
    ck_assert(is_small());
}
END_TEST

/* Where a member is too old to read what the leader would write, nobody is written down. */
START_TEST(catalog_is_not_waited_for_for_ever)
{
    status.numbers.is_listed = false;
    turn();
    context.now_ms += LISTED_MS - 1;
    turn();
    ck_assert(!is_small());
    context.now_ms += 1;
    turn();
    ck_assert(is_small());
}
END_TEST

TEST_SUITE(lag)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, what_was_there_at_the_start_is_applied_first);
    tcase_add_test(tcase, end_of_the_log_that_is_gone_is_not_waited_for);
    tcase_add_test(tcase, without_a_leader_nothing_is_known_to_be_caught_up);
    tcase_add_test(tcase, state_that_is_wrong_or_grows_old_is_not_caught_up);
    tcase_add_test(tcase, lag_counts_when_a_read_would_take_too_long);
    tcase_add_test(tcase, always_a_little_behind_is_no_lag);
    tcase_add_test(tcase, node_waits_until_the_catalog_has_it);
    tcase_add_test(tcase, catalog_is_not_waited_for_for_ever);
}
