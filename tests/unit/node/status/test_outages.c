/* The log lines about outages, for a state machine without a node. */
#include <check.h>
#include <stdio.h>

#include "api/catalog/catalog_checks.h"
#include "base/prng.h"
#include "node/status/outages.h"
#include "registry/check.h"
#include "registry/report.h"
#include "support/registrations.h"
#include "support/run.h"
#include "unit/support/log_capture.h"

static struct sm *sm;
static struct outages outages;
static raft_index last_index;

static void apply_to(struct sm *target, const struct sm_command *command)
{
    struct sm_result result;
    struct rk_buf bytes;

    rk_buf_init(&bytes, RK_COMMAND_SIZE_MAX);
    sm_command_encode(command, &bytes);
    const struct sm_place place = {.term = 1, .index = ++last_index};
    quick_assert(sm_apply(target, &place, rk_buf_bytes(&bytes), &result) == RK_OK);
    sm_result_done(&result);
    rk_buf_done(&bytes);
    if (target == sm) {
        outages_applied(&outages, sm, last_index, 0);
    }
}

/* The status 0 deregisters the instance. */
static void set_in(struct sm *target, const char *service, uint32_t number, int status)
{
    struct registration_parts parts;
    char host[32];

    (void)snprintf(host, sizeof(host), "%s-%04u", service, number);
    struct sm_command command = deregister_command(host, "i");
    registration_parts_init(&parts);
    if (status != 0) {
        command = (struct sm_command){.type = SM_COMMAND_CATALOG_REGISTER};
        command.registration = registration_begin(&parts, host, "127.0.0.1");
        registration_service(&parts, &command.registration, "i", service, 0);
        registration_check(&parts, &command.registration, "c", "i", (enum registry_status)status);
    }
    apply_to(target, &command);
    registration_parts_done(&parts);
}

static void set(const char *service, uint32_t number, int status)
{
    set_in(sm, service, number, status);
}

static uint32_t settle(void)
{
    uint32_t turns_count = 1;

    while (outages_turn(&outages, sm, 0, 0)) {
        turns_count++;
    }
    return turns_count;
}

static uint32_t count_in(const char *text, const char *part)
{
    uint32_t count = 0;

    for (const char *at = strstr(text, part); at != NULL; at = strstr(at + 1, part)) {
        count++;
    }
    return count;
}

static void expect_line(const char *start)
{
    const char *lines = log_capture_take();

    ck_assert_msg(count_in(lines, "\n") == (*start != '\0') && strstr(lines, start) != NULL,
                  "expected \"%s\", got \"%s\"", start, lines);
}

static void setup(void)
{
    sm = sm_new();
    last_index = 0;
    memset(&outages, 0, sizeof(outages));
    outages_open(&outages);
    settle();
}

static void teardown(void)
{
    outages_close(&outages);
    sm_free(sm);
    (void)log_capture_take();
}

START_TEST(each_entry_that_changes_a_small_service_is_logged_at_once)
{
    static const char *const names[] = {"a", "ab", "b"};
    uint32_t healthy[3] = {0}; /* one bit for each instance */
    struct rk_prng prng;

    rk_prng_seed(&prng, 1);
    for (uint32_t i = 0; i < 600; i++) {
        const uint32_t service = (uint32_t)(rk_prng_next(&prng) % 3);
        const uint32_t number = (uint32_t)(rk_prng_next(&prng) % 3);
        const int status = (int)(rk_prng_next(&prng) % 4);
        const bool was_up = healthy[service] != 0;
        char line[64] = "";
        healthy[service] &= ~(1U << number);
        healthy[service] |= (uint32_t)(status != 0 && status != REGISTRY_CRITICAL) << number;
        if (was_up != (healthy[service] != 0)) {
            (void)snprintf(line, sizeof(line), "service_%s service=%s cause=%s",
                           was_up ? "down" : "up", names[service],
                           !was_up       ? "re"
                           : status == 0 ? "deregistered"
                                         : "check_failed");
        }
        set(names[service], number, status);
        expect_line(line);
    }
}
END_TEST

/* Judges the service from scratch, as a lookup with ?passing does. */
static bool is_up(const char *service)
{
    const struct sm_root root = sm_view(sm);
    struct catalog_instance it = {.node.is_member = false};
    struct registry_walk walk;

    registry_walk_service(&walk, &root.registry, bytes_of(service));
    while (registry_walk_next(&walk, &it.service)) {
        if (catalog_instance_status(&root, &it) != REGISTRY_CRITICAL) {
            return true;
        }
    }
    return false;
}

