/* Instances that have been critical for long are removed, unless a network fault is likely. */
#include "base/net/local_proxy.h"
#include "support/run.h"
#include "unit/node/leader/expiry_fixture.h"

#define FAILING             "\"TTL\":\"100h\""
#define PASSING             FAILING ",\"Status\":\"passing\""
#define REMOVED_AFTER(time) FAILING ",\"DeregisterCriticalServiceAfter\":\"" time "\""

enum { MINUTE_MS = 60 * 1000 };

static void a_is_removed_after(uint32_t ms)
{
    pass_ms(ms);
    ck_assert(shows("\"ID\":\"a\""));
    pass_ms(1);
    ck_assert(!shows("\"ID\":\"a\""));
}

START_TEST(instance_is_removed_after_its_own_time_but_not_within_a_minute)
{
    options.reap_critical_after_ms = 1000;
    enroll("a", REMOVED_AFTER("90s"));
    a_is_removed_after(90000);
    enroll("a", REMOVED_AFTER("1s"));
    a_is_removed_after(MINUTE_MS);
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
    a_is_removed_after(2 * MINUTE_MS);
}
END_TEST

START_TEST(without_a_time_of_its_own_the_setting_counts_and_0_is_never)
{
    enroll("a", FAILING);
    pass_ms(10 * MINUTE_MS);
    options.reap_critical_after_ms = 15 * MINUTE_MS;
    a_is_removed_after(5 * MINUTE_MS);
}
END_TEST

START_TEST(recovery_restarts_the_removal_time_and_a_note_does_not)
{
    enroll("a", REMOVED_AFTER("1m"));
    pass_ms(50000);
    ck_assert(update_ttl("a", REGISTRY_PASSING, ""));
    ck_assert(update_ttl("a", REGISTRY_CRITICAL, ""));
    pass_ms(50000);
    ck_assert(update_ttl("a", REGISTRY_CRITICAL, "still"));
    a_is_removed_after(10000);
}
END_TEST

START_TEST(maintenance_removes_nothing)
{
    options.reap_critical_after_ms = 1000;
    enroll("a", PASSING);
    expect("PUT", "/v1/agent/service/maintenance/a?node=h&enable=true", "", 200, "");
    expect("PUT", "/v1/agent/maintenance?node=h&enable=true", "", 200, "");
    pass_ms(10 * MINUTE_MS);
    ck_assert_uint_eq(entries, 0);
}
END_TEST

/* --- checks that are not run --- */

static void catalog_check_set(const char *id, const char *definition, const char *output)
{
    char body[512];

    (void)snprintf(
        body, sizeof(body),
        "{\"Node\":\"h\",\"Address\":\"h\",\"Service\":{\"ID\":\"a\",\"Service\":\"web\"},"
        "\"Check\":{\"Name\":\"%s\",\"ServiceID\":\"a\",\"Output\":\"%s\","
        "\"Definition\":{%s,\"DeregisterCriticalServiceAfter\":\"30s\"}}}",
        id, output, definition);
    expect("PUT", "/v1/catalog/register", body, 200, "true");
}

static const char *const not_run[][2] = {
    {"\"TCP\":\"h:1\"", REGISTRY_NOT_RUN_TEXT "forbidden"},
    {"\"TCP\":\"h:1\"", ""},
    {"\"AliasService\":\"b\"", REGISTRY_NOT_RUN_TEXT "it is an alias"},
    {"\"ScriptArgs\":[\"true\"]", "text"},
    {"\"DockerContainerID\":\"d\"", ""},
    {"\"UDP\":\"h:1\"", ""},
    {"\"H2PING\":\"h:1\"", ""},
    {"\"OSService\":\"s\"", ""},
};

START_TEST(check_that_is_not_run_removes_nothing_but_another_check_does)
{
    catalog_check_set("m", not_run[_i][0], not_run[_i][1]);
    pass_ms(10 * MINUTE_MS);
    ck_assert_uint_eq(entries, 0);
    catalog_check_set(_i % 2 == 0 ? "a" : "z", "\"TCP\":\"h:1\"", "connection refused");
    a_is_removed_after(MINUTE_MS);
}
END_TEST

START_TEST(time_during_which_a_check_was_not_run_does_not_count)
{
    catalog_check_set("c", "\"TCP\":\"h:1\"", "connection refused");
    pass_ms(20000);
    catalog_check_set("c", "\"TCP\":\"h:1\"", REGISTRY_NOT_RUN_TEXT);
    pass_ms(20000);
    catalog_check_set("c", "\"TCP\":\"h:1\"", "connection refused");
    a_is_removed_after(MINUTE_MS);
}
END_TEST

