/* Agent endpoints for services and checks, and the host that a registration belongs to. Covers those of
 * tests/contract's cases 55-59, 69-96 and 120-137 that run no check. */
#include <check.h>
#include <stdio.h>
#include <string.h>

#include "statemachine/command.h"
#include "support/run.h"
#include "unit/api/api_harness.h"

#define REGISTER       "/v1/agent/service/register"
#define REGISTER_CHECK "/v1/agent/check/register"

/* Sends a PUT and expects an empty 200 response. */
static void does(const char *target, const char *body)
{
    expect("PUT", target, body, 200, "");
}

static void refused(const char *target, const char *body, uint32_t status, const char *text)
{
    expect("PUT", target, body, status, text);
    expect("GET", "/v1/agent/services", "", 200, "{}");
    expect("GET", "/v1/agent/checks", "", 200, "{}");
}

static void call_from(uint8_t last)
{
    static const uint8_t net[] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 10, 1, 1};

    memcpy(harness.peer, net, sizeof(net));
    harness.peer[15] = last;
}

/* --- services --- */

START_TEST(case_69_service_has_exactly_these_members)
{
    does(REGISTER, "{\"name\":\"foo\"}");
    expect("GET", "/v1/agent/services", "", 200,
           "{\"foo\":{\"ID\":\"foo\",\"Service\":\"foo\",\"Tags\":[],\"Meta\":{},\"Port\":0,"
           "\"Address\":\"\",\"Weights\":{\"Passing\":1,\"Warning\":1},\"EnableTagOverride\":false,"
           "\"Datacenter\":\"dc1\"}}");
    does("/v1/agent/service/deregister/foo", "");
    expect("GET", "/v1/agent/services", "", 200, "{}");
    expect("GET", "/v1/catalog/nodes", "", 200, "[]");
}
END_TEST

START_TEST(case_72_73_members_in_other_spellings)
{
    does(REGISTER, "{\"name\":\"foo\",\"enabletagoverride\":true,\"tagged_addresses\":{"
                   "\"lan\":{\"address\":\"1.1.1.1\",\"port\":1}}}");
    ck_assert(get_has("/v1/agent/services", "\"EnableTagOverride\":true"));
    ck_assert(get_has("/v1/agent/services",
                      "\"TaggedAddresses\":{\"lan\":{\"Address\":\"1.1.1.1\",\"Port\":1}}"));
}
END_TEST

START_TEST(case_71_128_addresses_are_tagged_by_their_kind)
{
    does(REGISTER, "{\"name\":\"a\",\"address\":\"10.10.10.1\",\"port\":80}");
    ck_assert(get_has("/v1/agent/services",
                      "\"TaggedAddresses\":{\"lan_ipv4\":{\"Address\":\"10.10.10.1\",\"Port\":80},"
                      "\"wan_ipv4\":{\"Address\":\"10.10.10.1\",\"Port\":80}}"));
    does(REGISTER, "{\"name\":\"a\",\"address\":\"fd00::1\",\"taggedaddresses\":{"
                   "\"x\":{\"address\":\"h\"},\"lan_ipv6\":{\"address\":\"::2\",\"port\":7}}}");
    ck_assert(get_has("/v1/agent/services",
                      "\"TaggedAddresses\":{\"lan_ipv6\":{\"Address\":\"::2\",\"Port\":7},"
                      "\"wan_ipv6\":{\"Address\":\"fd00::1\",\"Port\":0},"
                      "\"x\":{\"Address\":\"h\",\"Port\":0}}"));
    does(REGISTER, "{\"name\":\"a\",\"address\":\"a.example.net\"}");
    ck_assert(!get_has("/v1/agent/services", "TaggedAddresses"));
    expect("PUT", REGISTER,
           "{\"name\":\"b\",\"taggedaddresses\":{\"lan_ipv4\":{\"address\":\"name\"}}}", 500,
           "Service tagged address \"lan_ipv4\" must be a valid ipv4 address");
}
END_TEST

