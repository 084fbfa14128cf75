/* Catalog registration and listing of nodes, services and checks. Covers tests/contract's cases 60, 61,
 * 97-101, 109 and related ones. */
#include <check.h>
#include <stdio.h>
#include <string.h>

#include "statemachine/command.h"
#include "support/run.h"
#include "unit/api/api_harness.h"

static void catalog(const char *call, const char *body)
{
    char target[64];

    (void)snprintf(target, sizeof(target), "/v1/catalog/%s", call);
    expect("PUT", target, body, 200, "true");
}

static void refused(const char *body, uint32_t status, const char *text)
{
    expect("PUT", "/v1/catalog/register", body, status, text);
    expect("GET", "/v1/catalog/nodes", "", 200, "[]");
}

START_TEST(case_60_what_is_registered_is_listed)
{
    catalog("register",
            "{\"Node\":\"n1\",\"Address\":\"10.1.10.11\",\"Service\":{\"service\":\"s1\"},"
            "\"Check\":{\"name\":\"c1\"}}");
    catalog("register",
            "{\"Node\":\"n1\",\"Address\":\"10.1.10.11\",\"Service\":{\"service\":\"s2\"}}");
    catalog("register",
            "{\"Node\":\"n2\",\"Address\":\"10.1.10.12\",\"Service\":{\"service\":\"s1\","
            "\"tags\":[\"master\"]}}");
    expect("GET", "/v1/catalog/services", "", 200, "{\"s1\":[\"master\"],\"s2\":[]}");
    ck_assert_uint_eq(count_in("/v1/catalog/service/s1", "\"ServiceID\""), 2);
    ck_assert_uint_eq(count_in("/v1/catalog/service/s1?tag=master", "\"Node\":\"n2\""), 1);
    ck_assert_uint_eq(count_in("/v1/catalog/service/s1?tag=master", "\"ServiceID\""), 1);
    ck_assert(get_has("/v1/catalog/node/n1", "\"Services\":{\"s1\":{\"ID\":\"s1\""));
    ck_assert(get_has("/v1/catalog/node/n1", ",\"s2\":{\"ID\":\"s2\""));
    expect("GET", "/v1/catalog/node/n3", "", 200, "null");
    catalog("deregister", "{\"Node\":\"n2\",\"service_id\":\"s1\"}");
    ck_assert_uint_eq(count_in("/v1/catalog/nodes", "\"Node\":\"n2\""), 1);
    catalog("deregister", "{\"Node\":\"n2\"}");
    ck_assert_uint_eq(count_in("/v1/catalog/nodes", "\"Node\""), 1);
    catalog("deregister", "{\"Node\":\"n2\"}");
}
END_TEST

/* Traefik pairs the two lists by position. */
START_TEST(case_61_both_lists_have_one_order)
{
    static const char *const lists[] = {"/v1/catalog/service/s", "/v1/health/service/s"};

    catalog("register",
            "{\"Node\":\"n2\",\"Address\":\"h\",\"Service\":{\"Service\":\"s\",\"ID\":\"x\"}}");
    catalog("register",
            "{\"Node\":\"n1\",\"Address\":\"h\",\"Service\":{\"Service\":\"s\",\"ID\":\"y\"}}");
    for (int i = 0; i < 2; i++) {
        const char *body = get(lists[i])->body;
        const char *first = strstr(body, "\"n1\"");
        const char *second = strstr(body, "\"n2\"");
        ck_assert_msg(first != NULL && second != NULL && first < second, "%s", body);
    }
}
END_TEST