/* --- halted removals --- */

#define SILENT "TCP connect localhost:80: timeout: the connection was not accepted"

/* Registers instances PREFIX0, PREFIX1, ..., each on a node of its own, with a TCP check that has this output.
 * They pass if the output is empty, and are removed after a minute otherwise. */
static void instances_set(const char *service, const char *prefix, uint32_t first, uint32_t count,
                          const char *output)
{
    char body[512];

    for (uint32_t i = first; i < first + count; i++) {
        (void)snprintf(body, sizeof(body),
                       "{\"Node\":\"%s%u\",\"Address\":\"%s%u\",\"Service\":{\"Service\":\"%s\"},"
                       "\"Check\":{\"Name\":\"c\",\"ServiceID\":\"%s\",\"Status\":\"%s\","
                       "\"Output\":\"%s\",\"Definition\":{\"TCP\":\"localhost:80\","
                       "\"DeregisterCriticalServiceAfter\":\"1m\"}}}",
                       prefix, i, prefix, i, service, service,
                       *output == '\0' ? "passing" : "critical", output);
        quick_assert(put("/v1/catalog/register", body)->status == 200);
    }
}

static uint64_t instances_count(void)
{
    const struct registry_root root = sm_registry(harness.sm);

    return registry_counts(&root).instances;
}

START_TEST(removals_halt_while_three_and_over_a_third_are_unreachable)
{
    instances_set("web", "live", 0, 5, "");
    instances_set("web", "cut", 0, 2, SILENT);
    pass_ms(20000);
    instances_set("web", "cut", 2, 1, SILENT);
    pass_ms(10 * MINUTE_MS);
    ck_assert_uint_eq(instances_count(), 8);
    instances_set("db", "ninth", 0, 1, "");
    pass_ms(39000);
    ck_assert_uint_eq(instances_count(), 9);
    pass_ms(2000);
    ck_assert_uint_eq(instances_count(), 7);
}
END_TEST

static const struct {
    const char *output;
    bool halts;
} failures[] = {
    {SILENT, true},
    {"TCP connect localhost:80: no route to host", true},
    {"TCP connect localhost:80: network is unreachable", true},
    {"TCP connect db:80: timeout: cannot resolve db", true},
    {"TCP connect localhost:80: connection refused", false},
    {"HTTP GET http://localhost/: 503 Unavailable Output: db: no route to host", false},
};

START_TEST(only_failures_without_a_response_halt_removals)
{
    instances_set("web", "old", 0, 4, failures[_i].output);
    pass_ms(2 * MINUTE_MS);
    ck_assert_uint_eq(instances_count(), failures[_i].halts ? 4 : 0);
}
END_TEST

/* The larger service takes several slices of the survey. */
START_TEST(replaced_instances_do_not_halt_removals)
{
    const uint32_t count = _i == 0 ? 4 : 700;

    instances_set("web", "old", 0, count, "");
    instances_set("web", "new", 0, count, "");
    instances_set("web", "old", 0, count, SILENT);
    pass_ms(MINUTE_MS + 2000);
    ck_assert_uint_eq(instances_count(), count);
}
END_TEST

START_TEST(replacements_end_a_halt_however_many_generations_are_left)
{
    instances_set("web", "old", 0, 4, "");
    for (uint32_t first = 0; first < 12; first += 4) {
        instances_set("web", "old", first + 4, 4, "");
        instances_set("web", "old", first, 4, SILENT);
    }
    instances_set("web", "old", 12, 4, SILENT);
    pass_ms(10 * MINUTE_MS);
    ck_assert_uint_eq(instances_count(), 16);
    instances_set("web", "new", 0, 4, "");
    pass_ms(MINUTE_MS + 1000);
    ck_assert_uint_eq(instances_count(), 4);
}
END_TEST

START_TEST(survivors_and_other_services_are_no_replacements)
{
    for (uint32_t i = 0; i < 6; i++) {
        instances_set("web", "cut", i, 1, "");
        instances_set("web", "live", i, 1, "");
    }
    instances_set("web", "cut", 0, 6, SILENT);
    instances_set("db", "new", 0, 4, "");
    pass_ms(10 * MINUTE_MS);
    ck_assert_uint_eq(instances_count(), 16);
}
END_TEST