START_TEST(case_75_to_77_what_is_wrong_with_a_registration)
{
    refused(REGISTER, "{}", 400, "Missing service name");
    refused(REGISTER, "{\"name\":\"a\",\"address\":\"0.0.0.0\"}", 400, "Invalid service address");
    refused(REGISTER, "{\"name\":\"a\",\"check\":{\"ttl\":\"1s\",\"status\":\"x\"}}", 400,
            "Status for checks must 'passing', 'warning', 'critical'");
    refused(REGISTER, "{\"name\":\"a\",\"weights\":{\"passing\":0}}", 400,
            "Invalid Weights: Passing must be greater than 0");
    refused(REGISTER, "{\"name\":\"a\",\"meta\":{\"a.b\":\"v\"}}", 400,
            "Invalid Service Meta: Couldn't load metadata pair ('a.b', 'v'): Key contains invalid "
            "characters");
    refused(REGISTER, "{\"name\":\"a\",\"check\":{\"http\":\"http://h/\"}}", 400,
            "Invalid check: Interval must be > 0 for Script, HTTP, H2PING, TCP, UDP or OSService "
            "checks");
    refused(REGISTER,
            "{\"name\":\"a\",\"check\":{\"ttl\":\"1s\",\"failuresbeforewarning\":3,"
            "\"failuresbeforecritical\":2}}",
            400,
            "Invalid check: FailuresBeforeWarning can't be higher than FailuresBeforeCritical");
    refused(REGISTER, "{\"name\":\"a\",\"check\":{\"args\":[\"x\"],\"interval\":10}}", 500,
            "Scripts are disabled on this agent from remote calls; to enable, configure "
            "'enable_script_checks' to true");
}
END_TEST

START_TEST(case_79_checks_stay_until_they_are_replaced)
{
    does(REGISTER, "{\"name\":\"foo\",\"check\":{\"ttl\":\"10s\"}}");
    does(REGISTER, "{\"name\":\"foo\"}");
    ck_assert(get_has("/v1/agent/checks", "\"service:foo\":{"));
    does(REGISTER "?replace-existing-checks=true", "{\"name\":\"foo\"}");
    expect("GET", "/v1/agent/checks", "", 200, "{}");
}
END_TEST

START_TEST(case_80_81_service_that_is_not_there)
{
    expect("PUT", "/v1/agent/service/deregister/x", "", 404,
           "Unknown service ID \"x\". Ensure that the service ID is passed, not the service name.");
    expect("GET", "/v1/agent/service/none", "", 404, "unknown service ID: none");
    does(REGISTER, "{\"name\":\"foo\"}");
    ck_assert_uint_eq(get("/v1/agent/service/foo")->status, 200);
    ck_assert_ptr_nonnull(strstr(harness.answer.body, header("X-Consul-Contenthash")));
}
END_TEST

START_TEST(conditional_deregistration_needs_the_notes_of_a_check)
{
    does("/v1/agent/service/register",
         "{\"Name\":\"a\",\"Check\":{\"TTL\":\"1h\",\"Notes\":\"new\"}}");
    expect("PUT", "/v1/agent/service/deregister/a?check-notes=old", "", 409,
           "Not deregistered: no check of the instance has these notes");
    expect("PUT", "/v1/agent/service/deregister/a?check-notes=", "", 400,
           "Invalid value for ?check-notes: must have 1 to 4096 bytes");
    does("/v1/agent/service/deregister/a?check-notes=new", "");
    ck_assert_uint_eq(put("/v1/agent/service/deregister/a?check-notes=new", "")->status, 404);
}
END_TEST

START_TEST(id_is_the_whole_rest_of_the_path)
{
    does(REGISTER, "{\"name\":\"a\",\"id\":\"app#127.0.0.1#3000\"}");
    does(REGISTER, "{\"name\":\"b\",\"id\":\"batman/pg1\"}");
    does("/v1/agent/service/deregister/app%23127.0.0.1%233000", "");
    does("/v1/agent/service/deregister/batman/pg1", "");
    expect("GET", "/v1/agent/services", "", 200, "{}");
}
END_TEST

