/* Writes that would break an app, sent through the API. */
#include "apps/write_check.h"
#include "base/feature_levels.h"

#include "base/text/parse.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/api/acl/secured_api.h"

#define COUNT(array) (int)(sizeof(array) / sizeof((array)[0]))
#define PORT_SCHEMA \
    "{required: [port], properties: {port: {type: integer}, db: {required: [user, password]}}}"
#define SESSION "11111111-1111-4111-8111-111111111111"
#define BREAKS  "the write breaks the app \"shop\""

static void apply(const struct sm_command *command)
{
    const struct sm_place place = {.term = 3, .index = ++harness.index, .time_ms = harness.time_ms};

    ck_assert_int_eq(sm_do_at(harness.sm, &place, command).reason, SM_DONE);
}

/* Bypasses the guard. */
static void store(const char *key, const char *value)
{
    apply(&(struct sm_command){.type = SM_COMMAND_KV_PUT,
                               .put = {.key = bytes_of(key), .value = bytes_of(value)}});
}

/* `layers` is separated by spaces. A layer that starts with '-' is not guarded. */
static void define(const char *name, const char *layers, const char *schema)
{
    struct sm_app_definition definition = {
        .name = bytes_of(name), .service = bytes_of("web"), .schema = bytes_of(schema)};
    struct rk_buf record;

    for (const char *at = layers; *at != '\0'; at += strspn(at, " ")) {
        struct sm_app_layer *layer = &definition.layers.items[definition.layers.count++];
        layer->is_guarded = *at != '-';
        at += layer->is_guarded ? 0 : 1;
        layer->name = (struct rk_bytes){(const uint8_t *)at, (uint32_t)strcspn(at, " ")};
        at += layer->name.size;
    }
    rk_buf_init(&record, RK_COMMAND_SIZE_MAX);
    sm_app_definition_encode(&definition, &record);
    apply(&(struct sm_command){
        .type = SM_COMMAND_APP_SET,
        .app_set = {.name = definition.name, .record = rk_buf_bytes(&record)}});
    rk_buf_done(&record);
}

static void setup(void)
{
    secured_open();
    apply(&(struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL,
                               .feature_level.level = RK_FEATURE_LEVEL_MAX});
    secured_do("PUT history/config", "{'Enabled':true}");
    store("team/shared.yaml", "log: info");
    store("c/shop.yaml", "port: 1");
    store("s/db/user", "u");
    store("s/db/password", "p");
    define("other", "c/shop.yaml", "");
    define("shop", "-team/shared.yaml c/shop.yaml s/", PORT_SCHEMA);
}

static const char *warning(void)
{
    const char *found = strstr((const char *)secured.headers.data, "X-Raftkv-Warning: ");

    return found != NULL ? found : "";
}

/* `warned` is a part of the expected warning, or NULL if there must be none. */
static void expect_accepted(const char *secret, const char *request, const char *body,
                            const char *warned)
{
    secured_expect(secret, request, body, 200, "");
    ck_assert_msg(warned != NULL ? strstr(warning(), warned) != NULL : *warning() == '\0', "%s: %s",
                  request, warning());
}

static void expect_refused(const char *request, const char *body, const char *part)
{
    const raft_index index = harness.index;

    secured_expect(ROOT_SECRET, request, body, 422, part);
    ck_assert_uint_eq(harness.index, index);
}

/* Each operation is "VERB KEY" or "VERB KEY VALUE". */
static const char *txn(const char *const *ops)
{
    static char text[4096];
    struct rk_buf body;

    rk_buf_init(&body, sizeof(text));
    rk_buf_lend(&body, text, sizeof(text));
    for (; *ops != NULL; ops++) {
        const char *key = strchr(*ops, ' ') + 1;
        const char *end = key + strcspn(key, " ");
        rk_buf_append_text(&body, formatted("%s{'KV':{'Verb':'%.*s','Key':'%.*s','Value':'",
                                            body.size == 0 ? "[" : ",", (int)(key - 1 - *ops), *ops,
                                            (int)(end - key), key));
        rk_base64_encode(bytes_of(*end != '\0' ? end + 1 : end), &body);
        rk_buf_append_text(&body,
                           strstr(*ops, "lock ") != NULL ? "','Session':'" SESSION "'}}" : "'}}");
    }
    rk_buf_append(&body, "]", sizeof("]"));
    return text;
}
#define TXN(...) txn((const char *[]){__VA_ARGS__, NULL})