START_TEST(partition_that_spares_the_two_newest_of_six_halts_removals)
{
    instances_set("web", "i", 0, 6, "");
    instances_set("web", "i", 1, 3, SILENT);
    pass_ms(10 * MINUTE_MS);
    ck_assert_uint_eq(instances_count(), 6);
    instances_set("web", "i", 6, 1, "");
    pass_ms(MINUTE_MS + 1000);
    ck_assert_uint_eq(instances_count(), 4);
}
END_TEST

/* Each digit is an instance, in order of registration. Those marked 0 then stop responding. */
static const struct {
    const char *order;
    bool is_prompt; /* the order shows that it was a deployment */
} deployments[] = {
    {"00001111", true},  {"000001111", true}, {"000010111", true},
    {"000011011", true}, {"00001110", true},  {"01010101", false},
    {"10000111", false}, {"11110000", false}, {"110000", false},
};

/* The harness applies registrations without telling `expiry`, so this reports the start of a deployment. */
static void deployment_begin(void)
{
    harness.time_ms = context.now_ms;
    enroll("first", PASSING);
    catch_up();
    note_registration("first");
    expect("PUT", "/v1/agent/service/deregister/first?node=h", "", 200, "");
}

static void cut_off(const char *order)
{
    for (uint32_t i = 0; order[i] != '\0'; i++) {
        instances_set("web", "i", i, order[i] == '0', SILENT);
    }
}

/* Returns the number of instances that still pass. */
static uint32_t deploy_and_fail_after(const char *order, uint32_t ms)
{
    uint32_t passing_count = 0;

    deployment_begin();
    for (uint32_t i = 0; order[i] != '\0'; i++) {
        instances_set("web", "i", i, 1, "");
        passing_count += order[i] == '1';
    }
    pass_ms(ms);
    cut_off(order);
    return passing_count;
}

static uint32_t deploy(const char *order)
{
    return deploy_and_fail_after(order, 0);
}

/* The first two orders count as a replacement at any time. The deployment of another service does not matter. */
START_TEST(partition_keeps_instances_that_registered_long_ago_for_three_days)
{
    const char *order = deployments[_i].order;
    const uint32_t passing_count = deploy_and_fail_after(order, 71 * MINUTE_MS);

    deployment_begin();
    instances_set("db", "new", 0, 1, "");
    pass_ms(2 * CHECK_CLOCK_OUTAGE_MS);
    ck_assert_uint_eq(instances_count(), strlen(order) + 1);
    apply(
        &(struct sm_command){.type = SM_COMMAND_REMOVAL_CLOCK,
                             .removal_clock.outage_ms = CHECK_CLOCK_ABANDONED_MS - 5 * MINUTE_MS});
    context.now_ms += CHECK_CLOCK_ABANDONED_MS;
    begin_term();
    pass_ms(4 * MINUTE_MS);
    ck_assert_uint_eq(instances_count(), strlen(order) + 1);
    pass_ms(3 * MINUTE_MS);
    ck_assert_uint_eq(instances_count(), passing_count + 1);
}
END_TEST

/* The new instances fail after 59 minutes, and the halt does not make their registrations any older. */
START_TEST(rollback_needs_a_recent_registration_for_every_two_losses)
{
    const uint32_t new_count = (uint32_t)_i;

    deployment_begin();
    instances_set("web", "i", 0, 8 - new_count, "");
    pass_ms(30 * MINUTE_MS);
    deployment_begin();
    instances_set("web", "i", 8 - new_count, new_count, "");
    pass_ms(59 * MINUTE_MS);
    cut_off("11110000");
    pass_ms(CHECK_CLOCK_OUTAGE_MS + 2 * MINUTE_MS);
    ck_assert_uint_eq(instances_count(), new_count >= 2 ? 4 : 8);
}
END_TEST

START_TEST(dead_instances_leave_in_whatever_order_their_replacements_registered)
{
    const uint32_t passing_count = deploy(deployments[_i].order);

    pass_ms((deployments[_i].is_prompt ? 0 : CHECK_CLOCK_OUTAGE_MS) + MINUTE_MS - 1000);
    ck_assert_uint_eq(instances_count(), strlen(deployments[_i].order));
    pass_ms(12000);
    ck_assert_uint_eq(instances_count(), passing_count);
}
END_TEST

START_TEST(loss_of_over_two_thirds_halts_removals_indefinitely)
{
    static const char *const orders[] = {"1100000", "0001100", "0000011", "000"};

    (void)deploy(orders[_i]);
    pass_ms(3 * CHECK_CLOCK_OUTAGE_MS);
    ck_assert_uint_eq(instances_count(), strlen(orders[_i]));
}
END_TEST

