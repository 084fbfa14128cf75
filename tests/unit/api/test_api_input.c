/* A write is refused for input that it would ignore, and whatever Consul's clients send is accepted. */
#include <stdio.h>
#include <string.h>

#include "api/router.h"
#include "base/array.h"
#include "base/net/local_proxy.h"
#include "support/run.h"
#include "unit/api/api_harness.h"

#define UUID       "5f0c21aa-1111-2222-3333-444444444444"
#define SERVICE    "/v1/agent/service/register"
#define CHECK      "/v1/agent/check/register"
#define CATALOG    "/v1/catalog/register"
#define DEREGISTER "/v1/catalog/deregister"
#define SESSION    "/v1/session/create"
#define TXN        "/v1/txn"
#define NODE       "`Node`:`n`,`Address`:`h`"
#define KV(fields) "[{`KV`:{`Key`:`k`," fields "}}]"

struct request {
    const char *method;
    const char *target;
    const char *body; /* with ` for " */
    const char *text; /* a part of the error, likewise */
};

static const char *quoted(const char *text, char ret[1024])
{
    ck_assert_int_lt(snprintf(ret, 1024, "%s", text), 1024);
    for (char *at = ret; (at = strchr(at, '`')) != NULL;) {
        *at = '"';
    }
    return ret;
}

static const struct answer *send_request(const struct request *request)
{
    char body[1024];

    return send_text(request->method, request->target, quoted(request->body, body));
}

static void setup(void)
{
    harness_open();
    expect("PUT", "/v1/kv/k", "old", 200, "true");
    expect("PUT", CATALOG, "{\"Node\":\"n\",\"Address\":\"h\",\"Service\":{\"Service\":\"web\"}}",
           200, "true");
}

