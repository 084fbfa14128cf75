/* A duration without a unit says so, after the text that Consul clients compare. */
#include <string.h>

#include "support/run.h"
#include "unit/api/api_harness.h"

#define REGISTER "/v1/agent/service/register"
#define HINT(number) \
    "; " number " has no unit: write \"" number "s\" for seconds, or use ms, m or h"

static const struct {
    const char *method;
    const char *target;
    const char *body;
    const char *begin;
    const char *hint; /* NULL: there is none */
} refusals[] = {
    {"GET", "/v1/kv/k?index=1&wait=10", "", "Invalid wait time", HINT("10")},
    {"GET", "/v1/kv/k?max_stale=1.5", "", "Invalid max_stale value \"1.5\"", HINT("1.5")},
    {"PUT", "/v1/kv/k?ttl=30", "v", "Invalid ttl \"30\"", HINT("30")},
    {"PUT", "/v1/agent/maintenance?enable=true&for=5", "", "Invalid for \"5\"", HINT("5")},
    {"PUT", "/v1/session/create", "{\"TTL\":\"30\"}",
     "Session TTL '30' invalid: time:", HINT("30")},
    {"PUT", "/v1/session/create", "{\"ttl\":30}", "Request decode failed", HINT("30")},
    {"PUT", "/v1/session/create", "{\"LockDelay\":\"5\"}", "Request decode failed", HINT("5")},
    {"PUT", REGISTER,
     "{\"Name\":\"a\",\"Meta\":{\"ttl\":\"7\"},\"Checks\":[{\"TTL\":\"1s\"},{\"TTL\":\"9\"}]}",
     "Request decode failed: TTL", HINT("9")},
    {"PUT", "/v1/agent/check/register", "{\"Name\":\"a\",\"TCP\":\"h:1\",\"Interval\":\"10\"}",
     "Request decode failed: Interval", HINT("10")},
    {"PUT", "/v1/txn",
     "[{\"Check\":{\"Verb\":\"set\",\"Check\":{\"Node\":\"n\",\"CheckID\":\"c\",\"Definition\":{"
     "\"Timeout\":\"3\"}}}}]",
     "", HINT("3")},
    {"PUT", "/v1/history/config", "{\"MaxAge\":\"3600\"}", "Request decode failed: MaxAge",
     HINT("3600")},
    {"POST", "/v1/query",
     "{\"Name\":\"q\",\"Service\":{\"Service\":\"s\"},\"DNS\":{\"TTL\":\"10\"}}", "", HINT("10")},
    {"PUT", "/v1/apps/definition/a",
     "{\"Layers\":[{\"Name\":\"a.yaml\"}],\"Policy\":{\"Steps\":[\"1\"],\"Bake\":\"60\"}}",
     "Request decode failed: Bake", HINT("60")},
    {"GET", "/v1/kv/k?wait=soon", "", "Invalid wait time", NULL},
    {"GET", "/v1/kv/?keys&limit=99999", "", "Invalid limit", NULL},
    {"PUT", "/v1/kv/k?ttl=0", "v", "Invalid ttl", NULL},
    {"PUT", "/v1/session/create", "{\"Behavior\":\"x\",\"LockDelay\":5}", "Invalid Behavior", NULL},
    {"PUT", "/v1/agent/check/register", "{\"Name\":\"a\",\"TTL\":5000000000,\"Interval\":\"1s\"}",
     "", NULL},
};

START_TEST(refusal_names_a_missing_unit)
{
    const struct answer *answer =
        send_text(refusals[_i].method, refusals[_i].target, refusals[_i].body);

    ck_assert_uint_ge(answer->status, 400);
    ck_assert_msg(strstr(answer->body, refusals[_i].begin) == answer->body, "%s", answer->body);
    if (refusals[_i].hint == NULL) {
        ck_assert_ptr_null(strstr(answer->body, "no unit"));
    } else {
        ck_assert_msg(strstr(answer->body, refusals[_i].hint) != NULL, "%s", answer->body);
    }
}
END_TEST

START_TEST(number_of_less_than_a_millisecond_is_refused)
{
    expect("PUT", REGISTER, "{\"Name\":\"a\",\"Check\":{\"ttl\":30}}", 400,
           "The field \"Check.ttl\" has no unit, so it means nanoseconds: use a string such as "
           "\"30s\"");
    expect("PUT", REGISTER, "{\"Name\":\"a\",\"Check\":{\"TTL\":30000000000,\"Timeout\":0}}", 200,
           "");
    ck_assert_pstr_eq(header("X-Raftkv-Warning"), NULL);
}
END_TEST

TEST_SUITE(api_durations)
{
    tcase_add_checked_fixture(tcase, harness_open, harness_close);
    tcase_add_loop_test(tcase, refusal_names_a_missing_unit, 0,
                        sizeof(refusals) / sizeof(refusals[0]));
    tcase_add_test(tcase, number_of_less_than_a_millisecond_is_refused);
}