START_TEST(expired_ttls_halt_removals_until_their_host_answers)
{
    ck_assert(rk_ip_parse("192.0.2.1", 9, harness.peer));
    for (char id[] = "a"; *id <= 'c'; (*id)++) {
        enroll(id,
               "\"TTL\":\"10s\",\"Status\":\"passing\",\"DeregisterCriticalServiceAfter\":\"1m\"");
    }
    pass_ms(10 * MINUTE_MS);
    ck_assert_uint_eq(instances_count(), 3);
    check_report("serfHealth", REGISTRY_PASSING,
                 "Agent alive and reachable: last answer on port 80");
    pass_ms(MINUTE_MS + 1000);
    ck_assert_uint_eq(instances_count(), 0);
}
END_TEST

/* --- hosts, registrations and sidecars --- */

START_TEST(dead_host_loses_the_instances_that_have_no_check)
{
    options.reap_critical_after_ms = MINUTE_MS;
    ck_assert(rk_ip_parse("192.0.2.1", 9, harness.peer));
    expect("PUT", "/v1/agent/service/register?node=h", "{\"Name\":\"web\",\"ID\":\"a\"}", 200, "");
    check_report("serfHealth", REGISTRY_CRITICAL, "");
    enroll("b", PASSING);
    a_is_removed_after(MINUTE_MS);
    ck_assert(shows("\"ID\":\"b\""));
}
END_TEST

START_TEST(same_registration_again_restarts_the_removal_time)
{
    enroll("a", REMOVED_AFTER("1m"));
    pass_ms(50000);
    note_registration("a");
    a_is_removed_after(MINUTE_MS);
}
END_TEST

START_TEST(sidecar_is_removed_with_its_instance)
{
    expect("PUT", "/v1/agent/service/register?node=h",
           "{\"Name\":\"web\",\"ID\":\"a\",\"Connect\":{\"SidecarService\":{}},"
           "\"Check\":{" REMOVED_AFTER("1m") "}}",
           200, "");
    a_is_removed_after(MINUTE_MS);
    expect("GET", "/v1/catalog/nodes", "", 200, "[]");
}
END_TEST

/* --- elections --- */

static void pass_terms(uint32_t count, uint32_t term_ms)
{
    for (uint32_t i = 0; i < count; i++) {
        begin_term();
        pass_ms(term_ms);
    }
}

/* Allows 14 terms of 5 s, because each new leader may fail to count a ninth of the previous term. */
static void a_is_removed_after_a_minute_of_terms(void)
{
    pass_terms(12, 5000);
    ck_assert(shows("\"ID\":\"a\""));
    pass_terms(2, 5000);
    ck_assert(!shows("\"ID\":\"a\""));
}

START_TEST(new_leaders_continue_the_removal_time)
{
    if (_i == 0) {
        enroll("a", REMOVED_AFTER("1m"));
    } else {
        options.reap_critical_after_ms = MINUTE_MS;
        ck_assert(rk_ip_parse("192.0.2.1", 9, harness.peer));
        expect("PUT", "/v1/agent/service/register?node=h", "{\"Name\":\"web\",\"ID\":\"a\"}", 200,
               "");
        check_report("serfHealth", REGISTRY_CRITICAL, "");
    }
    a_is_removed_after_a_minute_of_terms();
    pass_ms(MINUTE_MS);
    const uint32_t at_rest = clock_entries;
    pass_ms(10 * MINUTE_MS);
    ck_assert_uint_eq(clock_entries, at_rest);
}
END_TEST

START_TEST(new_output_does_not_restart_the_removal_time_of_later_leaders)
{
    catalog_check_set("c", "\"TCP\":\"h:1\"", "");
    for (uint32_t i = 0; i < 12; i++) {
        check_report("c", REGISTRY_CRITICAL, i % 2 == 0 ? "timeout" : "no route to host");
        pass_terms(1, 5000);
    }
    pass_terms(2, 5000);
    ck_assert_uint_eq(instances_count(), 0);
}
END_TEST

