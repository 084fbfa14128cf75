/* Reading and changing one setting of a key: ?pointer and PATCH. tests/unit/settings covers the editing of the text. */
#include <stdio.h>
#include <string.h>

#include "api/value_cache.h"
#include "unit/api/apps/app_steps.h"

#define KEY  "/v1/kv/shop.yaml"
#define SHOP "# Shop\ndb:\n  pool: 20  # per instance\n  host: a\n"

static void patch_open(void)
{
    harness_open();
    expect("PUT", KEY, SHOP, 200, "true");
}

static const struct {
    const char *query;
    uint32_t status;
    const char *body;
} pointers[] = {
    {"/n/hex", 200, "31"},
    {"/n", 200, "{`hex`:31,`big`:12345678901234567890123,`on`:true,`none`:null}"},
    {"/list/1", 200, "`two\\n`"},
    {"/list/1&raw", 200, "two\n"},
    {"/list&raw", 200, "[1,`two\\n`]"},
    {"/a~1b/~0", 200, "1"},
    {"/copy/on", 200, "true"},
    {"/n/none", 200, "null"},
    {"/list/2", 404, "There is no setting at /list/2"},
    {"/list/01", 404, "no setting"},
    {"/n/hex/0", 404, "no setting"},
    {"/nn/hex", 404, "There is no setting at /nn"},
    {"/endless", 422, "Cannot write the setting as JSON"},
    {"n.hex", 400, "slash"},
    {"/a~2", 400, "tilde"},
    {"/n&keys", 400, "cannot be combined"},
    {"/n&history", 400, "cannot be combined"},
};

START_TEST(pointer_selects_one_setting)
{
    expect("PUT", KEY,
           "n: &n {hex: 0x1F, big: 12345678901234567890123, on: True, none: ~}\n"
           "list: [1, \"two\\n\"]\na/b: {\"~\": 1}\ncopy: *n\nendless: .inf\n",
           200, "true");
    const char *target = quoted(KEY "?pointer=%s", pointers[_i].query);
    const bool is_found = pointers[_i].status == 200;
    (is_found ? expect : expect_containing)("GET", target, "", pointers[_i].status,
                                            quoted("%s", pointers[_i].body));
    ck_assert((header("ETag") != NULL) == is_found);
}
END_TEST

START_TEST(pointer_needs_json_or_yaml)
{
    expect("GET", KEY "?pointer=", "", 200, quoted("{`db`:{`pool`:20,`host`:`a`}}"));
    expect("PUT", "/v1/kv/plain", "{\"a\": [5]}", 200, "true");
    expect("GET", "/v1/kv/plain?pointer=/a/0", "", 200, "5");
    expect("PUT", "/v1/kv/bad.json", "{\"a\":", 200, "true");
    expect_containing("GET", "/v1/kv/bad.json?pointer=/a", "", 422, "line 1");
    expect("PUT", "/v1/kv/plain", "blue", 200, "true");
    expect_containing("GET", "/v1/kv/plain?pointer=/a", "", 422, "?pointer: the value is neither");
    expect("GET", "/v1/kv/missing?pointer=/a", "", 404, "");
}
END_TEST

START_TEST(folder_gets_an_empty_404_with_a_hint)
{
    put_all((const char *const[]){"app/a", "apple", "b-c", NULL});
    expect("GET", "/v1/kv/app", "", 404, "");
    ck_assert_ptr_nonnull(strstr(header("X-Raftkv-Hint"), "?keys"));
    expect("GET", "/v1/kv/app/", "", 404, "");
    ck_assert_ptr_nonnull(strstr(header("X-Raftkv-Hint"), "?keys"));
    expect("GET", "/v1/kv/app?raw", "", 404, "");
    expect("GET", "/v1/kv/ap", "", 404, "");
    ck_assert_ptr_null(header("X-Raftkv-Hint"));
    expect("GET", "/v1/kv/b", "", 404, "");
    ck_assert_ptr_null(header("X-Raftkv-Hint"));
    expect("GET", "/v1/kv/apple/", "", 404, "");
    ck_assert_ptr_null(header("X-Raftkv-Hint"));
}
END_TEST

