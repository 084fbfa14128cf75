/* /v1/history/revert/{key}: plans and reverts. */
#include <stdio.h>
#include <string.h>

#include "statemachine/versions/revert.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/api/api_harness.h"

#define COUNT(array) ((int)(sizeof(array) / sizeof((array)[0])))

/* Index 5 has the good state, and index 9 is the last one. */
static void changed_open(void)
{
    harness_open();
    expect("PUT", "/v1/history/config", "{\"Enabled\":true}", 200, "true");
    put("/v1/kv/app/changed?flags=4", "good");
    put("/v1/kv/app/deleted", "good");
    put("/v1/kv/app/same", "good");
    put("/v1/kv/app/changed", "bad");
    del("/v1/kv/app/deleted");
    put("/v1/kv/app/new", "bad");
    put("/v1/kv/app2/other", "stays");
}

static void expect_good_state(void)
{
    expect("GET", "/v1/kv/?keys", "", 200,
           "[\"app/changed\",\"app/deleted\",\"app/same\",\"app2/other\"]");
    expect_containing("GET", "/v1/kv/app/changed", "", 200, "\"Flags\":4,\"Value\":\"Z29vZA==\"");
}

START_TEST(revert_does_what_its_plan_shows)
{
    expect("GET", "/v1/history/revert/app/?recurse&to=5", "", 200,
           "{\"To\":5,\"Index\":9,\"Changes\":[{\"Key\":\"app/changed\",\"Action\":\"update\"},"
           "{\"Key\":\"app/deleted\",\"Action\":\"create\"},"
           "{\"Key\":\"app/new\",\"Action\":\"delete\"}]}");
    expect("PUT", "/v1/history/revert/app/?recurse&to=5&cas=9", "", 200,
           "{\"Index\":10,\"Changed\":3,\"Skipped\":0}");
    ck_assert_ptr_null(header("X-Raftkv-Warning"));
    expect_good_state();
}
END_TEST

START_TEST(false_recurse_previews_reverts_and_erases_one_key)
{
    put("/v1/kv/app/changed_too", "stays");
    expect("GET", "/v1/history/revert/app/changed?recurse=false&to=5", "", 200,
           "{\"To\":5,\"Index\":10,\"Changes\":[{\"Key\":\"app/changed\",\"Action\":\"update\"}]}");
    expect_containing("PUT", "/v1/history/revert/app/changed?recurse=false&to=5", "", 200,
                      "\"Changed\":1");
    put("/v1/kv/app/changed_too", "newer");
    expect("DELETE", "/v1/history/kv/app/changed?recurse=false", "", 200, "true");
    ck_assert_uint_eq(send_text("PUT", "/v1/history/revert/?recurse=false&to=5", "")->status, 400);
    ck_assert_uint_eq(send_text("DELETE", "/v1/history/kv/?recurse=false", "")->status, 400);
    ck_assert_uint_eq(count_in("/v1/kv/app/changed?history", "\"Value\""), 1);
    ck_assert_uint_eq(count_in("/v1/kv/app/changed_too?history", "\"Value\""), 2);
}
END_TEST

static const struct {
    const char *method;
    const char *target;
    uint32_t status;
} recursions[] = {
    {"DELETE", "/v1/kv/app/?recurse=flase", 400},
    {"DELETE", "/v1/history/kv/app/?recurse=nil", 400},
    {"PUT", "/v1/history/revert/app/?to=5&recurse=false%20", 400},
    {"DELETE", "/v1/kv/app/?recurse=Yes", 200},
    {"DELETE", "/v1/kv/app/?recurse=", 200},
    {"GET", "/v1/kv/app/?recurse=flase", 200},
    {"DELETE", "/v1/history/kv/app/same?recurse=false", 200},
};

START_TEST(write_with_a_doubtful_recurse_is_refused)
{
    ck_assert_uint_eq(send_text(recursions[_i].method, recursions[_i].target, "")->status,
                      recursions[_i].status);
}
END_TEST

START_TEST(revert_without_recurse_changes_one_key)
{
    expect_containing("PUT", "/v1/history/revert/app/?to=5", "", 200, "\"Changed\":0");
    expect_containing("PUT", "/v1/history/revert/app/changed?to=5", "", 200, "\"Changed\":1");
    expect("GET", "/v1/kv/app/new?raw", "", 200, "bad");
}
END_TEST

