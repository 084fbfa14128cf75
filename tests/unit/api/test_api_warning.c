/* Warnings about unknown parameters and body fields. */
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
    {"PUT", REGISTER, "{\"Name\":\"a\",\"Chek\":{\"TTL\":\"5s\"}}", FIELD("Chek")},
    {"PUT", REGISTER, "{\"Name\":\"a\",\"Check\":{\"TTL\":\"5s\",\"Intervall\":\"1s\"}}",
     FIELD("Check.Intervall")},
    {"PUT", REGISTER,
     "{\"Name\":\"a\",\"Checks\":[{\"TTL\":\"5s\"},{\"TTL\":\"5s\",\"x\":1}],\"y\":[2]}",
     FIELD("Checks[1].x") "; " FIELD("y")},
    {"PUT", "/v1/txn", "[{\"KV\":{\"Verb\":\"set\",\"Key\":\"k\",\"vaule\":\"dg==\"}}]",
     "operation 0 has no Value field, so it sets its key to an empty value; " FIELD(
         "[0].KV.vaule")},
    {"PUT", "/v1/txn", "[{\"KV\":{\"Verb\":\"get-tree\",\"Kye\":\"k\"}}]", FIELD("[0].KV.Kye")},
    {"PUT", "/v1/session/create", "{\"TLL\":\"10s\"}", FIELD("TLL")},
    /* A session has a lock delay and a check by default, so these zero values were meant to have an effect. */
    {"PUT", "/v1/session/create", "{\"LockDelya\":\"0s\",\"Chekcs\":[],\"Delay\":0}",
     FIELD("LockDelya") "; " FIELD("Chekcs") "; " FIELD("Delay")},
    {"PUT", "/v1/session/create", "{\"ID\":\"\",\"Namespace\":null,\"CreateIndex\":0}", NULL},
    {"PUT", "/v1/session/create", "{\"Checks\":[],\"NodeChecks\":[]}", NULL},
    /* A repeated field, and a value that should have been an object. */
    {"PUT", REGISTER, "{\"Name\":\"a\",\"Port\":1,\"port\":2}", FIELD("Port")},
    {"PUT", REGISTER, "{\"Name\":\"a\",\"Weights\":5}", FIELD("Weights")},
    /* The keys of a map are not fields. */
    {"PUT", REGISTER, "{\"name\":\"a\",\"Meta\":{\"any\":\"x\"}}", NULL},
    /* Zero values and read-only fields. */
    {"PUT", REGISTER,
     "{\"Name\":\"a\",\"a\":null,\"b\":false,\"c\":0,\"d\":\"\",\"e\":\"0s\",\"f\":[],"
     "\"g\":{\"h\":{},\"i\":\"\"},\"CreateIndex\":7,\"Namespace\":\"default\"}",
     NULL},
    {"PUT", REGISTER, "{\"Name\":\"a\",\"Namespace\":\"team\"}", FIELD("Namespace")},
    {"PUT", REGISTER, "{\"Name\":\"a\",\"Datacenter\":\"dc2\"}", FIELD("Datacenter")},
    {"PUT", "/v1/catalog/register",
     "{\"Node\":\"n\",\"Address\":\"h\",\"Check\":{\"Name\":\"c\",\"ServiceName\":\"s\",\"Type\":"
     "\"ttl\",\"CreateIndex\":7}}",
     NULL},
    /* Parameters. */
    {"PUT", "/v1/kv/k?flgas=0", "v", PARAM("flgas")},
    {"GET", "/v1/kv/?keys&recures&recures", "", PARAM("recures")},
    {"GET", "/v1/status/leader?stale&wait=1s&index=0&ns=default&token=t&pretty", "", NULL},
    /* Names are escaped, and cut where a secret may begin. */
    {"PUT", "/v1/kv/k?a%0D%0A%1B%22%3B%C3", "v", PARAM("a\\x0d\\x0a\\x1b\\x22\\x3b\\xc3")},
    {"PUT", "/v1/kv/k?token%3Dsecret", "v", PARAM("token...")},
    {"PUT", "/v1/kv/k?5f0c21aa-1111-2222-3333-444444444444", "v", PARAM("...")},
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
    char body[8192] = "{\"Name\":\"a\"";
    size_t size = strlen(body);

    for (int i = 0; i < 300; i++) {
        size += (size_t)snprintf(body + size, sizeof(body) - size, ",\"unknown%d\":1", i);
    }
    body[size] = '}';
    ck_assert_uint_eq(put(REGISTER, body)->status, 200);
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
