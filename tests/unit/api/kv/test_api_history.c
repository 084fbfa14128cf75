/* Key history over HTTP: attribution, ?history, ?at=, purging and the settings. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/timestamp.h"
#include "base/clock.h"
#include "base/heap.h"
#include "statemachine/command.h"
#include "statemachine/levels.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/api/api_harness.h"

#define COUNT(array) ((int)(sizeof(array) / sizeof((array)[0])))

static void enabled_open(void)
{
    harness_open();
    expect("PUT", "/v1/history/config", "{\"Enabled\":true}", 200, "true");
}

static void header_set(const char *name, const char *value)
{
    static struct http_field fields[4];

    ck_assert_uint_lt(harness.headers_count, COUNT(fields));
    fields[harness.headers_count++] = (struct http_field){.name = name, .value = value};
    harness.headers = fields;
}

/* Returns the index of the write. */
static uint64_t written(const char *target, const char *value)
{
    expect("PUT", target, value, 200, "true");
    return harness.index;
}

/* Below feature level 9, a wrong clock leaves the history frozen in the future. */
START_TEST(time_is_refused_while_the_history_is_dated_in_the_future)
{
    const struct sm_command trim = {
        .type = SM_COMMAND_VERSIONS_TRIM,
        .versions_trim = {.wall_ms = rk_wall_ms() + 86400000, .size_cap = SM_VERSIONS_SIZE_MAX}};
    char time[TIMESTAMP_SIZE];
    char target[96];

    harness_set_level(SM_TIMELINE_LEVEL - 1); /* the next write would correct the clock */
    ck_assert(sm_do(harness.sm, ++harness.index, &trim).accepted);
    (void)snprintf(target, sizeof(target), "/v1/kv/k?raw&at=%" PRIu64, written("/v1/kv/k", "good"));
    expect("GET", target, "", 200, "good");
    timestamp_format(rk_wall_ms(), time);
    (void)snprintf(target, sizeof(target), "/v1/kv/k?at=%s", time);
    expect_containing("GET", target, "", 400, "the time does not identify one index");
}
END_TEST

/* -- attribution -- */

START_TEST(version_has_its_author_message_and_time)
{
    char earliest[TIMESTAMP_SIZE];
    char latest[TIMESTAMP_SIZE];

    timestamp_format(rk_wall_ms(), earliest);
    header_set("X-Raftkv-Message", "50%25 more+caf%C3%A9%0A");
    put("/v1/kv/k?flags=7", "v");
    timestamp_format(rk_wall_ms(), latest);

    expect_containing(
        "GET", "/v1/kv/k?history", "", 200,
        "\"Cause\":\"put\",\"Deleted\":false,\"Value\":\"dg==\",\"Flags\":7,\"Author\":"
        "{\"AccessorID\":\"\",\"Description\":\"\",\"Address\":\"::1\"},"
        "\"Message\":\"50% more+caf\xc3\xa9\\u000a\"}]");
    const char *time = strstr(harness.answer.body, "\"Time\":\"") + strlen("\"Time\":\"");
    ck_assert_int_ge(strncmp(time, earliest, strlen(earliest)), 0);
    ck_assert_int_le(strncmp(time, latest, strlen(latest)), 0);
}
END_TEST

static const struct {
    const char *method;
    const char *target;
    const char *body;
    const char *cause;
} writes[] = {
    {"PUT", "/v1/kv/k", "new", "put"},
    {"DELETE", "/v1/kv/k", "", "delete"},
    {"DELETE", "/v1/kv/?recurse", "", "delete"},
    {"PUT", "/v1/kv/k?rename=j", "", "rename"},
    {"PUT", "/v1/txn", "[{\"KV\":{\"Verb\":\"delete\",\"Key\":\"k\"}}]", "transaction"},
    {"PUT", "/v1/history/revert/k?to=2", "", "revert"},
};

START_TEST(every_kind_of_write_is_attributed)
{
    put("/v1/kv/k", "v");
    header_set("X-Raftkv-Message", "why");
    ck_assert_uint_eq(send_text(writes[_i].method, writes[_i].target, writes[_i].body)->status,
                      200);

    expect_containing("GET", "/v1/kv/k?history&limit=1", "", 200, "\"::1\"},\"Message\":\"why\"");
    ck_assert_ptr_nonnull(strstr(harness.answer.body, writes[_i].cause));
}
END_TEST