static const struct request refused[] = {
    /* Unknown parameters. */
    {"PUT", "/v1/kv/k?tll=5s", "v", "Unknown parameter `tll` for PUT /v1/kv/: did you mean `ttl`?"},
    {"PUT", "/v1/kv/k?flags=1&CAS=1", "v", "did you mean `cas`?"},
    {"PUT", "/v1/kv/k?cass=0", "v", "did you mean `cas`?"},
    {"PUT", "/v1/kv/k??cas=1", "v", "`\\x3fcas`"},
    {"PUT", "/v1/kv/k?cas%3D1", "v", "`cas...` for PUT /v1/kv/: did you mean `cas`?"},
    {"PUT", "/v1/kv/k?aquire=", "v", "did you mean `acquire`?"},
    {"PUT", "/v1/kv/k?ModifyIndex=3", "v",
     "its parameters are acquire, release, queue, flags, cas"},
    {"PUT", "/v1/kv/k?" UUID, "v", "Unknown parameter `...`"},
    {"PUT", "/v1/kv/k?if-match=x", "v", "If-Match is a header"},
    {"PUT", "/v1/kv/k?pointer=/a", "v", "send a PATCH"},
    {"PATCH", "/v1/kv/k?ttl=5s", "{}", "Unknown parameter `ttl` for PATCH"},
    {"DELETE", "/v1/kv/?recurse&dryrun=1", "", "have --dry-run"},
    {"DELETE", "/v1/kv/?recurse&exclude=k", "", "Unknown parameter `exclude`"},
    {"DELETE", "/v1/history/kv/?recurse&name=app", "", "Unknown parameter `name`"},
    {"PUT", TXN "?cas=1", KV("`Verb`:`delete`"), "use a verb such as `cas`"},
    {"PUT", "/v1/snapshot?keep-token", "", "did you mean `keep-tokens`?"},
    {"PUT", DEREGISTER "?service=web", "{`Node`:`n`}", "Unknown parameter `service`"},
    {"GET", "/v1/agent/service/deregister/web?dry", "", "Unknown parameter `dry`"},
    /* Known parameters that appear to guard or narrow the write. */
    {"PUT", "/v1/kv/k?index=7", "v", "`index` does not guard a write"},
    {"PUT", "/v1/kv/k?queue=5s", "v", "`queue` needs ?acquire"},
    {"PUT", "/v1/kv/k?cas=2&cas=99", "v", "`cas` is repeated"},
    {"DELETE", "/v1/kv/?recurse=false&recurse", "", "`recurse` is repeated"},
    {"DELETE", "/v1/kv/?recurse=app/", "", "the prefix belongs in the path"},
    {"DELETE", "/v1/kv/?recurse&filter=app/", "", "`filter` does not limit a delete"},
    {"DELETE", "/v1/kv/?recurse&separator=/", "", "`separator` applies only to listings"},
    {"PUT", DEREGISTER "?filter=a", "{`Node`:`n`}", "`filter` does not limit a delete"},
    {"PUT", "/v1/event/fire/e?ns=team", "", "only `default` exists"},
    /* Bodies that the route would not read. */
    {"DELETE", "/v1/kv/?recurse", "{`prefix`:`app/`}", "DELETE /v1/kv/ takes no request body"},
    {"DELETE", "/v1/kv/k", "cas=1", "takes no request body; its parameters are recurse, cas"},

    /* Unknown fields. */
    {"PUT", SERVICE, "{`Name`:`a`,`Chek`:{`TTL`:`5s`}}",
     "`Chek` for PUT " SERVICE ": did you mean `Check`?"},
    {"PUT", SERVICE, "{`Name`:`a`,`Checks`:[{`TTL`:`5s`},{`TTL`:`5s`,`x`:1}]}", "`Checks[1].x`"},
    {"PUT", SERVICE, "{`Name`:`a`,`Connect`:{`Sidecar`:{`Port`:1}}}", "`Connect.Sidecar`"},
    {"PUT", SERVICE, "{`Name`:`a`,`Check`:{`TTL`:`5s`,`Proxy`:true}}", "`Check.Proxy`"},
    {"PUT", CHECK, "{`Name`:`a`,`TTL`:`5s`,`Service`:`web`}", "`Service`"},
    {"PUT", CATALOG, "{" NODE ",`Check`:{`Name`:`c`,`HTTP`:`http://h/`}}", "`Check.HTTP`"},
    {"PUT", DEREGISTER, "{`Node`:`n`,`Service`:`web`}", "use ServiceID or CheckID"},
    {"PUT", DEREGISTER, "{`Node`:`n`,`ID`:`web`}", "use ServiceID or CheckID"},
    {"PUT", DEREGISTER, "{`Node`:`n`,`ID`:`web`,`Service`:`web`,`CreateIndex`:3}", "`Service`"},
    {"PUT", SESSION, "{`TLL`:`10s`}", "Unknown field `TLL`"},
    {"POST", "/v1/query", "{`Name`:`q`,`Service`:{`Service`:`a`,`Passing`:true}}",
     "`Service.Passing`"},
    {"PUT", TXN, KV("`Verb`:`set`,`vaule`:`dg==`"), "`[0].KV.vaule`"},
    {"PUT", TXN, "[{`KV`:{`Verb`:`delete-tree`,`Under`:`app/`}}]", "`[0].KV.Under`"},
    {"PUT", TXN, "[{`Node`:{`Verb`:`delete`,`Node`:{`Node`:`n`,`ServiceID`:`web`}}}]",
     "`[0].Node.Node.ServiceID`"},
    {"PUT", "/v1/operator/autopilot/configuration", "{`MinQuorom`:3}", "`MinQuorom`"},
    /* Known fields that would not do what they appear to do. */
    {"PUT", TXN, KV("`Verb`:`set`,`Index`:99"), "`[0].KV.Index` guards nothing"},
    {"PUT", TXN, KV("`Verb`:`delete-tree`,`Index`:99"), "`[0].KV.Index` guards nothing"},
    {"PUT", TXN, KV("`Verb`:`set`,`ModifyIndex`:99"), "`[0].KV.ModifyIndex` guards nothing"},
    {"PUT", TXN, KV("`Verb`:`delete`,`Session`:`" UUID "`"), "the verb check-session"},
    {"PUT", TXN, KV("`Verb`:`delete`,`Namespace`:`team`"), "only `default` exists"},
    {"PUT", SERVICE, "{`Name`:`a`,`Weights`:5}", "`Weights` must be an object"},
    {"PUT", SERVICE, "{`Name`:`a`,`Service`:`b`}", "`Service` belongs to the catalog API"},
    {"PUT", SERVICE, "{`Name`:`a`,`Partition`:`team`}", "only `default` exists"},
    {"PUT", SERVICE, "{`Name`:`a`,`Datacenter`:`dc2`}", "`Datacenter`"},
    {"PUT", SERVICE, "{`Name`:`a`,`Check`:{`TTL`:30}}", "`Check.TTL` has no unit"},
    {"PUT", CATALOG, "{" NODE ",`PeerName`:`other`}", "`PeerName`"},
    {"PUT", CATALOG, "{" NODE ",`SkipNodeUpdate`:`true`}", "must be true or false"},
    {"PUT", SESSION, "{`Checks`:[],`NodeChecks`:[`disk`]}", "has no effect beside an empty Checks"},
};