START_TEST(instance_is_shown_with_all_members)
{
    char expected[1024];

    catalog("register",
            "{\"Node\":\"n1\",\"Address\":\"10.0.0.1\",\"NodeMeta\":{\"os\":\"linux\"},"
            "\"Service\":{\"Service\":\"web\",\"ID\":\"w1\",\"Port\":80,\"Tags\":[\"a\",\"b\"],"
            "\"Meta\":{\"z\":\"1\",\"v\":\"2\"},\"Weights\":{\"Passing\":3,\"Warning\":0},"
            "\"TaggedAddresses\":{\"lan\":{\"Address\":\"10.0.0.2\",\"Port\":81}}}}");
    const unsigned long long index = harness.index;
    (void)snprintf(
        expected, sizeof(expected),
        "[{\"ID\":\"\",\"Node\":\"n1\",\"Address\":\"10.0.0.1\",\"Datacenter\":\"dc1\","
        "\"TaggedAddresses\":{\"lan\":\"10.0.0.1\",\"wan\":\"10.0.0.1\"},"
        "\"NodeMeta\":{\"os\":\"linux\"},\"ServiceKind\":\"\",\"ServiceID\":\"w1\","
        "\"ServiceName\":\"web\",\"ServiceTags\":[\"a\",\"b\"],\"ServiceAddress\":\"\","
        "\"ServiceTaggedAddresses\":{\"lan\":{\"Address\":\"10.0.0.2\",\"Port\":81}},"
        "\"ServiceWeights\":{\"Passing\":3,\"Warning\":0},\"ServiceMeta\":{\"v\":\"2\",\"z\":\"1\"}"
        ","
        "\"ServicePort\":80,\"ServiceSocketPath\":\"\",\"ServiceEnableTagOverride\":false,"
        "\"ServiceProxy\":{\"Mode\":\"\",\"MeshGateway\":{},\"Expose\":{}},\"ServiceConnect\":{},"
        "\"ServiceLocality\":null,\"CreateIndex\":%llu,\"ModifyIndex\":%llu}]",
        index, index);
    expect("GET", "/v1/catalog/service/web", "", 200, expected);
    ck_assert_uint_eq(header_u64("X-Consul-Index"), index);
}
END_TEST

START_TEST(case_100_check_is_called_by_its_name_and_critical)
{
    char expected[512];

    catalog("register", "{\"Node\":\"n1\",\"Address\":\"h\",\"Check\":{\"name\":\"c1\"}}");
    (void)snprintf(
        expected, sizeof(expected),
        "[{\"Node\":\"n1\",\"CheckID\":\"c1\",\"Name\":\"c1\",\"Status\":\"critical\","
        "\"Notes\":\"\",\"Output\":\"\",\"ServiceID\":\"\",\"ServiceName\":\"\","
        "\"ServiceTags\":[],\"Type\":\"\",\"Interval\":\"\",\"Timeout\":\"\","
        "\"ExposedPort\":0,\"Definition\":{},\"CreateIndex\":%llu,\"ModifyIndex\":%llu}]",
        (unsigned long long)harness.index, (unsigned long long)harness.index);
    expect("GET", "/v1/health/node/n1", "", 200, expected);
    expect("GET", "/v1/health/state/critical", "", 200, expected);
    expect("GET", "/v1/health/state/any", "", 200, expected);
    expect("GET", "/v1/health/state/passing", "", 200, "[]");
}
END_TEST

START_TEST(definition_is_stored_and_shown)
{
    catalog("register",
            "{\"Node\":\"n1\",\"Address\":\"h\",\"Service\":{\"Service\":\"web\"},\"Checks\":[{"
            "\"CheckID\":\"c\",\"ServiceID\":\"web\",\"Status\":\"passing\",\"Definition\":{"
            "\"HTTP\":\"http://h/\",\"Interval\":\"90s\",\"Timeout\":1500000000,"
            "\"Header\":{\"A\":[\"1\",\"2\"]}}}]}");
    ck_assert(
        get_has("/v1/health/checks/web",
                "\"Type\":\"http\",\"Interval\":\"1m30s\",\"Timeout\":\"1.5s\",\"ExposedPort\":0,"
                "\"Definition\":{\"HTTP\":\"http://h/\",\"Interval\":\"1m30s\","
                "\"Timeout\":\"1.5s\",\"Header\":{\"A\":[\"1\",\"2\"]}}"));
    ck_assert(get_has("/v1/health/checks/web", "\"ServiceName\":\"web\""));
}
END_TEST

static const char *const definitions[] = {
    "{\"TCP\":\"h:1\",\"Interval\":\"500ms\",\"Timeout\":\"1.5ms\","
    "\"DeregisterCriticalServiceAfter\":\"30s\"}",
    "{\"Interval\":\"10ns\",\"Timeout\":\"250\xc2\xb5s\","
    "\"DeregisterCriticalServiceAfter\":\"1h0m0.000000001s\"}",
    "{\"HTTP\":\"http://h/\",\"SuccessBeforePassing\":2,\"FailuresBeforeWarning\":3,"
    "\"FailuresBeforeCritical\":4,\"OutputMaxSize\":100}",
    "{\"H2PING\":\"h:1\"}",
    "{\"H2PING\":\"h:1\",\"H2PingUseTLS\":true}",
    "{\"TTL\":30000000000}",
    "{\"ScriptArgs\":[\"a\",\"b\"],\"DockerContainerID\":\"d\",\"Shell\":\"sh\"}",
    "{\"AliasNode\":\"n\",\"AliasService\":\"s\"}",
};