/* A member of release 0.4.0 would take the mark for a corrupt entry. */
START_TEST(transaction_outside_a_sync_is_marked)
{
    static const char *const declarations[] = {NULL, "true", "false"};

    for (int i = 0; i < COUNT(declarations); i++) {
        char body[96];
        harness.headers_count = 0;
        if (declarations[i] != NULL) {
            header_set("X-Raftkv-Sync", declarations[i]);
        }
        (void)snprintf(body, sizeof(body),
                       "[{\"KV\":{\"Verb\":\"set\",\"Key\":\"k\",\"Flags\":%d}}]", i);
        expect_containing("PUT", "/v1/txn", body, 200, "Results");
        expect_containing("GET", "/v1/kv/k?history&limit=1", "", 200, "transaction");
        ck_assert_int_eq(strstr(harness.answer.body, "\"OutsideSync\":true") != NULL, i != 1);
    }
}
END_TEST

START_TEST(only_a_trusted_proxy_names_the_client)
{
    header_set("X-Forwarded-For", "10.0.200.7");
    put("/v1/kv/direct", "v");
    ck_assert(rk_networks_parse("::1", &harness.options.trusted_proxies));
    put("/v1/kv/proxied", "v");

    expect_containing("GET", "/v1/kv/direct?history", "", 200, "\"Address\":\"::1\"");
    expect_containing("GET", "/v1/kv/proxied?history", "", 200, "\"Address\":\"10.0.200.7\"");
}
END_TEST

START_TEST(malformed_message_rejects_the_write)
{
    static char long_message[SM_AUTHOR_MESSAGE_SIZE_MAX + 2];
    const char *const messages[] = {"100%", "%FF", "a%00b", long_message};
    const char *const reasons[] = {"%25", "UTF-8", "NUL", "longer than 1024"};

    memset(long_message, 'x', sizeof(long_message) - 1);
    header_set("X-Raftkv-Message", messages[_i]);
    expect_containing("PUT", "/v1/kv/k", "v", 400, reasons[_i]);
    expect("GET", "/v1/kv/k", "", 404, "");
}
END_TEST

START_TEST(retry_from_another_address_is_applied_once)
{
    header_set("Idempotency-Key", "one");
    const uint64_t first = written("/v1/kv/k?cas=0", "v");
    harness.peer[15] = 2;
    header_set("X-Raftkv-Message", "again");

    expect("PUT", "/v1/kv/k?cas=0", "v", 200, "true");
    ck_assert_uint_eq(header_u64("X-Consul-Index"), first);
}
END_TEST

/* Two operations whose encoding has exactly SM_TXN_SIZE_MAX bytes. */
static char *largest_txn_new(void)
{
    const struct sm_kv_op op = {.verb = SM_KV_SET, .key = {.size = 1}, .value = {.size = 1}};
    const size_t values_size = SM_TXN_SIZE_MAX - 2 * (sm_kv_op_size(&op) - 1);
    const size_t value_size = values_size / 2 / 3 * 3;
    const int key_size = (int)(values_size - 2 * value_size) + 1;
    const int digits = (int)(value_size / 3 * 4);
    char *body = rk_heap_alloc(2 * RK_COMMAND_SIZE_MAX);

    snprintf(body, 2 * RK_COMMAND_SIZE_MAX,
             "[{\"KV\":{\"Verb\":\"set\",\"Key\":\"k\",\"Value\":\"%0*d\"}},"
             "{\"KV\":{\"Verb\":\"set\",\"Key\":\"%0*d\",\"Value\":\"%0*d\"}}]",
             digits, 0, key_size, 0, digits, 0);
    return body;
}

START_TEST(largest_transaction_still_fits_but_not_with_a_message)
{
    char token[SM_TOKEN_SIZE_MAX + 1] = "";
    char *body = largest_txn_new();

    memset(token, 't', SM_TOKEN_SIZE_MAX);
    header_set("Idempotency-Key", token);
    ck_assert_uint_eq(put("/v1/txn", body)->status, 200);
    expect_containing("GET", "/v1/kv/k?history", "", 200, "\"Cause\":\"transaction\"");

    header_set("X-Raftkv-Message", "m");
    expect_containing("PUT", "/v1/txn", body, 413, "(1048321 > 1048320 bytes)");
    rk_heap_free(body);
}
END_TEST

/* -- ?history -- */