/* Unlike in a key, a leading slash is significant: `/web` and `web` are different services. */
START_TEST(name_that_begins_with_a_slash_is_another)
{
    static const char *const empty[] = {
        "/v1/catalog/service/web", "/v1/health/service/web", "/v1/health/checks/web",
        "/v1/health/node/db1",     "/v1/session/node/db1",   "/v1/agent/health/service/name/web",
    };
    char target[64];

    does(REGISTER "?node=/db1",
         "{\"name\":\"/web\",\"check\":{\"checkid\":\"/c\",\"ttl\":\"9s\"}}");
    for (size_t i = 0; i < sizeof(empty) / sizeof(empty[0]); i++) {
        ck_assert_str_eq(get(empty[i])->body, "[]");
    }
    expect("GET", "/v1/catalog/node/db1", "", 200, "null");
    ck_assert(get_has("/v1/catalog/node//db1", "\"/web\""));
    ck_assert(get_has("/v1/health/node/%2Fdb1", "\"/c\""));
    ck_assert(get_has("/v1/health/service//web", "\"/web\""));
    ck_assert_uint_eq(get("/v1/agent/service/web?node=/db1")->status, 404);
    ck_assert_uint_eq(get("/v1/agent/service//web?node=/db1")->status, 200);
    ck_assert_uint_eq(put("/v1/agent/check/pass/c?node=/db1", "")->status, 404);
    does("/v1/agent/check/pass//c?node=/db1", "");
    for (int i = 0; i < 2; i++) {
        (void)snprintf(target, sizeof(target),
                       "/v1/agent/service/maintenance/web?node=/db1&enable=%d", i);
        ck_assert_uint_eq(put(target, "")->status, 404);
    }
    does("/v1/agent/service/maintenance//web?node=/db1&enable=1", "");
    ck_assert_uint_eq(put("/v1/agent/service/deregister/web?node=/db1", "")->status, 404);
    does("/v1/agent/service/deregister//web?node=/db1", "");
    expect("GET", "/v1/catalog/nodes", "", 200, "[]");
}
END_TEST

START_TEST(case_124_125_checks_are_numbered_where_there_are_several)
{
    does(REGISTER, "{\"name\":\"foo\",\"check\":{},\"checks\":null}");
    expect("GET", "/v1/agent/checks", "", 200, "{}");
    does(REGISTER, "{\"name\":\"foo\",\"check\":{\"ttl\":\"10s\"},\"checks\":[{\"ttl\":\"20s\"}]}");
    ck_assert(get_has("/v1/agent/checks", "\"service:foo:1\":{"));
    ck_assert(get_has("/v1/agent/checks", "\"service:foo:2\":{"));
}
END_TEST

/* --- maintenance --- */

START_TEST(case_83_84_132_maintenance_is_a_check_while_it_lasts)
{
    static const char service[] = "/v1/agent/service/maintenance/foo";
    char target[128];

    does(REGISTER, "{\"name\":\"foo\"}");
    (void)snprintf(target, sizeof(target), "%s?enable=true&reason=a", service);
    does(target, "");
    (void)snprintf(target, sizeof(target), "%s?enable=1&reason=b", service);
    does(target, "");
    ck_assert(get_has("/v1/agent/checks", "\"_service_maintenance:foo\""));
    ck_assert(get_has("/v1/agent/checks", "\"Notes\":\"a\""));
    ck_assert_uint_eq(get("/v1/agent/health/service/id/foo")->status, 503);
    ck_assert_str_eq(header("X-Consul-Reason"), "maintenance");
    (void)snprintf(target, sizeof(target), "%s?enable=false", service);
    does(target, "");
    expect("GET", "/v1/agent/checks", "", 200, "{}");
    does("/v1/agent/maintenance?enable=true", "");
    ck_assert(get_has(
        "/v1/agent/checks",
        "\"Name\":\"Node Maintenance Mode\",\"Status\":\"critical\",\"Notes\":\"Maintenance "
        "mode is enabled for this node, but no reason was provided. This is a default "
        "message.\""));
    ck_assert(get_has("/v1/agent/checks", "\"Type\":\"maintenance\""));
    does("/v1/agent/maintenance?enable=false", "");

    expect("PUT", "/v1/agent/service/maintenance/", "", 400, "Missing service ID");
    expect("PUT", service, "", 400, "Missing value for enable");
    (void)snprintf(target, sizeof(target), "%s?enable=x", service);
    expect("PUT", target, "", 400, "Invalid value for enable: \"x\"");
    for (int i = 0; i < 2; i++) {
        (void)snprintf(target, sizeof(target), "/v1/agent/service/maintenance/x?enable=%d", i);
        expect("PUT", target, "", 404,
               "Unknown service ID \"x\". Ensure that the service ID is passed, not the service "
               "name.");
    }
}
END_TEST

