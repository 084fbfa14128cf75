/* Defining and deleting apps, and the limits of definitions. */
#include "statemachine/apps/apps.h"
#include "unit/api/apps/app_steps.h"

#define ONE_LAYER      "`Layers`:[{`Name`:`base.yaml`}]"
#define POLICY(fields) "{" ONE_LAYER ",`Policy`:{" fields "}}"

START_TEST(response_has_the_defaults_and_can_be_sent_back)
{
    change("/v1/apps/definition/a/b",
           "{`Layers`:[{`Name`:`/base.yaml`}],`Policy`:{`Steps`:[`1`,`pause`,`100%`]}}");
    has("{`Name`:`a/b`,`Service`:`a-b`,`Layers`:[{`Name`:`base.yaml`,`Optional`:false}],");
    has("`Steps`:[`1`,`pause`,`100%`],`Bake`:`30s`,`ReadyTimeout`:`1m0s`,`MaxFailures`:`5%`,`"
        "MaxUnavailable`:`25%`}");
    has("`Changed`:true");
    const uint64_t created = header_u64("X-Consul-Index");
    ck_assert_uint_eq(member_u64("CreateIndex"), created);
    change("/v1/apps/definition/a/b", harness.answer.body);
    has("`Changed`:false");
    ck_assert_ptr_null(header("X-Raftkv-Warning"));
    change("/v1/apps/definition/a/b", POLICY("`Steps`:[`100%`],`Bake`:`1s`,`ReadyTimeout`:`2s`,`"
                                             "MaxFailures`:`3`,`MaxUnavailable`:`4`"));
    ck_assert_uint_eq(member_u64("CreateIndex"), created);
    ck_assert_uint_gt(member_u64("ModifyIndex"), created);
    get("/v1/apps/definition/a%2Fb");
    has("`Bake`:`1s`,`ReadyTimeout`:`2s`,`MaxFailures`:`3`,`MaxUnavailable`:`4`");
}
END_TEST

static const struct {
    const char *body;
    uint32_t status;
    const char *error;
} mistakes[] = {
    {"", 400, "Request decode failed"},
    {"null", 400, "must be an object"},
    {"{}", 400, "1 to 32 layers"},
    {"{`Layers`:[]}", 400, "1 to 32 layers"},
    {"{`Layers`:[`a/`]}", 400, "layer 1 must be an object"},
    {"{`Layers`:[{`Name`:`a/`},{`Name`:`a`}]}", 400, "layer 2 must end with .yaml"},
    {"{`Layers`:[{`Name`:`a/`},{`Name`:`b/`},{`Name`:`/a/`}]}", 400, "layer 3 is listed twice"},
    {"{`Layers`:[{`Name`:`a\\u0000/`}]}", 400, "valid key"},
    {"{`Layers`:[{`Name`:``,`Hidden`:true}]}", 400, "is hidden"},
    {"{`Layers`:[{`Name`:`a/`,`Optional`:`yes`}]}", 400, "Optional must be true or false"},
    {"{" ONE_LAYER ",`Service`:`a\\nb`}", 400, "Service must"},
    {"{" ONE_LAYER ",`Profile`:`\\u0000`}", 400, "Profile must"},
    {"{" ONE_LAYER ",`Schema`:{}}", 400, "Schema must be a string"},
    {"{`Layers`:[{`Name`:`missing/`}],`Schema`:`{\\`type\\`:1}`}", 422, "Invalid schema: line 1"},
    {"{" ONE_LAYER ",`Polcy`:{`Steps`:[`1`]}}", 400, "Polcy is not a known field"},
    {"{" ONE_LAYER ",`Policy`:`1`}", 400, "Policy must be an object"},
    {POLICY(""), 400, "Steps must"},
    {POLICY("`Steps`:[]"), 400, "Steps must"},
    {POLICY("`Steps`:[`1`,`half`]"), 400, "Steps must"},
    {POLICY(
         "`Steps`:[`1`,`2`,`3`,`4`,`5`,`6`,`7`,`8`,`9`,`10`,`11`,`12`,`13`,`14`,`15`,`16`,`17`]"),
     400, "1 to 16"},
    {POLICY("`Steps`:[`1:`]"), 400, "Steps must"},
    {POLICY("`Steps`:[`:1s`]"), 400, "Steps must"},
    {POLICY("`Steps`:[`1:169h`]"), 400, "a bake time in Steps must be at most 168h"},
    {POLICY("`Steps`:[`1`,`pause:1m`]"), 400, "a pause in Steps cannot have a bake time"},
    {POLICY("`Steps`:[`1`],`ErrorMargin`:`5`"), 400, "ErrorMargin must be a percentage"},
    {POLICY("`Steps`:[`1`],`TrafficInterval`:`0s`"), 400, "TrafficInterval must be between"},
    {POLICY("`Steps`:[`0`]"), 400, "Steps"},
    {POLICY("`Steps`:[`100%`],`Bake`:`-1s`"), 400, "Bake must be a duration"},
    {POLICY("`Steps`:[`100%`],`Bake`:`4294967297ms`"), 400, "Bake must be at most 168h"},
    {POLICY("`Steps`:[`100%`],`ReadyTimeout`:`9999h`"), 400, "ReadyTimeout"},
    {POLICY("`Steps`:[`100%`],`MaxFailures`:`few`"), 400, "MaxFailures must"},
    {POLICY("`Steps`:[`100%`],`MaxFailure`:0"), 400, "Policy.MaxFailure is not a known field"},
};