START_TEST(definition_reads_back_as_written_in_every_view)
{
    static const char *const views[] = {"/v1/health/checks/web", "/v1/health/service/web",
                                        "/v1/health/node/n", "/v1/health/state/any"};
    char body[512];

    (void)snprintf(body, sizeof(body),
                   "{\"Node\":\"n\",\"Address\":\"h\",\"Service\":{\"Service\":\"web\"},"
                   "\"Check\":{\"Name\":\"c\",\"ServiceID\":\"web\",\"Definition\":%s}}",
                   definitions[_i]);
    catalog("register", body);
    for (size_t i = 0; i < sizeof(views) / sizeof(views[0]); i++) {
        ck_assert_msg(get_has(views[i], definitions[_i]), "%s", harness.answer.body);
    }
    (void)snprintf(body, sizeof(body),
                   "[{\"Check\":{\"Verb\":\"set\",\"Check\":{\"Node\":\"n\",\"Name\":\"d\","
                   "\"Definition\":%s}}}]",
                   definitions[_i]);
    ck_assert_ptr_nonnull(strstr(put("/v1/txn", body)->body, definitions[_i]));
}
END_TEST

/* ?passing considers the node's checks as well as the instance's. */
START_TEST(instance_passes_when_all_its_checks_do)
{
    catalog("register", "{\"Node\":\"n1\",\"Address\":\"h\",\"Service\":{\"Service\":\"web\"},"
                        "\"Check\":{\"Name\":\"c\",\"ServiceID\":\"web\",\"Status\":\"passing\"}}");
    ck_assert_uint_eq(count_in("/v1/health/service/web?passing", "\"CheckID\""), 1);
    catalog(
        "register",
        "{\"Node\":\"n1\",\"Address\":\"h\",\"Check\":{\"Name\":\"disk\",\"Status\":\"warning\"}}");
    expect("GET", "/v1/health/service/web?passing", "", 200, "[]");
    ck_assert_uint_eq(count_in("/v1/health/service/web", "\"CheckID\""), 2);
    ck_assert_uint_eq(count_in("/v1/health/checks/web", "\"CheckID\""), 1);
    catalog("deregister", "{\"Node\":\"n1\",\"CheckID\":\"disk\"}");
    ck_assert_uint_eq(count_in("/v1/health/service/web?passing", "\"CheckID\""), 1);
}
END_TEST

/* Restarting a member must not fail services that have their own check. */
START_TEST(member_that_is_critical_fails_only_instances_without_a_check)
{
    const struct sm_command member = {.type = SM_COMMAND_NODE_SET,
                                      .node = {.term = 1,
                                               .name = {(const uint8_t *)"m1", 2},
                                               .status = SM_CHECK_CRITICAL,
                                               .id = 7,
                                               .address = {(const uint8_t *)"10.0.0.7:8300", 13}}};
    const struct sm_place place = {.term = 1, .index = ++harness.index};
    struct sm_result result;
    struct rk_buf buf;

    rk_buf_init(&buf, 4096);
    sm_command_encode(&member, &buf);
    ck_assert_int_eq(sm_apply(harness.sm, &place, rk_buf_bytes(&buf), &result), RK_OK);
    sm_result_done(&result);
    rk_buf_done(&buf);
    catalog("register",
            "{\"Node\":\"m1\",\"SkipNodeUpdate\":true,\"Service\":{\"Service\":\"a\"}}");
    catalog("register", "{\"Node\":\"m1\",\"SkipNodeUpdate\":true,\"Service\":{\"Service\":\"b\"},"
                        "\"Check\":{\"Name\":\"c\",\"ServiceID\":\"b\",\"Status\":\"passing\"}}");
    expect("GET", "/v1/health/service/a?passing", "", 200, "[]");
    ck_assert_uint_eq(count_in("/v1/health/service/b?passing", "\"CheckID\""), 2);
    ck_assert_uint_eq(count_in("/v1/catalog/service/a", "\"Address\":\"10.0.0.7\""), 1);
    expect("GET", "/v1/catalog/services", "", 200, "{\"consul\":[],\"a\":[],\"b\":[]}");
}
END_TEST

