/* The documents and versions of apps, and the writes to their layers. */
#include "unit/api/apps/app_steps.h"

#define SET(key, base64) "{`KV`:{`Verb`:`set`,`Key`:`" key "`,`Value`:`" base64 "`}}"

START_TEST(document_is_served_in_each_format)
{
    change("/v1/kv/shop/db/url", "x");
    expect("GET", SHOP_DOCUMENT, "", 200, quoted("{`db`:{`pool`:1,`url`:`x`}}"));
    ck_assert_str_eq(header("X-Raftkv-App-Service"), "shop-prod");
    ck_assert_uint_eq(header_u64("X-Raftkv-App-Version-Index"), harness.index);
    ck_assert_ptr_null(header("Cache-Control"));
    expect("GET", SHOP_DOCUMENT "?format=env", "", 200, "DB_POOL=1\nDB_URL=x\n");
    expect("GET", SHOP_DOCUMENT "?format=properties", "", 200, "db.pool=1\ndb.url=x\n");
    expect_containing("GET", SHOP_DOCUMENT "?format=yaml", "", 200, "db:\n  pool: 1\n");
    ck_assert_str_eq(header("Content-Type"), "application/yaml");
    change("/v1/kv/shop/db_pool", "2");
    expect_containing("GET", SHOP_DOCUMENT "?format=env", "", 422, "base.yaml");
    has("shop/db_pool");
    ck_assert_ptr_null(header("ETag"));
}
END_TEST

START_TEST(pointer_selects_one_setting)
{
    change("/v1/kv/shop/db/url", "x");
    expect("GET", SHOP_DOCUMENT "?pointer=/db/pool", "", 200, "1");
    ck_assert_uint_eq(header_u64("X-Raftkv-App-Version"), 2);
    expect("GET", SHOP_DOCUMENT "?pointer=/db/url", "", 200, "\"x\"");
    expect("GET", SHOP_DOCUMENT "?pointer=/db/url&raw", "", 200, "x");
    ck_assert_ptr_null(header("X-Raftkv-Warning"));
    expect("GET", SHOP_DOCUMENT "?pointer=/db/pool&version=1", "", 200, "1");
    expect("GET", SHOP_DOCUMENT "?pointer=/db/url&version=1", "", 404,
           "There is no setting at /db/url");
    ck_assert_ptr_null(header("ETag"));
    get(SHOP_DOCUMENT "?raw");
    ck_assert_str_eq(header("X-Raftkv-Warning"), "parameter \"raw\" is ignored");
}
END_TEST

static const char *const bad_queries[] = {"format=toml",
                                          "version=0",
                                          "version=",
                                          "version=last",
                                          "instance=",
                                          "instance=a&node=",
                                          "explain&format=env",
                                          "pointer=db",
                                          "pointer=/db&explain",
                                          "pointer=/db&format=yaml"};

START_TEST(invalid_parameter_is_rejected)
{
    ck_assert_uint_eq(get(quoted(SHOP_DOCUMENT "?%s", bad_queries[_i]))->status, 400);
}
END_TEST

START_TEST(etag_matches_until_the_document_changes)
{
    get(SHOP_DOCUMENT);
    with_header("If-None-Match", quoted("`other`, %s", header("ETag")));
    change("/v1/kv/base.yaml", "db: {pool: 1} # the same");
    expect("GET", SHOP_DOCUMENT "?index=1", "", 304, "");
    ck_assert_int_eq(harness.answer.topic_kind, SM_TOPIC_APP);
    ck_assert_uint_eq(header_u64("X-Consul-Index"), harness.index);
    ck_assert_uint_eq(header_u64("X-Raftkv-App-Version"), 1);
    ck_assert_uint_eq(get(SHOP_DOCUMENT "?format=env")->status, 200);
    change("/v1/kv/base.yaml", "a: 2");
    ck_assert_uint_eq(get(SHOP_DOCUMENT)->status, 200);
}
END_TEST

START_TEST(response_has_room_for_all_its_headers)
{
    change(SHOP_DEFINITION, quoted("{" SHOP_LAYERS ",`Service`:`%0255d`}", 0));
    harness.node.has_leader = false;
    harness.node.leader_contact_age_ms = UINT64_MAX;
    const char *target = SHOP_DOCUMENT "?format=properties&cached";
    for (uint32_t i = 0; i < 25; i++) {
        target = quoted("%s&x%u", target, i);
    }
    ck_assert_uint_eq(get(target)->status, 200);
    /* A rollout and an error each add two headers, and the server may add Cache-Control and Content-Encoding. */
    ck_assert_uint_le(harness.answer.response.headers_count + 6, HTTP_RESPONSE_HEADERS_MAX);
}
END_TEST

START_TEST(old_version_is_found_by_number_or_id_and_explained)
{
    change("/v1/kv/shop/db/pool", "2");
    change("/v1/kv/shop/db/pool", "3");
    expect("GET", quoted(SHOP_DOCUMENT "?version=%s", shop_version_id(2)), "", 200,
           quoted("{`db`:{`pool`:`2`}}"));
    ck_assert_str_eq(header("X-Raftkv-App-Stage"), "old");
    get(SHOP_DOCUMENT "?explain&version=2");
    has("`Value`:`2`,`Layer`:`shop/`,`Key`:`shop/db/pool`,`Overrides`:[{`Layer`:`base.yaml`");
    expect_containing("GET", SHOP_DOCUMENT "?version=4", "", 404, "no such version");
    ck_assert_uint_eq(count_in("/v1/apps/versions/shop/prod", "Number"), 3);
    has("[{`Number`:3,");
}
END_TEST

