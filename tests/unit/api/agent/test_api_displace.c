/* A new instance displaces the dead instances at its address and port. */
#include <stdio.h>
#include <string.h>

#include "base/net/local_proxy.h"
#include "registry/check.h"
#include "registry/life.h"
#include "registry/report.h"
#include "statemachine/command/displace.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/api/api_harness.h"

#define REGISTER "/v1/agent/service/register"
#define HOST     "192.0.2.1"
#define EXPIRED  "?note=TTL+expired" /* until then, a failed instance may be alive */
#define TTL      ",\"Check\":{\"TTL\":\"1h\",\"Status\":\"passing\"}"
#define TCP      ",\"Check\":{\"TCP\":\"localhost:80\",\"Interval\":\"1s\"}"

static void put_ok(const char *target, const char *body)
{
    ck_assert_msg(put(target, body)->status == 200, "%s: %s", target, harness.answer.body);
}

static void register_at(const char *target, const char *name, uint32_t port, const char *fields)
{
    char body[512];

    (void)snprintf(body, sizeof(body), "{\"Name\":\"%s\",\"Port\":%u%s}", name, port, fields);
    put_ok(target, body);
}

static void add(const char *name, uint32_t port, const char *fields)
{
    register_at(REGISTER, name, port, fields);
}

static void add_failed(const char *name, uint32_t port, const char *fields)
{
    char target[96];

    add(name, port, fields);
    (void)snprintf(target, sizeof(target), "/v1/agent/check/fail/service:%s" EXPIRED, name);
    put_ok(target, "");
}

static bool is_listed(const char *name_and_query)
{
    char target[64];

    (void)snprintf(target, sizeof(target), "/v1/health/service/%s", name_and_query);
    return strcmp(get(target)->body, "[]") != 0;
}

/* Applies the report that a check runner sends for a check. */
static void report(const char *id, enum registry_status status, const char *output)
{
    const struct registry_root root = sm_view(harness.sm).registry;
    struct registry_item check;
    struct rk_buf items;

    ck_assert(registry_get(&root, REGISTRY_CHECK, bytes_of(HOST), bytes_of(id), &check));
    rk_buf_init(&items, REGISTRY_REPORT_SIZE_MAX);
    registry_report_put(&items, &(struct registry_report){.verb = REGISTRY_REPORT_STATUS,
                                                          .node = check.node,
                                                          .id = check.id,
                                                          .modify_index = check.modify_index,
                                                          .status = status,
                                                          .output = bytes_of(output)});
    const struct sm_command command = {.type = SM_COMMAND_CHECK_REPORT,
                                       .reports = rk_buf_bytes(&items)};
    const struct sm_place place = {.term = 1, .index = ++harness.index, .time_ms = harness.time_ms};
    ck_assert(sm_do_at(harness.sm, &place, &command).accepted);
    rk_buf_done(&items);
}

static void report_failure(const char *id, const char *output)
{
    report(id, REGISTRY_CRITICAL, output);
}

static void report_critical(const char *id)
{
    report_failure(id, "TCP connect localhost:80: no route to host");
}

static void setup(void)
{
    harness_open();
    ck_assert(rk_ip_parse(HOST, strlen(HOST), harness.peer));
}

static const struct {
    const char *old_fields;
    const char *target;
    const char *fields;
    uint32_t port;
    bool is_displaced;
} endpoints[] = {
    {TTL, REGISTER, "", 80, true},
    {TTL, REGISTER, "", 81, false},
    {TTL, REGISTER "?node=other", "", 80, true},
    {TTL, REGISTER "?node=other", ",\"Address\":\"" HOST "\"", 80, true},
    {TTL, REGISTER, ",\"Address\":\"192.0.2.10\"", 80, false},
    {TTL ",\"Address\":\"" HOST "\"", REGISTER, "", 80, true},
    {TTL ",\"Address\":\"192.0.2.10\"", REGISTER, "", 80, false},
    {TTL ",\"Address\":\"Db.example\"", REGISTER, ",\"Address\":\"db.Example\"", 80, true},
    {TTL ",\"Address\":\"127.0.0.1\"", REGISTER, ",\"Address\":\"127.0.0.1\"", 80, true},
};

START_TEST(failed_instance_is_displaced_only_at_the_same_address_and_port)
{
    add_failed("old", 80, endpoints[_i].old_fields);
    register_at(endpoints[_i].target, "new", endpoints[_i].port, endpoints[_i].fields);
    ck_assert(is_listed("old") != endpoints[_i].is_displaced);
    ck_assert(is_listed("new?passing"));
}
END_TEST

