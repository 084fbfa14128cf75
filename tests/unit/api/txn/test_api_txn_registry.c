/* Nodes, services and checks in /v1/txn: atomicity, and each operation seeing the earlier ones. */
#include <check.h>
#include <stdio.h>
#include <string.h>

#include "support/run.h"
#include "unit/api/api_harness.h"

#define NODE(verb, more) "{\"Node\":{\"Verb\":\"" verb "\",\"Node\":{\"Node\":\"n1\"" more "}}}"
#define SERVICE(verb, more)                                                                     \
    "{\"Service\":{\"Verb\":\"" verb "\",\"Node\":\"n1\",\"Service\":{\"Service\":\"web\"" more \
    "}}}"
#define CHECK(verb, more) \
    "{\"Check\":{\"Verb\":\"" verb "\",\"Check\":{\"Node\":\"n1\",\"CheckID\":\"c\"" more "}}}"
#define ALL                                                                                    \
    "[" NODE("set", ",\"Address\":\"10.0.0.1\"") "," SERVICE("set", ",\"Port\":80") "," CHECK( \
        "set", ",\"ServiceID\":\"web\",\"Status\":\"passing\"") "]"

static void txn(const char *body, uint32_t status, const char *part)
{
    const struct answer *answer = put("/v1/txn", body);

    ck_assert_msg(answer->status == status && strstr(answer->body, part) != NULL,
                  "%u %s, not %u %s", answer->status, answer->body, status, part);
}

static void fails(const char *body, const char *what)
{
    char part[256];

    (void)snprintf(part, sizeof(part), "\"What\":\"%s\"", what);
    txn(body, 409, part);
}

START_TEST(what_is_set_is_registered_and_yielded)
{
    txn(ALL, 200, "{\"Results\":[{\"Node\":{\"ID\":\"\",\"Node\":\"n1\",\"Address\":\"10.0.0.1\"");
    ck_assert_ptr_nonnull(strstr(harness.answer.body, ",{\"Service\":{\"ID\":\"web\""));
    ck_assert_ptr_nonnull(strstr(harness.answer.body, ",{\"Check\":{\"Node\":\"n1\""));
    ck_assert_ptr_nonnull(strstr(get("/v1/health/service/web?passing")->body, "\"CheckID\":\"c\""));
    txn("[" SERVICE("get", "") "]", 200, "\"Port\":80");
    ck_assert_ptr_null(header("X-Consul-Index")); /* a read-only transaction */
    txn("[" SERVICE("delete", "") "]", 200, "{\"Results\":[],\"Errors\":null}");
    expect("GET", "/v1/health/node/n1", "", 200, "[]");
}
END_TEST

#define NODE_BESIDE(verb, more) \
    "[{\"Node\":{\"Verb\":\"" verb "\",\"Node\":{\"Node\":\"n1\"}," more "}}]"

START_TEST(node_deletion_that_names_an_instance_or_check_is_refused)
{
    txn(ALL, 200, "\"Errors\":null");
    txn(NODE_BESIDE("delete", "\"ServiceID\":\"web\""), 400, "Unknown field");
    txn(NODE_BESIDE("delete", "\"Service\":{\"ID\":\"web\"}"), 400, "Unknown field");
    txn(NODE_BESIDE("delete-cas", "\"CheckID\":\"c\""), 400, "Unknown field");
    txn("[" NODE("delete", ",\"ServiceID\":\"web\"") "]", 400, "Unknown field");
    txn(NODE_BESIDE("get", "\"ServiceID\":\"web\""), 200, "\"Node\":\"n1\"");
    txn(NODE_BESIDE("delete", "\"ServiceID\":\"\",\"Service\":null"), 200, "\"Errors\":null");
    expect("GET", "/v1/catalog/nodes", "", 200, "[]");
}
END_TEST

START_TEST(one_that_fails_undoes_all)
{
    fails("[" NODE("set", ",\"Address\":\"h\"") ",{\"KV\":{\"Verb\":\"set\",\"Key\":\"k\","
                                                "\"Value\":\"dg==\"}}," CHECK("get", "") "]",
          "check \\\"c\\\" on node \\\"n1\\\" doesn't exist");
    expect("GET", "/v1/catalog/nodes", "", 200, "[]");
    ck_assert_uint_eq(get("/v1/kv/k")->status, 404);
    txn("[" NODE("set", ",\"Address\":\"h\"") ",{\"KV\":{\"Verb\":\"set\",\"Key\":\"k\","
                                              "\"Value\":\"dg==\"}}]",
        200, "{\"KV\":{");
    ck_assert_uint_eq(get("/v1/kv/k")->status, 200);
}
END_TEST

START_TEST(index_must_be_the_one_that_was_seen)
{
    char body[512];

    fails("[" NODE("cas", ",\"Address\":\"h\",\"ModifyIndex\":7") "]",
          "failed to set node \\\"n1\\\", index is stale");
    txn("[" NODE("cas", ",\"Address\":\"h\",\"ModifyIndex\":0") "]", 200, "\"Node\":\"n1\"");
    const unsigned long long index = harness.index;
    fails("[" NODE("cas", ",\"Address\":\"h\"") "]",
          "failed to set node \\\"n1\\\", index is stale");
    fails("[" NODE("delete-cas", ",\"ModifyIndex\":7") "]",
          "failed to delete node \\\"n1\\\", index is stale");
    (void)snprintf(body, sizeof(body), "[" NODE("delete-cas", ",\"ModifyIndex\":%llu") "]", index);
    txn(body, 200, "\"Errors\":null");
    expect("GET", "/v1/catalog/nodes", "", 200, "[]");
}
END_TEST