/* Appends the Index of each version in the last response. */
static void indexes_append(char *text, size_t size)
{
    for (const char *at = harness.answer.body; (at = strstr(at, "\"Index\":")) != NULL;) {
        at += strlen("\"Index\":");
        snprintf(text + strlen(text), size - strlen(text), "%.*s ", (int)strcspn(at, ","), at);
    }
}

static void expect_indexes(const char *target, const char *expected)
{
    char indexes[128] = "";

    ck_assert_uint_eq(get(target)->status, 200);
    indexes_append(indexes, sizeof(indexes));
    ck_assert_str_eq(indexes, expected);
}

START_TEST(history_lists_versions_newest_first)
{
    put("/v1/kv/app/a", "1");
    put("/v1/kv/app/ab", "1");
    put("/v1/kv/apple", "1");
    del("/v1/kv/app/a");

    expect_indexes("/v1/kv/app/a?history", "6 3 ");
    ck_assert_ptr_nonnull(strstr(harness.answer.body, "\"Deleted\":true,\"Value\":null"));
    expect_indexes("/v1/kv/app/?history&recurse", "6 4 3 ");
    expect_indexes("/v1/kv/?history&recurse&since=4", "6 5 ");
    ck_assert_ptr_null(header("X-Raftkv-Warning"));
    expect_indexes("/v1/kv/app/a?history&since=2001-01-01T00:00:00Z", "6 3 ");
    expect("GET", "/v1/kv/app/a?history&since=2999-01-01T00:00:00Z", "", 200, "[]");
    expect("GET", "/v1/kv/none?history", "", 404, "");
}
END_TEST

START_TEST(pages_continue_inside_a_log_entry_and_ignore_new_writes)
{
    char target[128] = "/v1/kv/?history&recurse&limit=2";
    char indexes[128] = "";

    put("/v1/kv/%FF%FE%FD", "1");
    put("/v1/kv/a%3F", "1");
    put("/v1/kv/b", "1");
    del("/v1/kv/?recurse");
    for (int page = 0; page < 3; page++) {
        ck_assert_uint_eq(get(target)->status, 200);
        indexes_append(indexes, sizeof(indexes));
        const char *cursor = header("X-Raftkv-Continue-After");
        ck_assert((cursor == NULL) == (page == 2));
        if (cursor != NULL) {
            ck_assert_ptr_null(strpbrk(cursor, "+/=%"));
            snprintf(target, sizeof(target), "/v1/kv/?history&recurse&limit=2&start-after=%s",
                     cursor);
        }
        put("/v1/kv/later", target);
    }
    ck_assert_str_eq(indexes, "6 6 6 5 4 3 ");
}
END_TEST

START_TEST(large_history_is_streamed)
{
    static char value[40000];

    for (int i = 0; i < 4; i++) {
        memset(value, 'a' + i, sizeof(value) - 1);
        put("/v1/kv/k", value);
    }
    expect_indexes("/v1/kv/k?history", "6 5 4 3 ");
    ck_assert(harness.answer.streamed);
}
END_TEST

START_TEST(history_blocks_on_its_key_or_prefix)
{
    const uint64_t index = written("/v1/kv/app/a", "1");

    put("/v1/kv/other", "1");
    ck_assert_int_eq(get("/v1/kv/app/a?history&index=3")->topic_kind, SM_TOPIC_KEY);
    ck_assert_uint_eq(header_u64("X-Consul-Index"), index);
    ck_assert_int_eq(get("/v1/kv/app/?history&recurse&index=3")->topic_kind, SM_TOPIC_PREFIX);
    ck_assert_uint_eq(header_u64("X-Consul-Index"), index);
}
END_TEST

/* -- ?at= -- */

static const char *const reads[] = {
    "/v1/kv/app/a?",
    "/v1/kv/app/a?raw",
    "/v1/kv/app/new?",
    "/v1/kv/app/?recurse",
    "/v1/kv/app/?keys&separator=/",
    "/v1/kv/app/?recurse&limit=2",
    "/v1/kv/app/?keys&limit=1&start-after=app/a",
    "/v1/kv/app/?keys&separator=/&start-after=app/dir/x",
    "/v1/kv/app/new?recurse",
};

static void response_describe(const char *target, char *text, size_t size)
{
    const struct answer *answer = get(target);
    const char *more = header("X-Raftkv-Continue-After");

    snprintf(text, size, "%u %s %s", answer->status, more != NULL ? more : "", answer->body);
}