START_TEST(loopback_addresses_of_two_machines_are_different)
{
    add_failed("old", 80, TTL ",\"Address\":\"127.0.0.1\"");
    harness.peer[15]++;
    add("new", 80, ",\"Address\":\"127.0.0.1\"");
    ck_assert(is_listed("old"));
}
END_TEST

START_TEST(instances_without_a_port_are_never_displaced)
{
    add_failed("old", 0, TTL);
    add("new", 0, "");
    ck_assert(is_listed("old"));
}
END_TEST

START_TEST(catalog_registration_displaces_too)
{
    add_failed("old", 80, TTL ",\"Address\":\"10.0.0.1\"");
    put_ok("/v1/catalog/register", "{\"Node\":\"b\",\"Address\":\"10.0.0.1\",\"Service\":{"
                                   "\"Service\":\"new\",\"Port\":80}}");
    ck_assert(!is_listed("old"));
}
END_TEST

START_TEST(declined_check_displaces_nothing_from_feature_level_9)
{

    harness_set_level((uint32_t)_i);
    put_ok("/v1/catalog/register",
           "{\"Node\":\"a\",\"Address\":\"" HOST "\",\"Service\":{\"Service\":\"old\",\"Port\":80},"
           "\"Check\":{\"Name\":\"c\",\"ServiceID\":\"old\",\"Output\":\"" REGISTRY_NOT_RUN_TEXT
           "\","
           "\"Definition\":{\"TCP\":\"a:80\"}}}");
    add("new", 80, "");
    ck_assert(is_listed("old") == (_i == 9));
}
END_TEST

START_TEST(instances_that_have_not_failed_stay)
{
    add("healthy", 80, TTL);
    add("warning", 80, TTL);
    put_ok("/v1/agent/check/warn/service:warning", "");
    add("resting", 80, TTL);
    put_ok("/v1/agent/service/maintenance/resting?enable=true&reason=r", "");
    add("unprobed", 80, TCP);
    add("starting", 80, ",\"Check\":{\"TTL\":\"1h\"}");
    put_ok("/v1/agent/maintenance?enable=true&reason=r", "");
    harness.time_ms += 2 * REGISTRY_RECENT_MS;
    add("new", 80, "");
    ck_assert(is_listed("healthy") && is_listed("warning") && is_listed("resting"));
    ck_assert(is_listed("unprobed") && is_listed("starting"));
    report_critical("service:unprobed");
    add("newer", 80, "");
    ck_assert(!is_listed("unprobed"));
}
END_TEST

START_TEST(repeated_registration_displaces_nothing)
{
    add("sibling", 80, "");
    add("mover", 81, "");
    add_failed("old", 80, TTL);
    add("sibling", 80, ",\"Tags\":[\"v2\"]");
    ck_assert(is_listed("old"));
    add("mover", 80, "");
    ck_assert(!is_listed("old"));
}
END_TEST

START_TEST(new_instance_on_a_dead_host_passes_at_once)
{
    add("old", 80, "");
    report_critical(REGISTRY_HOST_CHECK);
    add("new", 80, "");
    ck_assert(!is_listed("old"));
    ck_assert(is_listed("new?passing"));
}
END_TEST

START_TEST(dead_host_stays_critical_until_its_last_instance_is_displaced)
{
    add("old", 80, "");
    add("older", 81, "");
    report_critical(REGISTRY_HOST_CHECK);
    add("new", 80, "");
    ck_assert(!is_listed("older?passing"));
    add("sibling", 80, "");
    add("newer", 81, "");
    ck_assert(!is_listed("older") && is_listed("new") && is_listed("sibling"));
}
END_TEST

START_TEST(displacement_ends_sessions_and_removes_the_sidecar)
{
    add("old", 80,
        ",\"Connect\":{\"SidecarService\":{\"Port\":21000}},\"Checks\":["
        "{\"AliasService\":\"other\",\"Status\":\"passing\"},"
        "{\"TTL\":\"1h\",\"Status\":\"passing\"}]");
    put_ok("/v1/session/create", "{\"ServiceChecks\":[{\"ID\":\"service:old:1\"}]}");
    put_ok("/v1/agent/check/fail/service:old:2" EXPIRED, "");
    ck_assert_str_ne(get("/v1/session/list")->body, "[]");
    add("new", 80, "");
    expect("GET", "/v1/session/list", "", 200, "[]");
    ck_assert(!is_listed("old-sidecar-proxy"));
}
END_TEST