START_TEST(refusal_names_the_app_the_key_and_the_position)
{
    expect_refused(
        "PUT kv/c/shop.yaml", "a: 1\nport: x",
        "{'Key':'c/shop.yaml','Line':2,'Column':7,'Path':'/port','Rule':'type','Message':"
        "'the write would break the app `shop`: expected integer, found string',"
        "'Prefix':'','App':'shop'}");
    ck_assert_ptr_nonnull(strstr((const char *)secured.headers.data, "Outcome: not-done"));
    expect_refused("PUT kv/c/shop.yaml", "port: [", "'App':'other'");
    expect_accepted(ROOT_SECRET, "PUT kv/c/shop.yaml", "port: 2", NULL);
    expect_accepted(ROOT_SECRET, "PUT kv/s/port", "3", NULL);
    expect_accepted(ROOT_SECRET, "PUT kv/c/shop.yaml.old", "port: [", NULL);
}
END_TEST

START_TEST(fault_in_another_layer_is_described_in_the_message)
{
    store("team/shared.yaml", "port: x");
    expect_refused(
        "PUT kv/c/shop.yaml", "{}",
        "{'Key':'c/shop.yaml','Line':0,'Column':0,'Path':'','Rule':'type','Message':'the "
        "write would break the app `shop`: team/shared.yaml: line 1, column 7: /port: ");
}
END_TEST

START_TEST(every_kind_of_write_is_guarded)
{
    static const char *const requests[][2] = {
        {"PUT kv/s/port", "x"},
        {"PUT kv/s/port?cas=0", "x"},
        {"PUT kv/s/port?ttl=1m", "x"},
        {"PUT kv/c/shop.yaml?acquire=" SESSION, ""},
        {"PUT kv/c/shop.yaml?release=" SESSION, ""},
        {"PUT kv/draft?rename=s/port", ""},
        {"PUT kv/s/db/user?rename=unused", ""},
    };
    static const char *const ops[] = {"set s/port x", "cas s/port x", "lock s/port x",
                                      "unlock s/port x"};

    store("draft", "x");
    for (int i = 0; i < COUNT(requests); i++) {
        expect_refused(requests[i][0], requests[i][1], "would break the app");
    }
    for (int i = 0; i < COUNT(ops); i++) {
        expect_refused("PUT txn", TXN("set s/a 1", ops[i], "set s/z 1"), "'Key':'s/port'");
    }
}
END_TEST

START_TEST(revert_is_guarded)
{
    store("c/shop.yaml", "port: x");
    const unsigned long long bad = harness.index;
    store("c/shop.yaml", "port: 2");
    store("s/extra", "1");

    expect_refused(formatted("PUT history/revert/c/shop.yaml?to=%llu", bad), "", "'App':'shop'");
    secured_do(formatted("GET history/revert/c/?recurse&to=%llu&restores", bad), "");
    const char *restore = strstr(secured.body, "\"Restore\":\"");
    ck_assert_ptr_nonnull(restore);
    restore += strlen("\"Restore\":\"");
    expect_refused(
        formatted("PUT history/revert/c/?recurse&cas=%llu", (unsigned long long)harness.index),
        formatted("%.*s\n", (int)strcspn(restore, "\""), restore), "'App':'shop'");
    expect_accepted(ROOT_SECRET, formatted("PUT history/revert/?recurse&to=%llu", bad - 1), "",
                    NULL);
}
END_TEST

