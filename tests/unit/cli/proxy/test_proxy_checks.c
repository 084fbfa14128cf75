/* When the proxy runs a local check, and which results it reports. */
#include <stdio.h>
#include <string.h>

#include "cli/proxy/check_table.h"
#include "registry/report.h"
#include "support/run.h"

enum { INTERVAL_MS = 10000, CHECKS_COUNT = 3 };

static const char *const ids[CHECKS_COUNT] = {"a", "b", "c"};
static struct proxy_check_table table;
static uint64_t now_ms;

/* The catalog. A check with the index 0 is absent. */
static struct row {
    uint64_t index;
    uint8_t status;
    uint8_t failures;
    char output[64];
    const char *target;
    bool is_awaited;
} rows[CHECKS_COUNT];

static void list(void)
{
    static const uint8_t interval_ns[] = {0x00, 0xe4, 0x0b, 0x54, 0x02};
    struct rk_buf listing;

    rk_buf_init(&listing, UINT32_MAX);
    for (uint32_t i = 0; i < CHECKS_COUNT; i++) {
        const struct row *row = &rows[i];
        struct registry_local_check check = {.item = {.id = rk_bytes_of(ids[i]),
                                                      .record = {.kind = REGISTRY_CHECK},
                                                      .create_index = 1,
                                                      .modify_index = row->index},
                                             .is_awaited = row->is_awaited};
        struct rk_bytes *fields = check.item.record.fields;
        fields[REGISTRY_CHECK_OUTPUT] = rk_bytes_of(row->output);
        fields[REGISTRY_CHECK_INTERVAL] = (struct rk_bytes){interval_ns, sizeof(interval_ns)};
        fields[REGISTRY_CHECK_HTTP] = rk_bytes_of(row->target);
        if (row->status != REGISTRY_CRITICAL) {
            fields[REGISTRY_CHECK_STATUS] = (struct rk_bytes){&row->status, 1};
        }
        if (row->failures != 0) {
            fields[REGISTRY_CHECK_FAILURES_BEFORE_CRITICAL] = (struct rk_bytes){&row->failures, 1};
        }
        if (row->index != 0) {
            registry_local_check_put(&listing, &check);
        }
    }
    proxy_check_table_follow(&table, rk_buf_bytes(&listing), now_ms);
    rk_buf_done(&listing);
}

static void setup(void)
{
    now_ms = 1000;
    for (uint32_t i = 0; i < CHECKS_COUNT; i++) {
        rows[i] = (struct row){
            .index = 2, .status = REGISTRY_PASSING, .output = "ok", .target = "http://localhost/"};
    }
    list();
}

static void teardown(void)
{
    proxy_check_table_follow(&table, rk_bytes_of(""), now_ms);
}

static void end(struct proxy_check *check, enum registry_status status, const char *output)
{
    (void)proxy_check_end(
        check, &(struct probe_result){.status = status, .output = rk_bytes_of(output)}, now_ms);
}

/* Waits until the first check is due, and runs all that are due then. Returns the time that has passed. */
static uint64_t run(enum registry_status status, const char *output)
{
    const uint64_t before_ms = now_ms;
    const uint64_t due_ms = proxy_check_table_next(&table)->due_ms;

    now_ms = due_ms > now_ms ? due_ms : now_ms;
    for (struct proxy_check *check; (check = proxy_check_table_next(&table))->due_ms <= now_ms;) {
        proxy_check_begin(check, now_ms);
        end(check, status, output);
    }
    return now_ms - before_ms;
}

/* Returns the number of results, and then lists the catalog. */
static uint32_t report(bool arrives)
{
    struct registry_report item;
    struct rk_buf items;
    uint32_t count = 0;

    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    proxy_check_table_report(&table, rk_bytes_of("m"), &items);
    for (struct rk_bytes rest = rk_buf_bytes(&items); registry_report_next(&rest, &item); count++) {
        struct row *row = &rows[*item.id.data - 'a'];
        if (arrives && item.modify_index == row->index) {
            row->index++;
            row->status = (uint8_t)item.status;
            (void)snprintf(row->output, sizeof(row->output), "%.*s", (int)item.output.size,
                           (const char *)item.output.data);
        }
    }
    rk_buf_done(&items);
    list();
    return count;
}

START_TEST(checks_run_at_once_and_then_report_only_changes)
{
    ck_assert_uint_eq(run(REGISTRY_PASSING, "ok"), 0);
    ck_assert_uint_eq(report(true), 0);
    ck_assert_uint_eq(run(REGISTRY_CRITICAL, "down"), INTERVAL_MS);
    ck_assert_uint_eq(report(true), CHECKS_COUNT);
    ck_assert_uint_eq(run(REGISTRY_CRITICAL, "down"), INTERVAL_MS);
    ck_assert_uint_eq(report(true), 0);
}
END_TEST

START_TEST(changing_output_is_reported_every_five_minutes)
{
    char output[16];
    uint32_t count = 0;

    for (uint32_t i = 0; i < 2 * CHECK_OUTPUT_EVERY_MS / INTERVAL_MS; i++) {
        (void)snprintf(output, sizeof(output), "ok %u", i);
        (void)run(REGISTRY_PASSING, output);
        count += report(true);
    }
    ck_assert_uint_eq(count, 6);
}
END_TEST

START_TEST(new_standby_is_reported_although_it_was_critical)
{
    static const char *const outputs[] = {"HTTP GET /: connection refused",
                                          "HTTP GET /: 503 Service Unavailable Output: "};

    for (uint32_t i = 0; i < 5; i++) {
        (void)run(REGISTRY_CRITICAL, outputs[i % 2]);
        ck_assert_uint_eq(report(true), CHECKS_COUNT);
    }
}
END_TEST

