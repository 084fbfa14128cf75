/* Every parameter, header and field that Consul documents for the routes below either works, is rejected, or causes
 * a warning. The tests of each resource verify the effect of those that work. */
#include <string.h>

#include "api/router.h"
#include "base/text/json_write.h"
#include "support/run.h"
#include "unit/api/api_harness.h"

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))
#define UUID            "5f0c21aa-1111-2222-3333-444444444444"
#define READ "stale&cached&max_stale=1s&index=0&wait=1s&dc=dc1&ns=default&partition=default&pretty"
#define KV(fields) "[{\"KV\":{\"Key\":\"k\"," fields "}}]"
#define COORD      "\"Coord\":{\"Vec\":[0,0,0,0,0,0,0,1],\"Error\":1,\"Adjustment\":1,\"Height\":1}"

static const struct {
    const char *method;
    const char *target;
    const char *body;
    uint32_t status;
    const char *warning; /* a part of the header; NULL: no header */
} cases[] = {
    /* Keys. */
    {"GET", "/v1/kv/k?raw&" READ, "", 200, NULL},
    {"GET", "/v1/kv/k?consistent&leader", "", 200, NULL},
    {"GET", "/v1/kv/?keys&recurse&separator=/&limit=1&start-after=a", "", 200, NULL},
    {"GET", "/v1/kv/?recurse&separator=", "", 200, NULL},
    {"GET", "/v1/kv/?recurse&separator=/", "", 200, "\"separator\" is ignored"},
    {"GET", "/v1/kv/?recurse&raw", "", 200, "\"raw\" is ignored"},
    {"GET", "/v1/kv/?recurse&filter=Flags==1", "", 200, "\"filter\" is ignored"},
    {"GET", "/v1/kv/k?limit=1", "", 200, "\"limit\" is ignored"},
    {"GET", "/v1/kv/k?start-after=a", "", 200, "\"start-after\" is ignored"},
    {"GET", "/v1/kv/k?hash=a", "", 200, "\"hash\" is ignored"},
    {"GET", "/v1/kv/k?datacenter=dc2", "", 200, "\"datacenter\" is ignored"},
    {"GET", "/v1/kv/k?dc=dc2", "", 500, NULL},
    {"GET", "/v1/kv/k?ns=team", "", 400, NULL},
    {"GET", "/v1/kv/k?partition=team", "", 400, NULL},
    {"GET", "/v1/kv/k?peer=other", "", 400, NULL},
    {"GET", "/v1/kv/k?sameness-group=other", "", 400, NULL},
    {"PUT", "/v1/kv/k?flags=1&cas=0&dc=dc1&ns=default&wait=1s", "{\"any\":1}", 200, NULL},
    {"PUT", "/v1/kv/k?release=" UUID, "", 200, NULL},
    {"PUT", "/v1/kv/k?index=7", "", 400, NULL},
    {"PUT", "/v1/kv/k?relay-factor=2", "", 200, "\"relay-factor\" is ignored"},
    {"PUT", "/v1/kv/k?cas=1&cas=1", "", 200, NULL},
    {"PUT", "/v1/kv/k?cas=1&cas=2", "", 400, NULL},
    {"DELETE", "/v1/kv/k?cas=1", "{}\n", 200, NULL},
    {"DELETE", "/v1/kv/k?recurse=true", "", 200, NULL},
    {"DELETE", "/v1/kv/k?recurse=false", "", 200, NULL},
    {"GET", "/v1/kv/k?recurse=false", "", 200, NULL},
    {"DELETE", "/v1/kv/k", "{\"cas\":1}", 400, NULL},
    /* Transactions. The first case is what the Go client sends. */
    {"PUT", "/v1/txn?consistent",
     "[{\"KV\":{\"Verb\":\"get\",\"Key\":\"k\",\"Value\":null,\"Flags\":0,\"Index\":0,\"Session\":"
     "\"\"},"
     "\"Node\":null,\"Service\":null,\"Check\":null}]",
     200, NULL},
    {"PUT", "/v1/txn", KV("\"Verb\":\"set\""), 200, NULL},
    {"PUT", "/v1/txn", KV("\"Verb\":\"cas\",\"Value\":\"dg==\",\"Flags\":1,\"Index\":99"), 409,
     NULL},
    {"PUT", "/v1/txn", KV("\"Verb\":\"lock\",\"Value\":\"dg==\",\"Session\":\"" UUID "\""), 409,
     NULL},
    {"PUT", "/v1/txn", KV("\"Verb\":\"check-session\",\"Session\":\"" UUID "\""), 409, NULL},
    {"PUT", "/v1/txn", KV("\"Verb\":\"check-index\",\"Index\":99"), 409, NULL},
    {"PUT", "/v1/txn", KV("\"Verb\":\"delete-cas\",\"Index\":99"), 409, NULL},
    {"PUT", "/v1/txn", KV("\"Verb\":\"set\",\"Index\":99"), 400, NULL},
    {"PUT", "/v1/txn", KV("\"Verb\":\"set\",\"Session\":\"" UUID "\""), 400, NULL},
    {"PUT", "/v1/txn", KV("\"Verb\":\"delete\",\"Value\":\"dg==\""), 200, "KV.Value\" is ignored"},
    {"PUT", "/v1/txn", KV("\"Verb\":\"get\",\"Flags\":1"), 200, "KV.Flags\" is ignored"},
    {"PUT", "/v1/txn", KV("\"Verb\":\"get\",\"Namespace\":\"team\""), 200,
     "KV.Namespace\" is ignored"},
    {"PUT", "/v1/txn", KV("\"Verb\":\"get\",\"Partition\":\"team\""), 200,
     "KV.Partition\" is ignored"},
    {"PUT", "/v1/txn?index=7", KV("\"Verb\":\"get\""), 200, "\"index\" is ignored"},
    /* Sessions. */
    {"PUT", "/v1/session/create?dc=dc1&ns=default",
     "{\"Name\":\"a\",\"LockDelay\":\"1s\",\"Behavior\":\"delete\",\"TTL\":\"30s\",\"NodeChecks\":["
     "\"serfHealth\"]}",
     200, NULL},
    {"PUT", "/v1/session/create", "{\"Checks\":[\"serfHealth\"],\"NodeChecks\":[\"serfHealth\"]}",
     200, NULL},
    {"PUT", "/v1/session/create", "{\"Checks\":[\"serfHealth\"],\"NodeChecks\":[\"absent\"]}", 500,
     NULL},
    {"PUT", "/v1/session/create", "{\"Checks\":[],\"NodeChecks\":[\"a\"]}", 400, NULL},
    {"PUT", "/v1/session/create",
     "{\"ServiceChecks\":[{\"ID\":\"absent\",\"Namespace\":\"team\"}]}", 400, NULL},
    {"PUT", "/v1/session/destroy/" UUID "?dc=dc1&ns=default", "", 200, NULL},
    {"PUT", "/v1/session/renew/" UUID, "{\"TTL\":\"1m\"}", 404, "the request body is ignored"},
    {"GET", "/v1/session/info/" UUID "?" READ, "", 200, NULL},
    {"GET", "/v1/session/node/a?" READ, "", 200, NULL},
    {"GET", "/v1/session/list?" READ, "", 200, NULL},
    /* Status. */
    {"GET", "/v1/status/leader?" READ, "", 200, NULL},
    {"GET", "/v1/status/peers?index=7", "", 200, "\"index\" is ignored"},
    {"GET", "/v1/status/peers?consistent", "", 200, "\"consistent\" is ignored"},
    {"GET", "/v1/status/peers?ns=team", "", 200, "\"ns\" is ignored"},
    /* Events. */
    {"PUT", "/v1/event/fire/e?dc=dc1&node=a&service=b&tag=c", "payload", 200, NULL},
    {"PUT", "/v1/event/fire/e?service=b&tag=c&tag=d", "", 400, NULL},
    {"GET", "/v1/event/list?name=e&node=a&filter=Name==e&" READ, "", 200, NULL},
    {"GET", "/v1/event/list?service=b", "", 200, "\"service\" is ignored"},
    {"GET", "/v1/event/list?tag=c", "", 200, "\"tag\" is ignored"},
    /* Coordinates. */
    {"GET", "/v1/coordinate/datacenters?dc=dc1", "", 200, NULL},
    {"GET", "/v1/coordinate/datacenters?dc=dc2", "", 200, "\"dc\" is ignored"},
    {"GET", "/v1/coordinate/nodes?segment=_all&" READ, "", 200, NULL},
    {"GET", "/v1/coordinate/nodes?segment=a", "", 200, "\"segment\" is ignored"},
    {"GET", "/v1/coordinate/node/a?segment=a", "", 404, "\"segment\" is ignored"},
    {"PUT", "/v1/coordinate/update?dc=dc1", "{\"Node\":\"a\",\"Segment\":\"s\"," COORD "}", 404,
     NULL},
    /* Operator. */
    {"GET", "/v1/operator/raft/configuration?stale&dc=dc1", "", 200, NULL},
    {"DELETE", "/v1/operator/raft/peer?id=1&address=a:1", "", 400, NULL},
    {"GET", "/v1/operator/autopilot/configuration?stale&dc=dc1", "", 200, NULL},
    {"PUT", "/v1/operator/autopilot/configuration?cas=1",
     "{\"CleanupDeadServers\":false,\"MinQuorum\":0,\"CreateIndex\":1,\"ModifyIndex\":1}", 200,
     NULL},
    {"PUT", "/v1/operator/autopilot/configuration", "{\"MinQuorum\":3}", 400, NULL},
    {"PUT", "/v1/operator/autopilot/configuration", "{\"MinQuorom\":3}", 400, NULL},
    {"GET", "/v1/operator/usage?global&" READ, "", 200, NULL},
    /* Snapshots. */
    {"GET", "/v1/snapshot?stale&dc=dc1", "", 200, NULL},
    {"GET", "/v1/snapshot?index=7", "", 200, "\"index\" is ignored"},
    /* The agent. */
    {"GET", "/v1/agent/members?wan=1&segment=_all&filter=Name==a", "", 200, NULL},
    {"GET", "/v1/agent/members?segment=a", "", 200, "\"segment\" is ignored"},
    {"PUT", "/v1/agent/join/a?wan=1", "", 400, "\"wan\" is ignored"},
    {"PUT", "/v1/agent/force-leave/a?prune=1", "", 500, "\"prune\" is ignored"},
    {"PUT", "/v1/agent/maintenance?enable=true&reason=a", "", 200, NULL},
    /* Common parameters of the catalog. */
    {"GET", "/v1/health/service/a?tag=a&tag=b&node-meta=a:b&node-meta=c:d&near=&passing=false", "",
     200, NULL},
    {"GET", "/v1/health/service/a?merge-central-config", "", 200,
     "\"merge-central-config\" is ignored"},
    {"GET", "/v1/health/service/a?near=_agent", "", 200, "\"near\" is ignored"},
    {"GET", "/v1/catalog/service/nomad?near=_agent&stale&tag=rpc&wait=2000ms", "", 200, NULL},
    {"GET", "/v1/catalog/node/a?node-meta=a:b", "", 200, "\"node-meta\" is ignored"},
};