START_TEST(invalid_definition_is_rejected_with_its_cause)
{
    expect_containing("PUT", "/v1/apps/definition/new", quoted("%s", mistakes[_i].body),
                      mistakes[_i].status, mistakes[_i].error);
    ck_assert_int_eq(harness.answer.action, API_RESPOND);
}
END_TEST

START_TEST(every_route_rejects_an_invalid_name)
{
    static const char *const routes[][2] = {{"GET", "app"},
                                            {"GET", "apps/status"},
                                            {"GET", "apps/versions"},
                                            {"GET", "apps/definition"},
                                            {"PUT", "apps/definition"},
                                            {"DELETE", "apps/definition"},
                                            {"PUT", "apps/report"},
                                            {"PUT", "apps/promote"},
                                            {"POST", "apps/abort"},
                                            {"PUT", "apps/retry"},
                                            {"PUT", "apps/rollback"}};

    for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
        expect(routes[i][0], quoted("/v1/%s/", routes[i][1]), "{}", 400, "Missing app name");
        expect_containing(routes[i][0], quoted("/v1/%s/a//b", routes[i][1]), "{}", 400,
                          "Invalid app name");
        expect_containing(routes[i][0], quoted("/v1/%s/%0129d", routes[i][1], 0), "{}", 400,
                          "at most 128");
    }
}
END_TEST

/* The schema is padded with a character that JSON responses escape. */
static uint32_t define_with_sizes(uint32_t layers, int name_size, size_t schema_size)
{
    const size_t padding = schema_size - strlen("{\"title\":\"\"}");
    struct rk_buf body;

    rk_buf_init(&body, RK_REQUEST_SIZE_MAX);
    rk_buf_append_text(
        &body, quoted("{`Profile`:`%0255d`,`Service`:`%0255d`,`Schema`:`{\\`title\\`:\\`", 0, 0));
    memset(rk_buf_extend(&body, padding), '<', padding);
    rk_buf_append_text(&body, quoted("\\`}`,`Layers`:["));
    for (uint32_t i = 0; i < layers; i++) {
        rk_buf_append_text(
            &body, quoted("{`Name`:`%0*u/`}%s", name_size - 1, i, i + 1 < layers ? "," : "]}"));
    }
    send_bytes("PUT", "/v1/apps/definition/large", rk_buf_bytes(&body));
    rk_buf_done(&body);
    return harness.answer.status;
}