START_TEST(case_101_node_keeps_what_is_not_updated)
{
    catalog("register",
            "{\"Node\":\"n1\",\"Address\":\"10.0.0.1\",\"TaggedAddresses\":{\"wan\":\"1.2.3.4\"},"
            "\"ID\":\"40e4a748-2192-161a-0510-9bf59fe950b5\"}");
    catalog("register",
            "{\"Node\":\"n1\",\"SkipNodeUpdate\":true,\"Service\":{\"Service\":\"web\"}}");
    ck_assert(get_has("/v1/catalog/nodes", "\"TaggedAddresses\":{\"wan\":\"1.2.3.4\"}"));
    ck_assert(get_has("/v1/catalog/nodes", "\"ID\":\"40e4a748-2192-161a-0510-9bf59fe950b5\""));
}
END_TEST

START_TEST(case_109_of_several_tags_an_instance_has_all)
{
    catalog("register",
            "{\"Node\":\"n1\",\"Address\":\"h\",\"Service\":{\"Service\":\"foo\",\"ID\":\"1\","
            "\"Tags\":[\"bar\",\"V2\"]}}");
    catalog("register",
            "{\"Node\":\"n1\",\"Address\":\"h\",\"Service\":{\"Service\":\"foo\",\"ID\":\"2\","
            "\"Tags\":[\"bar\"]}}");
    ck_assert_uint_eq(count_in("/v1/health/service/foo?tag=bar", "\"Service\":{"), 2);
    ck_assert_uint_eq(count_in("/v1/health/service/foo?tag=bar&tag=v2", "\"Service\":{"), 1);
}
END_TEST

START_TEST(case_140_nodes_are_chosen_by_their_metadata)
{
    catalog("register", "{\"Node\":\"n1\",\"Address\":\"h\",\"NodeMeta\":{\"os\":\"linux\"},"
                        "\"Service\":{\"Service\":\"web\"}}");
    catalog("register", "{\"Node\":\"n2\",\"Address\":\"h\",\"Service\":{\"Service\":\"api\"}}");
    expect("GET", "/v1/catalog/services?node-meta=os:linux", "", 200, "{\"web\":[]}");
    expect("GET", "/v1/catalog/services?node-meta=nope:nope", "", 200, "{}");
    ck_assert_uint_ge(header_u64("X-Consul-Index"), 1);
    ck_assert_uint_eq(count_in("/v1/catalog/nodes?node-meta=os:linux", "\"Node\""), 1);
    expect("GET", "/v1/catalog/nodes?node-meta=os:linux&node-meta=a:b", "", 200, "[]");
}
END_TEST

START_TEST(what_is_missing_or_wrong_is_said_and_nothing_is_registered)
{
    refused("{\"Node\":\"n\",\"Address\":\"h\",\"Datacenter\":\"dc2\"}", 500,
            "No path to datacenter");
    refused("{\"Address\":\"h\"}", 500, "Must provide node");
    refused("{\"Node\":\"n\",\"Address\":\"h\",\"ID\":\"x\"}", 500, "Bad node ID: x");
    refused("{\"Node\":\"n\"}", 500, "Must provide address if SkipNodeUpdate is not set");
    refused("{\"Node\":\"n\",\"Address\":\"h\",\"Service\":{\"ID\":\"x\"}}", 500,
            "Must provide service name (Service.Service) when service ID is provided");
    refused("{\"Node\":\"n\",\"Address\":\"h\",\"Service\":{\"Service\":\"x\",\"Address\":\"::\"}}",
            400, "Invalid service address");
    refused("{\"Node\":\"n\",\"Address\":\"h\",\"Check\":{\"Name\":\"c\",\"Node\":\"a\"}}", 500,
            "Node 'a' for check 'c' doesn't match register request node 'n'");
    refused("{\"Node\":\"n\",\"Address\":\"h\",\"Check\":{\"Name\":\"c\",\"ServiceID\":\"x\"}}",
            500, "Unknown service ID 'x' for check ID 'c'");
    refused("{\"Node\":\"n\",\"Address\":\"h\",\"Service\":{\"Service\":\"x\",\"Port\":\"80\"}}",
            400, "Request decode failed: Port must be a whole number that is not negative");
    refused("{\"Node\":\"n\",\"Address\":\"h\",\"Service\":{\"Service\":\"x\",\"Port\":65536}}",
            400, "Request decode failed: Port is out of range");
    refused("{\"Node\":\"n\",\"Address\":\"h\",\"Service\":{\"Service\":\"x\",\"Meta\":{\"a.b\":"
            "\"v\"}}}",
            400,
            "Invalid Service Meta: Couldn't load metadata pair ('a.b', 'v'): Key contains invalid "
            "characters");
    refused("{\"Node\":\"n\\u0000\",\"Address\":\"h\"}", 400,
            "Request decode failed: Node must be a string within the length limit");
    refused("[]", 400, "Request decode failed: the body must be an object");
    expect("PUT", "/v1/catalog/deregister", "{}", 500, "Must provide node");
}
END_TEST

