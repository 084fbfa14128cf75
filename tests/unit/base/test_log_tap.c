#include <stdlib.h>
#include <string.h>

#include "base/log_queue.h"
#include "base/log_tap.h"
#include "support/run.h"

static uint32_t wakes_count;
static struct rk_buf lines;

static void count_wake(void *context)
{
    (void)context;
    wakes_count++;
}

static void setup(void)
{
    wakes_count = 0;
    rk_log_setup(RK_LOG_ERROR, RK_LOG_LOGFMT, NULL);
    rk_buf_init(&lines, LOG_TAP_READ_SIZE_MAX + 1);
}

static void teardown(void)
{
    rk_buf_done(&lines);
}

static const char *read_text(struct log_tap *tap)
{
    rk_buf_reset(&lines);
    log_tap_read(tap, &lines);
    rk_buf_append_byte(&lines, '\0');
    return (const char *)lines.data;
}

START_TEST(tap_has_its_own_level_and_format)
{
    struct log_tap *debug = log_tap_open(RK_LOG_DEBUG, RK_LOG_JSON, count_wake, NULL);
    struct log_tap *warn = log_tap_open(RK_LOG_WARN, RK_LOG_LOGFMT, count_wake, NULL);
    const uint64_t written_count = rk_log_count(RK_LOG_DEBUG);

    rk_log_set_priorities(true);
    rk_log(RK_LOG_DEBUG, "s", "detail", RK_END);
    ck_assert_uint_eq(rk_log_count(RK_LOG_DEBUG), written_count);
    ck_assert_ptr_nonnull(strstr(read_text(debug), "\"event\":\"detail\"}\n"));
    ck_assert_str_eq(read_text(warn), "");
    rk_log(RK_LOG_WARN, "s", "trouble", RK_END);
    ck_assert_mem_eq(read_text(warn), "time=", 5);
    rk_log_set_priorities(false);
    log_tap_close(debug);
    ck_assert(!rk_log_wants(RK_LOG_INFO));
    log_tap_close(warn);
    ck_assert(!rk_log_wants(RK_LOG_WARN));
}
END_TEST

START_TEST(slow_reader_is_told_how_many_lines_it_lost)
{
    enum { LOGGED_COUNT = LOG_QUEUE_SIZE / 50 };
    struct log_tap *tap = log_tap_open(RK_LOG_INFO, RK_LOG_LOGFMT, count_wake, NULL);
    uint64_t received_count = 0;
    uint64_t lost_count = 0;

    for (uint32_t i = 0; i < LOGGED_COUNT; i++) {
        rk_log(RK_LOG_INFO, "s", "noise", RK_END);
    }
    for (const char *text = read_text(tap); *text != '\0'; text = read_text(tap)) {
        const char *gap = strstr(text, "event=lines_lost count=");
        lost_count += gap == NULL ? 0 : strtoull(strrchr(gap, '=') + 1, NULL, 10);
        for (; *text != '\0'; text++) {
            received_count += *text == '\n';
        }
    }
    ck_assert_uint_gt(lost_count, 0);
    ck_assert_uint_eq(received_count - 1 + lost_count, LOGGED_COUNT);
    log_tap_close(tap);
}
END_TEST

START_TEST(each_wait_ends_with_one_wake)
{
    struct log_tap *tap = log_tap_open(RK_LOG_INFO, RK_LOG_LOGFMT, count_wake, NULL);

    log_tap_wait(tap);
    ck_assert_uint_eq(wakes_count, 0);
    rk_log(RK_LOG_INFO, "s", "first", RK_END);
    rk_log(RK_LOG_INFO, "s", "second", RK_END);
    log_taps_wake();
    ck_assert_uint_eq(wakes_count, 1);
    log_tap_wait(tap); /* the lines are still unread */
    ck_assert_uint_eq(wakes_count, 2);
    log_tap_close(tap);
}
END_TEST

TEST_SUITE(log_tap)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, tap_has_its_own_level_and_format);
    tcase_add_test(tcase, slow_reader_is_told_how_many_lines_it_lost);
    tcase_add_test(tcase, each_wait_ends_with_one_wake);
}