START_TEST(sizes_are_limited)
{
    ck_assert_uint_eq(define_with_sizes(33, 5, 20), 400);
    has("1 to 32 layers");
    ck_assert_uint_eq(define_with_sizes(1, 513, 20), 400);
    has("at most 512 bytes");
    ck_assert_uint_eq(define_with_sizes(1, 5, (512 << 10) + 1), 413);
    ck_assert_uint_eq(define_with_sizes(32, 512, 512 << 10), 200);
    ck_assert_uint_eq(get("/v1/apps/definition/large")->status, 200);
}
END_TEST

START_TEST(ten_thousand_apps_are_the_limit_and_are_listed_in_slices)
{
    for (uint32_t i = 1; i < 10000; i++) {
        put(quoted("/v1/apps/definition/a%u", i), quoted("{" ONE_LAYER "}"));
    }
    expect_containing("PUT", "/v1/apps/definition/more", quoted("{" ONE_LAYER "}"), 413,
                      "at most 10,000 apps");
    expect_containing("PUT", "/v1/apps/definition/more?dry-run", quoted("{" ONE_LAYER "}"), 413,
                      "10,000");
    expect_containing("PUT", "/v1/apps/definition/a1", quoted("{" SHOP_LAYERS "}"), 200, "");
    ck_assert(get("/v1/apps")->streamed);
    has("`Name`:`a9999`");
    ck_assert_uint_eq(count_in("/v1/apps?key=shop/x", "Counts"), 2);
    ck_assert(!harness.answer.streamed); /* the other apps are not examined */
}
END_TEST

START_TEST(only_a_working_app_is_protected_from_a_broken_definition)
{
    expect_containing("PUT", SHOP_DEFINITION, quoted("{`Layers`:[{`Name`:`a/`}]}"), 422,
                      "would break with this definition: a/");
    change("/v1/apps/definition/new", "{`Layers`:[{`Name`:`a/`}]}");
    has("`Fault`:`missing-layer`,`FaultDetail`:`a/");
    change("/v1/apps/definition/new", "{`Layers`:[{`Name`:`b/`}]}");
    put("/v1/kv/b/x", "repairs it, but is not merged yet");
    expect_containing("PUT", "/v1/apps/definition/new", quoted("{`Layers`:[{`Name`:`a/`}]}"), 422,
                      "would break");
}
END_TEST

START_TEST(dry_run_reports_the_change_and_writes_nothing)
{
    const raft_index index = harness.index;

    change(SHOP_DEFINITION "?dry-run", "{" SHOP_LAYERS "}");
    has("`Changed`:false");
    change(SHOP_DEFINITION "?dry-run", "{" ONE_LAYER "}");
    has("`Changed`:true");
    change("/v1/apps/definition/new?dry-run", "{" ONE_LAYER "}");
    has("`Changed`:true,`CreateIndex`:0");
    expect_containing("PUT", SHOP_DEFINITION "?dry-run&cas=0", quoted("{" ONE_LAYER "}"), 409,
                      "cas");
    ck_assert_uint_eq(harness.index, index);
}
END_TEST

START_TEST(cas_guards_changes_but_not_their_retries)
{
    const uint32_t old = (uint32_t)member_u64("ModifyIndex");

    with_header("Idempotency-Key", "once");
    for (uint32_t i = 0; i < 2; i++) {
        change(quoted(SHOP_DEFINITION "?cas=%u", old), "{" ONE_LAYER "}");
        has("`Changed`:true");
    }
    const uint32_t current = (uint32_t)member_u64("ModifyIndex");
    harness.headers_count = 0;
    expect_containing("PUT", quoted(SHOP_DEFINITION "?cas=%u", old), quoted("{" ONE_LAYER "}"), 409,
                      "cas");
    expect_containing("DELETE", quoted(SHOP_DEFINITION "?cas=%u", old), "", 409, "cas");
    with_header("Idempotency-Key", "delete");
    for (uint32_t i = 0; i < 2; i++) {
        expect("DELETE", quoted(SHOP_DEFINITION "?cas=%u", current), "", 200, "true");
    }
    expect("GET", "/v1/apps", "", 200, "[]");
}
END_TEST