START_TEST(change_that_a_revert_batch_skips_is_not_judged)
{
    store("c/shop.yaml", "port: x");
    const unsigned long long bad = harness.index;
    store("c/shop.yaml", "port: 2");
    secured_do(formatted("GET history/revert/c/?recurse&to=%llu&restores", bad), "");
    const char *restore = strstr(secured.body, "\"Restore\":\"");
    ck_assert_ptr_nonnull(restore);
    restore += strlen("\"Restore\":\"");
    store("c/shop.yaml", "port: 3");

    expect_accepted(ROOT_SECRET, formatted("PUT history/revert/c/?recurse&cas=%llu", bad + 1),
                    formatted("%.*s\n", (int)strcspn(restore, "\""), restore), NULL);
}
END_TEST

START_TEST(destroying_a_session_warns_if_it_deletes_a_layer)
{
    enum { DELETES, RELEASES, HAS_LOST_THE_LOCK, MAY_NOT_SEE_THE_APP };
    struct sm_command create = {
        .type = SM_COMMAND_SESSION_CREATE,
        .session.record = {.node = bytes_of("n"),
                           .behavior = _i == RELEASES ? SESSION_RELEASE : SESSION_DELETE}};

    ck_assert_int_eq(rk_uuid_parse(SESSION, &create.session.id), RK_OK);
    apply(&create);
    secured_do("PUT kv/a?acquire=" SESSION, "");
    secured_do("PUT kv/s/db/user?acquire=" SESSION, "u");
    if (_i == HAS_LOST_THE_LOCK) {
        secured_do("DELETE kv/s/db/u?recurse&strict=false", "");
        store("s/db/user", "u");
    }
    if (_i == MAY_NOT_SEE_THE_APP) {
        expect_accepted(secured_token("session_prefix `` { policy = `write` }").text,
                        "PUT session/destroy/" SESSION, "", "the write breaks an app, which");
        ck_assert_ptr_null(strstr(warning(), "user"));
        return;
    }
    expect_accepted(ROOT_SECRET, "PUT session/destroy/" SESSION, "", _i == DELETES ? BREAKS : NULL);
}
END_TEST

enum result { ACCEPTED, WARNED, CONFIRMED, REFUSED };

static const struct {
    enum result result;
    const char *ops[4];
} transactions[] = {
    /* The state after the whole command decides. */
    {ACCEPTED, {"set c/shop.yaml {}", "set s/port 2"}},
    {ACCEPTED, {"set s/port x", "set s/port 2"}},
    {REFUSED, {"set s/port 2", "set s/port x"}},
    {ACCEPTED, {"set s/port x", "delete s/port"}},
    {ACCEPTED, {"set s/port x", "delete-tree s/p"}},
    {REFUSED, {"delete-tree s/p", "set s/port x"}},
    {REFUSED, {"set s/db 1"}},
    {ACCEPTED, {"delete-tree s/db/", "set s/db 1"}},
    {ACCEPTED, {"delete s/db/user", "delete s/db/password", "set s/db 1"}},
    /* Deletions need a confirmation, which covers no bad value beside them. */
    {CONFIRMED, {"delete s/db/user"}},
    {CONFIRMED, {"delete-tree s"}},
    {CONFIRMED, {"delete s/db/user", "set c/shop.yaml port: 2"}},
    {CONFIRMED, {"delete-tree s/", "set s/db/user u"}},
    {REFUSED, {"delete s/db/user", "set c/shop.yaml port: x"}},
    /* Writes to a layer that the definer could not write are never refused. */
    {ACCEPTED, {"set team/shared.yaml log: debug"}},
    {WARNED, {"set team/shared.yaml ["}},
    {WARNED, {"set team/shared.yaml [", "set s/port 2"}},
    {REFUSED, {"set team/shared.yaml log: debug", "set s/port x"}},
};