START_TEST(read_at_an_index_equals_the_read_at_that_time)
{
    char target[128];
    char then[1024];
    char now[1024];

    put("/v1/kv/app/a?flags=3", "1");
    put("/v1/kv/app/dir/x", "2");
    put("/v1/kv/app/dir/y", "3");
    const uint64_t index = written("/v1/kv/app/z", "4");
    response_describe(reads[_i], then, sizeof(then));
    put("/v1/kv/app/a", "changed");
    put("/v1/kv/app/new", "5");
    put("/v1/kv/app/b", "6");
    del("/v1/kv/app/dir/?recurse");

    snprintf(target, sizeof(target), "%s&at=%" PRIu64, reads[_i], index);
    response_describe(target, now, sizeof(now));
    ck_assert_str_eq(now, then);
    ck_assert_uint_eq(header_u64("X-Raftkv-At"), index);
}
END_TEST

static void many_keys_put(const char *prefix)
{
    char target[64];

    for (int i = 0; i < 7000; i++) {
        snprintf(target, sizeof(target), "/v1/kv/%s%d", prefix, i);
        put(target, "");
    }
}

/* A slice without elements is sent as a space. */
static void expect_sliced(const char *target, const char *expected, const char *continuation)
{
    char *end = get(target)->body;

    for (const char *at = end; *at != '\0'; at++) {
        *end = *at;
        end += *at != ' ';
    }
    *end = '\0';
    ck_assert_str_eq(harness.answer.body, expected);
    ck_assert_pstr_eq(header("X-Raftkv-Continue-After"), continuation);
    ck_assert_uint_ge(harness.answer.pauses + harness.answer.slices, 3);
}

START_TEST(keys_created_later_are_skipped_in_slices)
{
    put("/v1/kv/b/1", "");
    put("/v1/kv/b/2", "");
    ck_assert_uint_eq(written("/v1/kv/d", ""), 5);
    many_keys_put("a/");
    many_keys_put("c/");
    many_keys_put("e/");

    expect_sliced("/v1/kv/a/?keys&at=5", "", NULL);
    ck_assert_uint_eq(harness.answer.status, 404);
    expect_sliced("/v1/kv/?keys&at=5", "[\"b/1\",\"b/2\",\"d\"]", NULL);
    ck_assert_uint_ge(harness.answer.slices, 9);
    expect_sliced("/v1/kv/?keys&at=5&limit=2", "[\"b/1\",\"b/2\"]", "b%2F2");
    expect_sliced("/v1/kv/?keys&at=5&limit=1&separator=/", "[\"b/\"]", "b%2F");
    expect_sliced("/v1/kv/?keys&at=5&limit=2&start-after=b/1", "[\"b/2\",\"d\"]", NULL);
    ck_assert_uint_ge(harness.answer.pauses, 6); /* for c/ and e/; a/ precedes the cursor */

    del("/v1/kv/a/?recurse");
    expect_sliced("/v1/history/revert/a/?recurse&to=5", "{\"To\":5,\"Index\":21006,\"Changes\":[]}",
                  NULL);
}
END_TEST

START_TEST(time_of_a_version_reads_that_version)
{
    char target[128];

    const uint64_t index = written("/v1/kv/k", "old");
    const char *time = strstr(get("/v1/kv/k?history")->body, "\"Time\":\"") + strlen("\"Time\":\"");
    snprintf(target, sizeof(target), "/v1/kv/k?raw&at=%.23s+00:00", time);
    for (const uint64_t began_ms = rk_wall_ms(); rk_wall_ms() <= began_ms;) {
    }
    put("/v1/kv/k", "new");

    expect("GET", target, "", 200, "old");
    ck_assert_uint_eq(header_u64("X-Raftkv-At"), index);
}
END_TEST

START_TEST(missing_version_fails_the_whole_prefix_with_the_oldest_point)
{
    char target[64];

    put("/v1/history/config", "{\"MaxVersions\":2}");
    put("/v1/kv/app/quiet", "1");
    for (char value[] = "a"; *value < 'g'; (*value)++) {
        put("/v1/kv/app/busy", value);
    }
    expect("GET", "/v1/kv/app/quiet?raw&at=5", "", 200, "1");
    expect_containing("GET", "/v1/kv/app/?recurse&at=5", "", 410,
                      "oldest available point is index");
    ck_assert_ptr_null(strstr(harness.answer.body, "busy"));
    ck_assert_ptr_nonnull(header("X-Raftkv-Oldest-Time"));

    const uint64_t oldest = header_u64("X-Raftkv-Oldest-Index");
    snprintf(target, sizeof(target), "/v1/kv/app/?recurse&at=%" PRIu64, oldest);
    ck_assert_uint_eq(get(target)->status, 200);
    snprintf(target, sizeof(target), "/v1/kv/app/?recurse&at=%" PRIu64, oldest - 1);
    ck_assert_uint_eq(get(target)->status, 410);
}
END_TEST