/* --- checks --- */

START_TEST(case_56_85_check_is_as_it_is_told)
{
    static const struct {
        const char *call;
        const char *body;
        const char *shown;
    } calls[] = {
        {"pass/c?note=all+ok", "", "\"Status\":\"passing\",\"Notes\":\"\",\"Output\":\"all ok\""},
        {"warn/c", "", "\"Status\":\"warning\",\"Notes\":\"\",\"Output\":\"\""},
        {"fail/c?note=x", "", "\"Status\":\"critical\",\"Notes\":\"\",\"Output\":\"x\""},
        {"update/c", "{\"Status\":\"passing\",\"Output\":\"y\"}",
         "\"Status\":\"passing\",\"Notes\":\"\",\"Output\":\"y\""},
    };
    char target[64];

    does(REGISTER_CHECK, "{\"name\":\"c\",\"ttl\":\"10s\"}");
    ck_assert(get_has("/v1/agent/checks", "\"Status\":\"critical\""));
    ck_assert(get_has("/v1/agent/checks", "\"Type\":\"ttl\""));
    for (size_t i = 0; i < sizeof(calls) / sizeof(calls[0]); i++) {
        (void)snprintf(target, sizeof(target), "/v1/agent/check/%s", calls[i].call);
        does(target, calls[i].body);
        ck_assert_msg(get_has("/v1/agent/checks", calls[i].shown), "%s", harness.answer.body);
    }
    does(REGISTER_CHECK, "{\"name\":\"c\",\"ttl\":\"20s\"}"); /* keeps status and output */
    ck_assert(
        get_has("/v1/agent/checks", "\"Status\":\"passing\",\"Notes\":\"\",\"Output\":\"y\""));
    does("/v1/agent/check/deregister/c", "");
    expect("GET", "/v1/agent/checks", "", 200, "{}");
}
END_TEST

START_TEST(case_87_88_what_is_wrong_with_a_check)
{
    refused(REGISTER_CHECK, "{\"ttl\":\"1s\"}", 400, "Missing check name");
    refused(REGISTER_CHECK, "{\"name\":\"c\",\"status\":\"x\",\"ttl\":\"1s\"}", 400,
            "Bad check status");
    refused(REGISTER_CHECK, "{\"name\":\"c\"}", 400,
            "Invalid check: TTL must be > 0 for TTL checks");
    refused(REGISTER_CHECK, "{\"name\":\"c\",\"ttl\":\"1s\",\"service_id\":\"foo1\"}", 404,
            "ServiceID \"foo1\" does not exist");
}
END_TEST

START_TEST(case_93_95_check_that_is_not_there_or_has_no_ttl)
{
    static const char *const calls[] = {"pass", "warn", "fail", "deregister"};
    char target[64];

    for (size_t i = 0; i < sizeof(calls) / sizeof(calls[0]); i++) {
        (void)snprintf(target, sizeof(target), "/v1/agent/check/%s/x", calls[i]);
        expect("PUT", target, "", 404,
               "Unknown check ID \"x\". Ensure that the check ID is passed, not the check name.");
    }
    does(REGISTER_CHECK, "{\"name\":\"c\",\"http\":\"http://h/\",\"interval\":\"10s\"}");
    expect("PUT", "/v1/agent/check/pass/c", "", 500, "CheckID \"c\" does not have associated TTL");
    expect("PUT", "/v1/agent/check/update/x", "{\"Status\":\"x\"}", 400,
           "Invalid check status: 'x'");
}
END_TEST