START_TEST(transaction_is_judged_as_a_whole)
{
    const char *body = txn(transactions[_i].ops);

    if (transactions[_i].result == REFUSED) {
        expect_refused("PUT txn", body, "'App':'shop'");
        expect_refused("PUT txn?strict=false", body, "'App':'shop'");
    } else if (transactions[_i].result == CONFIRMED) {
        expect_refused("PUT txn", body, "?strict=false");
        expect_accepted(ROOT_SECRET, "PUT txn?strict=false", body, BREAKS);
    } else {
        expect_accepted(ROOT_SECRET, "PUT txn", body,
                        transactions[_i].result == WARNED ? BREAKS : NULL);
    }
}
END_TEST

START_TEST(confirmed_deletion_harms_an_app_without_being_refused)
{
    const struct sm_command commands[] = {
        {.type = SM_COMMAND_KV_DELETE, .delete.key = bytes_of("c/shop.yaml")},
        {.type = SM_COMMAND_KV_DELETE_PREFIX, .delete_prefix.prefix = bytes_of("")}};
    const struct sm_root root = sm_view(harness.sm);
    struct app_changes changes;
    struct app_verdict verdict;

    app_write_check_collect(&root, &commands[_i], &changes);
    app_write_check_judge(&root, &changes, NULL, SCHEMA_BUDGET_STEPS, &verdict);
    ck_assert_int_eq(verdict.outcome, APP_HARMED);
    app_merge_done(&verdict.merge);
    app_changes_done(&changes);
    secured_do(_i == 0 ? "DELETE kv/c/shop.yaml?strict=false" : "DELETE kv/?recurse&strict=false",
               "");
}
END_TEST

START_TEST(broken_app_blocks_nothing)
{
    store("s/port", "x");
    expect_accepted(ROOT_SECRET, "PUT kv/s/port", "y", "will not serve this change");
    expect_accepted(ROOT_SECRET, "PUT kv/team/shared.yaml", "- 1", "will not serve this change");
    expect_refused("PUT kv/c/shop.yaml", "[", "'App':'other'");
}
END_TEST

START_TEST(schema_of_a_prefix_applies_as_well)
{
    secured_do("PUT schema/c/", "{'properties':{'port':{'maximum':9}}}");
    expect_refused("PUT kv/c/shop.yaml", "{'port':10}", "'Prefix':'c/'");
    expect_refused("PUT kv/c/shop.yaml", "{'port':true}", "'App':'shop'");
}
END_TEST

#define WRITES_C "key_prefix `c/` { policy = `write` }"

START_TEST(refusal_reveals_only_what_the_caller_may_read)
{
    static const char *const cases[][3] = {
        {WRITES_C, "{}",
         "{'Key':'c/shop.yaml','Line':0,'Column':0,'Path':'','Rule':'app','Message':'the write "
         "would "
         "break an app: the cause is shown only with read permission on all its layers',"
         "'Prefix':''}"},
        {WRITES_C, "port: x", "'Line':0,'Column':0,'Path':'','Rule':'app'"},
        {WRITES_C " key_prefix `s/` { policy = `read` }", "{}", "'Rule':'app'"},
        {WRITES_C " app `shop` { policy = `read` }", "{}",
         "all its layers','Prefix':'','App':'shop'}"},
        {WRITES_C, "a: 1\na: 2",
         "'Line':2,'Column':1,'Path':'/a','Rule':'syntax','Message':'the "
         "write would break an app: duplicate key"},
        {WRITES_C " key_prefix `` { policy = `read` }", "{}",
         "`port` is missing','Prefix':'','App'"},
    };
    const struct uuid token = secured_token(cases[_i][0]);

    define("other", "s/", "");
    secured_expect(token.text, "PUT kv/c/shop.yaml", cases[_i][1], 422, cases[_i][2]);
}
END_TEST