#define OWN_ID "40e4a748-2192-161a-0510-9bf59fe950b5"

static const struct {
    const char *fields;
    bool is_refused;
    const char *query;
} removals[] = {
    {"\"ID\":\"web\"", true, ""},
    {"\"id\":\"gone\",\"ServiceID\":\"\"", true, ""},
    {"\"ID\":12", true, ""},
    {"\"ID\":\"50e4a748-2192-161a-0510-9bf59fe950b5\"", true, ""},
    {"\"SerivceID\":\"web\"", true, ""},
    {"\"Service\":{\"ID\":\"web\"}", true, ""},
    {"\"check-ids\":[\"c\"]", true, ""},
    {"\"ID\":\"" OWN_ID "\",\"CreateIndex\":4", false, ""},
    {"\"ID\":\"\",\"ServiceID\":\"\",\"Service\":{\"ID\":\"\"},\"Checks\":[]", false, ""},
    {"\"Name\":\"web\"", true, ""},
    {"\"IDs\":[\"gone\",\"web\"]", true, ""},
    {"\"_id\":\"web\"", true, ""},
    {"\"Svc\":\"w\\u0065b\"", true, ""},
    {"\"ServiceInstanceID\":\"web\"", true, ""},
    {"\"ID\":[\"web\"]", true, ""},
    {"\"Probe\":\"12\"", true, ""},
    {"\"InstanceID\":\"web\"", true, ""},
    {"\"Instance\":{\"ID\":\"web\"}", true, ""},
    {"\"Address\":\"h\"", true, "?ServiceID=web"},
    {"\"Address\":\"h\"", true, "?CheckID=gone"},
    {"\"Address\":\"h\"", true, "?service=web"},
    {"\"Address\":\"h\"", true, "?name=web"},
    {"\"Address\":\"h\"", false, "?dc=dc1"},
};

/* Two checks share their IDs with the node's address and its datacenter. */
static void removable_register(void)
{
    catalog("register", "{\"Node\":\"n\",\"ID\":\"" OWN_ID "\",\"Address\":\"h\","
                        "\"Service\":{\"Service\":\"web\"},"
                        "\"Checks\":[{\"Name\":\"12\"},{\"Name\":\"h\"},{\"Name\":\"dc1\"}]}");
}

static void removal_expect(int row, bool is_refused)
{
    char target[128];
    char body[256];

    (void)snprintf(target, sizeof(target), "/v1/catalog/deregister%s", removals[row].query);
    (void)snprintf(body, sizeof(body), "{\"Node\":\"n\",%s}", removals[row].fields);
    expect_containing("PUT", target, body, is_refused ? 400 : 200,
                      is_refused ? "Unknown " : "true");
    ck_assert_uint_eq(count_in("/v1/catalog/service/web", "\"ServiceID\""), is_refused);
}

START_TEST(misnamed_instance_or_check_does_not_remove_the_node)
{
    removable_register();
    removal_expect(_i, removals[_i].is_refused);
    removal_expect(_i, removals[_i].is_refused);
}
END_TEST

START_TEST(empty_field_does_not_hide_its_other_spelling)
{
    removable_register();
    catalog("deregister", "{\"Node\":\"n\",\"ServiceID\":\"\",\"service_id\":\"web\"}");
    expect("GET", "/v1/catalog/service/web", "", 200, "[]");
    ck_assert(get_has("/v1/catalog/nodes", OWN_ID));
}
END_TEST

/* Standard Consul clients send these fields. */
START_TEST(nulls_and_members_that_nobody_knows_say_nothing)
{
    catalog("register",
            "{\"Node\":\"n1\",\"Address\":\"h\",\"Service\":{\"Service\":\"web\",\"Tags\":null,"
            "\"Meta\":null,\"Script\":\"\",\"Weights\":null},\"Check\":null,"
            "\"Checks\":null,\"WriteRequest\":{\"Token\":\"\"}}");
    expect("GET", "/v1/health/checks/web", "", 200, "[]");
    ck_assert_uint_eq(count_in("/v1/health/service/web?passing", "\"Service\":{"), 1);
}
END_TEST

