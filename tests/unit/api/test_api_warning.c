/* Warnings about input that is ignored. test_api_input.c has the input that is refused. */
#include <stdio.h>
#include <string.h>

#include "api/warning.h"
#include "support/run.h"
#include "unit/api/api_harness.h"

#define REGISTER    "/v1/agent/service/register"
#define FIELD(path) "field \"" path "\" is ignored"
#define PARAM(name) "parameter \"" name "\" is ignored"

static const struct {
    const char *method;
    const char *target;
    const char *body;
    const char *warning; /* NULL: none */
} cases[] = {
    {"PUT", REGISTER,
     "{\"Name\":\"a\",\"Checks\":[{\"TTL\":\"5s\"},{\"TTL\":\"5s\",\"Method\":\"GET\"}],\"Proxy\":{"
     "\"a\":2}}",
     FIELD("Checks[1].Method") "; " FIELD("Proxy")},
    {"PUT", "/v1/txn", "[{\"KV\":{\"Verb\":\"get-tree\",\"Kye\":\"k\"}}]", FIELD("[0].KV.Kye")},
    /* A session has a lock delay and a check by default, so these zero values were meant to have an effect. */
    {"PUT", "/v1/session/create", "{\"LockDelya\":\"0s\",\"Chekcs\":[],\"Delay\":0}",
     FIELD("LockDelya") "; " FIELD("Chekcs") "; " FIELD("Delay")},
    {"PUT", "/v1/session/create", "{\"ID\":\"\",\"Namespace\":null,\"CreateIndex\":0}", NULL},
    {"PUT", "/v1/session/create", "{\"Checks\":[],\"NodeChecks\":[]}", NULL},
    {"PUT", REGISTER, "{\"Name\":\"a\",\"Port\":1,\"port\":2}", FIELD("Port")},
    {"PUT", REGISTER, "{\"Name\":\"a\",\"Check\":{\"TCP\":\"localhost:1\",\"Interval\":10}}",
     FIELD("Check.Interval")},
    /* The keys of a map are not fields. */
    {"PUT", REGISTER, "{\"name\":\"a\",\"Meta\":{\"any\":\"x\"}}", NULL},
    /* Zero values and read-only fields. */
    {"PUT", REGISTER,
     "{\"Name\":\"a\",\"a\":null,\"b\":false,\"c\":0,\"d\":\"\",\"e\":\"0s\",\"f\":[],"
     "\"g\":{\"h\":{},\"i\":\"\"},\"CreateIndex\":7,\"Namespace\":\"default\"}",
     NULL},
    {"PUT", "/v1/catalog/register",
     "{\"Node\":\"n\",\"Address\":\"h\",\"Check\":{\"Name\":\"c\",\"ServiceName\":\"s\",\"Type\":"
     "\"ttl\",\"CreateIndex\":7}}",
     NULL},
    /* Parameters. */
    {"PUT", "/v1/kv/k?near=a", "v", PARAM("near")},
    {"GET", "/v1/kv/?keys&recures&recures", "", PARAM("recures")},
    {"GET", "/v1/status/leader?stale&wait=1s&index=0&ns=default&token=t&pretty", "", NULL},
    /* Names are escaped, and cut where a secret may begin. */
    {"GET", "/v1/kv/?keys&a%0D%0A%1B%22%3B%C3", "", PARAM("a\\x0d\\x0a\\x1b\\x22\\x3b\\xc3")},
    {"GET", "/v1/kv/?keys&token%3Dsecret", "", PARAM("token...")},
    {"GET", "/v1/kv/?keys&5f0c21aa-1111-2222-3333-444444444444", "", PARAM("...")},
};

START_TEST(request_succeeds_with_the_expected_warning)
{
    const struct answer *answer = send_text(cases[_i].method, cases[_i].target, cases[_i].body);

    ck_assert_msg(answer->status == 200, "%u: %s", answer->status, answer->body);
    ck_assert_pstr_eq(header("X-Raftkv-Warning"), cases[_i].warning);
}
END_TEST

START_TEST(rejected_body_causes_no_warning_about_unread_fields)
{
    ck_assert_uint_eq(put(REGISTER, "{\"Port\":80}")->status, 400);
    ck_assert_pstr_eq(header("X-Raftkv-Warning"), NULL);
}
END_TEST

START_TEST(header_size_is_limited)
{
    char body[8192] = "[{\"KV\":{\"Verb\":\"get-tree\"";
    size_t size = strlen(body);

    for (int i = 0; i < 300; i++) {
        size += (size_t)snprintf(body + size, sizeof(body) - size, ",\"unknown%d\":1", i);
    }
    memcpy(body + size, "}}]", sizeof("}}]"));
    ck_assert_uint_eq(put("/v1/txn", body)->status, 200);
    const char *warning = header("X-Raftkv-Warning");
    ck_assert_uint_lt(strlen(warning), WARNINGS_SIZE_MAX);
    ck_assert_str_eq(strrchr(warning, ';'), "; more warnings are omitted");
}
END_TEST

TEST_SUITE(api_warning)
{
    tcase_add_checked_fixture(tcase, harness_open, harness_close);
    tcase_add_loop_test(tcase, request_succeeds_with_the_expected_warning, 0,
                        sizeof(cases) / sizeof(cases[0]));
    tcase_add_test(tcase, rejected_body_causes_no_warning_about_unread_fields);
    tcase_add_test(tcase, header_size_is_limited);
}