static void setup(void)
{
    harness_open();
    expect("PUT", "/v1/kv/k", "v", 200, "true");
}

START_TEST(input_works_or_is_rejected_or_causes_a_warning)
{
    const struct answer *answer = send_text(cases[_i].method, cases[_i].target, cases[_i].body);
    const char *warning = header("X-Raftkv-Warning");

    ck_assert_msg(answer->status == cases[_i].status, "%s: %u %s", cases[_i].target, answer->status,
                  answer->body);
    if (cases[_i].warning == NULL) {
        ck_assert_pstr_eq(warning, NULL);
    } else {
        ck_assert_msg(warning != NULL && strstr(warning, cases[_i].warning) != NULL, "%s: %s",
                      cases[_i].target, warning != NULL ? warning : "no warning");
    }
}
END_TEST

static const struct {
    struct http_field header;
    const char *warning;
} headers[] = {
    {{"x-consul-namespace", "team"}, "header \"X-Consul-Namespace\" is ignored"},
    {{"X-Consul-Partition", "team"}, "header \"X-Consul-Partition\" is ignored"},
    {{"X-Consul-Namespace", "default"}, NULL},
    {{"Cache-Control", "max-age=1, stale-if-error=60"}, NULL}, /* no response comes from a cache */
};

START_TEST(header_is_satisfied_or_causes_a_warning)
{
    harness.headers = &headers[_i].header;
    harness.headers_count = 1;
    ck_assert_uint_eq(get("/v1/kv/k")->status, 200);
    ck_assert_pstr_eq(header("X-Raftkv-Warning"), headers[_i].warning);
}
END_TEST