/* 3000 instances exceed both one stream slice and the limit for a buffered response. */
START_TEST(long_list_is_streamed_whole)
{
    char body[256];

    for (int i = 0; i < 3000; i++) {
        (void)snprintf(body, sizeof(body),
                       "{\"Node\":\"n%04d\",\"Address\":\"h\",\"Service\":{\"Service\":\"web\"}}",
                       i);
        ck_assert_uint_eq(put("/v1/catalog/register", body)->status, 200);
    }
    ck_assert_uint_eq(count_in("/v1/health/service/web", "\"Service\":{"), 3000);
    ck_assert(harness.answer.streamed);
    ck_assert_str_eq(harness.answer.body + harness.answer.body_size - 3, "]}]");
}
END_TEST

START_TEST(turn_looks_at_so_many_instances_only_for_the_tags_of_a_service)
{
    char body[256];

    for (int i = 0; i < 5000; i++) {
        (void)snprintf(
            body, sizeof(body),
            "{\"Node\":\"n%d\",\"Address\":\"h\",\"Service\":{\"Service\":\"s\",\"ID\":\"%d\"}}",
            i / 1000, i);
        catalog("register", body);
    }
    expect("GET", "/v1/catalog/services", "", 200, "{\"s\":[]}");
    ck_assert(!harness.answer.streamed);
    (void)get("/v1/catalog/services?filter=ServicePort!=0");
    ck_assert(harness.answer.streamed);
    ck_assert_ptr_null(strstr(harness.answer.body, "\"s\""));
    (void)get("/v1/catalog/services?filter=ServicePort==0");
    ck_assert_ptr_nonnull(strstr(harness.answer.body, "\"s\":[]"));
}
END_TEST

/* A registered name must be usable in a URL path and on a terminal. */
START_TEST(names_are_text_without_control_characters)
{
    static const char *const bad[] = {"a\\nb", "a\\tb", "\\u007f", "\\u0085", "\\ufffd"};
    static const struct {
        const char *call;
        const char *before;
        const char *behind;
        const char *what;
    } calls[] = {
        {"catalog/register", "{\"Address\":\"h\",\"Node\":\"", "\"}", "Node"},
        {"catalog/register", "{\"Address\":\"h\",\"Node\":\"n\",\"Service\":{\"Service\":\"",
         "\"}}", "ID"},
        {"catalog/register", "{\"Address\":\"h\",\"Node\":\"n\",\"Check\":{\"Name\":\"", "\"}}",
         "CheckID"},
        {"agent/service/register", "{\"Name\":\"", "\"}", "ID"},
        {"agent/service/register", "{\"ID\":\"a\",\"Name\":\"", "\"}", "the service's name"},
        {"agent/check/register", "{\"TTL\":\"9s\",\"Name\":\"", "\"}", "CheckID"},
        {"txn", "[{\"Node\":{\"Verb\":\"set\",\"Node\":{\"Address\":\"h\",\"Node\":\"", "\"}}}]",
         "Node"},
    };
    char target[64];
    char body[256];
    char expected[128];

    for (size_t i = 0; i < sizeof(calls) / sizeof(calls[0]); i++) {
        (void)snprintf(target, sizeof(target), "/v1/%s", calls[i].call);
        (void)snprintf(expected, sizeof(expected),
                       "%sRequest decode failed: %s must be UTF-8 without control characters",
                       strcmp(calls[i].call, "txn") == 0 ? "Failed to parse body: operation 0: "
                                                         : "",
                       calls[i].what);
        for (size_t j = 0; j < sizeof(bad) / sizeof(bad[0]); j++) {
            (void)snprintf(body, sizeof(body), "%s%s%s", calls[i].before, bad[j], calls[i].behind);
            expect("PUT", target, body, 400, expected);
        }
    }
    for (int i = 0; i < 2; i++) {
        expect("PUT",
               i == 0 ? "/v1/agent/maintenance?enable=1&node=a%0ab"
                      : "/v1/agent/maintenance?enable=1&node=%ff",
               "", 400, "Invalid value for ?node: a name must be UTF-8 without control characters");
    }
    catalog("register", "{\"Address\":\"h\",\"Node\":\"\xc3\xa4 \xe2\x82\xac\"}");
}
END_TEST

