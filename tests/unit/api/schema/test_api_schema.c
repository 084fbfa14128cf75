/* The schema endpoints, and the validation of each kind of write. */
#include <check.h>
#include <stdio.h>
#include <string.h>

#include "support/run.h"
#include "unit/api/api_harness.h"

#define PORT_SCHEMA \
    "{\"required\": [\"port\"], \"properties\": {\"port\": {\"type\": \"integer\"}}}"
#define GOOD "{\"port\": 1}"

static void expect_part(const struct answer *answer, uint32_t status, const char *part)
{
    ck_assert_msg(answer->status == status && strstr(answer->body, part) != NULL,
                  "expected %u with %s, got %u with %s", status, part, answer->status,
                  answer->body);
}

static void setup(void)
{
    harness_open();
    expect_part(put("/v1/schema/app/", PORT_SCHEMA), 200, "\"Violations\":[]");
}

START_TEST(violation_names_the_key_the_position_and_the_rule)
{
    const raft_index index = harness.index;

    expect_part(
        put("/v1/kv/app/web", "{\n  \"port\": \"80\"\n}"), 422,
        "{\"Key\":\"app/web\",\"Line\":2,\"Column\":11,\"Path\":\"/port\",\"Rule\":\"type\"");
    ck_assert_str_eq(header("X-Raftkv-Outcome"), "not-done");
    ck_assert_uint_eq(harness.index, index);
    expect("PUT", "/v1/kv/app/web", GOOD, 200, "true");
    expect("PUT", "/v1/kv/app2/web", "anything", 200, "true");
}
END_TEST

#define TXN(verb)                                                              \
    "[{\"KV\":{\"Verb\":\"set\",\"Key\":\"other\"}},{\"KV\":{\"Verb\":\"" verb \
    "\",\"Key\":\"app/k\","                                                    \
    "\"Value\":\"e30=\",\"Session\":\"" SESSION "\"}}]"
#define SESSION "11111111-1111-4111-8111-111111111111"

static const struct {
    const char *target;
    const char *body;
} writes[] = {
    {"/v1/kv/app/k", "{}"},
    {"/v1/kv/app/k?cas=0", "{}"},
    {"/v1/kv/app/k?ttl=1m", "{}"},
    {"/v1/kv/app/k?acquire=" SESSION, "{}"},
    {"/v1/kv/app/k?release=" SESSION, "{}"},
    {"/v1/kv//app/k", "{}"},
    {"/v1/kv/draft?rename=app/k", ""},
    {"/v1/txn", TXN("set")},
    {"/v1/txn", TXN("cas")},
    {"/v1/txn", TXN("lock")},
    {"/v1/txn", TXN("unlock")},
};

START_TEST(every_kind_of_write_is_validated)
{
    expect("PUT", "/v1/kv/draft", "{}", 200, "true");
    expect_part(put(writes[_i].target, writes[_i].body), 422, "\"Key\":\"app/k\"");
    expect("GET", "/v1/kv/?keys", "", 200, "[\"draft\"]");
}
END_TEST

START_TEST(value_must_satisfy_all_schemas_of_its_key)
{
    ck_assert_uint_eq(put("/v1/schema/app/db/", "required: [host]")->status, 200);
    expect_part(put("/v1/kv/app/db/a", GOOD), 422, "\"Prefix\":\"app/db/\"");
    expect_part(put("/v1/kv/app/db/a", "{\"host\": 1}"), 422, "\"Prefix\":\"app/\"");
    expect("PUT", "/v1/kv/app/db/a", "{\"host\": 1, \"port\": 1}", 200, "true");
}
END_TEST

START_TEST(format_decides_how_values_are_parsed)
{
    expect_part(put("/v1/kv/app/a", "port: 1"), 422, "\"Rule\":\"syntax\"");
    expect_part(put("/v1/kv/app/a", "{\"port\": 1, \"port\": 2}"), 422, "\"Rule\":\"syntax\"");
    ck_assert_uint_eq(put("/v1/schema/app/?format=yaml", PORT_SCHEMA)->status, 200);
    expect("PUT", "/v1/kv/app/a", "port: 1", 200, "true");
    expect_part(put("/v1/kv/app/a", "port: 1\nport: 2"), 422, "\"Line\":2");
}
END_TEST

START_TEST(bad_schema_changes_nothing)
{
    expect_part(put("/v1/schema/app/", "{\"required\": 1}"), 422, "required");
    expect_part(put("/v1/schema/app/", "{"), 422, "\"Rule\":\"syntax\"");
    expect_part(put("/v1/schema/app/", ""), 400, "Missing schema");
    expect_part(put("/v1/schema/", "{}"), 400, "Missing prefix");
    expect_part(put("/v1/schema/app/?format=toml", "{}"), 400, "json, jsonc");
    expect_part(put("/v1/schema/app/?cas=0", "{}"), 409, "cas");
    expect_part(put("/v1/schema/app/?dry-run", "{}"), 200, "Violations");
    expect_part(get("/v1/schema/app/"), 200, "required");
}
END_TEST