START_TEST(write_after_the_plan_fails_the_revert)
{
    static const char *const targets[] = {"/v1/kv/app/a", "/v1/kv/app/deleted", "/v1/kv/app/same",
                                          "/v1/kv/app/deleted?ttl=1h"};

    put(targets[_i], "theirs");
    expect_containing("GET", "/v1/history/revert/app/?recurse&to=5&cas=9", "", 200,
                      "\"Conflict\":true");
    expect_containing("PUT", "/v1/history/revert/app/?recurse&to=5&cas=9", "", 409,
                      "was written after");
    ck_assert_str_eq(header("X-Raftkv-Outcome"), "not-done");
    expect("GET", "/v1/kv/app/changed?raw", "", 200, "bad");
}
END_TEST

START_TEST(batches_share_one_guard)
{
    expect_containing("GET", "/v1/history/revert/app/?recurse&to=5&limit=2", "", 200,
                      "\"create\"}],\"ContinueAfter\":\"app%2Fdeleted\"}");
    expect_containing("PUT", "/v1/history/revert/app/?recurse&to=5&cas=9&limit=2", "", 200,
                      "\"Changed\":2,\"Skipped\":0,\"ContinueAfter\":\"app%2Fdeleted\"}");
    expect_containing(
        "PUT", "/v1/history/revert/app/?recurse&to=5&cas=9&limit=2&start-after=app%2Fdeleted", "",
        200, "\"Changed\":1,\"Skipped\":0}");
    expect_good_state();
}
END_TEST

START_TEST(oversized_revert_is_rejected_with_the_limit)
{
    char target[64];

    for (uint32_t i = 0; i < SM_REVERT_CHANGES_MAX; i++) {
        snprintf(target, sizeof(target), "/v1/kv/app/many/%u", i);
        put(target, "");
    }
    expect_containing("GET", "/v1/history/revert/app/?recurse&to=5", "", 200, "\"ContinueAfter\"");
    ck_assert(harness.answer.streamed);
    expect_containing("PUT", "/v1/history/revert/app/?recurse&to=5", "", 413, "16,384 changes");
    expect("GET", "/v1/kv/app/changed?raw", "", 200, "bad");
}
END_TEST

/* Scripts for version 0.2.0 rely on this limit. The values that the revert replaces do not count. */
START_TEST(atomic_revert_writes_up_to_32_mib)
{
    static const uint8_t zeros[RK_VALUE_SIZE_MAX];
    char target[96];

    expect("PUT", "/v1/history/config", "{\"MaxSize\":134217728}", 200, "true");
    for (uint32_t i = 0; i < 128; i++) {
        snprintf(target, sizeof(target), "/v1/kv/large/%02u?flags=%u", i % 64, i);
        send_bytes("PUT", target, (struct rk_bytes){zeros, sizeof(zeros)});
    }
    const uint32_t good = (uint32_t)harness.index - 64;
    snprintf(target, sizeof(target), "/v1/history/revert/large/?recurse&to=%u", good);
    expect_containing("PUT", target, "", 413, "32 MiB");
    snprintf(target, sizeof(target), "/v1/history/revert/large/?recurse&to=%u", good + 1);
    expect_containing("PUT", target, "", 200, "\"Changed\":63");
}
END_TEST

/* The Restore fields of the plan for index 5. */
#define CHANGED "AQALAAQAAAAEAAAAAAAAAGFwcC9jaGFuZ2VkZ29vZA=="
#define DELETED "AAALAAQAAAAAAAAAAAAAAGFwcC9kZWxldGVkZ29vZA=="
#define NEW     "AgAHAAAAAAAAAAAAAAAAAGFwcC9uZXc="

START_TEST(batch_restores_the_values_of_its_plan)
{
    harness.node.state_limit = 1;
    expect_containing("GET", "/v1/history/revert/app/?recurse&to=5&cas=9&restores", "", 200,
                      "\"update\",\"Restore\":\"" CHANGED "\",\"Growth\":1}");
    ck_assert_ptr_nonnull(strstr(harness.answer.body, "\"Room\":-"));
    ck_assert_ptr_nonnull(strstr(harness.answer.body, "\"Conflict\":false"));
    del("/v1/history/kv/app/?recurse");
    put("/v1/kv/app/deleted?ttl=1h", "theirs");
    expect(
        "PUT", "/v1/history/revert/app/?recurse&cas=9", CHANGED "\n" DELETED "\n" NEW, 200,
        "{\"Index\":12,\"Changed\":2,\"Skipped\":1,\"SkippedKeys\":[{\"Key\":\"app/deleted\"}]}");
    ck_assert_ptr_null(header("X-Raftkv-Warning"));
    expect_good_state();
    expect("GET", "/v1/kv/app/deleted?raw", "", 200, "theirs");
}
END_TEST