START_TEST(write_is_refused_and_changes_nothing)
{
    const raft_index index = harness.index;
    const struct answer *answer = send_request(&refused[_i]);
    char text[1024];

    ck_assert_msg(answer->status == 400 &&
                      strstr(answer->body, quoted(refused[_i].text, text)) != NULL,
                  "%s: %u %s", refused[_i].target, answer->status, answer->body);
    ck_assert_uint_eq(harness.index, index);
}
END_TEST

static const struct request accepted[] = {
    {"PUT", "/v1/kv/k?dry-run=false&recurse=0&index=0&&", "v", NULL},
    {"PUT", "/v1/kv/k?raw", "v", NULL},
    {"DELETE", "/v1/kv/k?filter=&separator=", "{`ns`:null}\n", NULL},
    {"PUT", "/v1/kv/k?cas=2&cas=2&token=a&token=b", "v", NULL},
    {"PUT", SERVICE, "{`Name`:`a`,`ExposedPort`:0,`New`:{`Deep`:[``]},`Port`:1,`port`:1}", NULL},
    {"PUT", SERVICE,
     "{`Name`:`a`,`Service`:`a`,`Datacenter`:`dc1`,`Token`:`t`,`AI`:{`Role`:`r`},"
     "`Locality`:{`Region`:`r`},`Proxy`:{`Upstreams`:[{`LocalBindPort`:1}]},`Connect`:{`Proxy`:{`"
     "Config`:{`a`:1}}}}",
     NULL},
    {"PUT", SERVICE,
     "{`Name`:`a`,`Connect`:{`SidecarService`:{`Port`:2,`Kind`:`connect-proxy`,"
     "`Weights`:{`Passing`:2},`Proxy`:{`Mode`:`direct`}}}}",
     NULL},
    {"PUT", SERVICE,
     "{`Name`:`a`,`Checks`:[{`ID`:`x`,`CheckID`:`y`,`TTL`:`5s`,`Method`:`GET`,`ServiceID`:`a`},"
     "{`HTTP`:`http://localhost/"
     "`,`TCP`:`localhost:1`,`Interval`:5000000000,`service_id`:`a`,`ProxyHTTP`:`u`,`ProxyGRPC`:`u`}"
     "]}",
     NULL},
    {"PUT", CHECK, "{`Name`:`a`,`ID`:`x`,`CheckID`:`y`,`TTL`:`5s`,`Token`:`t`}", NULL},
    {"PUT", CATALOG,
     "{" NODE ",`WriteRequest`:{`Token`:`t`},`Locality`:{`Zone`:`z`},`Service`:{`Service`:`s`,"
     "`Proxy`:{`Mode`:`direct`}},`Check`:{`Name`:`c`,`ServiceName`:`s`,`Type`:`ttl`,`ServiceTags`:["
     "`a`]}}",
     NULL},
    {"PUT", DEREGISTER, "{" NODE ",`ServiceID`:`web`,`CheckID`:`c`,`WriteRequest`:{`Token`:`t`}}",
     NULL},
    {"PUT", DEREGISTER,
     "{" NODE ",`ID`:`" UUID "`,`Datacenter`:`dc1`,`Meta`:{`a`:`b`},`CreateIndex`:3}", NULL},
    {"PUT", TXN, KV("`Verb`:`delete`,`Value`:`dg==`,`Flags`:1,`Index`:0,`Session`:``"), NULL},
    {"PUT", TXN, KV("`Verb`:`set`,`Value`:`dg==`,`LockIndex`:1,`CreateIndex`:2,`ModifyIndex`:2"),
     NULL},
    {"PUT", TXN,
     "[{`Service`:{`Verb`:`delete`,`Node`:`n`,`Service`:{`ID`:`web`,`Service`:`web`,`Port`:80,`"
     "Tags`:[`a`]}}},"
     "{`Node`:{`Verb`:`delete`,`Node`:{" NODE ",`Meta`:{`a`:`b`}}}}]",
     NULL},
    {"PUT", SESSION, "{`ID`:`" UUID "`,`Later`:0,`Checks`:null,`NodeChecks`:[`serfHealth`]}", NULL},
    /* Reads. */
    {"GET", "/v1/kv/k?cass=1", "", NULL},
    {"PUT", TXN "?index=7&any", KV("`Verb`:`get`,`Index`:7,`Any`:1"), NULL},
    {"POST", "/v1/schema-check/k?dry-run", "{}", NULL},
};

