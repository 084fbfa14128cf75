#include <check.h>
#include <pthread.h>
#include <string.h>

#include "base/tally.h"
#include "support/run.h"

enum { ROUNDS = 500, CODES = 200 };

static struct rk_tally tally;
static struct rk_tally sum;
static const void *things[2];

static void clear(void)
{
    memset(&tally, 0, sizeof(tally));
}

static uint64_t count_of(const void *thing, uint32_t code)
{
    memset(&sum, 0, sizeof(sum));
    rk_tally_collect(&tally, &sum);
    for (uint32_t i = 0; i <= RK_TALLY_PAIRS_MAX; i++) {
        if (sum.cells[i].count > 0 && sum.cells[i].thing == thing && sum.cells[i].code == code) {
            return sum.cells[i].count;
        }
    }
    return 0;
}

START_TEST(pairs_that_want_one_cell_are_counted_apart)
{
    rk_tally_add(&tally, &things[1], 200, 5);
    rk_tally_add(&tally, &things[0], 201, 1);
    rk_tally_add(&tally, &things[1], 201, 9);
    rk_tally_add(&tally, &things[0], 201, 2);
    ck_assert_uint_eq(count_of(&things[0], 201), 3);
    ck_assert_uint_eq(count_of(&things[1], 200), 5);
    ck_assert_uint_eq(count_of(&things[1], 201), 9);
}
END_TEST

START_TEST(pairs_without_room_are_counted_together)
{
    for (uint32_t code = 1; code <= RK_TALLY_PAIRS_MAX + 7; code++) {
        rk_tally_add(&tally, things, code, 1);
    }
    ck_assert_uint_eq(count_of(things, RK_TALLY_PAIRS_MAX), 1);
    ck_assert_uint_eq(count_of(NULL, 0), 7);
}
END_TEST

static void *count_on(void *unused)
{
    for (uint32_t i = 0; i < ROUNDS * CODES; i++) {
        rk_tally_add(&tally, things, i % CODES, 1);
    }
    return unused;
}

START_TEST(a_reader_beside_the_writer_sees_counts_only_grow)
{
    pthread_t writer;
    uint64_t seen = 0;

    ck_assert_int_eq(pthread_create(&writer, NULL, count_on, NULL), 0);
    for (uint32_t i = 0; i < ROUNDS; i++) {
        const uint64_t count = count_of(things, CODES - 1);
        ck_assert_uint_ge(count, seen);
        seen = count;
    }
    ck_assert_int_eq(pthread_join(writer, NULL), 0);
    ck_assert_uint_eq(count_of(things, CODES - 1), ROUNDS);
}
END_TEST

TEST_SUITE(tally)
{
    tcase_add_checked_fixture(tcase, clear, NULL);
    tcase_add_test(tcase, pairs_that_want_one_cell_are_counted_apart);
    tcase_add_test(tcase, pairs_without_room_are_counted_together);
    tcase_add_test(tcase, a_reader_beside_the_writer_sees_counts_only_grow);
}