static const struct {
    const char *target;
    const char *body;
    const char *reason;
} bad_batches[] = {
    {"/v1/history/revert/app/?recurse", NEW, "?cas"},
    {"/v1/history/revert/app/new?cas=9", NEW, "?recurse"},
    {"/v1/history/revert/app2/?recurse&cas=9", NEW, "Invalid batch"},
    {"/v1/history/revert/app/?recurse&cas=9", NEW "\n" CHANGED, "Invalid batch"},
    {"/v1/history/revert/app/?recurse&cas=9", CHANGED "\nAgAH", "Invalid batch"},
    {"/v1/history/revert/app/?recurse&cas=9", "{}", "Invalid batch"},
    {"/v1/history/revert/app/?recurse&cas=9", "\n", "Invalid batch"},
};

START_TEST(bad_batch_is_rejected_with_the_cause)
{
    expect_containing("PUT", bad_batches[_i].target, bad_batches[_i].body, 400,
                      bad_batches[_i].reason);
}
END_TEST

START_TEST(erased_key_is_skipped_by_a_revert_and_on_request_by_a_listing)
{
    del("/v1/history/kv/app/deleted");
    expect_containing("GET", "/v1/kv/app/?keys&at=5", "", 410,
                      "was erased: the oldest available point is index 7");
    expect("GET", "/v1/kv/app/?keys&at=5&skip-erased", "", 200, "[\"app/changed\",\"app/same\"]");
    expect("GET", "/v1/kv/app/?keys&at=7", "", 200, "[\"app/changed\",\"app/same\"]");
    ck_assert_uint_eq(get("/v1/kv/app/deleted?at=5&skip-erased")->status, 410);
    expect_containing("GET", "/v1/history/revert/app/?recurse&to=5", "", 200,
                      "{\"Key\":\"app/deleted\",\"Action\":\"skip\",\"Erased\":\"key\"}");
    expect_containing("PUT", "/v1/history/revert/app/?recurse&to=5", "", 200,
                      "\"Changed\":2,\"Skipped\":1}");
}
END_TEST

START_TEST(retry_gets_its_response_after_the_history_is_gone)
{
    const struct http_field key = {.name = "Idempotency-Key", .value = "one"};

    harness.headers = &key;
    harness.headers_count = 1;
    expect_containing("PUT", "/v1/history/revert/app/?recurse&to=5&cas=9", "", 200, "\"Index\":10");
    harness.headers_count = 0;
    del("/v1/history/kv/app/?recurse");
    expect_containing("PUT", "/v1/history/revert/app/?recurse&to=5", "", 410,
                      "oldest available point");
    harness.headers_count = 1;
    expect_containing("PUT", "/v1/history/revert/app/?recurse&to=5&cas=9", "", 200, "\"Index\":10");
}
END_TEST

static const struct {
    const char *target;
    const char *reason;
} bad[] = {
    {"/v1/history/revert/app/?recurse", "Missing ?to"},
    {"/v1/history/revert/app/?recurse&to=yesterday", "Invalid to \"yesterday\""},
    {"/v1/history/revert/app/?recurse&to=10", "the latest index is 9"},
    {"/v1/history/revert/app/?recurse&to=5&limit=10001", "Invalid limit"},
    {"/v1/history/revert/?to=5", "Missing key name"},
    {"/v1/history/revert//?recurse&to=5", "cannot begin with a slash"},
};

START_TEST(bad_request_is_rejected_with_the_cause)
{
    expect_containing("GET", bad[_i].target, "", 400, bad[_i].reason);
    expect_containing("PUT", bad[_i].target, "", 400, bad[_i].reason);
}
END_TEST

TEST_SUITE(api_revert)
{
    tcase_add_checked_fixture(tcase, changed_open, harness_close);
    tcase_add_test(tcase, revert_does_what_its_plan_shows);
    tcase_add_test(tcase, false_recurse_previews_reverts_and_erases_one_key);
    tcase_add_loop_test(tcase, write_with_a_doubtful_recurse_is_refused, 0, COUNT(recursions));
    tcase_add_test(tcase, revert_without_recurse_changes_one_key);
    tcase_add_loop_test(tcase, write_after_the_plan_fails_the_revert, 0, 4);
    tcase_add_test(tcase, atomic_revert_writes_up_to_32_mib);
    tcase_add_test(tcase, batch_restores_the_values_of_its_plan);
    tcase_add_loop_test(tcase, bad_batch_is_rejected_with_the_cause, 0, COUNT(bad_batches));
    tcase_add_test(tcase, erased_key_is_skipped_by_a_revert_and_on_request_by_a_listing);
    tcase_add_test(tcase, batches_share_one_guard);
    tcase_add_test(tcase, oversized_revert_is_rejected_with_the_limit);
    tcase_add_test(tcase, retry_gets_its_response_after_the_history_is_gone);
    tcase_add_loop_test(tcase, bad_request_is_rejected_with_the_cause, 0, COUNT(bad));
}