START_TEST(recovery_decline_and_registration_restart_the_removal_time_of_later_leaders)
{
    catalog_check_set("c", "\"TCP\":\"h:1\"", "");
    check_report("c", REGISTRY_CRITICAL, "timeout");
    pass_terms(10, 5000);
    if (_i % 3 == 0) {
        note_registration("c");
    } else {
        check_report("c", _i % 3 == 1 ? REGISTRY_PASSING : REGISTRY_CRITICAL,
                     _i % 3 == 1 ? "" : REGISTRY_NOT_RUN_TEXT);
        turn();
        check_report("c", REGISTRY_CRITICAL, "timeout");
    }
    if (_i < 3) {
        a_is_removed_after(MINUTE_MS);
    } else {
        a_is_removed_after_a_minute_of_terms();
    }
}
END_TEST

START_TEST(halted_time_does_not_count_for_later_leaders)
{
    instances_set("web", "cut", 0, 4, SILENT);
    pass_terms(10, 20000);
    instances_set("web", "cut", 0, 2, "");
    pass_terms(11, 5000);
    ck_assert_uint_eq(instances_count(), 4);
    pass_terms(3, 5000);
    ck_assert_uint_eq(instances_count(), 2);
}
END_TEST

START_TEST(new_leaders_continue_a_halt_unless_it_has_ended)
{
    (void)deploy("11110000");
    if (_i == 1) {
        pass_ms(10 * MINUTE_MS);
        instances_set("web", "i", 4, 4, "");
        pass_ms(1000);
        instances_set("web", "i", 4, 4, SILENT);
    }
    pass_terms(15, MINUTE_MS);
    ck_assert_uint_eq(instances_count(), 8);
    pass_terms(4, MINUTE_MS);
    ck_assert_uint_eq(instances_count(), 4);
}
END_TEST

/* The survey of this service takes several slices, during which a new leader halts removals. */
START_TEST(short_terms_remove_a_large_deployment)
{
    instances_set("web", "old", 0, 700, SILENT);
    instances_set("web", "new", 0, 700, "");
    pass_terms(16, 5000);
    ck_assert_uint_eq(instances_count(), 700);
}
END_TEST

/* --- the default, and closed ports --- */

#define STANDBY "HTTP GET http://localhost:8008/primary: 503 Service Unavailable Output: "
#define REFUSED "HTTP GET http://localhost:8008/primary: connection refused"
#define PROBED  "\"HTTP\":\"http://localhost:8008/primary\",\"Interval\":\"1s\""

static void reap_default_set(uint32_t ms)
{
    options.reap_critical_after_ms = ms;
    options.is_reap_default = true;
}

START_TEST(default_counts_from_the_death_of_the_machine)
{
    reap_default_set(MINUTE_MS);
    ck_assert(rk_ip_parse("192.0.2.1", 9, harness.peer));
    enroll("a", _i == 0 ? PROBED : "\"TTL\":\"10s\"");
    enroll("answering", PROBED);
    enroll("patient", PROBED ",\"DeregisterCriticalServiceAfter\":\"200h\"");
    check_report("a", REGISTRY_CRITICAL, REFUSED);
    check_report("answering", REGISTRY_CRITICAL, STANDBY);
    check_report("patient", REGISTRY_CRITICAL, REFUSED);
    pass_ms(5 * MINUTE_MS);
    check_report("serfHealth", REGISTRY_CRITICAL, "");
    a_is_removed_after(MINUTE_MS);
    ck_assert_uint_eq(instances_count(), 2);
}
END_TEST

START_TEST(default_removes_an_instance_with_the_mark_of_a_dead_machine)
{
    reap_default_set(MINUTE_MS);
    enroll("a", _i == 0 ? PASSING : PROBED);
    expect("PUT", "/v1/agent/check/register?node=h",
           _i == 0 ? "{\"Name\":\"" PROXY_DEAD_CHECK "a\",\"ServiceID\":\"a\"," FAILING "}"
                   : "{\"Name\":\"" PROXY_REPLACED_CHECK "a\",\"ServiceID\":\"a\"," FAILING "}",
           200, "");
    a_is_removed_after(MINUTE_MS);
}
END_TEST

START_TEST(time_that_somebody_has_set_applies_on_a_live_machine)
{
    reap_default_set(2 * MINUTE_MS);
    options.is_reap_default = _i == 0;
    enroll("a", _i == 0 ? PROBED ",\"DeregisterCriticalServiceAfter\":\"2m\"" : PROBED);
    check_report("a", REGISTRY_CRITICAL, REFUSED);
    pass_ms(MINUTE_MS);
    check_report("a", REGISTRY_CRITICAL, STANDBY);
    a_is_removed_after(MINUTE_MS);
}
END_TEST