static void drain(const char *service, bool is_on)
{
    struct sm_command command = {.type = SM_COMMAND_MAINTENANCE};
    struct rk_buf record;
    struct registry_writer writer = {.kind = REGISTRY_CHECK, .buf = &record};

    rk_buf_init(&record, REGISTRY_RECORD_SIZE_MAX);
    quick_assert(!is_on || registry_put_text(&writer, REGISTRY_CHECK_NAME, bytes_of("m")));
    command.maintenance = (struct registry_maintenance){bytes_of(service), rk_buf_bytes(&record)};
    apply_to(sm, &command);
    rk_buf_done(&record);
}

static const char *pick(struct rk_prng *prng, const char *first, const char *second)
{
    return rk_prng_next(prng) % 2 == 0 ? first : second;
}

/* An ID can pass from one service to the other, and a host's check affects several instances in one entry. */
static void change_at_random(struct rk_prng *prng)
{
    const char *host = pick(prng, "h1", "h2");
    const char *id = pick(prng, "i", "j");
    const char *service = pick(prng, "a", "ab");
    const uint64_t kind = rk_prng_next(prng) % 12;
    const enum registry_status status =
        rk_prng_next(prng) % 3 == 0 ? REGISTRY_CRITICAL : REGISTRY_PASSING;
    struct sm_command command = deregister_command(host, id);
    struct registration_parts parts;

    if (kind == 0) {
        drain(service, status == REGISTRY_CRITICAL);
        return;
    }
    registration_parts_init(&parts);
    if (kind > 1) {
        command = (struct sm_command){.type = SM_COMMAND_CATALOG_REGISTER};
        command.registration = registration_begin(&parts, host, "127.0.0.1");
    }
    if (kind > 3) {
        registration_service(&parts, &command.registration, id, service, 0);
        registration_check(&parts, &command.registration, id, id, status);
    } else if (kind > 1) {
        registration_check(&parts, &command.registration, "host", "", status);
    }
    apply_to(sm, &command);
    registration_parts_done(&parts);
}

START_TEST(log_agrees_with_lookups_under_renames_drains_and_host_checks)
{
    static const char *const names[] = {"a", "ab"};
    bool was_up[2] = {false, false};
    struct rk_prng prng;

    rk_prng_seed(&prng, (uint64_t)_i);
    for (uint32_t step = 0; step < 150; step++) { /* stays below the limit of lines */
        change_at_random(&prng);
        const char *lines = log_capture_take();
        uint32_t changes_count = 0;
        for (uint32_t i = 0; i < 2; i++) {
            char line[64];
            if (is_up(names[i]) != was_up[i]) {
                was_up[i] = !was_up[i];
                changes_count++;
                (void)snprintf(line, sizeof(line), "service_%s service=%s ",
                               was_up[i] ? "up" : "down", names[i]);
                ck_assert_msg(strstr(lines, line) != NULL, "step %u lacks \"%s\"", step, line);
            }
        }
        ck_assert_uint_eq(count_in(lines, "\n"), changes_count);
    }
}
END_TEST

enum { LARGE = 1000 };

static void large_service_add(void)
{
    for (uint32_t i = 0; i < LARGE; i++) {
        set("web", i, i == LARGE / 2 ? REGISTRY_PASSING : REGISTRY_CRITICAL);
    }
    settle();
    expect_line("service_up service=web");
}

START_TEST(large_service_is_searched_in_slices_and_only_once)
{
    large_service_add();
    set("web", LARGE / 2, REGISTRY_CRITICAL);
    ck_assert_uint_ge(settle(), LARGE / OUTAGES_TURN_SLICE);
    expect_line("service_down service=web cause=check_failed");
    set("web", LARGE - 1, REGISTRY_PASSING);
    expect_line("service_up service=web cause=recovered");
    set("web", LARGE - 1, REGISTRY_CRITICAL);
    expect_line("service_down service=web cause=check_failed");
}
END_TEST

START_TEST(instance_that_recovers_behind_the_search_is_found)
{
    large_service_add();
    set("web", LARGE / 2, REGISTRY_CRITICAL);
    while (outages.search.is_partial) {
        ck_assert(outages_turn(&outages, sm, 0, 0));
    }
    ck_assert(outages_turn(&outages, sm, 0, 0));
    set("web", 0, REGISTRY_PASSING);
    settle();
    expect_line("");
}
END_TEST

START_TEST(drain_of_a_whole_service_is_logged_with_its_end)
{
    set("web", 0, REGISTRY_PASSING);
    set("web", 1, REGISTRY_PASSING);
    expect_line("service_up");
    drain("web", true);
    expect_line("service_down service=web cause=drain");
    drain("web", false);
    expect_line("service_up service=web cause=recovered");
}
END_TEST