START_TEST(index_follows_a_node_and_is_emptied)
{
    add_failed("old", 80, TTL);
    harness.peer[15]++;
    register_at(REGISTER "?node=" HOST, "mover", 81, "");
    register_at(REGISTER "?node=other", "new", 80, "");
    ck_assert(!is_listed("old"));
    put_ok("/v1/catalog/deregister", "{\"Node\":\"" HOST "\"}");
    put_ok("/v1/catalog/deregister", "{\"Node\":\"other\"}");
    ck_assert_uint_eq(omap_total(sm_view(harness.sm).registry.orders).count, 0);
}
END_TEST

/* --- evidence --- */

#define CHECK(kind, target) ",\"Check\":{\"" kind "\":\"" target "\",\"Interval\":\"1s\"}"
#define HTTP(target)        CHECK("HTTP", target)
#define STANDBY             "HTTP GET http://localhost/: 503 Service Unavailable Output: "
#define OK                  "HTTP GET http://localhost/: 200 OK Output: "
#define REFUSED             "HTTP GET http://localhost/: connection refused"

static void add_running(const char *name, const char *check)
{
    add(name, 80, HTTP("/h"));
    report(check, REGISTRY_PASSING, OK);
}

static const struct {
    const char *output;
    bool is_gone;
} results[] = {
    {REFUSED, true},
    {"HTTP GET /h: " REGISTRY_NOT_ACCEPTED_TEXT, true},
    {STANDBY, false},
    {"HTTP GET /h: 500 Internal Server Error Output: db: connection refused", false},
    {"HTTP GET /h: 404 Not Found Output: no route to host", false},
    {"HTTP GET /h: timeout: no response", false},
    {"gRPC check localhost:80: rpc error: code = Unknown", false},
    {"HTTP GET", false},
};

START_TEST(program_that_answers_with_any_status_is_not_gone)
{
    add_running("old", "service:old");
    report_failure("service:old", results[_i].output);
    add("new", 80, HTTP("/h"));
    ck_assert(is_listed("old") != results[_i].is_gone);
}
END_TEST

START_TEST(one_answer_outweighs_the_failure_of_another_check)
{
    add("old", 80,
        ",\"Checks\":[{\"HTTP\":\"/"
        "a\",\"Interval\":\"1s\"},{\"TCP\":\"localhost:1\",\"Interval\":\"1s\"}]");
    report_failure("service:old:1", STANDBY);
    report_failure("service:old:2", REFUSED);
    harness.time_ms += 2 * REGISTRY_RECENT_MS;
    add("new", 80, "");
    ck_assert(is_listed("old"));
}
END_TEST

START_TEST(instance_that_has_just_registered_is_not_gone)
{
    harness.time_ms = 1000;
    if (_i == 0) {
        add("old", 80, HTTP("/h"));
    } else if (_i == 1) {
        add("old", 80, ",\"Check\":{\"HTTP\":\"/h\",\"Interval\":\"1s\",\"Status\":\"passing\"}");
    } else {
        add_running("old", "service:old");
    }
    if (_i == 3) { /* it restarts before its check has failed */
        add("old", 80, HTTP("/h"));
    }
    report_failure("service:old", REFUSED);
    if (_i == 2) { /* it restarts, and that changes no index */
        char before[32];
        ck_assert(is_listed("old"));
        (void)snprintf(before, sizeof(before), "%s", header("X-Consul-Index"));
        add("old", 80, HTTP("/h"));
        ck_assert(is_listed("old"));
        ck_assert_str_eq(header("X-Consul-Index"), before);
    }
    harness.time_ms += _i == 3 ? REGISTRY_RESTART_MS - 1 : REGISTRY_RECENT_MS - 1;
    add("new", 80, "");
    ck_assert(is_listed("old"));
    harness.time_ms++;
    add("newer", 80, "");
    ck_assert(!is_listed("old"));
}
END_TEST

START_TEST(dead_host_says_nothing_about_an_instance_elsewhere)
{
    add("old", 80, ",\"Address\":\"192.0.2.9\"");
    report_critical(REGISTRY_HOST_CHECK);
    add("new", 80, ",\"Address\":\"192.0.2.9\"");
    ck_assert(is_listed("old"));
}
END_TEST