START_TEST(conflict_does_not_name_an_unreadable_key_of_the_folder)
{
    const struct uuid token = secured_token("key `s/db` { policy = `write` }");

    secured_expect(token.text, "PUT kv/s/db", "1", 422, "'Key':'s/db','Line':0");
    ck_assert(!secured_body_has("password"));
    store("s/x", "1");
    secured_expect(secured_token("key `s/x/y` { policy = `write` }").text, "PUT kv/s/x/y", "1", 422,
                   "'Rule':'app'");
}
END_TEST

START_TEST(warning_and_denial_do_not_name_a_hidden_app)
{
    const struct uuid token = secured_token("key_prefix `team/` { policy = `write` }");

    secured_expect(token.text, "PUT kv/s/port", "x", 403, "Permission denied");
    secured_expect(token.text, "PUT txn", TXN("set team/shared.yaml [", "set unused 1"), 403, "");
    ck_assert_str_eq(warning(), "");
    expect_accepted(token.text, "PUT kv/team/shared.yaml", "[", "the write breaks an app, which");
}
END_TEST

START_TEST(retry_gets_its_result_although_it_would_now_break_an_app)
{
    static const struct http_field key = {.name = "Idempotency-Key", .value = "once"};

    harness.headers = &key;
    harness.headers_count = 1;
    expect_accepted(ROOT_SECRET, "PUT kv/later.yaml", "[", "cannot be read");
    store("later.yaml", "{}");
    define("later", "later.yaml", "");
    expect_accepted(ROOT_SECRET, "PUT kv/later.yaml", "[", "cannot be read");
    harness.headers_count = 0;
    expect_refused("PUT kv/later.yaml", "[", "'App':'later'");
}
END_TEST

START_TEST(lagging_node_catches_up_before_it_refuses)
{
    const struct http_request request = {.method = HTTP_PUT,
                                         .method_name = "PUT",
                                         .target = "/v1/kv/s/port",
                                         .body = bytes_of(_i == 0 ? "x" : "2")};
    const struct sm_root root = sm_publish(harness.sm);
    struct http_response response;
    struct api_call call;

    ck_assert_int_eq(
        api_begin_at(&call, &root, false, &harness.options, &request, &harness.node, &response),
        _i == 0 ? API_READ : API_PROPOSE);
    ck_assert_int_eq(call.wants_refresh, _i == 0);
    http_response_done(&response);
    api_end(&call);
}
END_TEST

START_TEST(lagging_node_catches_up_before_it_calls_a_freeze_useless)
{
    const struct http_field reason = {.name = "X-Raftkv-Message", .value = "sale"};
    const struct http_request request = {.method = HTTP_PUT,
                                         .method_name = "PUT",
                                         .target = _i == 0 ? "/v1/apps/freeze/new"
                                                           : "/v1/apps/freeze/shop",
                                         .headers = &reason,
                                         .headers_count = 1};
    const struct sm_root root = sm_publish(harness.sm);
    struct http_response response;
    struct api_call call;

    ck_assert_int_eq(
        api_begin_at(&call, &root, false, &harness.options, &request, &harness.node, &response),
        _i == 0 ? API_READ : API_PROPOSE);
    ck_assert_int_eq(call.wants_refresh, _i == 0);
    http_response_done(&response);
    api_end(&call);
}
END_TEST

/* Each merge of large.env takes more than a tenth of a write's budget. The search for warnings has a separate
 * budget of the same size. */
START_TEST(write_is_accepted_when_the_budget_runs_out_on_other_guarded_apps)
{
    const bool is_guarded = _i == 0;

    store("large.env", formatted("#%500000s", ""));
    for (int i = 0; i < 24; i++) {
        define(formatted("a%d", i), is_guarded ? "large.env s/" : "large.env -s/", "");
    }
    if (is_guarded) {
        expect_accepted(ROOT_SECRET, "PUT kv/s/port", "x", "too many or too large");
    } else {
        expect_refused("PUT kv/s/port", "x", "'App':'shop'");
    }
}
END_TEST

