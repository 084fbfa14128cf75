/* The data stored with a check for its runners, and how they look it up. */
#include <stdio.h>

#include "base/prng.h"
#include "registry/changes.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/api/api_harness.h"

#define REGISTER "/v1/agent/service/register?node=h"
#define TCP "{\"Name\":\"c\",\"Node\":\"h\",\"Definition\":{\"TCP\":\"x:1\",\"Interval\":\"1s\"}}"

static void does(const char *target, const char *body)
{
    quick_assert(put(target, body)->status == 200);
}

static void call_from(const char *address)
{
    ck_assert(rk_ip_parse(address, strlen(address), harness.peer));
}

static void field_is(const char *id, uint8_t tag, const char *text)
{
    const struct registry_root root = sm_registry(harness.sm);
    struct registry_item check;

    ck_assert(registry_get(&root, REGISTRY_CHECK, bytes_of("h"), bytes_of(id), &check));
    ck_assert_int_eq(omap_bytes_compare(registry_text(&check.record, tag), bytes_of(text)), 0);
}

START_TEST(origin_is_the_caller_whatever_node_and_address_it_names)
{
    call_from("192.0.2.1");
    does(REGISTER, "{\"Name\":\"s\",\"Address\":\"192.0.2.9\",\"Check\":{\"TCP\":\"x:1\","
                   "\"Interval\":\"1s\"}}");
    field_is("service:s", REGISTRY_CHECK_ORIGIN, "192.0.2.1");
    call_from("192.0.2.2");
    does("/v1/agent/check/register?node=h",
         "{\"Name\":\"c\",\"GRPC\":\"x:1\",\"Interval\":\"1s\"}");
    field_is("c", REGISTRY_CHECK_ORIGIN, "192.0.2.2");
    call_from("192.0.2.3");
    does("/v1/catalog/register", "{\"Node\":\"h\",\"Address\":\"192.0.2.9\",\"Check\":" TCP "}");
    field_is("c", REGISTRY_CHECK_ORIGIN, "192.0.2.3");
    call_from("2001:db8::4");
    does("/v1/txn", "[{\"Check\":{\"Verb\":\"set\",\"Check\":" TCP "}}]");
    field_is("c", REGISTRY_CHECK_ORIGIN, "2001:db8::4");
}
END_TEST

START_TEST(host_has_a_serf_health_and_a_node_of_the_catalog_has_none)
{
    call_from("192.0.2.1");
    does(REGISTER, "{\"Name\":\"s\"}");
    ck_assert(get_has("/v1/health/service/s?passing", "serfHealth"));
    expect("GET", "/v1/agent/checks?node=h", "", 200, "{}");
    ck_assert_uint_eq(put("/v1/agent/check/deregister/serfHealth?node=h", "")->status, 404);
    does("/v1/agent/service/deregister/s?node=h", "");
    expect("GET", "/v1/health/state/any", "", 200, "[]");
    does(REGISTER, "{\"Name\":\"s\"}");
    does("/v1/catalog/register", "{\"Node\":\"h\",\"Address\":\"192.0.2.9\"}");
    expect("GET", "/v1/health/state/any", "", 200, "[]");
}
END_TEST

START_TEST(script_that_is_kept_is_critical_whatever_was_said)
{
    harness.options.keeps_script_checks = true;
    does(REGISTER, "{\"Name\":\"s\",\"Check\":{\"TTL\":\"1h\",\"Status\":\"passing\"}}");
    does(REGISTER, "{\"Name\":\"s\",\"Check\":{\"Args\":[\"true\"],\"Interval\":\"10s\",\"Status\":"
                   "\"passing\"}}");
    ck_assert(get_has("/v1/health/state/critical", "Script and Docker checks are never run"));
}
END_TEST

START_TEST(default_check_goes_to_the_address_and_port_of_the_instance)
{
    harness.options.check_by_default = true;
    does(REGISTER, "{\"Name\":\"s\"}");
    expect("GET", "/v1/health/checks/s", "", 200, "[]");
    does(REGISTER, "{\"Name\":\"s\",\"Port\":80}");
    field_is("service:s", REGISTRY_CHECK_TCP, "localhost:80");
    does(REGISTER, "{\"Name\":\"s\",\"Port\":81,\"Address\":\"2001:db8::4\"}");
    field_is("service:s", REGISTRY_CHECK_TCP, "[2001:db8::4]:81");
    does(REGISTER, "{\"Name\":\"t\",\"Port\":80,\"Check\":{\"CheckID\":\"own\",\"TTL\":\"1s\"}}");
    ck_assert(!get_has("/v1/health/checks/t", "tcp"));
}
END_TEST

/* Each check's TTL in nanoseconds serves as its index into `seen`. */
static bool take_change(struct registry_changes *changes, raft_index seen[])
{
    const struct registry_root root = sm_registry(harness.sm);
    struct registry_item check;

    if (!registry_changes_next(changes, &root, &check)) {
        return false;
    }
    seen[registry_number(&check.record, REGISTRY_CHECK_TTL)] = check.modify_index;
    return true;
}