START_TEST(broken_app_serves_its_last_good_version_or_none)
{
    change("/v1/schema/base", "{}");
    expect("DELETE", _i == 0 ? "/v1/kv/base.yaml?strict=false" : "/v1/kv/ba?recurse&strict=false",
           "", 200, "true");
    ck_assert_str_eq(
        header("X-Raftkv-Warning"),
        quoted("the write breaks the app `shop/prod`, which keeps its last good version"));
    get(SHOP_STATUS);
    has("`Pending`:true,`Deferred`:false,`Fault`:``");
    change("/v1/apps/definition/new", "{" SHOP_LAYERS "}");
    get(SHOP_STATUS);
    has("`Pending`:false,`Deferred`:false,`Fault`:`missing-layer`,`FaultDetail`:`base.yaml");
    expect("GET", SHOP_DOCUMENT, "", 200, quoted("{`db`:{`pool`:1}}"));
    expect_containing("GET", "/v1/app/new", "", 404, "no version yet: missing-layer");
    ck_assert_uint_gt(header_u64("X-Consul-Index"), 1);
    change("/v1/kv/base.yaml", "[`a broken app rejects nothing`]");
}
END_TEST

static const char *const breaking_writes[][2] = {
    {"/v1/kv/base.yaml", "a: ["},
    {"/v1/kv/base.yaml?cas=2", ""},
    {"/v1/kv/shop/a//b", "1"},
    {"/v1/kv/base.yaml?rename=other", ""},
    {"/v1/txn", "[" SET("other", "MQ==") "," SET("shop/a", "MQ==") "," SET("shop/a/b", "MQ==") "]"},
};

START_TEST(write_that_would_break_an_app_is_rejected)
{
    expect_containing("PUT", breaking_writes[_i][0], quoted("%s", breaking_writes[_i][1]), 422,
                      "would break");
    has("`App`:`shop/prod`");
    ck_assert_int_eq(harness.answer.action, API_RESPOND);
}
END_TEST

START_TEST(state_after_the_whole_write_decides)
{
    change("/v1/history/config", "{`Enabled`:true}");
    change("/v1/apps/definition/typed", "{" SHOP_LAYERS ",`Schema`:`{\\`required\\`:[\\`db\\`]}`}");
    const uint32_t before = (uint32_t)harness.index;
    expect_containing("PUT", "/v1/kv/base.yaml", "{}", 422, quoted("`App`:`typed`"));
    change("/v1/txn", "[" SET("base.yaml", "e30=") "," SET("shop/db", "MQ==") "]");
    const uint32_t moved = (uint32_t)harness.index;
    change(quoted("/v1/history/revert/?recurse&to=%u", before), "");
    expect_containing("PUT", quoted("/v1/history/revert/base.yaml?to=%u", moved), "", 422,
                      "would break");
}
END_TEST

START_TEST(document_is_limited_to_512_kib)
{
    static char value[(512 << 10) + 1];
    const size_t size = (512 << 10) - strlen("{`a`:``,`db`:{`pool`:1}}");

    memset(value, 'x', size + 1);
    expect_containing("PUT", "/v1/kv/shop/a", value, 422, "512 KiB");
    value[size] = '\0';
    expect("PUT", "/v1/kv/shop/a", value, 200, "true");
    change("/v1/kv/other", "");
    ck_assert_uint_eq(get(SHOP_DOCUMENT)->body_size, 512 << 10);
}
END_TEST

START_TEST(forget_names_running_versions_even_without_key_history)
{
    change("/v1/kv/shop/password", "leaked");
    shop_instance_add("a", "passing", 2);
    change("/v1/kv/shop/password", "new");
    expect(
        "DELETE", "/v1/history/kv/shop/password", "", 200,
        quoted("{`KeptAppVersions`:[{`App`:`shop/prod`,`Version`:2}],`KeptAppVersionsCount`:1}"));
    shop_instance_add("a", "passing", 3);
    expect("DELETE", "/v1/history/kv/shop/password", "", 200, "true");
    ck_assert_uint_eq(get(SHOP_DOCUMENT "?version=2")->status, 404);
}
END_TEST

TEST_SUITE(api_app_document)
{
    tcase_add_checked_fixture(tcase, shop_open, harness_close);
    tcase_add_test(tcase, document_is_served_in_each_format);
    tcase_add_test(tcase, pointer_selects_one_setting);
    tcase_add_loop_test(tcase, invalid_parameter_is_rejected, 0,
                        sizeof(bad_queries) / sizeof(bad_queries[0]));
    tcase_add_test(tcase, etag_matches_until_the_document_changes);
    tcase_add_test(tcase, response_has_room_for_all_its_headers);
    tcase_add_test(tcase, old_version_is_found_by_number_or_id_and_explained);
    tcase_add_loop_test(tcase, broken_app_serves_its_last_good_version_or_none, 0, 2);
    tcase_add_loop_test(tcase, write_that_would_break_an_app_is_rejected, 0,
                        sizeof(breaking_writes) / sizeof(breaking_writes[0]));
    tcase_add_test(tcase, state_after_the_whole_write_decides);
    tcase_add_test(tcase, document_is_limited_to_512_kib);
    tcase_add_test(tcase, forget_names_running_versions_even_without_key_history);
}