START_TEST(failures_are_counted_across_listings_but_not_across_definitions)
{
    rows[0].failures = rows[1].failures = 3;
    list();
    for (uint32_t i = 0; i < 2; i++) {
        (void)run(REGISTRY_CRITICAL, "down");
        (void)report(true);
        ck_assert_uint_eq(rows[0].status, REGISTRY_PASSING);
    }
    rows[1].target = "http://localhost/other";
    rows[1].index++;
    now_ms += INTERVAL_MS;
    list();
    (void)run(REGISTRY_CRITICAL, "down");
    (void)report(true);
    ck_assert(rows[0].status == REGISTRY_CRITICAL && rows[1].status == REGISTRY_PASSING);
}
END_TEST

START_TEST(lost_result_makes_the_check_run_again_early)
{
    (void)run(REGISTRY_CRITICAL, "down");
    ck_assert_uint_eq(report(false), CHECKS_COUNT);
    ck_assert_uint_eq(report(true), 0);
    ck_assert_uint_eq(run(REGISTRY_CRITICAL, "down"), 3000);
    ck_assert_uint_eq(report(true), CHECKS_COUNT);
}
END_TEST

START_TEST(recovery_during_an_outage_withdraws_the_failure)
{
    (void)run(REGISTRY_CRITICAL, "down");
    (void)run(REGISTRY_PASSING, "ok");
    ck_assert_uint_eq(report(true), 0);
}
END_TEST

START_TEST(result_of_a_changed_or_removed_check_is_discarded)
{
    struct proxy_check *running[CHECKS_COUNT];

    for (uint32_t i = 0; i < CHECKS_COUNT; i++) {
        running[i] = proxy_check_table_next(&table);
        proxy_check_begin(running[i], now_ms);
    }
    rows[0].index = 0;
    rows[1].target = "http://localhost/other";
    rows[1].index++;
    list();
    for (uint32_t i = 0; i < CHECKS_COUNT; i++) {
        end(running[i], REGISTRY_CRITICAL, "down");
    }
    ck_assert_uint_eq(report(true), 1);
    ck_assert(rows[1].status == REGISTRY_PASSING && rows[2].status == REGISTRY_CRITICAL);
    ck_assert_uint_lt(run(REGISTRY_PASSING, "ok"), 1000);
}
END_TEST

START_TEST(rollout_gets_a_success_that_changes_nothing)
{
    (void)run(REGISTRY_PASSING, "ok");
    rows[1].is_awaited = true;
    list();
    ck_assert_uint_lt(run(REGISTRY_PASSING, "ok"), 1000);
    ck_assert_uint_eq(report(true), 1);
}
END_TEST

START_TEST(restored_check_keeps_its_result_and_its_threshold)
{
    for (uint32_t i = 0; i < CHECKS_COUNT; i++) {
        rows[i].index = 1; /* its create index */
        rows[i].failures = 2;
    }
    list();
    (void)run(REGISTRY_PASSING, "ok");
    ck_assert_uint_eq(report(true), 0);
    ck_assert_uint_eq(run(REGISTRY_CRITICAL, "down"), INTERVAL_MS);
    ck_assert_uint_eq(report(true), 0);
}
END_TEST

START_TEST(long_outputs_are_split_into_reports_that_a_member_reads)
{
    enum { COUNT = 200, BODY_SIZE_MAX = 512 << 10 };
    char output[REGISTRY_TEXT_SIZE_MAX + 1] = "";
    struct registry_report item;
    struct rk_buf bytes;
    uint32_t count = 0;
    char id[16];

    memset(output, 'x', REGISTRY_TEXT_SIZE_MAX);
    rk_buf_init(&bytes, UINT32_MAX);
    for (uint32_t i = 0; i < COUNT; i++) {
        (void)snprintf(id, sizeof(id), "%03u", i);
        registry_local_check_put(
            &bytes, &(struct registry_local_check){
                        .item = {.id = rk_bytes_of(id), .record = {.kind = REGISTRY_CHECK}}});
    }
    proxy_check_table_follow(&table, rk_buf_bytes(&bytes), now_ms);
    (void)run(REGISTRY_CRITICAL, output);
    do {
        rk_buf_reset(&bytes);
        proxy_check_table_report(&table, rk_bytes_of("m"), &bytes);
        ck_assert_uint_le(bytes.size, BODY_SIZE_MAX);
        for (struct rk_bytes rest = rk_buf_bytes(&bytes); registry_report_next(&rest, &item);) {
            count++;
        }
    } while (bytes.size > 0);
    ck_assert_uint_eq(count, COUNT);
    rk_buf_done(&bytes);
}
END_TEST

TEST_SUITE(proxy_checks)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, checks_run_at_once_and_then_report_only_changes);
    tcase_add_test(tcase, changing_output_is_reported_every_five_minutes);
    tcase_add_test(tcase, new_standby_is_reported_although_it_was_critical);
    tcase_add_test(tcase, failures_are_counted_across_listings_but_not_across_definitions);
    tcase_add_test(tcase, restored_check_keeps_its_result_and_its_threshold);
    tcase_add_test(tcase, long_outputs_are_split_into_reports_that_a_member_reads);
    tcase_add_test(tcase, lost_result_makes_the_check_run_again_early);
    tcase_add_test(tcase, recovery_during_an_outage_withdraws_the_failure);
    tcase_add_test(tcase, result_of_a_changed_or_removed_check_is_discarded);
    tcase_add_test(tcase, rollout_gets_a_success_that_changes_nothing);
}