static const char *const accepted_types[] = {"application/x-www-form-urlencoded",
                                             "Application/JSON; charset=utf-8",
                                             "application/merge-patch+json"};

START_TEST(patch_changes_only_the_named_setting)
{
    with_header("Content-Type", accepted_types[_i]);
    expect("PATCH", KEY, "{\"db\": {\"pool\": 30}}", 200, "true");
    const char *tag = quoted("%s", header("ETag"));
    expect("GET", KEY "?raw", "", 200, "# Shop\ndb:\n  pool: 30  # per instance\n  host: a\n");
    ck_assert_str_eq(header("ETag"), tag);
}
END_TEST

static const struct {
    const char *type;
    const char *target;
    const char *body;
    uint32_t status;
    const char *text;
} refusals[] = {
    {"application/json-patch+json", KEY, "[]", 415, "merge patch"},
    {"application/jsonx", KEY, "{}", 415, "merge patch"},
    {"application/json", KEY, "[{`op`:`remove`,`path`:`/db`}]", 415, "RFC 6902"},
    {"application/merge-patch+json", KEY, "[]", 400, "use PUT"},
    {"application/json", KEY, "null", 400, "use PUT"},
    {"application/json", KEY, "", 400, "JSON object"},
    {"application/json", KEY, "db: {pool: 1}", 400, "also for a value in YAML"},
    {"application/json", "/v1/kv/missing.yaml", "{}", 404, "PUT"},
    {"application/json", "/v1/kv/", "{}", 400, "Missing key name"},
    {"application/json", "/v1/kv/a.ini", "{`A`:2}", 422, "`Key`:`a.ini`"},
    {"application/json", KEY, "{`db`:{`pool`:`many`}}", 422, "`Path`:`/db/pool`"},
    {"application/json", KEY "?cas=999", "{`a`:1}", 200, "false"},
    {"application/json", KEY, "{`a`:`0123456789012345678901234567890123456789`}", 413, "too large"},
};

START_TEST(refused_patch_changes_nothing)
{
    put("/v1/kv/a.ini", "A=1\n");
    ck_assert_uint_eq(
        put("/v1/schema/shop?format=yaml",
            quoted("{`properties`:{`db`:{`properties`:{`pool`:{`type`:`integer`}}}}}"))
            ->status,
        200);
    harness.options.value_size_max = 64;
    const raft_index index = harness.index;
    with_header("Content-Type", refusals[_i].type);
    expect_containing("PATCH", quoted("%s", refusals[_i].target), quoted("%s", refusals[_i].body),
                      refusals[_i].status, quoted("%s", refusals[_i].text));
    ck_assert((header("Accept-Patch") != NULL) == (refusals[_i].status == 415));
    ck_assert_uint_eq(harness.index, index);
}
END_TEST

START_TEST(patch_keeps_flags_lock_and_ttl)
{
    put("/v1/session/create", "");
    const char *session = quoted("%.36s", strstr(harness.answer.body, ":\"") + 2);
    expect("PUT", quoted(KEY "?acquire=%s", session), SHOP, 200, "true");
    expect("PUT", KEY "?flags=7&ttl=1h", SHOP, 200, "true");
    expect("PATCH", KEY, "{\"a\": 1}", 200, "true");
    get(KEY);
    has(quoted("`Session`:`%s`,`TTL`:`1h0m0s`", session));
    ck_assert_uint_eq(member_u64("Flags"), 7);
    ck_assert_uint_eq(member_u64("ModifyIndex"), harness.index);
}
END_TEST