/* An error response may come from a live instance whose database is behind the partition. */
START_TEST(halt_does_not_cover_an_instance_whose_port_refuses)
{
    instances_set("web", "cut", 0, 4, SILENT);
    instances_set("web", "ill", 0, 1, "HTTP GET http://h/: 500 Output: db: connection refused");
    enroll("a", PROBED ",\"DeregisterCriticalServiceAfter\":\"1m\"");
    check_report("a", REGISTRY_CRITICAL, _i == 0 ? REFUSED : SILENT);
    if (_i == 1) {
        pass_ms(5 * MINUTE_MS);
        check_report("a", REGISTRY_CRITICAL, REFUSED);
    }
    pass_ms(MINUTE_MS - 1000);
    ck_assert_uint_eq(instances_count(), 6);
    pass_ms(2000);
    ck_assert(!shows("\"ID\":\"a\""));
    pass_ms(10 * MINUTE_MS);
    ck_assert_uint_eq(instances_count(), 5);
    ck_assert_uint_eq(check_clock_unreachable_count(&expiry.clock), 4);
    instances_set("web", "cut", 0, 4, "");
    pass_ms(1000);
    ck_assert_uint_eq(check_clock_unreachable_count(&expiry.clock), 0);
}
END_TEST

TEST_SUITE(check_removal)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, instance_is_removed_after_its_own_time_but_not_within_a_minute);
    tcase_add_test(tcase, time_of_a_check_in_the_catalog_is_honoured);
    tcase_add_test(tcase, without_a_time_of_its_own_the_setting_counts_and_0_is_never);
    tcase_add_test(tcase, recovery_restarts_the_removal_time_and_a_note_does_not);
    tcase_add_test(tcase, maintenance_removes_nothing);
    tcase_add_loop_test(tcase, check_that_is_not_run_removes_nothing_but_another_check_does, 0,
                        sizeof(not_run) / sizeof(not_run[0]));
    tcase_add_test(tcase, time_during_which_a_check_was_not_run_does_not_count);
    tcase_add_test(tcase, removals_halt_while_three_and_over_a_third_are_unreachable);
    tcase_add_loop_test(tcase, only_failures_without_a_response_halt_removals, 0,
                        sizeof(failures) / sizeof(failures[0]));
    tcase_add_loop_test(tcase, replaced_instances_do_not_halt_removals, 0, 2);
    tcase_add_test(tcase, replacements_end_a_halt_however_many_generations_are_left);
    tcase_add_test(tcase, survivors_and_other_services_are_no_replacements);
    tcase_add_test(tcase, partition_that_spares_the_two_newest_of_six_halts_removals);
    tcase_add_loop_test(tcase, dead_instances_leave_in_whatever_order_their_replacements_registered,
                        0, sizeof(deployments) / sizeof(deployments[0]));
    tcase_add_loop_test(tcase, partition_keeps_instances_that_registered_long_ago_for_three_days, 2,
                        sizeof(deployments) / sizeof(deployments[0]));
    tcase_add_loop_test(tcase, rollback_needs_a_recent_registration_for_every_two_losses, 1, 3);
    tcase_add_loop_test(tcase, loss_of_over_two_thirds_halts_removals_indefinitely, 0, 4);
    tcase_add_test(tcase, expired_ttls_halt_removals_until_their_host_answers);
    tcase_add_test(tcase, dead_host_loses_the_instances_that_have_no_check);
    tcase_add_test(tcase, same_registration_again_restarts_the_removal_time);
    tcase_add_test(tcase, sidecar_is_removed_with_its_instance);
    tcase_add_loop_test(tcase, new_leaders_continue_the_removal_time, 0, 2);
    tcase_add_test(tcase, new_output_does_not_restart_the_removal_time_of_later_leaders);
    tcase_add_loop_test(
        tcase, recovery_decline_and_registration_restart_the_removal_time_of_later_leaders, 0, 6);
    tcase_add_test(tcase, halted_time_does_not_count_for_later_leaders);
    tcase_add_loop_test(tcase, new_leaders_continue_a_halt_unless_it_has_ended, 0, 2);
    tcase_add_test(tcase, short_terms_remove_a_large_deployment);
    tcase_add_loop_test(tcase, default_counts_from_the_death_of_the_machine, 0, 2);
    tcase_add_loop_test(tcase, default_removes_an_instance_with_the_mark_of_a_dead_machine, 0, 2);
    tcase_add_loop_test(tcase, time_that_somebody_has_set_applies_on_a_live_machine, 0, 2);
    tcase_add_loop_test(tcase, halt_does_not_cover_an_instance_whose_port_refuses, 0, 2);
}