START_TEST(case_96_136_137_health_is_that_of_the_worst_check)
{
    does(REGISTER, "{\"name\":\"foo\",\"check\":{\"ttl\":\"10s\",\"status\":\"passing\"}}");
    ck_assert_uint_eq(get("/v1/agent/health/service/id/foo")->status, 200);
    ck_assert(get_has("/v1/agent/health/service/id/foo",
                      "{\"AggregatedStatus\":\"passing\",\"Service\":{"));
    does("/v1/agent/check/warn/service:foo", "");
    ck_assert_uint_eq(get("/v1/agent/health/service/id/foo")->status, 429);
    does("/v1/agent/check/fail/service:foo", "");
    expect("GET", "/v1/agent/health/service/name/foo?format=text", "", 503, "critical");
    ck_assert_str_eq(header("X-Consul-Reason"), "critical");
    ck_assert(get_has("/v1/agent/health/service/name/foo", "[{\"AggregatedStatus\":\"critical\""));
    expect("GET", "/v1/agent/health/service/name/x", "", 404, "[]");
    expect("GET", "/v1/agent/health/service/id/none", "", 404,
           "{\"AggregatedStatus\":\"critical\",\"Service\":null,\"Checks\":null}");
}
END_TEST

/* --- the owning host --- */

START_TEST(same_id_from_another_host_is_another_instance)
{
    call_from(1);
    does(REGISTER, "{\"name\":\"web\",\"check\":{\"ttl\":\"10s\"}}");
    call_from(2);
    expect("GET", "/v1/agent/services", "", 200, "{}");
    expect(
        "PUT", "/v1/agent/service/deregister/web", "", 404,
        "Unknown service ID \"web\". Ensure that the service ID is passed, not the service name. "
        "Another host has this ID. To address it, add ?node=10.1.1.1");
    does(REGISTER, "{\"name\":\"web\"}");
    ck_assert(get_has("/v1/catalog/service/web", "\"Node\":\"10.1.1.1\",\"Address\":\"10.1.1.1\""));
    ck_assert(get_has("/v1/catalog/service/web", "\"Node\":\"10.1.1.2\""));
    does("/v1/agent/service/deregister/web", "");
    ck_assert(!get_has("/v1/catalog/nodes", "10.1.1.2")); /* removed with its last service */
    does("/v1/agent/service/deregister/web?node=10.1.1.1", "");
    expect("GET", "/v1/catalog/nodes", "", 200, "[]");
}
END_TEST

START_TEST(id_of_another_host_gets_a_hint)
{
    static const char hint[] = "Another host has this ID. To address it, add ?node=a%26b";
    static const char *const calls[][3] = {
        {"GET", "/v1/agent/service/web", ""},
        {"PUT", "/v1/agent/service/maintenance/web?enable=true", ""},
        {"PUT", "/v1/agent/service/maintenance/web?enable=false", ""},
        {"PUT", "/v1/agent/check/deregister/service:web", ""},
        {"PUT", "/v1/agent/check/pass/service:web", ""},
        {"PUT", "/v1/agent/check/update/service:web", "{\"Status\":\"passing\"}"},
        {"PUT", REGISTER_CHECK, "{\"name\":\"c\",\"ttl\":\"1s\",\"service_id\":\"web\"}"},
    };

    does(REGISTER "?node=a%26b", "{\"name\":\"web\",\"check\":{\"ttl\":\"10s\"}}");
    call_from(2);
    for (size_t i = 0; i < sizeof(calls) / sizeof(calls[0]); i++) {
        ck_assert_uint_eq(send_text(calls[i][0], calls[i][1], calls[i][2])->status, 404);
        ck_assert_msg(strstr(harness.answer.body, hint) != NULL, "%s", calls[i][1]);
    }
    expect("GET", "/v1/agent/health/service/id/web?format=text", "", 404, "critical");
    ck_assert_pstr_eq(header("X-Raftkv-Hint"), hint);
}
END_TEST

