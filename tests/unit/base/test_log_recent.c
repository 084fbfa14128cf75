#include "base/log_recent.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "support/run.h"

static struct rk_buf text;

static const char *recent(void)
{
    rk_buf_reset(&text);
    log_recent_read(&text);
    rk_buf_append_byte(&text, '\0');
    return (const char *)text.data;
}

static void setup(void)
{
    rk_buf_init(&text, LOG_RECENT_SIZE + 1);
}

static void teardown(void)
{
    rk_buf_done(&text);
}

START_TEST(only_listed_texts_are_kept)
{
    const struct rk_log_field fields[] = {RK_U64("term", 7),        RK_TEXT("role", "leader"),
                                          RK_TEXT("lead", "MARK"),  RK_TEXT("ole", "MARK"),
                                          RK_TEXT("cause", "MARK"), RK_END};

    log_recent_write(RK_LOG_INFO, "raft", "role", fields);
    log_recent_write(RK_LOG_WARN, "tls", "reload_refused", fields);
    log_recent_write(RK_LOG_DEBUG, "raft", "MARK", fields);
    rk_log_write_untapped(RK_LOG_INFO, "audit", "MARK", &RK_END);
    ck_assert_ptr_nonnull(
        strstr(recent(), "sub=raft event=role term=7 role=leader lead=(omitted)"));
    ck_assert_ptr_nonnull(strstr(recent(), "event=reload_refused term=7 role=(omitted)"));
    ck_assert_ptr_null(strstr(recent(), "MARK"));
}
END_TEST

START_TEST(the_latest_lines_are_kept_whole_and_in_order)
{
    char wanted[64];

    for (uint64_t last = 0; last < 6000; last++) {
        log_recent_write(RK_LOG_INFO, "raft", "e",
                         (const struct rk_log_field[]){RK_U64("n", last), RK_END});
        if (last % 500 != 499 || last < 3000) {
            continue;
        }
        const char *first = recent();
        ck_assert(rk_buf_status(&text) == RK_OK && text.size > LOG_RECENT_SIZE - 200);
        const char *end = first + text.size - 1;
        for (uint64_t n = last; end > first; n--) {
            const int size = snprintf(wanted, sizeof(wanted), " n=%" PRIu64 "\n", n);
            ck_assert_mem_eq(end - size, wanted, (size_t)size);
            const char *previous = memrchr(first, '\n', (size_t)(end - 1 - first));
            end = previous != NULL ? previous + 1 : first;
            ck_assert_mem_eq(end, "time=", 5);
        }
    }
}
END_TEST

TEST_SUITE(log_recent)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, only_listed_texts_are_kept);
    tcase_add_test(tcase, the_latest_lines_are_kept_whole_and_in_order);
}