START_TEST(input_of_consul_clients_is_accepted)
{
    const struct answer *answer = send_request(&accepted[_i]);

    ck_assert_msg(answer->status == 200, "%s: %u %s", accepted[_i].body, answer->status,
                  answer->body);
}
END_TEST

static bool is_refused(const struct api_route *route, const char *query)
{
    char target[256];

    (void)snprintf(target, sizeof(target), "%s%s?%s", route->path, route->rest != NULL ? "a" : "",
                   query);
    const char *body = send_text(route_method_name(route->method), target, "")->body;
    return strstr(body, "Unknown parameter") != NULL || strstr(body, "The parameter") != NULL;
}

START_TEST(every_write_refuses_unknown_parameters_and_takes_the_common_ones)
{
    uint32_t count = 0;

    for (uint32_t at = 0; route_at(at) != NULL; at++) {
        const struct api_route *route = route_at(at);
        if (route->method == HTTP_GET || route->is_of_acl || route->finish_read != NULL) {
            continue;
        }
        ck_assert_msg(is_refused(route, "colour=1") == !route->keeps_alive, "%s", route->path);
        ck_assert_msg(!is_refused(route,
                                  "dc=dc1&token=t&wait=1s&stale&pretty&near=a&node-meta=a:b&wan=1"
                                  "&relay-factor=2&prune=1&ns=default&partition=default") &&
                          !is_refused(route, "consistent"),
                      "%s", route->path);
        count++;
    }
    ck_assert_uint_gt(count, 40);
}
END_TEST

START_TEST(namespace_in_a_header_refuses_only_writes)
{
    harness.headers = &(struct http_field){"X-Consul-Namespace", "team"};
    harness.headers_count = 1;
    expect_containing("DELETE", "/v1/kv/k", "", 400,
                      "header \"X-Consul-Namespace\" is not supported");
    expect("GET", "/v1/kv/k?raw", "", 200, "old");
}
END_TEST

START_TEST(renewals_only_get_a_warning)
{
    char target[128];

    ck_assert_uint_eq(put(CHECK, "{\"Name\":\"c\",\"TTL\":\"5s\"}")->status, 200);
    ck_assert_uint_eq(put("/v1/agent/check/pass/c?notes=x", "up")->status, 200);
    ck_assert_str_eq(header("X-Raftkv-Warning"),
                     "parameter \"notes\" is ignored; the request body is ignored");
    ck_assert_uint_eq(
        put("/v1/agent/check/update/c", "{\"Status\":\"critical\",\"Why\":1}")->status, 200);
    ck_assert(get_has("/v1/agent/checks", "\"critical\""));
    (void)snprintf(target, sizeof(target), "/v1/session/renew/%.36s?ttl=1m",
                   put(SESSION, "")->body + strlen("{\"ID\":\""));
    ck_assert_uint_eq(put(target, "")->status, 200);
}
END_TEST

START_TEST(renewal_with_a_guard_changes_nothing)
{
    ck_assert_uint_eq(put(CHECK, "{\"Name\":\"c\",\"TTL\":\"5s\"}")->status, 200);
    ck_assert_uint_eq(put("/v1/agent/check/pass/c?dry-run", "")->status, 400);
    ck_assert_uint_eq(put("/v1/agent/check/pass/c?cas=1", "")->status, 400);
    ck_assert(get_has("/v1/agent/checks", "\"critical\""));
    ck_assert_uint_eq(put("/v1/agent/check/pass/c?dry-run=false", "")->status, 200);
}
END_TEST

START_TEST(webhook_may_send_a_body_only_to_stop_harm)
{
    static const char alert[] = "{\"status\":\"firing\"}";

    ck_assert_uint_eq(put("/v1/apps/abort/none", alert)->status, 404);
    ck_assert_uint_eq(put("/v1/apps/rollback/none", alert)->status, 404);
    harness.headers = &(struct http_field){"X-Raftkv-Message", "an alert"};
    harness.headers_count = 1;
    ck_assert_uint_eq(put("/v1/apps/freeze/shop", alert)->status, 200);
    ck_assert_ptr_nonnull(strstr(header("X-Raftkv-Warning"), "the request body is ignored"));
    ck_assert_uint_eq(put("/v1/apps/promote/none", alert)->status, 400);
}
END_TEST