enum { SOON, NOT_YET_NOTICED, LATE, REGISTERED_AGAIN, WITH_PROXY, RETURNS_COUNT };

START_TEST(dead_instance_leaves_lookups_if_its_address_has_just_returned)
{
    harness.time_ms = 1000;
    add_running("old", "service:old");
    report_critical("service:old");
    report_critical(REGISTRY_HOST_CHECK);
    if (_i == REGISTERED_AGAIN) {
        add("old", 80, HTTP("/h"));
    }
    harness.time_ms += 3 * REGISTRY_RECENT_MS;
    report("service:old", REGISTRY_PASSING, OK);
    if (_i != NOT_YET_NOTICED) {
        report(REGISTRY_HOST_CHECK, REGISTRY_PASSING, "");
    }
    if (_i == WITH_PROXY) {
        put_ok("/v1/agent/check/register",
               "{\"Name\":\"" PROXY_CHECK "\",\"TTL\":\"1h\",\"Status\":\"passing\"}");
    }
    harness.time_ms += _i == LATE ? REGISTRY_RECENT_MS : REGISTRY_RECENT_MS - 1;
    add("new", 80, "");
    report(REGISTRY_HOST_CHECK, REGISTRY_PASSING, "");
    ck_assert(is_listed("old") && is_listed("new?passing"));
    ck_assert(is_listed("old?passing") == (_i >= LATE));
    add("old", 80, HTTP("/h"));
    ck_assert(is_listed("old?passing") && is_listed("new?passing"));
}
END_TEST

/* --- roles of one server, below feature level 15 --- */

static const struct {
    const char *old_fields;
    const char *fields;
    bool is_same_target;
} targets[] = {
    {HTTP("http://localhost:8008/primary"), HTTP("http://localhost:8008/replica"), false},
    {HTTP("http://localhost:8008/h?role=a"), HTTP("http://localhost:8008/h?role=b"), false},
    {HTTP("http://localhost:8008/h"), HTTP("http://localhost:8009/h"), false},
    {HTTP("http://a.example/h"), HTTP("http://b.example/h"), false},
    {HTTP("http://localhost/"), CHECK("TCP", "localhost:80"), false},
    {HTTP("http://localhost/"), "", false},
    {CHECK("GRPC", "localhost:80/a"), CHECK("GRPC", "localhost:80/b"), false},
    {CHECK("GRPC", "localhost:80/a"), CHECK("GRPC", HOST ":80/a"), true},
    {HTTP("http://localhost:8008/h"), HTTP("http://localhost:8008/h"), true},
    {HTTP("http://127.0.0.1:80/h"), HTTP("HTTP://u:p@" HOST "/h"), true},
    {HTTP("http://[::1]:80"), HTTP("http://localhost/"), true},
    {HTTP("https://A.example/h"), HTTP("https://a.example:443/h"), true},
    {HTTP("http://" HOST "/h"), HTTP("/h"), true},
    {HTTP("/h"), ",\"Checks\":[{\"TTL\":\"1h\"},{\"HTTP\":\"/h\",\"Interval\":\"1s\"}]", true},
};

START_TEST(standby_is_displaced_only_by_a_successor_with_its_target)
{
    harness_set_level(14);
    add("old", 80, targets[_i].old_fields);
    report_failure("service:old", STANDBY);
    add("new", 80, targets[_i].fields);
    ck_assert(is_listed("old") != targets[_i].is_same_target);
}
END_TEST

START_TEST(successor_without_a_probe_is_known_by_its_name_and_tags)
{
    harness_set_level(14);
    add("old", 80, HTTP("/h") ",\"Tags\":[\"a\"]");
    report_failure("service:old", STANDBY);
    add("old", 80,
        _i == 0 ? TTL ",\"ID\":\"2\",\"Tags\":[\"a\"]" : TTL ",\"ID\":\"2\",\"Tags\":[\"b\"]");
    ck_assert_uint_eq(get("/v1/agent/service/old")->status, _i == 0 ? 404 : 200);
}
END_TEST

START_TEST(path_at_an_unlisted_address_gets_a_warning)
{
    add("own", 80, HTTP("/h"));
    ck_assert_ptr_null(header("X-Raftkv-Warning"));
    register_at(REGISTER "?node=apart", "other", 80, HTTP("/h") ",\"Address\":\"192.0.2.9\"");
    ck_assert_ptr_nonnull(strstr(header("X-Raftkv-Warning"), "check-targets"));
}
END_TEST