START_TEST(patch_that_changes_nothing_keeps_the_index)
{
    const uint64_t index = header_u64("X-Consul-Index");

    expect("PATCH", KEY, "{\"db\": {\"pool\": 20, \"absent\": null}}", 200, "true");
    ck_assert_uint_eq(header_u64("X-Consul-Index"), index);
}
END_TEST

static uint32_t rivals_count;

static void rival_patches(void)
{
    expect("PATCH", KEY, quoted("{`rival%u`: 1}", rivals_count), 200, "true");
    harness.meanwhile = --rivals_count > 0 ? rival_patches : NULL;
}

START_TEST(patch_that_loses_races_takes_effect_once)
{
    with_header("Idempotency-Key", "once");
    rivals_count = 3;
    harness.meanwhile = rival_patches;
    expect("PATCH", KEY, "{\"db\": {\"pool\": 30}}", 200, "true");
    const uint64_t index = header_u64("X-Consul-Index");
    expect("GET", KEY "?pointer=", "", 200,
           quoted("{`db`:{`pool`:30,`host`:`a`},`rival3`:1,`rival2`:1,`rival1`:1}"));
    harness.headers_count = 0;
    expect("PUT", KEY, SHOP, 200, "true");
    with_header("Idempotency-Key", "once");
    expect("PATCH", KEY, "{\"db\": {\"pool\": 30}}", 200, "true");
    ck_assert_uint_eq(header_u64("X-Consul-Index"), index);
    expect_containing("PATCH", KEY, "{\"db\": {\"pool\": 31}}", 422, "another request");
    expect("GET", KEY "?raw", "", 200, SHOP);
}
END_TEST

START_TEST(patch_leaves_no_dollar_sign_for_a_shell_to_expand)
{
    expect("PUT", "/v1/kv/a.env", "A=1\nB=\"2\"\n", 200, "true");
    expect("PATCH", "/v1/kv/a.env", "{\"A\": \"it's\", \"B\": \"$X\"}", 200, "true");
    expect("GET", "/v1/kv/a.env?raw", "", 200, "A=\"it's\"\nB='$X'\n");
}
END_TEST

START_TEST(cache_tells_values_of_the_same_key_and_size_apart)
{
    struct value_cache *cache = value_cache_new(1 << 20);
    uint8_t text[] = "{\"a\":0}";
    const struct settings_source source = {.key = {(const uint8_t *)"a.json", 6},
                                           .text = {text, sizeof(text) - 1}};

    for (const char *digit = "1213"; *digit != '\0'; digit++) {
        text[5] = (uint8_t)*digit;
        const struct parsed_value *parsed = value_cache_get(cache, &source);
        ck_assert_int_eq(parsed->status, RK_OK);
        ck_assert_uint_eq(*parsed->value.documents->members->value.text.data, text[5]);
    }
    value_cache_free(cache);
}
END_TEST

TEST_SUITE(api_kv_patch)
{
    tcase_add_checked_fixture(tcase, patch_open, harness_close);
    tcase_add_loop_test(tcase, pointer_selects_one_setting, 0,
                        sizeof(pointers) / sizeof(pointers[0]));
    tcase_add_test(tcase, pointer_needs_json_or_yaml);
    tcase_add_test(tcase, folder_gets_an_empty_404_with_a_hint);
    tcase_add_loop_test(tcase, patch_changes_only_the_named_setting, 0, 3);
    tcase_add_loop_test(tcase, refused_patch_changes_nothing, 0,
                        sizeof(refusals) / sizeof(refusals[0]));
    tcase_add_test(tcase, patch_keeps_flags_lock_and_ttl);
    tcase_add_test(tcase, patch_that_changes_nothing_keeps_the_index);
    tcase_add_test(tcase, patch_that_loses_races_takes_effect_once);
    tcase_add_test(tcase, patch_leaves_no_dollar_sign_for_a_shell_to_expand);
    tcase_add_test(tcase, cache_tells_values_of_the_same_key_and_size_apart);
}