START_TEST(walk_that_is_interrupted_by_changes_misses_none)
{
    enum { COUNT = 700 };
    static raft_index changed[COUNT + 1];
    static raft_index seen[COUNT + 1];
    struct registry_changes changes = {.seen = 0};
    struct rk_prng prng;
    char body[96];

    rk_prng_seed(&prng, 1);
    for (int i = 0; i < 3 * COUNT; i++) {
        const int n = 1 + (int)rk_prng_below(&prng, COUNT);
        (void)snprintf(body, sizeof(body),
                       "{\"Name\":\"s%d\",\"Check\":{\"TTL\":\"%dns\",\"Notes\":\"%d\"}}", n, n, i);
        does(REGISTER, body);
        changed[n] = harness.index;
        while (rk_prng_below(&prng, 2) == 0 && take_change(&changes, seen)) {
        }
    }
    while (take_change(&changes, seen)) {
    }
    ck_assert_mem_eq(&seen[1], &changed[1], COUNT * sizeof(*seen));
}
END_TEST

START_TEST(caller_on_a_node_that_knows_no_members_yet_is_at_its_advertised_address)
{
    harness.node.members_count = 0;
    (void)snprintf(harness.options.peer_advertise, sizeof(harness.options.peer_advertise),
                   "[2001:db8::1]:8300");
    does(REGISTER, "{\"Name\":\"s\",\"Check\":{\"TCP\":\"x:1\",\"Interval\":\"1s\"}}");
    field_is("service:s", REGISTRY_CHECK_ORIGIN, "2001:db8::1");
    ck_assert(get_has("/v1/catalog/node/h", "\"Address\":\"2001:db8::1\""));
}
END_TEST

START_TEST(old_clients_write_by_get_but_web_pages_do_not)
{
    static const struct http_field of_pages[] = {{.name = "Origin", .value = "http://a.test"},
                                                 {.name = "Referer", .value = "http://a.test"},
                                                 {.name = "Sec-Fetch-Site", .value = "cross-site"}};
    static const char target[] = "/v1/agent/service/deregister/s?node=h";

    does(REGISTER, "{\"Name\":\"s\"}");
    harness.headers_count = 1;
    for (harness.headers = of_pages; harness.headers < of_pages + 3; harness.headers++) {
        expect("GET", target, "", 403, "Writes from a web page cannot use GET: use PUT");
    }
    harness.headers_count = 0;
    harness.options.refuses_get_writes = true;
    expect("GET", target, "", 405, "method GET not allowed");
    harness.options.refuses_get_writes = false;
    expect("GET", target, "", 200, "");
    expect("GET", "/v1/health/service/s", "", 200, "[]");
}
END_TEST

START_TEST(answer_that_outgrows_its_body_is_an_error)
{
    static char text[6 * REGISTRY_TEXT_SIZE_MAX + 1];
    static char body[4 * sizeof(text)];

    for (size_t at = 0; at + 6 < sizeof(text); at += 6) {
        memcpy(text + at, "\\u0001", 7);
    }
    does(REGISTER, "{\"Name\":\"s\"}");
    for (int i = 0; i < 2 * REGISTRY_CHECKS_MAX; i++) {
        (void)snprintf(body, sizeof(body),
                       "{\"Node\":\"h\",\"Address\":\"h\",\"Check\":{\"CheckID\":\"%d\","
                       "\"ServiceID\":\"%s\",\"Name\":\"%s\",\"Notes\":\"%s\",\"Output\":\"%s\"}}",
                       i, i % 2 == 0 ? "s" : "", text, text, text);
        does("/v1/catalog/register", body);
    }
    expect("GET", "/v1/agent/health/service/id/s?node=h", "", 500,
           "The response is too large: request the entries as a list instead");
}
END_TEST

START_TEST(each_entry_that_changes_a_large_host_gives_its_services_a_new_index)
{
    char body[32];

    for (int i = 0; i < 20; i++) {
        (void)snprintf(body, sizeof(body), "{\"Name\":\"s%d\"}", i);
        does(REGISTER, body);
    }
    const uint64_t orders = omap_total(sm_registry(harness.sm).orders).count;
    for (int i = 0; i < 2; i++) {
        does(i == 0 ? "/v1/agent/maintenance?node=h&enable=1"
                    : "/v1/agent/maintenance?node=h&enable=0",
             "");
        get("/v1/health/service/s19");
        ck_assert_uint_eq(header_u64("X-Consul-Index"), harness.index);
    }
    ck_assert_uint_eq(omap_total(sm_registry(harness.sm).orders).count, orders);
}
END_TEST

START_TEST(instance_on_a_member_that_is_not_in_the_catalog_yet_has_an_address)
{
    does("/v1/agent/service/register", "{\"Name\":\"s\"}");
    ck_assert(get_has("/v1/catalog/service/s", "\"Address\":\"127.0.0.1\""));
}
END_TEST

TEST_SUITE(api_checks)
{
    tcase_add_checked_fixture(tcase, harness_open, harness_close);
    tcase_add_test(tcase, origin_is_the_caller_whatever_node_and_address_it_names);
    tcase_add_test(tcase, host_has_a_serf_health_and_a_node_of_the_catalog_has_none);
    tcase_add_test(tcase, script_that_is_kept_is_critical_whatever_was_said);
    tcase_add_test(tcase, default_check_goes_to_the_address_and_port_of_the_instance);
    tcase_add_test(tcase, walk_that_is_interrupted_by_changes_misses_none);
    tcase_add_test(tcase, caller_on_a_node_that_knows_no_members_yet_is_at_its_advertised_address);
    tcase_add_test(tcase, old_clients_write_by_get_but_web_pages_do_not);
    tcase_add_test(tcase, answer_that_outgrows_its_body_is_an_error);
    tcase_add_test(tcase, each_entry_that_changes_a_large_host_gives_its_services_a_new_index);
    tcase_add_test(tcase, instance_on_a_member_that_is_not_in_the_catalog_yet_has_an_address);
}