static const struct {
    const char *target;
    const char *reason;
} bad_reads[] = {
    {"/v1/kv/k?at=", "must be an index or an RFC 3339 time"},
    {"/v1/kv/k?at=-1", "Invalid at \"-1\""},
    {"/v1/kv/k?at=2030-01-01", "must be an index or an RFC 3339 time"},
    {"/v1/kv/k?at=99", "the latest index is 2"},
    {"/v1/kv/k?at=2999-01-01T00:00:00Z", "the time is in the future"},
    {"/v1/kv/k?at=2&index=2", "cannot be combined with ?index"},
    {"/v1/kv/k?history&at=2", "cannot be combined"},
    {"/v1/kv/k?history&keys", "cannot be combined"},
    {"/v1/kv/k?history&raw", "cannot be combined"},
    {"/v1/kv/k?history&limit=0", "Invalid limit"},
    {"/v1/kv/k?history&since=1h", "Invalid since \"1h\""},
    {"/v1/kv/k?history&start-after=k", "Invalid start-after"},
    {"/v1/kv/k?history&start-after=AAAAAAAAAAAA", "Invalid start-after"},
    {"/v1/kv/?history", "Missing key name"},
};

START_TEST(bad_read_is_rejected_with_the_cause)
{
    expect_containing("GET", bad_reads[_i].target, "", 400, bad_reads[_i].reason);
}
END_TEST

/* -- purging and settings -- */

START_TEST(forget_removes_old_values_of_its_scope_only)
{
    put("/v1/kv/app/a", "secret");
    put("/v1/kv/app/ab", "secret");
    del("/v1/kv/app/?recurse");

    expect_containing("DELETE", "/v1/history/kv/", "", 400, "Missing key name");
    expect_containing("DELETE", "/v1/history/kv//?recurse", "", 400, "cannot begin with a slash");
    expect("DELETE", "/v1/history/kv/app/a", "", 200, "true");
    expect("GET", "/v1/kv/app/a?history", "", 404, "");
    ck_assert_uint_eq(get("/v1/kv/app/a?at=4")->status, 410);
    expect("GET", "/v1/kv/app/ab?raw&at=4", "", 200, "secret");
    expect("DELETE", "/v1/history/kv/app/?recurse", "", 200, "true");
    expect("GET", "/v1/kv/app/ab?history", "", 404, "");
}
END_TEST

START_TEST(settings_change_one_by_one_and_can_be_sent_back)
{
    char settings[512];

    put("/v1/history/config",
        "{\"MaxSize\":65536,\"MaxAge\":\"90m\",\"Exclude\":[\"/tmp/\",\"b\"]}");
    put("/v1/history/config", "{\"MaxVersions\":5,\"IncludeTTL\":true}");
    expect_containing(
        "GET", "/v1/history/config", "", 200,
        "{\"Enabled\":true,\"MaxSize\":65536,\"MaxVersions\":5,\"MaxAge\":\"1h30m0s\","
        "\"Exclude\":[\"tmp/\",\"b\"],\"IncludeLocks\":false,\"IncludeTTL\":true,\"Size\":");
    snprintf(settings, sizeof(settings), "%s", harness.answer.body);
    expect("PUT", "/v1/history/config", settings, 200, "true");
    ck_assert_ptr_null(header("X-Raftkv-Warning"));

    put("/v1/kv/tmp/k", "1");
    put("/v1/kv/tmp/k", "2");
    expect_containing("GET", "/v1/kv/tmp/k?at=6", "", 410, "excluded prefix");
}
END_TEST

