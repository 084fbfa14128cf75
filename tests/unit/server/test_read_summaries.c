#include "server/read_summaries.h"

#include "base/le.h"
#include "support/run.h"

enum { READS = 2 * READ_SUMMARIES_MAX, MINUTE = READ_SUMMARIES_INTERVAL_MS };

static struct read_summaries *summaries;
static uint64_t reported[READS];

static void on_report(void *context, struct rk_bytes read, uint64_t count)
{
    (void)context;
    reported[rk_le_u32(read.data)] += count;
}

static void setup(void)
{
    memset(reported, 0, sizeof(reported));
    summaries = read_summaries_new(on_report, NULL);
}

static void add(uint32_t read, uint64_t now_ms)
{
    uint8_t bytes[4];

    rk_le_put_u32(bytes, read);
    read_summaries_add(summaries, (struct rk_bytes){bytes, sizeof(bytes)}, now_ms);
}

START_TEST(repeated_reads_are_reported_when_their_interval_ends)
{
    for (uint32_t i = 0; i < 6; i++) {
        add(i % 2, i);
    }
    read_summaries_tick(summaries, MINUTE - 1);
    ck_assert(reported[0] == 1 && reported[1] == 1);
    read_summaries_tick(summaries, MINUTE);
    ck_assert(reported[0] == 3 && reported[1] == 1);
    read_summaries_tick(summaries, UINT64_C(2) * MINUTE);
    add(0, UINT64_C(2) * MINUTE); /* it was idle for an interval, and is new again */
    add(1, UINT64_C(2) * MINUTE);
    ck_assert(reported[0] == 4 && reported[1] == 3);
    read_summaries_free(summaries);
    ck_assert(reported[0] == 4 && reported[1] == 4);
}
END_TEST

START_TEST(full_table_loses_no_read)
{
    for (uint32_t i = 0; i < 3 * READS; i++) {
        add(i % READS, 0);
    }
    read_summaries_free(summaries);
    for (uint32_t i = 0; i < READS; i++) {
        ck_assert_uint_eq(reported[i], 3);
    }
}
END_TEST

TEST_SUITE(read_summaries)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, repeated_reads_are_reported_when_their_interval_ends);
    tcase_add_test(tcase, full_table_loses_no_read);
}