START_TEST(unknown_keyword_is_reported_and_the_others_are_enforced)
{
    expect_part(put("/v1/schema/app/", "{requried: [a], type: object}"), 422, "did you mean");
    expect("PUT", "/v1/kv/app/a", "1", 200, "true");
    expect_part(put("/v1/schema/app/", "{mandatory: [a], type: object}"), 200,
                "\"Warnings\":[{\"Line\":1,\"Column\":2,\"Path\":\"/mandatory\"");
    expect("PUT", "/v1/kv/app/a", "{}", 200, "true");
    ck_assert_uint_eq(put("/v1/kv/app/a", "1")->status, 422);
}
END_TEST

/* The text has `size` bytes after minifying, and one more before. */
static const struct answer *set_schema_of_size(size_t size)
{
    static char text[1 << 20];

    memset(text, '<', size);
    *stpcpy(text, "{\"const\": 1,\"title\":\"") = '<';
    (void)stpcpy(text + size - 1, "\"}");
    return put("/v1/schema/app/", text);
}

START_TEST(size_is_limited_after_minifying)
{
    expect_part(set_schema_of_size((768 << 10) + 1), 413, "768 KiB");
    ck_assert_uint_eq(set_schema_of_size(768 << 10)->status, 200);
    expect("PUT", "/v1/kv/app/a", "1", 200, "true");
    ck_assert_uint_eq(put("/v1/kv/app/a", "2")->status, 422);
    expect_part(get("/v1/schema/app/"), 200, "ModifyIndex");
}
END_TEST

/* Each schema takes most of the budget for compiling, and about 110 KiB of memory for each large pattern. */
static void set_costly_schemas(uint32_t large_patterns_count)
{
    static const char *const targets[] = {"/v1/schema/x", "/v1/schema/xx", "/v1/schema/xxx",
                                          "/v1/schema/xxxx"};
    char text[4096];
    char *at = stpcpy(text, "allOf: [&a {pattern: '((){1000}){16}'}, &b {pattern: '(a{999}){4}'}");

    for (uint32_t i = 0; i < 600; i++) {
        at = stpcpy(at, i < large_patterns_count ? ", *b" : ", *a");
    }
    (void)stpcpy(at, "]");
    for (size_t i = 0; i < sizeof(targets) / sizeof(targets[0]); i++) {
        ck_assert_uint_eq(put(targets[i], text)->status, 200);
    }
}

START_TEST(compiling_is_limited_for_a_request_and_kept_for_its_retry)
{
    set_costly_schemas(0);
    expect_part(send_text("POST", "/v1/schema-check/xxxx", "1"), 429, "Too many large schemas");
    expect("POST", "/v1/schema-check/xxxx", "1", 200, "{\"HasSchema\":true}");
}
END_TEST

START_TEST(request_whose_schemas_exceed_the_cache_is_not_told_to_retry)
{
    set_costly_schemas(150);
    if (_i == 0) {
        expect_part(put("/v1/kv/xxxx", "1"), 422, "too large to compile together");
    } else {
        expect_part(put("/v1/txn",
                        "[{\"KV\":{\"Verb\":\"set\",\"Key\":\"xx\",\"Value\":\"MQ==\"}},"
                        "{\"KV\":{\"Verb\":\"set\",\"Key\":\"xxx\",\"Value\":\"MQ==\"}}]"),
                    413, "Transaction is too large");
        expect("PUT", "/v1/kv/xxx", "1", 200, "true");
    }
}
END_TEST

START_TEST(deleted_schema_no_longer_applies)
{
    expect_part(get("/v1/schemas"), 200, "[{\"Prefix\":\"app/\",\"Format\":\"json\"");
    expect("DELETE", "/v1/schema/app/", "", 200, "true");
    expect("GET", "/v1/schemas", "", 200, "[]");
    ck_assert_uint_eq(del("/v1/schema/app/")->status, 404);
    expect("PUT", "/v1/kv/app/a", "anything", 200, "true");
}
END_TEST

START_TEST(setting_a_schema_reports_existing_keys)
{
    expect("PUT", "/v1/kv/old/", "", 200, "true");
    expect("PUT", "/v1/kv/old/bad", "{}", 200, "true");
    expect("PUT", "/v1/kv/old/good", GOOD, 200, "true");
    expect_part(put("/v1/schema/old/", PORT_SCHEMA), 200,
                "{\"Warnings\":[],\"Violations\":[{\"Key\":\"old/bad\"");
    ck_assert_uint_eq(member_u64("Checked"), 2);
    expect("GET", "/v1/kv/old/bad?raw", "", 200, "{}");
}
END_TEST