/* An entry would raise the feature level of a cluster that has no apps. */
START_TEST(request_for_a_missing_app_is_not_logged)
{
    const raft_index index = harness.index;

    expect_containing("DELETE", "/v1/apps/definition/none", "", 404, "does not exist");
    expect_containing("PUT", "/v1/apps/abort/none", "", 404, "does not exist");
    expect_containing("PUT", "/v1/apps/report/none", quoted("{`Instance`:`a`}"), 404,
                      "does not exist");
    ck_assert_uint_eq(harness.index, index);
}
END_TEST

START_TEST(first_app_has_an_author_without_key_history)
{
    del(SHOP_DEFINITION);
    with_header("X-Raftkv-Message", "first");
    change(SHOP_DEFINITION, "{" SHOP_LAYERS "}");
    ck_assert_ptr_null(header("X-Raftkv-Warning"));
    get("/v1/apps/versions/shop/prod");
    has("`Address`:`::1`},`Message`:`first`");
}
END_TEST

/* An earlier release has stored the schema. */
START_TEST(typo_in_the_stored_schema_blocks_no_other_change)
{
    const struct sm_root root = sm_publish(harness.sm);
    const struct sm_place place = {.index = ++harness.index, .term = 3, .time_ms = harness.time_ms};
    struct sm_app app;
    struct rk_buf record;
    struct rk_buf command;
    struct sm_result result;

    ck_assert(sm_app_get(&root, rk_bytes_of("shop/prod"), &app));
    app.definition.schema = rk_bytes_of("requried: [a]");
    rk_buf_init(&record, RK_COMMAND_SIZE_MAX);
    sm_app_definition_encode(&app.definition, &record);
    rk_buf_init(&command, RK_COMMAND_SIZE_MAX);
    sm_command_encode(&(struct sm_command){.type = SM_COMMAND_APP_SET,
                                           .app_set = {.name = rk_bytes_of("shop/prod"),
                                                       .record = rk_buf_bytes(&record)}},
                      &command);
    ck_assert_int_eq(sm_apply(harness.sm, &place, rk_buf_bytes(&command), &result), RK_OK);
    sm_result_done(&result);
    rk_buf_done(&command);
    rk_buf_done(&record);
    change(SHOP_DEFINITION, "{" ONE_LAYER ",`Schema`:`requried: [a]`}");
    change("/v1/kv/base.yaml", "db: {pool: 2}");
    get(SHOP_DOCUMENT);
    has("`pool`:2");
    expect_containing("PUT", SHOP_DEFINITION, quoted("{" ONE_LAYER ",`Schema`:`requried: [b]`}"),
                      422, "did you mean");
}
END_TEST

TEST_SUITE(api_app_definition)
{
    tcase_add_checked_fixture(tcase, shop_open, harness_close);
    tcase_add_test(tcase, response_has_the_defaults_and_can_be_sent_back);
    tcase_add_loop_test(tcase, invalid_definition_is_rejected_with_its_cause, 0,
                        sizeof(mistakes) / sizeof(mistakes[0]));
    tcase_add_test(tcase, every_route_rejects_an_invalid_name);
    tcase_add_test(tcase, sizes_are_limited);
    tcase_add_test(tcase, typo_in_the_stored_schema_blocks_no_other_change);
    tcase_add_test(tcase, ten_thousand_apps_are_the_limit_and_are_listed_in_slices);
    tcase_add_test(tcase, only_a_working_app_is_protected_from_a_broken_definition);
    tcase_add_test(tcase, dry_run_reports_the_change_and_writes_nothing);
    tcase_add_test(tcase, cas_guards_changes_but_not_their_retries);
    tcase_add_test(tcase, request_for_a_missing_app_is_not_logged);
    tcase_add_test(tcase, first_app_has_an_author_without_key_history);
}