static const struct {
    const char *body;
    const char *reason;
} bad_settings[] = {
    {"{", "Request decode failed"},
    {"[]", "must be an object with Enabled"},
    {"{\"Enable\":true}", "must be an object with Enabled"},
    {"{\"Enabled\":\"true\"}", "Enabled must be true or false"},
    {"{\"MaxSize\":0}", "MaxSize must be"},
    {"{\"MaxSize\":\"32MiB\"}", "MaxSize must be"},
    {"{\"MaxSize\":268435457}", "MaxSize must be"},
    {"{\"MaxVersions\":1}", "MaxVersions must be"},
    {"{\"MaxAge\":\"30d\"}", "MaxAge must be"},
    {"{\"MaxAge\":\"1ns\"}", "MaxAge must be"},
    {"{\"MaxAge\":\"-1ns\"}", "MaxAge must be"},
    {"{\"Exclude\":\"a/\"}", "Exclude must be"},
    {"{\"Exclude\":[\"/\"]}", "Exclude must be"},
    {"{\"Exclude\":[\"a\\u0000\"]}", "Exclude must be"},
    {"{\"Exclude\":[1]}", "Exclude must be"},
};

START_TEST(bad_setting_is_rejected_with_its_name)
{
    expect_containing("PUT", "/v1/history/config", bad_settings[_i].body, 400,
                      bad_settings[_i].reason);
}
END_TEST

/* Any of these commands would raise the feature level and so prevent a downgrade. */
START_TEST(nothing_is_proposed_until_history_is_enabled)
{
    harness_close();
    harness_open();
    const uint64_t index = written("/v1/kv/k", "old");

    expect_containing("GET", "/v1/kv/k?history", "", 409, "raftkv history enable");
    expect_containing("GET", "/v1/kv/k?at=2", "", 409, "raftkv history enable");
    expect_containing("PUT", "/v1/history/revert/k?to=2", "", 409, "raftkv history enable");
    expect_containing("DELETE", "/v1/history/kv/k", "", 409, "raftkv history enable");
    expect_containing("PUT", "/v1/history/config", "{\"MaxVersions\":5}", 409,
                      "raftkv history enable");
    expect("PUT", "/v1/history/config", "{\"Enabled\":false}", 200, "true");
    ck_assert_uint_eq(harness.index, index);

    header_set("X-Raftkv-Message", "lost");
    put("/v1/kv/j", "v");
    ck_assert_ptr_nonnull(strstr(header("X-Raftkv-Warning"), "message is not recorded"));
    put("/v1/history/config", "{\"Enabled\":true}");
    expect("GET", "/v1/kv/k?history", "", 200,
           "[{\"Key\":\"k\",\"Index\":2,\"Time\":null,\"Cause\":\"unknown\",\"Deleted\":false,"
           "\"Value\":\"b2xk\",\"Flags\":0,\"Author\":null,\"Message\":\"\"}]");
}
END_TEST

TEST_SUITE(api_history)
{
    tcase_add_checked_fixture(tcase, enabled_open, harness_close);
    tcase_add_test(tcase, time_is_refused_while_the_history_is_dated_in_the_future);
    tcase_add_test(tcase, version_has_its_author_message_and_time);
    tcase_add_loop_test(tcase, every_kind_of_write_is_attributed, 0, COUNT(writes));
    tcase_add_test(tcase, transaction_outside_a_sync_is_marked);
    tcase_add_test(tcase, only_a_trusted_proxy_names_the_client);
    tcase_add_loop_test(tcase, malformed_message_rejects_the_write, 0, 4);
    tcase_add_test(tcase, retry_from_another_address_is_applied_once);
    tcase_add_test(tcase, largest_transaction_still_fits_but_not_with_a_message);
    tcase_add_test(tcase, history_lists_versions_newest_first);
    tcase_add_test(tcase, pages_continue_inside_a_log_entry_and_ignore_new_writes);
    tcase_add_test(tcase, large_history_is_streamed);
    tcase_add_test(tcase, history_blocks_on_its_key_or_prefix);
    tcase_add_loop_test(tcase, read_at_an_index_equals_the_read_at_that_time, 0, COUNT(reads));
    tcase_add_test(tcase, keys_created_later_are_skipped_in_slices);
    tcase_add_test(tcase, time_of_a_version_reads_that_version);
    tcase_add_test(tcase, missing_version_fails_the_whole_prefix_with_the_oldest_point);
    tcase_add_loop_test(tcase, bad_read_is_rejected_with_the_cause, 0, COUNT(bad_reads));
    tcase_add_test(tcase, forget_removes_old_values_of_its_scope_only);
    tcase_add_test(tcase, settings_change_one_by_one_and_can_be_sent_back);
    tcase_add_loop_test(tcase, bad_setting_is_rejected_with_its_name, 0, COUNT(bad_settings));
    tcase_add_test(tcase, nothing_is_proposed_until_history_is_enabled);
}