START_TEST(route_that_declares_a_filter_can_apply_it)
{
    for (uint32_t i = 0; route_at(i) != NULL; i++) {
        const struct api_route *route = route_at(i);
        const bool is_honored = (route->parameters & ~route->ignored & PARAMETER(filter)) != 0;
        ck_assert_msg(!is_honored || route->filter != NULL, "%s", route->path);
    }
}
END_TEST

static void write_text(void *context, const void *access, struct rk_buf *buf)
{
    (void)access;
    (void)context;
    rk_buf_append_text(buf, "text");
}

static void write_json(void *context, const void *access, struct rk_json *json)
{
    (void)access;
    (void)context;
    rk_json_null(json);
}

START_TEST(metrics_format_follows_the_parameter_and_the_accept_header)
{
    static const struct rk_exporter exporter = {.write_text = write_text, .write_json = write_json};
    static const struct http_field accept = {
        "Accept", "application/openmetrics-text;version=1.0.0,*/*;q=0.1"};

    harness.node.meters->exporter = &exporter;
    expect("GET", "/v1/agent/metrics?format=prometheus", "", 200, "text");
    expect("GET", "/v1/agent/metrics?format=promethues", "", 200, "null");
    ck_assert_pstr_eq(header("X-Raftkv-Warning"), "parameter \"format\" is ignored");
    harness.headers = &accept;
    harness.headers_count = 1;
    expect("GET", "/v1/agent/metrics", "", 200, "text");
}
END_TEST

TEST_SUITE(api_audit)
{
    tcase_add_checked_fixture(tcase, setup, harness_close);
    tcase_add_loop_test(tcase, input_works_or_is_rejected_or_causes_a_warning, 0, COUNT_OF(cases));
    tcase_add_loop_test(tcase, header_is_satisfied_or_causes_a_warning, 0, COUNT_OF(headers));
    tcase_add_test(tcase, route_that_declares_a_filter_can_apply_it);
    tcase_add_test(tcase, metrics_format_follows_the_parameter_and_the_accept_header);
}