static void large_folder_store(void)
{
    for (int i = 0; i < 2000; i++) {
        store(formatted("big/k%04d", i), formatted("%0100d", i));
    }
    store("big/z/db/user", "u");
    store("big/z/db-name", "n");
    define("large", "big/", "");
}

START_TEST(write_to_a_large_folder_is_judged_without_reading_all_of_it)
{
    const struct sm_command put = {.type = SM_COMMAND_KV_PUT,
                                   .put = {.key = bytes_of("big/z/new"), .value = bytes_of("1")}};
    struct app_changes changes;
    struct app_verdict verdict;

    large_folder_store();
    const struct sm_root root = sm_view(harness.sm);
    app_write_check_collect(&root, &put, &changes);
    app_write_check_judge(&root, &changes, NULL, 100000, &verdict);
    ck_assert_int_eq(verdict.outcome, APP_UNHARMED);
    app_merge_done(&verdict.merge);
    app_changes_done(&changes);
}
END_TEST

START_TEST(last_keys_of_a_large_folder_still_refuse_a_write)
{
    static char large[320 << 10];

    large_folder_store();
    expect_refused("PUT kv/big/z/db", "x", "conflicts with");
    expect_refused("PUT kv/big/z", "x", "conflicts with");
    expect_refused("PUT kv/big/k1999/a/b", "x", "conflicts with");
    expect_refused("PUT kv/big/z/db/user/name", "x", "conflicts with");
    expect_refused("PUT kv/big/z//a", "x", "empty name");
    memset(large, 'x', sizeof(large) - 1);
    expect_refused("PUT kv/big/z/large", large, "larger than");
    expect_accepted(ROOT_SECRET, "PUT txn", TXN("delete big/k1999", "set big/k1999/a x"), NULL);
    define("large", "big/", "{maxProperties: 2001}");
    expect_refused("PUT kv/big/more", "x", "maxProperties");
}
END_TEST

TEST_SUITE(guard)
{
    tcase_add_checked_fixture(tcase, setup, secured_close);
    tcase_add_test(tcase, refusal_names_the_app_the_key_and_the_position);
    tcase_add_test(tcase, fault_in_another_layer_is_described_in_the_message);
    tcase_add_test(tcase, every_kind_of_write_is_guarded);
    tcase_add_test(tcase, revert_is_guarded);
    tcase_add_test(tcase, write_to_a_large_folder_is_judged_without_reading_all_of_it);
    tcase_add_test(tcase, last_keys_of_a_large_folder_still_refuse_a_write);
    tcase_add_test(tcase, change_that_a_revert_batch_skips_is_not_judged);
    tcase_add_loop_test(tcase, destroying_a_session_warns_if_it_deletes_a_layer, 0, 4);
    tcase_add_loop_test(tcase, transaction_is_judged_as_a_whole, 0, COUNT(transactions));
    tcase_add_loop_test(tcase, confirmed_deletion_harms_an_app_without_being_refused, 0, 2);
    tcase_add_test(tcase, broken_app_blocks_nothing);
    tcase_add_test(tcase, schema_of_a_prefix_applies_as_well);
    tcase_add_loop_test(tcase, refusal_reveals_only_what_the_caller_may_read, 0, 6);
    tcase_add_test(tcase, conflict_does_not_name_an_unreadable_key_of_the_folder);
    tcase_add_test(tcase, warning_and_denial_do_not_name_a_hidden_app);
    tcase_add_test(tcase, retry_gets_its_result_although_it_would_now_break_an_app);
    tcase_add_loop_test(tcase, lagging_node_catches_up_before_it_refuses, 0, 2);
    tcase_add_loop_test(tcase, lagging_node_catches_up_before_it_calls_a_freeze_useless, 0, 2);
    tcase_add_loop_test(tcase, write_is_accepted_when_the_budget_runs_out_on_other_guarded_apps, 0,
                        2);
}