START_TEST(pages_of_a_report_cover_each_key_once)
{
    enum { KEYS_COUNT = 3000 };
    char target[64];
    char after[32] = "";
    uint64_t checked_count = 0;
    uint32_t pages_count = 0;

    for (uint32_t i = 0; i < KEYS_COUNT; i++) {
        (void)snprintf(target, sizeof(target), "/v1/kv/old/%%20%u", i);
        expect("PUT", target, "{}", 200, "true");
    }
    ck_assert_uint_eq(put("/v1/schema/old/", PORT_SCHEMA)->status, 200);
    for (const char *next = ""; next != NULL; pages_count++) {
        (void)snprintf(target, sizeof(target), "/v1/schema-check/?start-after=%s", after);
        next = strstr(get(target)->body, "ContinueAfter");
        checked_count += member_u64("Checked");
        ck_assert(next == NULL || sscanf(next, "ContinueAfter\":\"%31[^\"]", after) == 1);
    }
    ck_assert_uint_eq(checked_count, KEYS_COUNT);
    ck_assert_uint_gt(pages_count, 1);
}
END_TEST

START_TEST(value_is_checked_without_being_written)
{
    expect("POST", "/v1/schema-check/app/a", GOOD, 200, "{\"HasSchema\":true}");
    expect("POST", "/v1/schema-check/ap/a", "x", 200, "{\"HasSchema\":false}");
    expect_part(send_text("POST", "/v1/schema-check/app/a", "{}"), 422, "\"Rule\":\"required\"");
    ck_assert_uint_eq(get("/v1/kv/app/a")->status, 404);
}
END_TEST

START_TEST(retry_gets_its_result_although_the_schema_changed)
{
    static const struct http_field key = {.name = "Idempotency-Key", .value = "once"};

    harness.headers = &key;
    harness.headers_count = 1;
    expect("PUT", "/v1/kv/app/a", GOOD, 200, "true");
    harness.headers_count = 0;
    ck_assert_uint_eq(put("/v1/schema/app/", "false")->status, 200);
    ck_assert_uint_eq(put("/v1/kv/app/a", GOOD)->status, 422);
    harness.headers_count = 1;
    expect("PUT", "/v1/kv/app/a", GOOD, 200, "true");
}
END_TEST

/* Each value is a string of 3,000 letters, for which the pattern takes more than half of a value's budget. */
static const struct answer *costly_txn(uint32_t count)
{
    static char body[32 << 10];
    char *at = body;

    for (uint32_t i = 0; i < count; i++) {
        at = stpcpy(at, i == 0 ? "[" : ",");
        at = stpcpy(at, "{\"KV\":{\"Verb\":\"set\",\"Key\":\"costly\",\"Value\":\"");
        for (uint32_t k = 0; k < 1000; k++) {
            at = stpcpy(at, "YWFh");
        }
        at = stpcpy(at, "\"}}");
    }
    (void)stpcpy(at, "]");
    return put("/v1/txn", body);
}

START_TEST(valid_value_is_not_blamed_for_the_work_on_its_transaction)
{
    ck_assert_uint_eq(put("/v1/schema/costly?format=yaml", "pattern: (a?){700}$")->status, 200);
    ck_assert_uint_eq(costly_txn(2)->status, 200);
    expect_part(costly_txn(4), 413, "Transaction is too large to validate");
}
END_TEST

TEST_SUITE(api_schema)
{
    tcase_add_checked_fixture(tcase, setup, harness_close);
    tcase_add_test(tcase, violation_names_the_key_the_position_and_the_rule);
    tcase_add_loop_test(tcase, every_kind_of_write_is_validated, 0,
                        sizeof(writes) / sizeof(writes[0]));
    tcase_add_test(tcase, value_must_satisfy_all_schemas_of_its_key);
    tcase_add_test(tcase, format_decides_how_values_are_parsed);
    tcase_add_test(tcase, bad_schema_changes_nothing);
    tcase_add_test(tcase, unknown_keyword_is_reported_and_the_others_are_enforced);
    tcase_add_test(tcase, size_is_limited_after_minifying);
    tcase_add_test(tcase, compiling_is_limited_for_a_request_and_kept_for_its_retry);
    tcase_add_loop_test(tcase, request_whose_schemas_exceed_the_cache_is_not_told_to_retry, 0, 2);
    tcase_add_test(tcase, deleted_schema_no_longer_applies);
    tcase_add_test(tcase, setting_a_schema_reports_existing_keys);
    tcase_add_test(tcase, pages_of_a_report_cover_each_key_once);
    tcase_add_test(tcase, value_is_checked_without_being_written);
    tcase_add_test(tcase, valid_value_is_not_blamed_for_the_work_on_its_transaction);
    tcase_add_test(tcase, retry_gets_its_result_although_the_schema_changed);
}
