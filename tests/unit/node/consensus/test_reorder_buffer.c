/* Tests of the buffer for appends that arrive before their predecessor. */
#include "node/consensus/reorder_buffer.h"

#include <check.h>

#include "support/run.h"

static struct reorder_buffer buffer;
static struct http_exchange *taken[REORDER_BUFFER_MAX];

static void setup(void)
{
    buffer = (struct reorder_buffer){.count = 0};
}

/* The pointer is never dereferenced. */
static struct http_exchange *exchange(uintptr_t number)
{
    return (struct http_exchange *)number;
}

START_TEST(append_is_held_until_its_predecessor_arrives)
{
    ck_assert(reorder_buffer_hold(&buffer, exchange(1), 9, 1000));
    ck_assert(reorder_buffer_hold(&buffer, exchange(2), 5, 1000));
    ck_assert_uint_eq(reorder_buffer_take(&buffer, 4, taken), 0);
    ck_assert_uint_eq(reorder_buffer_take(&buffer, 5, taken), 1);
    ck_assert_ptr_eq(taken[0], exchange(2));
    ck_assert_uint_eq(reorder_buffer_take(&buffer, 9, taken), 1);
    ck_assert_ptr_eq(taken[0], exchange(1));
}
END_TEST

START_TEST(wait_starts_with_the_first_append)
{
    ck_assert(reorder_buffer_hold(&buffer, exchange(1), 5, 1000));
    ck_assert(reorder_buffer_hold(&buffer, exchange(2), 6, 1010));
    ck_assert_uint_eq(buffer.since_ms, 1000);
    ck_assert_uint_eq(reorder_buffer_take(&buffer, UINT64_MAX, taken), 2);
    ck_assert(reorder_buffer_hold(&buffer, exchange(3), 7, 1020));
    ck_assert_uint_eq(buffer.since_ms, 1020);
}
END_TEST

START_TEST(full_buffer_rejects_an_append)
{
    for (uint32_t i = 0; i < REORDER_BUFFER_MAX; i++) {
        ck_assert(reorder_buffer_hold(&buffer, exchange(i + 1), i, 1000));
    }
    ck_assert(!reorder_buffer_hold(&buffer, exchange(REORDER_BUFFER_MAX + 1), 1, 1000));
    ck_assert_uint_eq(reorder_buffer_take(&buffer, UINT64_MAX, taken), REORDER_BUFFER_MAX);
}
END_TEST

TEST_SUITE(reorder_buffer)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, append_is_held_until_its_predecessor_arrives);
    tcase_add_test(tcase, wait_starts_with_the_first_append);
    tcase_add_test(tcase, full_buffer_rejects_an_append);
}