START_TEST(empty_list_of_services_points_to_the_catalog)
{
    expect("GET", "/v1/agent/services", "", 200, "{}");
    ck_assert_ptr_nonnull(header("X-Raftkv-Hint"));
    ck_assert_ptr_nonnull(strstr(header("X-Raftkv-Hint"), "/v1/catalog/services"));
    ck_assert_ptr_null(header("X-Raftkv-Warning")); /* which our clients would print */
    (void)get("/v1/agent/services?pretty");
    ck_assert_ptr_nonnull(header("X-Raftkv-Hint"));
    does(REGISTER, "{\"name\":\"web\"}");
    (void)get("/v1/agent/services");
    ck_assert_ptr_null(header("X-Raftkv-Hint"));
}
END_TEST

START_TEST(host_that_is_named_is_the_same_from_everywhere)
{
    call_from(1);
    does(REGISTER "?node=db1", "{\"name\":\"pg\"}");
    call_from(2);
    ck_assert(get_has("/v1/agent/services?node=db1", "\"pg\""));
    ck_assert(get_has("/v1/catalog/service/pg", "\"Node\":\"db1\",\"Address\":\"10.1.1.1\""));
    expect("PUT", REGISTER "?node=", "{\"name\":\"pg\"}", 400,
           "Invalid value for ?node: a name must have 1 to 255 bytes");
}
END_TEST

/* Requests for a host may also come from an administrator's machine. */
START_TEST(ttl_update_reports_its_source_and_moves_no_host)
{
    call_from(1);
    does(REGISTER "?node=db1", "{\"name\":\"pg\",\"check\":{\"ttl\":\"10s\"}}");
    ck_assert_str_eq(header("X-Raftkv-Source"), "10.1.1.1");
    call_from(2);
    does("/v1/agent/check/pass/service:pg?node=db1", "");
    ck_assert_str_eq(header("X-Raftkv-Source"), "10.1.1.2");
    ck_assert(get_has("/v1/catalog/service/pg", "\"Address\":\"10.1.1.1\""));
}
END_TEST

START_TEST(host_stays_where_it_is_whoever_does_something_for_it)
{
    static const struct {
        const char *target;
        const char *body;
    } calls[] = {
        {"/v1/agent/maintenance?node=db1&enable=true", ""},
        {"/v1/agent/maintenance?node=db1&enable=false", ""},
        {"/v1/agent/service/maintenance/pg?node=db1&enable=true", ""},
        {REGISTER_CHECK "?node=db1", "{\"name\":\"c\",\"ttl\":\"10s\"}"},
        {REGISTER "?node=db1", "{\"name\":\"api\",\"address\":\"10.7.7.7\"}"},
    };

    call_from(1);
    does(REGISTER "?node=db1", "{\"name\":\"pg\"}");
    call_from(2);
    for (size_t i = 0; i < sizeof(calls) / sizeof(calls[0]); i++) {
        does(calls[i].target, calls[i].body);
        ck_assert_msg(get_has("/v1/catalog/service/pg", "\"Address\":\"10.1.1.1\""), "%s",
                      calls[i].target);
    }
    does(REGISTER "?node=db1", "{\"name\":\"pg\"}"); /* it has moved */
    ck_assert(get_has("/v1/catalog/service/pg", "\"Address\":\"10.1.1.2\""));
}
END_TEST

