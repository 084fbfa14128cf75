/* Keys are byte strings. In paths and transactions alike, leading slashes are dropped. Keys that cannot be
 * written as text are sent and returned in base64. */
#include <check.h>
#include <string.h>

#include "support/run.h"
#include "unit/api/api_harness.h"

#define SET_BYTES(key) "[{\"KV\":{\"Verb\":\"set\",\"KeyBytes\":\"" key "\",\"Value\":\"eA==\"}}]"

static bool body_has(const char *part)
{
    return strstr(harness.answer.body, part) != NULL;
}

START_TEST(key_that_is_not_utf_8_is_said_in_bytes)
{
    (void)put("/v1/kv/a%ff", "x");
    (void)put("/v1/kv/a%EF%BF%BD", "y");
    expect("GET", "/v1/kv/a%FF", "", 200,
           "[{\"LockIndex\":0,\"Key\":\"a\xef\xbf\xbd\",\"KeyBytes\":\"Yf8=\",\"Flags\":0,"
           "\"Value\":\"eA==\",\"CreateIndex\":2,\"ModifyIndex\":2}]");
    (void)get("/v1/kv/a?recurse");
    ck_assert(body_has("\"KeyBytes\":\"Yf8=\"") && body_has("\"KeyBytes\":\"Ye+/vQ==\""));
    (void)put("/v1/kv/\xc3\xa7", "x");
    (void)get("/v1/kv/\xc3\xa7");
    ck_assert(!body_has("KeyBytes"));
}
END_TEST

START_TEST(transaction_names_any_key_in_bytes)
{
    expect("PUT", "/v1/txn", SET_BYTES("Yf8="), 200,
           "{\"Results\":[{\"KV\":{\"LockIndex\":0,\"Key\":\"a\xef\xbf\xbd\",\"KeyBytes\":\"Yf8=\","
           "\"Flags\":0,\"Value\":null,\"CreateIndex\":2,\"ModifyIndex\":2}}],\"Errors\":null}");
    expect("GET", "/v1/kv/a%FF?raw", "", 200, "x");
    expect("PUT", "/v1/txn", "[{\"KV\":{\"Verb\":\"delete\",\"Key\":\"b\",\"KeyBytes\":\"Yf8=\"}}]",
           200, "{\"Results\":[],\"Errors\":null}");
    expect("GET", "/v1/kv/a%FF", "", 404, "");
}
END_TEST

static const char *const no_keys[][2] = {
    {SET_BYTES("!"), "KeyBytes is not base64, or too long"},
    {SET_BYTES("YQo="), "Key is too long or contains control characters"},
    {SET_BYTES(""), "Key is missing"},
    {"[{\"KV\":{\"Verb\":\"set\",\"Key\":\"/\"}}]", "Key must not consist only of slashes"},
    {"[{\"KV\":{\"Verb\":\"delete-tree\",\"Key\":\"//\"}}]",
     "Key must not consist only of slashes"},
};

START_TEST(what_is_no_key_is_refused)
{
    ck_assert_uint_eq(put("/v1/txn", no_keys[_i][0])->status, 400);
    ck_assert_msg(body_has(no_keys[_i][1]), "%s", harness.answer.body);
}
END_TEST

START_TEST(leading_slashes_belong_to_no_text)
{
    ck_assert_uint_eq(
        put("/v1/txn", "[{\"KV\":{\"Verb\":\"set\",\"Key\":\"/a/b\",\"Value\":\"eA==\"}}]")->status,
        200);
    expect("GET", "/v1/kv/a/b?raw", "", 200, "x");
    expect("GET", "/v1/kv//a/b?raw", "", 200, "x");
    expect("GET", "/v1/kv/%2Fa/b?raw", "", 200, "x");
    (void)put("/v1/txn", "[{\"KV\":{\"Verb\":\"get-tree\",\"Key\":\"//a\"}}]");
    ck_assert(body_has("\"Key\":\"a/b\""));
    expect("DELETE", "/v1/kv//a/b", "", 200, "true");
    expect("GET", "/v1/kv/?keys", "", 200, "[]");
}
END_TEST

/* Older versions could create such keys. */
START_TEST(key_that_begins_with_a_slash_is_reached_in_bytes)
{
    (void)put("/v1/txn", SET_BYTES("L2E="));
    (void)put("/v1/kv/a", "other");
    (void)get("/v1/kv/?recurse");
    ck_assert(body_has("\"Key\":\"/a\",\"KeyBytes\":\"L2E=\"") &&
              body_has("\"Key\":\"a\",\"Flags"));
    (void)put("/v1/txn", "[{\"KV\":{\"Verb\":\"delete-tree\",\"KeyBytes\":\"Lw==\"}}]");
    expect("GET", "/v1/kv/?keys", "", 200, "[\"a\"]");
}
END_TEST

START_TEST(slash_is_not_taken_for_all_keys_when_they_are_deleted)
{
    (void)put("/v1/kv/a", "x");
    expect("DELETE", "/v1/kv//?recurse", "", 400,
           "Keys cannot begin with a slash; to select all keys, use an empty prefix");
    expect("DELETE", "/v1/kv/%2F?recurse", "", 400,
           "Keys cannot begin with a slash; to select all keys, use an empty prefix");
    expect("GET", "/v1/kv/?keys", "", 200, "[\"a\"]");
    expect("DELETE", "/v1/kv/?recurse", "", 200, "true");
    expect("GET", "/v1/kv/?keys", "", 200, "[]");
}
END_TEST

TEST_SUITE(api_keys)
{
    tcase_add_checked_fixture(tcase, harness_open, harness_close);
    tcase_add_test(tcase, key_that_is_not_utf_8_is_said_in_bytes);
    tcase_add_test(tcase, transaction_names_any_key_in_bytes);
    tcase_add_loop_test(tcase, what_is_no_key_is_refused, 0, sizeof(no_keys) / sizeof(no_keys[0]));
    tcase_add_test(tcase, leading_slashes_belong_to_no_text);
    tcase_add_test(tcase, key_that_begins_with_a_slash_is_reached_in_bytes);
    tcase_add_test(tcase, slash_is_not_taken_for_all_keys_when_they_are_deleted);
}