static void expect_address(const char *address, bool is_good)
{
    static const struct {
        const char *call;
        const char *before;
        const char *behind;
    } calls[] = {
        {"catalog", "\"Node\":\"n\",\"Address\":\"", "\""},
        {"catalog", "\"Node\":\"n\",\"Address\":\"h\",\"TaggedAddresses\":{\"lan\":\"", "\"}"},
        {"catalog",
         "\"Node\":\"n\",\"Address\":\"h\",\"Service\":{\"Service\":\"s\",\"Address\":\"", "\"}"},
        {"agent/service", "\"Name\":\"s\",\"Address\":\"", "\""},
        {"agent/service", "\"Name\":\"s\",\"TaggedAddresses\":{\"lan\":{\"Address\":\"", "\"}}"},
    };
    char target[64];
    char body[256];

    for (size_t i = 0; i < sizeof(calls) / sizeof(calls[0]); i++) {
        (void)snprintf(target, sizeof(target), "/v1/%s/register", calls[i].call);
        (void)snprintf(body, sizeof(body), "{%s%s%s}", calls[i].before, address, calls[i].behind);
        const struct answer *answer = put(target, body);
        ck_assert_msg(answer->status == (is_good ? 200 : 400), "%s: %s", body, answer->body);
        ck_assert_msg(is_good || strstr(answer->body, "must be an IP address or a host name"), "%s",
                      answer->body);
    }
}

START_TEST(address_is_that_of_a_host_alone)
{
    static const char *const good[] = {
        "10.0.0.1", "fd00::1",       "[fd00::1]", "fe80::1%eth0",
        "db-1",     "a.example.net", "my_db",     "b\303\274cher.example"};
    static const char *const bad[] = {"10.0.0.1:80", "db:80",      "[fd00::1]:80", "http://x",
                                      "not a host",  "10.0.0.1/8", "a\\n",         ":"};

    for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
        expect_address(good[i], true);
    }
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        expect_address(bad[i], false);
    }
}
END_TEST

START_TEST(zero_weights_mean_one)
{
    catalog("register", "{\"Node\":\"n\",\"Address\":\"h\",\"Service\":{\"Service\":\"a\","
                        "\"Weights\":{\"Passing\":0,\"Warning\":0}}}");
    ck_assert(get_has("/v1/catalog/service/a", "\"ServiceWeights\":{\"Passing\":1,\"Warning\":1}"));
}
END_TEST

/* The limit of 4096 bytes falls into the two bytes of the last character. */
START_TEST(long_output_is_truncated_between_characters)
{
    static const struct {
        const char *target;
        const char *before;
        const char *after;
    } writes[] = {
        {"/v1/catalog/register", "{\"Node\":\"n\",\"Address\":\"h\",\"Check\":{\"Name\":\"c\",",
         "}}"},
        {"/v1/txn", "[{\"Check\":{\"Verb\":\"set\",\"Check\":{\"Node\":\"n\",\"Name\":\"c\",",
         "}}}]"},
        {"/v1/agent/check/update/c?node=n", "{\"Status\":\"passing\",", "}"},
    };
    static char body[100000];
    char kept[4200];

    expect("PUT", "/v1/agent/check/register?node=n", "{\"Name\":\"c\",\"TTL\":\"1h\"}", 200, "");
    (void)snprintf(body, sizeof(body), "%s\"Output\":\"%04095d\xc3\xa9%090000d\"%s",
                   writes[_i].before, 1, 2, writes[_i].after);
    ck_assert_uint_eq(put(writes[_i].target, body)->status, 200);
    (void)snprintf(kept, sizeof(kept), "\"Output\":\"%04095d\",", 1);
    ck_assert(get_has("/v1/health/node/n", kept));
}
END_TEST

START_TEST(fields_without_effect_cause_a_warning)
{
    ck_assert(rk_networks_parse("0.0.0.0/0", &harness.options.check_targets));
    catalog("register", "{\"Node\":\"n\",\"Address\":\"h\"}");
    expect("PUT", "/v1/agent/check/register", "{\"Name\":\"c\",\"TTL\":\"1h\",\"OutputMaxSize\":9}",
           200, "");
    ck_assert_pstr_eq(header("X-Raftkv-Warning"), "field \"OutputMaxSize\" is ignored");
    expect("PUT", "/v1/agent/check/register",
           "{\"Name\":\"c\",\"Interval\":\"1s\",\"HTTP\":\"http://h\",\"TCP\":\"h:1\"}", 200, "");
    ck_assert_pstr_eq(header("X-Raftkv-Warning"), "field \"TCP\" is ignored");
    expect("PUT", "/v1/agent/check/register",
           "{\"Name\":\"c\",\"Interval\":\"1s\",\"HTTP\":\"http://h\",\"TCP\":\"\"}", 200, "");
    ck_assert_pstr_eq(header("X-Raftkv-Warning"), NULL);
    expect("PUT", "/v1/agent/check/register",
           "{\"Name\":\"c\",\"Interval\":\"1s\",\"TCP\":\"h:1\",\"Method\":\"PUT\","
           "\"GRPCUseTLS\":true,\"TCPUseTLS\":true}",
           200, "");
    ck_assert_pstr_eq(header("X-Raftkv-Warning"),
                      "field \"Method\" is ignored; field \"GRPCUseTLS\" is ignored");
    put("/v1/txn", "[{\"Node\":{\"Verb\":\"get\",\"Node\":{\"Node\":\"n\",\"ID\":\"x\"}}}]");
    ck_assert_pstr_eq(header("X-Raftkv-Warning"), "field \"[0].Node.Node.ID\" is ignored");
    catalog("deregister", "{\"Node\":\"n\",\"ServiceID\":\"a\",\"CheckID\":\"c\"}");
    ck_assert_pstr_eq(header("X-Raftkv-Warning"), "field \"CheckID\" is ignored");
}
END_TEST

