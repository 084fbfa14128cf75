/* Appends that came before the one they follow. */
#include "node/consensus/early.h"

#include <check.h>

#include "support/run.h"

static struct early_appends early;
static struct http_exchange *taken[EARLY_MAX];

static void setup(void)
{
    early = (struct early_appends){.count = 0};
}

/* Never looked into. */
static struct http_exchange *exchange(uintptr_t number)
{
    return (struct http_exchange *)number;
}

START_TEST(append_is_held_until_the_entry_before_it_is_there)
{
    ck_assert(early_hold(&early, exchange(1), 9, 1000));
    ck_assert(early_hold(&early, exchange(2), 5, 1000));
    ck_assert_uint_eq(early_take(&early, 4, taken), 0);
    ck_assert_uint_eq(early_take(&early, 5, taken), 1);
    ck_assert_ptr_eq(taken[0], exchange(2));
    ck_assert_uint_eq(early_take(&early, 9, taken), 1);
    ck_assert_ptr_eq(taken[0], exchange(1));
}
END_TEST

START_TEST(time_counts_from_the_first_that_is_held)
{
    ck_assert(early_hold(&early, exchange(1), 5, 1000));
    ck_assert(early_hold(&early, exchange(2), 6, 1010));
    ck_assert_uint_eq(early.since_ms, 1000);
    ck_assert_uint_eq(early_take(&early, UINT64_MAX, taken), 2);
    ck_assert(early_hold(&early, exchange(3), 7, 1020));
    ck_assert_uint_eq(early.since_ms, 1020);
}
END_TEST

START_TEST(one_too_many_is_not_held)
{
    for (uint32_t i = 0; i < EARLY_MAX; i++) {
        ck_assert(early_hold(&early, exchange(i + 1), i, 1000));
    }
    ck_assert(!early_hold(&early, exchange(EARLY_MAX + 1), 1, 1000));
    ck_assert_uint_eq(early_take(&early, UINT64_MAX, taken), EARLY_MAX);
}
END_TEST

TEST_SUITE(early)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, append_is_held_until_the_entry_before_it_is_there);
    tcase_add_test(tcase, time_counts_from_the_first_that_is_held);
    tcase_add_test(tcase, one_too_many_is_not_held);
}