START_TEST(end_of_a_drain_is_logged_if_its_entry_also_touches_a_critical_instance)
{
    struct rk_buf items;

    set("web", 0, REGISTRY_PASSING);
    set("web", 1, REGISTRY_PASSING);
    const raft_index check_index = last_index;
    drain("web", true);
    (void)log_capture_take();
    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    registry_report_put(&items, &(struct registry_report){.verb = REGISTRY_REPORT_OVER,
                                                          .node = bytes_of("web"),
                                                          .modify_index = last_index});
    registry_report_put(&items, &(struct registry_report){.verb = REGISTRY_REPORT_STATUS,
                                                          .node = bytes_of("web-0001"),
                                                          .id = bytes_of("c"),
                                                          .modify_index = check_index,
                                                          .status = REGISTRY_CRITICAL});
    apply_to(
        sm, &(struct sm_command){.type = SM_COMMAND_CHECK_REPORT, .reports = rk_buf_bytes(&items)});
    expect_line("service_up service=web");
    rk_buf_done(&items);
}
END_TEST

START_TEST(snapshot_logs_only_the_differences)
{
    struct sm *newer = sm_new();

    set("gone", 0, REGISTRY_PASSING);
    set("same", 0, REGISTRY_PASSING);
    (void)log_capture_take();
    set_in(newer, "gone", 0, REGISTRY_PASSING);
    set_in(newer, "gone", 0, 0);
    set_in(newer, "same", 1, REGISTRY_PASSING);
    sm_free(sm);
    sm = newer;
    settle();
    expect_line("service_down service=gone cause=snapshot");
}
END_TEST

START_TEST(lines_beyond_the_limit_are_counted)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < 2 * (OUTAGE_LINES_MAX + 7); i++) {
        set("web", 0, i % 2 == 0 ? REGISTRY_PASSING : REGISTRY_CRITICAL);
        count += count_in(log_capture_take(), "service_down");
    }
    ck_assert_uint_eq(count, OUTAGE_LINES_MAX);
    ck_assert(!outages_turn(&outages, sm, 0, OUTAGE_LINES_PERIOD_MS - 1));
    expect_line("");
    ck_assert(!outages_turn(&outages, sm, 0, OUTAGE_LINES_PERIOD_MS));
    ck_assert_str_eq(log_capture_take(), "info lines_left_out of=service_down count=7\n"
                                         "info lines_left_out of=service_up count=7\n");
    set("web", 0, REGISTRY_PASSING);
    expect_line("service_up");
}
END_TEST

static const struct {
    const char *output;
    const char *cause;
    uint32_t status;
} outputs[] = {
    {"HTTP GET http://h/: 503 Unavailable Output: timeout: no route to host", "status_code", 503},
    {"gRPC check h:1: serving status: NOT_SERVING", "status_code", 0},
    {"gRPC check h:1: rpc error: code = Unavailable desc = ", "status_code", 0},
    {"TCP+TLS connect h:1: connection refused", "refused", 0},
    {"TCP connect h:1: timeout: the connection was not accepted", "timeout", 0},
    {"TCP connect h:1: no route to host", "unreachable", 0},
    {"TCP connect h:1: 192.0.2.1:1 is forbidden: ", "check_failed", 0},
    {"TTL expired (last output before timeout follows): 200 rows", "ttl_expired", 0},
    {"db: 500 rows are missing", "check_failed", 0},
    {"", "check_failed", 0},
};

START_TEST(cause_comes_from_the_result_of_the_probe)
{
    struct registry_item check = {.id = bytes_of("c"), .record.kind = REGISTRY_CHECK};
    struct outage_reason reason;

    check.record.fields[REGISTRY_CHECK_OUTPUT] = bytes_of(outputs[_i].output);
    outage_reason_set_check(&reason, &check);
    ck_assert_str_eq(reason.cause, outputs[_i].cause);
    ck_assert_uint_eq(reason.status, outputs[_i].status);
}
END_TEST

TEST_SUITE(outages)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, each_entry_that_changes_a_small_service_is_logged_at_once);
    tcase_add_loop_test(tcase, log_agrees_with_lookups_under_renames_drains_and_host_checks, 1, 21);
    tcase_add_test(tcase, large_service_is_searched_in_slices_and_only_once);
    tcase_add_test(tcase, instance_that_recovers_behind_the_search_is_found);
    tcase_add_test(tcase, drain_of_a_whole_service_is_logged_with_its_end);
    tcase_add_test(tcase, end_of_a_drain_is_logged_if_its_entry_also_touches_a_critical_instance);
    tcase_add_test(tcase, snapshot_logs_only_the_differences);
    tcase_add_test(tcase, lines_beyond_the_limit_are_counted);
    tcase_add_loop_test(tcase, cause_comes_from_the_result_of_the_probe, 0,
                        sizeof(outputs) / sizeof(outputs[0]));
}