START_TEST(other_role_is_displaced_if_it_is_dead_or_below_level_13)
{
    harness_set_level(_i == 0 ? 12 : 13);
    add("old", 80, HTTP("/primary"));
    report_failure("service:old", _i == 0 ? STANDBY : "HTTP GET /primary: connection refused");
    add("new", 80, HTTP("/replica"));
    ck_assert(!is_listed("old"));
}
END_TEST

START_TEST(successor_displaces_its_own_role_and_the_response_names_it)
{
    harness_set_level(14);
    add("a;1", 80, HTTP("/a"));
    add("b", 80, HTTP("/b"));
    report_failure("service:a;1", STANDBY);
    report_failure("service:b", STANDBY);
    add("new", 80, _i == 0 ? HTTP("/a") : HTTP("/b"));
    ck_assert_str_eq(header("X-Raftkv-Warning"),
                     _i == 0 ? "displaced the failed instance \"a?1\" of host \"" HOST "\""
                             : "displaced the failed instance \"b\" of host \"" HOST "\"");
    ck_assert(is_listed("a;1") != (_i == 0) && is_listed("b") == (_i == 0));
}
END_TEST

START_TEST(host_with_own_and_foreign_instances_gets_a_warning)
{
    static const char *const fields[] = {"", ",\"Address\":\"192.0.2.9\""};

    add("first", 80, fields[_i]);
    add("second", 81, _i == 0 ? ",\"Address\":\"" HOST "\"" : ",\"Address\":\"db.example\"");
    ck_assert_ptr_null(header("X-Raftkv-Warning"));
    register_at(REGISTER "?node=apart", "third", 82, fields[1 - _i]);
    ck_assert_ptr_null(header("X-Raftkv-Warning"));
    add("fourth", 83, fields[1 - _i]);
    ck_assert_ptr_nonnull(strstr(header("X-Raftkv-Warning"), "all leave lookups"));
    add("fifth", 84, "");
    ck_assert_ptr_null(header("X-Raftkv-Warning"));
}
END_TEST

TEST_SUITE(api_displace)
{
    tcase_add_checked_fixture(tcase, setup, harness_close);
    tcase_add_loop_test(tcase, failed_instance_is_displaced_only_at_the_same_address_and_port, 0,
                        sizeof(endpoints) / sizeof(endpoints[0]));
    tcase_add_test(tcase, loopback_addresses_of_two_machines_are_different);
    tcase_add_test(tcase, instances_without_a_port_are_never_displaced);
    tcase_add_test(tcase, catalog_registration_displaces_too);
    tcase_add_loop_test(tcase, declined_check_displaces_nothing_from_feature_level_9, 8, 10);
    tcase_add_test(tcase, instances_that_have_not_failed_stay);
    tcase_add_test(tcase, repeated_registration_displaces_nothing);
    tcase_add_test(tcase, new_instance_on_a_dead_host_passes_at_once);
    tcase_add_test(tcase, dead_host_stays_critical_until_its_last_instance_is_displaced);
    tcase_add_test(tcase, displacement_ends_sessions_and_removes_the_sidecar);
    tcase_add_test(tcase, index_follows_a_node_and_is_emptied);
    tcase_add_loop_test(tcase, program_that_answers_with_any_status_is_not_gone, 0,
                        sizeof(results) / sizeof(results[0]));
    tcase_add_test(tcase, one_answer_outweighs_the_failure_of_another_check);
    tcase_add_loop_test(tcase, instance_that_has_just_registered_is_not_gone, 0, 4);
    tcase_add_test(tcase, dead_host_says_nothing_about_an_instance_elsewhere);
    tcase_add_loop_test(tcase, dead_instance_leaves_lookups_if_its_address_has_just_returned, 0,
                        RETURNS_COUNT);
    tcase_add_loop_test(tcase, standby_is_displaced_only_by_a_successor_with_its_target, 0,
                        sizeof(targets) / sizeof(targets[0]));
    tcase_add_loop_test(tcase, successor_without_a_probe_is_known_by_its_name_and_tags, 0, 2);
    tcase_add_test(tcase, path_at_an_unlisted_address_gets_a_warning);
    tcase_add_loop_test(tcase, other_role_is_displaced_if_it_is_dead_or_below_level_13, 0, 2);
    tcase_add_loop_test(tcase, successor_displaces_its_own_role_and_the_response_names_it, 0, 2);
    tcase_add_loop_test(tcase, host_with_own_and_foreign_instances_gets_a_warning, 0, 2);
}