/* X-Forwarded-For entries before the last non-proxy address come from the caller and are untrusted. */
START_TEST(caller_behind_a_trusted_proxy_is_whom_it_names)
{
    static const struct {
        const char *forwarded;
        const char *node;
    } cases[] = {
        {"10.9.9.9", "10.9.9.9"},
        {"1.2.3.4, 10.9.9.9 ,10.1.1.7", "10.9.9.9"},
        {"10.9.9.9, x, 10.1.1.7", "10.1.1.7"},
        {"10.1.1.7", "10.1.1.7"},
        {"10.9.9.9:51234", "10.9.9.9"},
        {"[2001:DB8::1]:51234", "2001:db8::1"},
        {"[2001:db8::1]", "2001:db8::1"},
        {"2001:db8::1:80", "2001:db8::1:80"},
        {"1.2.3.4:1, 10.9.9.9:2,\t[::ffff:10.1.1.8]:3, 10.1.1.7:4", "10.9.9.9"},
        {"10.9.9.9:", "10.1.1.1"},
        {"10.9.9.9:65536", "10.1.1.1"},
        {"10.9.9.9:80x", "10.1.1.1"},
        {"[2001:db8::1", "10.1.1.1"},
        {"example.com:80", "10.1.1.1"},
    };
    struct http_field field = {.name = "x-forwarded-FOR"};
    char part[64];

    harness.headers = &field;
    harness.headers_count = 1;
    call_from(1);
    for (int is_trusted = 0; is_trusted < 2; is_trusted++) {
        ck_assert(rk_networks_parse(is_trusted ? "10.1.1.0/24" : "10.2.0.0/16",
                                    &harness.options.trusted_proxies));
        for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
            field.value = cases[i].forwarded;
            does(REGISTER, "{\"name\":\"web\",\"address\":\"web.test\"}");
            (void)snprintf(part, sizeof(part), "\"Node\":\"%s\"",
                           is_trusted ? cases[i].node : "10.1.1.1");
            ck_assert_msg(get_has("/v1/catalog/service/web", part), "%s", harness.answer.body);
            does("/v1/agent/service/deregister/web", "");
        }
    }
}
END_TEST

START_TEST(forwarded_addresses_with_ports_continue_across_headers)
{
    const struct http_field fields[] = {{"X-Forwarded-For", "1.2.3.4:1, [2001:db8::1]:2"},
                                        {"X-Forwarded-For", "10.1.1.7:3"}};

    harness.headers = fields;
    harness.headers_count = 2;
    call_from(1);
    ck_assert(rk_networks_parse("10.1.1.0/24", &harness.options.trusted_proxies));
    does(REGISTER, "{\"name\":\"web\"}");
    ck_assert(get_has("/v1/catalog/service/web", "\"Node\":\"2001:db8::1\""));
}
END_TEST

static void member_add(const char *name, const char *address)
{
    struct node_view_member *member = &harness.node.members[harness.node.members_count++];

    *member = (struct node_view_member){.id = 8};
    (void)snprintf(member->name, sizeof(member->name), "%s", name);
    (void)snprintf(member->peer_address, sizeof(member->peer_address), "%s", address);
}

/* The CLI sends ?node= like this. The host gets the member's address, since others cannot reach loopback. */
START_TEST(host_that_is_named_from_a_members_machine_is_where_the_member_is)
{
    memset(harness.peer, 0, sizeof(harness.peer));
    harness.peer[15] = 1;
    harness.node.members_count = 1;
    harness.node.node_id = 7;
    harness.node.members[0] =
        (struct node_view_member){.id = 7, .name = "n1", .peer_address = "[fd00::7]:8300"};
    does(REGISTER "?node=vm", "{\"name\":\"web\"}");
    ck_assert(get_has("/v1/catalog/service/web", "\"Node\":\"vm\",\"Address\":\"fd00::7\""));
    does(REGISTER "?node=n1", "{\"name\":\"db\"}");
    ck_assert(get_has("/v1/agent/services", "\"db\""));
}
END_TEST

/* All members on one machine must choose the same catalog node. */
START_TEST(caller_on_a_members_machine_is_its_first_member)
{
    member_add("a-node", "127.0.0.1:8301"); /* beside node1, 127.0.0.1:8300 */
    member_add("b-node", "10.1.1.3:8300");
    does(REGISTER, "{\"name\":\"web\"}");
    ck_assert(get_has("/v1/catalog/service/web", "\"Node\":\"a-node\""));
    call_from(3);
    does(REGISTER, "{\"name\":\"api\"}");
    ck_assert(get_has("/v1/catalog/service/api", "\"Node\":\"b-node\""));
}
END_TEST

