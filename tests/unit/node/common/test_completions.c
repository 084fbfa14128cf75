/* Tests that each request returns once to its own HTTP loop, and that a batch wakes the loop once. */
#include "node/common/completions.h"

#include <check.h>

#include "base/clock.h"
#include "support/run.h"

enum { REQUESTS = COMPLETIONS_MAX + 1 };

static struct completions completions;
static struct rk_meters *meters;
static struct client_request requests[REQUESTS];
static uint32_t wakes;
static uint32_t completed;
static struct http_server *woken;

void http_server_complete_many(struct http_server *server, const struct http_completion *items,
                               uint32_t count)
{
    ck_assert_ptr_eq(items[0].completion, &requests[completed]);
    woken = server;
    wakes++;
    completed += count;
}

/* The pointer is never dereferenced. */
static struct http_server *loop(uintptr_t number)
{
    return (struct http_server *)number;
}

static void setup(void)
{
    meters = rk_meters_new(1, rk_monotonic_us());
    completions_init(&completions, rk_meter_of(meters, RK_METER_NODE, 0));
}

static void teardown(void)
{
    rk_meters_free(meters);
}

static void add(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        requests[i].server = loop(1);
        completions_add(&completions, &requests[i], RK_BUSY);
    }
}

START_TEST(loop_is_woken_once_for_all_its_requests)
{
    add(3);
    ck_assert_uint_eq(wakes, 0);
    completions_flush(&completions);
    ck_assert_uint_eq(wakes, 1);
    ck_assert_uint_eq(completed, 3);
    ck_assert_ptr_eq(woken, loop(1));
    ck_assert_int_eq(requests[2].status, RK_BUSY);
    completions_flush(&completions);
    ck_assert_uint_eq(wakes, 1);
}
END_TEST

START_TEST(full_batch_is_sent_before_the_flush)
{
    add(REQUESTS);
    ck_assert_uint_eq(completed, COMPLETIONS_MAX);
    completions_flush(&completions);
    ck_assert_uint_eq(completed, REQUESTS);
}
END_TEST

START_TEST(request_goes_back_to_its_own_loop)
{
    requests[0].server = loop(1);
    requests[1].server = loop(2);
    completions_add(&completions, &requests[0], RK_OK);
    completions_add(&completions, &requests[1], RK_OK);
    completions_flush(&completions);
    ck_assert_uint_eq(wakes, 2);
    ck_assert_ptr_eq(woken, loop(2));
}
END_TEST

static void on_completed(struct client_request *request)
{
    ck_assert_int_eq(request->status, RK_BUSY);
    completed++;
}

START_TEST(request_with_a_callback_is_completed_through_it)
{
    requests[0].completed = on_completed;
    completions_add(&completions, &requests[0], RK_BUSY);
    ck_assert_uint_eq(completed, 0);
    completions_flush(&completions);
    completions_flush(&completions);
    ck_assert_uint_eq(completed, 1);
    ck_assert_uint_eq(wakes, 0);
}
END_TEST

TEST_SUITE(completions)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, loop_is_woken_once_for_all_its_requests);
    tcase_add_test(tcase, full_batch_is_sent_before_the_flush);
    tcase_add_test(tcase, request_goes_back_to_its_own_loop);
    tcase_add_test(tcase, request_with_a_callback_is_completed_through_it);
}
