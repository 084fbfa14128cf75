/* Instances that have been critical for long are removed, unless many are. */
#include "registry/report.h"
#include "support/run.h"
#include "unit/expiry_fixture.h"

#define FAILING             "\"TTL\":\"100h\""
#define PASSING             FAILING ",\"Status\":\"passing\""
#define REMOVED_AFTER(time) FAILING ",\"DeregisterCriticalServiceAfter\":\"" time "\""

enum { MINUTE_MS = 60 * 1000 };

static void a_goes_after(uint32_t ms)
{
    pass_ms(ms);
    ck_assert(shows("\"ID\":\"a\""));
    pass_ms(1);
    ck_assert(!shows("\"ID\":\"a\""));
}

START_TEST(instance_goes_after_its_own_time_but_not_within_a_minute)
{
    options.reap_critical_after_ms = 1000;
    enrol("a", REMOVED_AFTER("90s"));
    a_goes_after(90000);
    enrol("a", REMOVED_AFTER("1s"));
    a_goes_after(MINUTE_MS);
    expect("GET", "/v1/catalog/nodes", "", 200, "[]");
}
END_TEST

START_TEST(time_of_a_check_in_the_catalog_is_honoured)
{
    expect("PUT", "/v1/catalog/register",
           "{\"Node\":\"x\",\"Address\":\"x\",\"Service\":{\"ID\":\"a\",\"Service\":\"web\"},"
           "\"Check\":{\"Name\":\"c\","
           "\"ServiceID\":\"a\",\"Definition\":{\"DeregisterCriticalServiceAfter\":\"2m\"}}}",
           200, "true");
    a_goes_after(2 * MINUTE_MS);
}
END_TEST

START_TEST(without_a_time_of_its_own_the_setting_counts_and_0_is_never)
{
    enrol("a", FAILING);
    pass_ms(10 * MINUTE_MS);
    options.reap_critical_after_ms = 15 * MINUTE_MS;
    a_goes_after(5 * MINUTE_MS);
}
END_TEST

START_TEST(recovery_begins_the_time_anew_and_a_note_does_not)
{
    enrol("a", REMOVED_AFTER("1m"));
    pass_ms(50000);
    ck_assert(beat("a", REGISTRY_PASSING, ""));
    ck_assert(beat("a", REGISTRY_CRITICAL, ""));
    pass_ms(50000);
    ck_assert(beat("a", REGISTRY_CRITICAL, "still"));
    a_goes_after(10000);
}
END_TEST

START_TEST(maintenance_removes_nothing)
{
    options.reap_critical_after_ms = 1000;
    enrol("a", PASSING);
    expect("PUT", "/v1/agent/service/maintenance/a?node=h&enable=true", "", 200, "");
    expect("PUT", "/v1/agent/maintenance?node=h&enable=true", "", 200, "");
    pass_ms(10 * MINUTE_MS);
    ck_assert_uint_eq(entries, 0);
}
END_TEST

START_TEST(clock_stands_still_while_three_and_over_a_third_are_critical)
{
    enrol("a", REMOVED_AFTER("1m"));
    enrol("b", FAILING);
    pass_ms(20000);
    enrol("c", FAILING);
    for (char id[] = "d"; *id <= 'h'; (*id)++) {
        enrol(id, PASSING);
    }
    pass_ms(10 * MINUTE_MS);
    enrol("ninth", PASSING);
    a_goes_after(40000);
}
END_TEST

START_TEST(dead_host_loses_the_instances_that_have_no_check)
{
    struct rk_buf items;

    options.reap_critical_after_ms = MINUTE_MS;
    ck_assert(rk_ip_parse("192.0.2.1", 9, harness.peer));
    expect("PUT", "/v1/agent/service/register?node=h", "{\"Name\":\"web\",\"ID\":\"a\"}", 200, "");
    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    registry_report_put(&items, &(struct registry_report){.verb = REGISTRY_REPORT_STATUS,
                                                          .node = bytes_of("h"),
                                                          .id = bytes_of("serfHealth"),
                                                          .modify_index = harness.index,
                                                          .status = REGISTRY_CRITICAL});
    (void)sm_do(
        harness.sm, ++harness.index,
        &(struct sm_command){.type = SM_COMMAND_CHECK_REPORT, .reports = rk_buf_bytes(&items)});
    rk_buf_done(&items);
    enrol("b", PASSING);
    a_goes_after(MINUTE_MS);
    ck_assert(shows("\"ID\":\"b\""));
}
END_TEST

START_TEST(same_registration_again_begins_the_time_anew)
{
    struct registry_registration again = {.node = bytes_of("h")};
    struct rk_buf checks;

    enrol("a", REMOVED_AFTER("1m"));
    pass_ms(50000);
    rk_buf_init(&checks, REGISTRY_RECORD_SIZE_MAX);
    registry_check_put(&checks, bytes_of("a"), bytes_of(""));
    again.checks = rk_buf_bytes(&checks);
    check_expiry_registered(&expiry, &context, harness.sm, &again);
    rk_buf_done(&checks);
    a_goes_after(MINUTE_MS);
}
END_TEST

START_TEST(sidecar_goes_with_its_instance)
{
    expect("PUT", "/v1/agent/service/register?node=h",
           "{\"Name\":\"web\",\"ID\":\"a\",\"Connect\":{\"SidecarService\":{}},"
           "\"Check\":{" REMOVED_AFTER("1m") "}}",
           200, "");
    a_goes_after(MINUTE_MS);
    expect("GET", "/v1/catalog/nodes", "", 200, "[]");
}
END_TEST

TEST_SUITE(check_removal)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, instance_goes_after_its_own_time_but_not_within_a_minute);
    tcase_add_test(tcase, time_of_a_check_in_the_catalog_is_honoured);
    tcase_add_test(tcase, without_a_time_of_its_own_the_setting_counts_and_0_is_never);
    tcase_add_test(tcase, recovery_begins_the_time_anew_and_a_note_does_not);
    tcase_add_test(tcase, maintenance_removes_nothing);
    tcase_add_test(tcase, clock_stands_still_while_three_and_over_a_third_are_critical);
    tcase_add_test(tcase, dead_host_loses_the_instances_that_have_no_check);
    tcase_add_test(tcase, same_registration_again_begins_the_time_anew);
    tcase_add_test(tcase, sidecar_goes_with_its_instance);
}