START_TEST(each_operation_finds_what_those_before_it_made)
{
    fails("[" SERVICE("set", "") "]", "Missing node registration");
    fails("[" NODE("set", ",\"Address\":\"h\"") "," CHECK("set", ",\"ServiceID\":\"web\"") "]",
          "Missing service registration");
    txn(ALL, 200, "\"Errors\":null");
    fails("[" NODE("delete", "") "," SERVICE("get", "") "]",
          "service \\\"web\\\" on node \\\"n1\\\" doesn't exist");
    fails("[" SERVICE("delete", "") "," CHECK("get", "") "]",
          "check \\\"c\\\" on node \\\"n1\\\" doesn't exist");
    fails("[" CHECK("set", ",\"ServiceID\":\"web\",\"Notes\":\"x\"") "," SERVICE(
              "delete", "") "," CHECK("get", "") "]",
          "check \\\"c\\\" on node \\\"n1\\\" doesn't exist");
    txn("[" NODE("delete", "") "," NODE("set", ",\"Address\":\"h\"") "," SERVICE("set", "") "]",
        200, "\"Errors\":null");
    expect("GET", "/v1/health/node/n1", "", 200, "[]");
}
END_TEST

START_TEST(what_is_no_operation_is_said)
{
    fails("[" NODE("x", "") "]", "unknown Node verb \\\"x\\\"");
    txn("[" NODE("set", "") "]", 400, "Failed to parse body: operation 0: Must provide address");
    txn("[" SERVICE("set", ",\"Port\":-1") "]", 400, "Failed to parse body: operation 0: ");
    txn("[{\"Node\":{\"Verb\":\"get\",\"Node\":{}}}]", 400,
        "Request decode failed: Node must have 1 to 255 bytes");
    txn("[{\"Session\":{\"Verb\":\"delete\"}}]", 400,
        "only KV, Node, Service and Check operations are supported");
}
END_TEST

/* The limit of 64 checks per instance also applies to checks that are added together. */
START_TEST(limits_hold_for_all_of_a_transaction)
{
    static char body[16384];
    size_t at = 0;

    txn("[" NODE("set", ",\"Address\":\"h\"") "," SERVICE("set", "") "]", 200, "\"Errors\":null");
    for (int i = 0; i < 65; i++) {
        at += (size_t)snprintf(
            body + at, sizeof(body) - at,
            "%s{\"Check\":{\"Verb\":\"set\",\"Check\":{\"Node\":\"n1\",\"CheckID\":"
            "\"c%d\",\"ServiceID\":\"web\"}}}",
            i == 0 ? "[" : ",", i);
    }
    (void)snprintf(body + at, sizeof(body) - at, "]");
    fails(body, "Too many services or checks");
    ck_assert_ptr_nonnull(strstr(harness.answer.body, "\"OpIndex\":64"));
    expect("GET", "/v1/health/node/n1", "", 200, "[]");
}
END_TEST

START_TEST(check_that_moves_to_a_full_instance_is_refused)
{
    char body[256];

    harness_set_level(14); /* later levels refuse every move */
    txn(ALL, 200, "\"Errors\":null");
    for (int i = 1; i < 64; i++) {
        (void)snprintf(
            body, sizeof(body),
            "[{\"Check\":{\"Verb\":\"set\",\"Check\":{\"Node\":\"n1\",\"CheckID\":\"c%d\","
            "\"ServiceID\":\"web\"}}}]",
            i);
        txn(body, 200, "\"Errors\":null");
    }
    txn("[{\"Check\":{\"Verb\":\"set\",\"Check\":{\"Node\":\"n1\",\"CheckID\":\"own\"}}}]", 200,
        "\"Errors\":null");
    fails("[{\"Check\":{\"Verb\":\"set\",\"Check\":{\"Node\":\"n1\",\"CheckID\":\"own\","
          "\"ServiceID\":\"web\"}}}]",
          "Too many services or checks");
}
END_TEST

START_TEST(check_has_the_name_and_current_tags_of_its_service)
{
    static const char tagged[] = "\"ServiceName\":\"web\",\"ServiceTags\":[\"v2\"]";

    txn(ALL, 200, "\"ServiceName\":\"web\",\"ServiceTags\":[]");
    txn("[" SERVICE("set", ",\"Tags\":[\"v2\"]") "," CHECK("get", "") "]", 200, tagged);
    txn("[" CHECK("get", "") "]", 200, tagged);
    txn("[" CHECK("set", ",\"ServiceID\":\"web\"") "," SERVICE("delete", "") "]", 200, tagged);
    txn("[" SERVICE("set", "") "," CHECK("set", "") "]", 200, "\"ServiceName\":\"\"");
}
END_TEST

TEST_SUITE(api_txn_registry)
{
    tcase_add_checked_fixture(tcase, harness_open, harness_close);
    tcase_add_test(tcase, what_is_set_is_registered_and_yielded);
    tcase_add_test(tcase, node_deletion_that_names_an_instance_or_check_is_refused);
    tcase_add_test(tcase, one_that_fails_undoes_all);
    tcase_add_test(tcase, index_must_be_the_one_that_was_seen);
    tcase_add_test(tcase, each_operation_finds_what_those_before_it_made);
    tcase_add_test(tcase, what_is_no_operation_is_said);
    tcase_add_test(tcase, limits_hold_for_all_of_a_transaction);
    tcase_add_test(tcase, check_that_moves_to_a_full_instance_is_refused);
    tcase_add_test(tcase, check_has_the_name_and_current_tags_of_its_service);
}