START_TEST(durations_may_have_the_names_of_the_go_client)
{
    catalog("register",
            "{\"Node\":\"n\",\"Address\":\"h\",\"Check\":{\"Name\":\"c\",\"Definition\":{"
            "\"TCP\":\"h:1\",\"IntervalDuration\":5000000000,\"TimeoutDuration\":\"2s\","
            "\"DeregisterCriticalServiceAfterDuration\":\"3s\"}}}");
    ck_assert(get_has(
        "/v1/health/node/n",
        "\"Interval\":\"5s\",\"Timeout\":\"2s\",\"DeregisterCriticalServiceAfter\":\"3s\""));
}
END_TEST

START_TEST(invalid_named_ports_are_refused)
{
    static const char *const cases[][2] = {
        {"{}", "an array"},
        {"[80]", "with a Port"},
        {"[{\"Name\":\"a\",\"Port\":65536,\"Default\":true}]", "with a Port"},
        {"[{\"Port\":1,\"Default\":true}]", "names"},
        {"[{\"Name\":\"a\",\"Port\":1,\"Default\":true},{\"Name\":\"a\",\"Port\":2}]", "names"},
        {"[{\"Name\":\"a\",\"Port\":1,\"Default\":false}]", "exactly one"},
    };
    char body[256];

    (void)snprintf(body, sizeof(body), "{\"Name\":\"web\",\"Ports\":%s}", cases[_i][0]);
    expect_containing("PUT", "/v1/agent/service/register", body, 400, cases[_i][1]);
}
END_TEST

TEST_SUITE(api_register)
{
    tcase_add_checked_fixture(tcase, harness_open, harness_close);
    tcase_add_test(tcase, case_60_what_is_registered_is_listed);
    tcase_add_test(tcase, case_61_both_lists_have_one_order);
    tcase_add_test(tcase, instance_is_shown_with_all_members);
    tcase_add_test(tcase, case_100_check_is_called_by_its_name_and_critical);
    tcase_add_test(tcase, definition_is_stored_and_shown);
    tcase_add_loop_test(tcase, definition_reads_back_as_written_in_every_view, 0,
                        sizeof(definitions) / sizeof(definitions[0]));
    tcase_add_test(tcase, instance_passes_when_all_its_checks_do);
    tcase_add_test(tcase, member_that_is_critical_fails_only_instances_without_a_check);
    tcase_add_test(tcase, case_101_node_keeps_what_is_not_updated);
    tcase_add_test(tcase, case_109_of_several_tags_an_instance_has_all);
    tcase_add_test(tcase, case_140_nodes_are_chosen_by_their_metadata);
    tcase_add_test(tcase, what_is_missing_or_wrong_is_said_and_nothing_is_registered);
    tcase_add_loop_test(tcase, misnamed_instance_or_check_does_not_remove_the_node, 0,
                        sizeof(removals) / sizeof(removals[0]));
    tcase_add_test(tcase, empty_field_does_not_hide_its_other_spelling);
    tcase_add_test(tcase, nulls_and_members_that_nobody_knows_say_nothing);
    tcase_add_test(tcase, long_list_is_streamed_whole);
    tcase_add_test(tcase, turn_looks_at_so_many_instances_only_for_the_tags_of_a_service);
    tcase_add_test(tcase, names_are_text_without_control_characters);
    tcase_add_test(tcase, address_is_that_of_a_host_alone);
    tcase_add_test(tcase, durations_may_have_the_names_of_the_go_client);
    tcase_add_test(tcase, zero_weights_mean_one);
    tcase_add_loop_test(tcase, long_output_is_truncated_between_characters, 0, 3);
    tcase_add_test(tcase, fields_without_effect_cause_a_warning);
    tcase_add_loop_test(tcase, invalid_named_ports_are_refused, 0, 6);
}