START_TEST(proxy_may_register_again_what_its_clients_may_not_register)
{
    static const struct http_field headers[] = {{PROXY_HEADER, "1"}, {PROXY_RELAYED_HEADER, "1"}};
    static const char body[] = "{\"Name\":\"a\",\"Chek\":1}";

    harness.headers = headers;
    harness.headers_count = 2;
    ck_assert_uint_eq(put(SERVICE, body)->status, 400);
    harness.headers_count = 1;
    ck_assert_uint_eq(put(SERVICE, body)->status, 200);
    ck_assert_str_eq(header("X-Raftkv-Warning"), "field \"Chek\" is ignored");
    ck_assert_uint_eq(put("/v1/kv/k?tll=1s", "v")->status, 400);
}
END_TEST

START_TEST(flag_with_the_value_false_is_off)
{
    expect("PUT", "/v1/kv/k2", "v", 200, "true");
    expect("GET", "/v1/kv/k?raw&recurse=false&keys=0&consistent&stale=False", "", 200, "old");
    ck_assert_pstr_eq(header("X-Raftkv-Warning"), NULL);
    ck_assert(get_has("/v1/kv/k?raw=false", "\"Value\":\"b2xk\""));
    expect("DELETE", "/v1/kv/k?recurse=false", "", 200, "true");
    expect("GET", "/v1/kv/?keys=true", "", 200, "[\"k2\"]");
}
END_TEST

START_TEST(any_mistyped_letter_of_a_name_refuses_the_write)
{
    static const struct request writes[] = {
        {"PUT", SERVICE,
         "{`Name`:`a`,`Port`:80,`Tags`:[`t`],`Weights`:{`Passing`:3},`Check`:{`TTL`:`9s`,`Notes`:`"
         "n`}}",
         NULL},
        {"PUT", CATALOG,
         "{" NODE ",`Service`:{`Service`:`s`,`Port`:1},`Check`:{`Name`:`c`,`Status`:`passing`}}",
         NULL},
        {"PUT", DEREGISTER, "{`Node`:`n`,`ServiceID`:`web`}", NULL},
        {"PUT", TXN, KV("`Verb`:`cas`,`Index`:2,`Flags`:1,`Value`:`dg==`"), NULL},
        {"PUT", TXN, KV("`Verb`:`delete-tree`"), NULL},
        {"PUT", SESSION, "{`TTL`:`20s`,`Behavior`:`delete`,`LockDelay`:`1s`}", NULL},
    };
    uint32_t count = 0;

    for (size_t i = 0; i < RK_COUNT_OF(writes); i++) {
        const char *body = writes[i].body;
        for (size_t at = 0; body[at] != '\0'; at++) {
            const char *end = strchr(body + at, '`');
            char typed[256];
            if (strchr("`{}[]:,", body[at]) != NULL || end == NULL || end[1] != ':' ||
                strcspn(body + at, ":,") < (size_t)(end - body) - at) {
                continue;
            }
            (void)snprintf(typed, sizeof(typed), "%.*sq%s", (int)at, body, body + at + 1);
            const raft_index index = harness.index;
            (void)send_request(&(struct request){writes[i].method, writes[i].target, typed, NULL});
            ck_assert_msg(harness.answer.status >= 400 && harness.index == index, "%s", typed);
            count++;
        }
    }
    ck_assert_uint_gt(count, 120);
}
END_TEST

TEST_SUITE(api_input)
{
    tcase_add_checked_fixture(tcase, setup, harness_close);
    tcase_add_loop_test(tcase, write_is_refused_and_changes_nothing, 0, RK_COUNT_OF(refused));
    tcase_add_loop_test(tcase, input_of_consul_clients_is_accepted, 0, RK_COUNT_OF(accepted));
    tcase_add_test(tcase, every_write_refuses_unknown_parameters_and_takes_the_common_ones);
    tcase_add_test(tcase, namespace_in_a_header_refuses_only_writes);
    tcase_add_test(tcase, renewals_only_get_a_warning);
    tcase_add_test(tcase, renewal_with_a_guard_changes_nothing);
    tcase_add_test(tcase, webhook_may_send_a_body_only_to_stop_harm);
    tcase_add_test(tcase, proxy_may_register_again_what_its_clients_may_not_register);
    tcase_add_test(tcase, flag_with_the_value_false_is_off);
    tcase_add_test(tcase, any_mistyped_letter_of_a_name_refuses_the_write);
}