START_TEST(instance_and_its_sidecar_are_registered_both_or_neither)
{
    static const char both[] = "{\"Name\":\"web\",\"Connect\":{\"SidecarService\":{\"Port\":7}}}";
    char body[32];

    for (int i = 1; i < REGISTRY_NODE_SERVICES_MAX; i++) {
        (void)snprintf(body, sizeof(body), "{\"Name\":\"%d\"}", i);
        put("/v1/agent/service/register", body);
    }
    ck_assert_uint_eq(put("/v1/agent/service/register", both)->status, 429);
    ck_assert_uint_eq(get("/v1/agent/service/web")->status, 404);
    put("/v1/agent/service/deregister/1", "");
    ck_assert_uint_eq(put("/v1/agent/service/register", both)->status, 200);
    get("/v1/agent/service/web-sidecar-proxy");
    ck_assert_uint_eq(member_u64("Port"), 7);
}
END_TEST

START_TEST(instance_that_only_has_the_name_of_a_sidecar_stays)
{
    put("/v1/agent/service/register", "{\"Name\":\"web\"}");
    put("/v1/agent/service/register", "{\"Name\":\"web-sidecar-proxy\"}");
    put("/v1/agent/service/deregister/web", "");
    ck_assert_uint_eq(get("/v1/agent/service/web-sidecar-proxy")->status, 200);
}
END_TEST

TEST_SUITE(api_host)
{
    tcase_add_checked_fixture(tcase, harness_open, harness_close);
    tcase_add_test(tcase, case_69_service_has_exactly_these_members);
    tcase_add_test(tcase, case_72_73_members_in_other_spellings);
    tcase_add_test(tcase, case_71_128_addresses_are_tagged_by_their_kind);
    tcase_add_test(tcase, case_75_to_77_what_is_wrong_with_a_registration);
    tcase_add_test(tcase, case_79_checks_stay_until_they_are_replaced);
    tcase_add_test(tcase, case_80_81_service_that_is_not_there);
    tcase_add_test(tcase, conditional_deregistration_needs_the_notes_of_a_check);
    tcase_add_test(tcase, id_is_the_whole_rest_of_the_path);
    tcase_add_test(tcase, name_that_begins_with_a_slash_is_another);
    tcase_add_test(tcase, case_124_125_checks_are_numbered_where_there_are_several);
    tcase_add_test(tcase, case_83_84_132_maintenance_is_a_check_while_it_lasts);
    tcase_add_test(tcase, case_56_85_check_is_as_it_is_told);
    tcase_add_test(tcase, case_87_88_what_is_wrong_with_a_check);
    tcase_add_test(tcase, case_93_95_check_that_is_not_there_or_has_no_ttl);
    tcase_add_test(tcase, case_96_136_137_health_is_that_of_the_worst_check);
    tcase_add_test(tcase, same_id_from_another_host_is_another_instance);
    tcase_add_test(tcase, id_of_another_host_gets_a_hint);
    tcase_add_test(tcase, empty_list_of_services_points_to_the_catalog);
    tcase_add_test(tcase, host_that_is_named_is_the_same_from_everywhere);
    tcase_add_test(tcase, ttl_update_reports_its_source_and_moves_no_host);
    tcase_add_test(tcase, host_stays_where_it_is_whoever_does_something_for_it);
    tcase_add_test(tcase, caller_behind_a_trusted_proxy_is_whom_it_names);
    tcase_add_test(tcase, forwarded_addresses_with_ports_continue_across_headers);
    tcase_add_test(tcase, host_that_is_named_from_a_members_machine_is_where_the_member_is);
    tcase_add_test(tcase, caller_on_a_members_machine_is_its_first_member);
    tcase_add_test(tcase, instance_and_its_sidecar_are_registered_both_or_neither);
    tcase_add_test(tcase, instance_that_only_has_the_name_of_a_sidecar_stays);
}
