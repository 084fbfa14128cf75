/* What another thread sees of the node, whatever the node's own thread does. */
#include "node/status/status.h"

#include <check.h>
#include <string.h>

#include "base/clock.h"
#include "support/run.h"

enum { TIMEOUT_MS = 400, STUCK_MS = 5000, SELF = 1, LEADER = 2 };

static uint64_t now_ms;
static struct node_status status;
static struct node_view view;

uint64_t rk_monotonic_ms(void)
{
    return now_ms;
}

/* A follower that is well. */
static void setup(void)
{
    now_ms = 100000;
    status = (struct node_status){
        .api_options.election_timeout_ms = TIMEOUT_MS,
        .numbers = {.last_applied = 5,
                    .leader_contact_ms = now_ms,
                    .turned_at_ms = now_ms,
                    .behind_since_ms = UINT64_MAX,
                    .is_listed = true,
                    .has_caught_up = true,
                    .version = 1},
        .view = {.node_id = SELF, .has_leader = true, .leader = LEADER, .is_ready = true},
    };
    (void)pthread_mutex_init(&status.lock, NULL);
    view_copy(&status, &view, false, 0);
    ck_assert(view.is_ready && view.is_alive);
}

static void teardown(void)
{
    (void)pthread_mutex_destroy(&status.lock);
}

static void check_not_ready(const char *reason)
{
    ck_assert(!view.is_ready);
    ck_assert_str_eq(view.not_ready_reason, reason);
}

START_TEST(numbers_are_of_this_moment_and_the_rest_of_its_version)
{
    uint64_t version = 1;

    view = (struct node_view){.term = 3};
    status.view.term = 4;
    status.numbers.last_applied = 6;
    now_ms += 7;
    view_refresh(&status, &view, &version);
    ck_assert_uint_eq(view.last_applied, 6);
    ck_assert_uint_eq(view.leader_contact_age_ms, 7);
    ck_assert_uint_eq(view.term, 3);
    status.numbers.version = 2;
    view_refresh(&status, &view, &version);
    ck_assert_uint_eq(view.term, 4);
    ck_assert_uint_eq(version, 2);
}
END_TEST

START_TEST(leader_that_is_silent_makes_a_node_unready_without_a_turn_of_its_own)
{
    now_ms += 2 * TIMEOUT_MS;
    view_copy(&status, &view, false, 0);
    ck_assert(view.is_ready);
    now_ms += 1;
    view_copy(&status, &view, false, 0);
    check_not_ready("the leader was last heard 801 ms ago");
}
END_TEST

START_TEST(leader_without_a_quorum_is_not_ready)
{
    status.view.leader = SELF;
    now_ms += 2 * TIMEOUT_MS + 1;
    view_copy(&status, &view, false, 0);
    check_not_ready("no quorum has answered for 801 ms");
    ck_assert_uint_eq(view.leader_contact_age_ms, 0);
}
END_TEST

START_TEST(leader_that_was_never_heard_counts_as_silent)
{
    status.numbers.leader_contact_ms = 0;
    view_copy(&status, &view, false, 0);
    ck_assert(!view.is_ready);
    ck_assert_uint_eq(view.leader_contact_age_ms, UINT64_MAX);
}
END_TEST

START_TEST(leader_is_ready_when_it_may_answer_reads)
{
    status.view.is_ready = false;
    view_copy(&status, &view, false, 0);
    check_not_ready("no entry of this leader's term is committed yet");
}
END_TEST

START_TEST(what_the_node_says_itself_goes_before_what_follows_from_numbers)
{
    memcpy(status.view.not_ready_reason, "removed", sizeof("removed"));
    status.numbers.leader_contact_ms = 0;
    view_copy(&status, &view, false, 0);
    check_not_ready("removed");
    view_copy(&status, &view, true, 0);
    check_not_ready("this node is stopping");
}
END_TEST

START_TEST(node_that_lags_is_not_ready)
{
    status.numbers.has_caught_up = false;
    view_copy(&status, &view, false, 0);
    check_not_ready("it has not applied yet what is committed");
}
END_TEST

START_TEST(loop_that_does_not_turn_is_not_alive)
{
    now_ms += STUCK_MS;
    view_copy(&status, &view, false, 0);
    ck_assert(view.is_alive);
    now_ms += 1;
    view_copy(&status, &view, false, 0);
    ck_assert(!view.is_alive);
    ck_assert_str_eq(view.not_alive_reason, "the node loop has not turned for 5001 ms");
}
END_TEST

START_TEST(disk_that_does_not_answer_is_not_alive)
{
    view_copy(&status, &view, false, now_ms - STUCK_MS);
    ck_assert(view.is_alive);
    view_copy(&status, &view, false, now_ms - STUCK_MS - 1);
    ck_assert(!view.is_alive);
    ck_assert_str_eq(view.not_alive_reason, "the disk has not answered for 5001 ms");
}
END_TEST

TEST_SUITE(view)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, numbers_are_of_this_moment_and_the_rest_of_its_version);
    tcase_add_test(tcase, leader_that_is_silent_makes_a_node_unready_without_a_turn_of_its_own);
    tcase_add_test(tcase, leader_without_a_quorum_is_not_ready);
    tcase_add_test(tcase, leader_that_was_never_heard_counts_as_silent);
    tcase_add_test(tcase, leader_is_ready_when_it_may_answer_reads);
    tcase_add_test(tcase, what_the_node_says_itself_goes_before_what_follows_from_numbers);
    tcase_add_test(tcase, node_that_lags_is_not_ready);
    tcase_add_test(tcase, loop_that_does_not_turn_is_not_alive);
    tcase_add_test(tcase, disk_that_does_not_answer_is_not_alive);
}
