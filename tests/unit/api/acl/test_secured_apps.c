/* App identities, and the permissions that defining an app needs. */
#include <string.h>

#include "base/feature_levels.h"
#include "base/frame.h"
#include "base/prng.h"
#include "statemachine/apps/apps.h"
#include "statemachine/levels.h"
#include "support/run.h"
#include "unit/api/acl/secured_api.h"
#include "unit/api/apps/app_leader.h"

#define DEFINE        "PUT apps/definition/shop/prod"
#define LAYERS        "'Layers':[{'Name':'base.yaml'},{'Name':'vault/'}]"
#define SCHEMA        "'Schema':'{`required`:[`password`]}'"
#define HIDDEN_LAYERS "'Layers':[{'Name':'base.yaml'},{'Name':'','Hidden':true}]"
#define POLICY        "'Policy':{'Steps':['1','100%']}"
#define IDENTITY(app) "{'TemplateName':'builtin/app','TemplateVariables':{'name':'" app "'}}"
#define RULE(resource, name, level) resource " `" name "` { policy = `" level "` } "

static void merge(void)
{
    struct sm_place last = {.term = 3, .index = harness.index, .time_ms = harness.time_ms};

    app_leader_merge(harness.sm, &last);
    harness.index = last.index;
}

static void shop_define(void)
{
    secured_do("PUT kv/base.yaml", "pool: 1");
    secured_do("PUT kv/vault/password", "hunter2");
    secured_do(DEFINE, "{" LAYERS "," SCHEMA "}");
    merge();
}

static struct uuid token_with(const char *identities)
{
    secured_do("PUT acl/token", formatted("{'TemplatedPolicies':[%s]}", identities));
    return secured_uuid("SecretID");
}

static bool registers(const char *secret, const char *service)
{
    const uint32_t status = secured_send(secret, "PUT agent/service/register?node=box",
                                         formatted("{'Name':'%s','Check':{'TTL':'1h'}}", service));

    ck_assert_msg(status == 200 || status == 403, "%u %s", status, secured.body);
    return status == 200;
}

START_TEST(identity_reads_only_the_offered_document)
{
    static const char *const denied[] = {"GET app/shop/prod?version=1",
                                         "GET app/shop/prod?version=3",
                                         "GET app/shop/prod?version=2&explain&partial",
                                         "GET app/shop/prod?explain",
                                         "GET app/shop/prod2",
                                         "GET app/shop",
                                         "GET kv/base.yaml",
                                         "GET kv/vault/password",
                                         "GET apps/status/shop/prod",
                                         "GET apps/versions/shop/prod",
                                         "GET apps/traffic/shop/prod",
                                         "GET apps/timeline/shop/prod",
                                         "GET apps/definition/shop/prod",
                                         "PUT apps/rollback/shop/prod",
                                         "DELETE apps/definition/shop/prod",
                                         "PUT catalog/maintenance/shop-prod?enable=true"};

    const struct uuid program = token_with(IDENTITY("shop/prod"));
    secured_expect(program.text, "GET app/shop/prod", "", 404, "does not exist");
    shop_define();
    secured_do(DEFINE "2", "{" LAYERS "}");
    secured_do("PUT kv/vault/password", "swordfish");
    secured_do("PUT kv/vault/PASSWORD", "collides");
    merge();
    secured_expect(program.text, "GET app/shop/prod", "", 200, "swordfish");
    secured_expect(program.text, "GET app/shop/prod?version=2", "", 200, "swordfish");
    for (size_t i = 0; i < sizeof(denied) / sizeof(denied[0]); i++) {
        secured_expect(program.text, denied[i], "", 403, "Permission denied");
    }
    secured_expect(ROOT_SECRET, "GET app/shop/prod?format=env", "", 422, "vault/");
    secured_expect(program.text, "GET app/shop/prod?format=env", "", 422, "");
    ck_assert(!secured_body_has("vault/"));
}
END_TEST

START_TEST(default_policy_implies_no_identity)
{
    shop_define();
    secured_do("PUT secret-prefix/vault/", "");
    secured.guard.allows_by_default = true;
    secured_expect(token_with(IDENTITY("blog")).text, "GET app/shop/prod", "", 403, "");
    secured_expect(NULL, "GET app/shop/prod", "", 403, "");
}
END_TEST

START_TEST(deny_rule_overrides_the_identity_of_a_role)
{
    static const char *const rules[] = {"", RULE("service", "shop-prod", "deny"),
                                        RULE("app", "shop/prod", "deny")};

    shop_define();
    secured_do("PUT acl/policy", formatted("{'Name':'p','Rules':'%s'}", rules[_i]));
    secured_do(
        "PUT acl/role",
        "{'Name':'r','ServiceIdentities':[{'ServiceName':'web'}],'TemplatedPolicies':[" IDENTITY(
            "z") "," IDENTITY("shop/prod") "," IDENTITY("a") "]}");
    secured_do("PUT acl/token", "{'Roles':[{'Name':'r'}],'Policies':[{'Name':'p'}]}");
    const struct uuid program = secured_uuid("SecretID");
    ck_assert(registers(program.text, "web"));
    ck_assert(registers(program.text, "shop-prod") == (_i == 0));
    secured_expect(program.text, "GET app/shop/prod", "", _i < 2 ? 200 : 403, "");
}
END_TEST

START_TEST(identity_needs_a_valid_name)
{
    secured_expect(ROOT_SECRET, "PUT acl/token", "{'TemplatedPolicies':[" IDENTITY("shop/*") "]}",
                   400, "app identity");
    secured_expect(ROOT_SECRET, "PUT acl/token", "{'TemplatedPolicies':[" IDENTITY("") "]}", 400,
                   "app identity");
    secured_do("PUT acl/auth-method",
               "{'Name':'m','Type':'jwt','Config':{'JWKSURL':'http://127.0.0.1/'}}");
    static const char *const writes[][2] = {
        {"PUT acl/token", "{'TemplatedPolicies':[" IDENTITY("a") "]}"},
        {"PUT acl/role",
         "{'Name':'r','TemplatedPolicies':[{'TemplateName':'builtin/dns'}," IDENTITY("a") "]}"},
        {"PUT acl/binding-rule", "{'AuthMethod':'m','BindType':'app','BindName':'a/b'}"}};
    for (size_t i = 0; i < sizeof(writes) / sizeof(writes[0]); i++) {
        secured_do(writes[i][0], writes[i][1]);
    }
}
END_TEST

START_TEST(older_definition_gets_only_its_default_service)
{
    harness_set_level(SM_APPS_LEVEL);
    shop_define();
    secured_do("PUT apps/definition/blog", "{" LAYERS ",'Service':'web'}");
    harness_set_level(RK_FEATURE_LEVEL_MAX);
    const struct uuid program = token_with(IDENTITY("shop/prod") "," IDENTITY("blog"));
    ck_assert(registers(program.text, "shop-prod"));
    ck_assert(!registers(program.text, "web") && secured_body_has("app set --service"));
    secured_expect(ROOT_SECRET, DEFINE, "{" LAYERS "," SCHEMA "}", 200, "'Changed':false");
    secured_expect(ROOT_SECRET, "GET apps/definition/blog", "", 200, "'ServiceDenied':true");
    secured_do("PUT apps/definition/blog", "{" LAYERS ",'Service':'web','GrantService':true}");
    ck_assert(registers(program.text, "web"));
}
END_TEST

START_TEST(identity_moves_only_its_own_instances_to_a_new_service)
{
    static const char request[] = "PUT agent/service/register?node=box";
    static const char *const apps[] = {"shop/prod", "blog", ""};

    shop_define();
    const struct uuid program = token_with(IDENTITY("shop/prod"));
    secured_do(request,
               formatted("{'Name':'shop-prod','Meta':{'raftkv-app':'%s'},'Check':{'TTL':'1h'}}",
                         apps[_i]));
    secured_do(DEFINE, "{" LAYERS ",'Service':'web'}");
    ck_assert(!registers(program.text, "shop-prod"));
    secured_expect(program.text, "PUT agent/check/pass/service:shop-prod?node=box", "", 403, "");
    secured_expect(program.text, request,
                   "{'Name':'web','Check':{'CheckID':'service:shop-prod','TTL':'1h'}}", 403, "");
    secured_expect(program.text, request, "{'Name':'web','ID':'shop-prod','Check':{'TTL':'1h'}}",
                   _i == 0 ? 200 : 403, "");
}
END_TEST

/* -- a model of who chose each app's service -- */

enum { APPS_COUNT = 2, SERVICES_COUNT = 3 };
static const char *const services[SERVICES_COUNT] = {"team-0", "team-1", "bank"};

struct model_app {
    struct uuid program;
    const char *service; /* NULL if the app does not exist */
    bool is_granted;
};

static void identity_verify(const struct model_app apps[APPS_COUNT], uint32_t own)
{
    const char *secret = apps[own].program.text;

    for (uint32_t i = 0; i < SERVICES_COUNT; i++) {
        const bool may = apps[own].is_granted && apps[own].service == services[i];
        secured_expect(secret, formatted("PUT agent/check/pass/service:%s?node=box", services[i]),
                       "", may ? 200 : 403, "");
        secured_expect(secret, "GET agent/checks?node=box", "", 200, "");
        ck_assert(secured_body_has(services[i]) == may);
        secured_expect(secret, formatted("PUT agent/service/deregister/%s?node=box", services[i]),
                       "", may ? 200 : 403, "");
        ck_assert(registers(secret, services[i]) == may);
    }
    for (uint32_t i = 0; i < APPS_COUNT; i++) {
        if (apps[i].service != NULL) {
            secured_expect(secret, formatted("PUT apps/report/team/%u?node=box", i),
                           formatted("{'Instance':'%s'}", apps[i].service),
                           i == own && apps[i].is_granted ? 200 : 403, "");
        }
    }
}

START_TEST(identity_gets_a_service_only_from_someone_who_could_write_it)
{
    struct uuid definers[SERVICES_COUNT];
    struct rk_prng random;

    rk_prng_seed(&random, (uint64_t)_i);
    struct model_app apps[APPS_COUNT] = {{.program = token_with(IDENTITY("team/0"))},
                                         {.program = token_with(IDENTITY("team/1"))}};
    for (uint32_t i = 0; i < SERVICES_COUNT; i++) {
        definers[i] =
            secured_token(formatted(RULE("app_prefix", "", "write") RULE("key_prefix", "", "read")
                                        RULE("service", "%s", "write"),
                                    services[i]));
        ck_assert(registers(ROOT_SECRET, services[i]));
    }
    for (uint32_t step = 0; step < 80; step++) {
        const uint32_t number = (uint32_t)rk_prng_below(&random, APPS_COUNT);
        const uint64_t definer = rk_prng_below(&random, SERVICES_COUNT);
        const char *service = services[rk_prng_below(&random, SERVICES_COUNT)];
        const bool grants = rk_prng_below(&random, 3) == 0;
        const bool could_write = service == services[definer];
        struct model_app *app = &apps[number];
        if (app->service != NULL && rk_prng_below(&random, 8) == 0) {
            secured_do(formatted("DELETE apps/definition/team/%u", number), "");
            app->service = NULL;
        } else {
            secured_expect(definers[definer].text, formatted("PUT apps/definition/team/%u", number),
                           formatted("{'Layers':[{'Name':'%u/'}],'Service':'%s','GrantService':%s}",
                                     step / 8, service, grants ? "true" : "false"),
                           200, "");
            app->is_granted =
                service == app->service ? app->is_granted || (grants && could_write) : could_write;
            const bool warns = memmem(secured.headers.data, secured.headers.size, "service:write",
                                      strlen("service:write")) != NULL;
            ck_assert(warns == (!app->is_granted && (grants || service != app->service)));
            app->service = service;
        }
        identity_verify(apps, 0);
        identity_verify(apps, 1);
    }
}
END_TEST

/* -- definitions -- */

static const struct {
    const char *body;
    uint32_t status; /* for a caller who cannot read vault/ */
} redefinitions[] = {
    {"{" LAYERS "," SCHEMA "}", 200},
    {"{" LAYERS "," SCHEMA "," POLICY "}", 200},
    {"{" HIDDEN_LAYERS "," POLICY "}", 200},
    {"{" HIDDEN_LAYERS ",'Profile':'x'}", 400},
    {"{" HIDDEN_LAYERS ",'Schema':'{}'}", 400},
    {"{" LAYERS "}", 403},
    {"{" LAYERS "," SCHEMA ",'Profile':'x'}", 403},
    {"{" LAYERS "," SCHEMA ",'Service':'x'}", 403},
    {"{'Layers':[{'Name':'vault/'},{'Name':'base.yaml'}]," SCHEMA "}", 403},
    {"{'Layers':[{'Name':'base.yaml'},{'Name':'vault/','Optional':true}]," SCHEMA "}", 403},
    {"{'Layers':[{'Name':'base.yaml'},{'Name':'vault/'},{'Name':'x/'}]," SCHEMA "}", 403},
};

START_TEST(only_the_policy_can_change_without_reading_the_layers)
{
    const char *body = redefinitions[_i].body;
    const uint32_t status = redefinitions[_i].status;

    shop_define();
    const struct uuid writer =
        secured_token(RULE("app", "shop/prod", "write") RULE("key", "base.yaml", "read"));
    const struct uuid reader =
        secured_token(RULE("app", "shop/prod", "read") RULE("key", "base.yaml", "read"));
    const struct uuid stranger = secured_token(RULE("key", "base.yaml", "read"));
    const raft_index index = harness.index;
    secured_expect(reader.text, DEFINE "?dry-run", body, status, _i == 0 ? "'Changed':false" : "");
    ck_assert_uint_ge(secured_send(reader.text, DEFINE, body), 400);
    secured_expect(stranger.text, DEFINE "?dry-run", body,
                   strstr(body, "Hidden") != NULL ? 400 : 403, "");
    ck_assert_uint_eq(harness.index, index);

    secured_expect(writer.text, DEFINE, body, status, "");
    ck_assert(status == 403 || (!secured_body_has("vault") && !secured_body_has("password")));
    merge();
    secured_expect(ROOT_SECRET, "GET apps/definition/shop/prod", "", 200, "required");
    ck_assert(secured_body_has("100%") == (strstr(body, "Policy") != NULL));
    secured_expect(ROOT_SECRET, "PUT kv/base.yaml", "pool: [", 422, "shop/prod");
}
END_TEST

START_TEST(change_of_the_policy_needs_the_layers_below_level_10)
{
    harness_set_level(SM_APPS_LEVEL);
    shop_define();
    const struct uuid writer =
        secured_token(RULE("app", "shop/prod", "write") RULE("key", "base.yaml", "read"));
    secured_expect(writer.text, DEFINE, "{" LAYERS "," SCHEMA "," POLICY "}", 403, "key:read");
}
END_TEST

START_TEST(overtaken_change_of_the_policy_names_no_hidden_layer)
{
    struct sm_result result;
    struct rk_buf late;

    shop_define();
    const struct uuid writer =
        secured_token(RULE("app", "shop/prod", "write") RULE("key", "base.yaml", "read"));
    secured_expect(writer.text, DEFINE "?cas=1", "{" HIDDEN_LAYERS "," POLICY "}", 409, "?cas");
    secured_expect(writer.text, DEFINE, "{" HIDDEN_LAYERS "," POLICY "}", 200, "");
    rk_buf_init(&late, RK_COMMAND_SIZE_MAX);
    rk_buf_append(&late, secured.frame.data, secured.frame.size);
    secured_do(DEFINE, "{" LAYERS "}");

    const struct sm_place place = {.term = 3, .index = ++harness.index, .time_ms = harness.time_ms};
    ck_assert(sm_apply(harness.sm, &place, rk_frame_body(rk_buf_bytes(&late)), &result) == RK_OK);
    ck_assert(result.reason == SM_DENIED);
    ck_assert_ptr_null(memmem(result.body.data, result.body.size, "vault", strlen("vault")));
    sm_result_done(&result);
    rk_buf_done(&late);
}
END_TEST

START_TEST(dry_run_quotes_no_hidden_layer)
{
    static const char body[] =
        "{'Layers':[{'Name':'vault/'}],'Schema':'{`additionalProperties`:false}'}";

    secured_do("PUT kv/vault/password", "hunter2");
    secured_expect(ROOT_SECRET, DEFINE, body, 200, "password");
    secured_expect(secured_token(RULE("app", "shop/prod", "read")).text, DEFINE "?dry-run", body,
                   200, "'Fault':'schema'");
    ck_assert(!secured_body_has("password"));
}
END_TEST

START_TEST(preview_of_a_secret_prefix_names_the_apps_that_keep_it)
{
    static const char *const layers[] = {"a/",       "a/s/",  "a/s/db/", "a/s/db.yaml",
                                         "a/s.yaml", "a/sx/", "b/"};

    for (size_t i = 0; i < sizeof(layers) / sizeof(layers[0]); i++) {
        secured_do(formatted("PUT apps/definition/%zu", i),
                   formatted("{'Layers':[{'Name':'z/'},{'Name':'%s'}]}", layers[i]));
    }
    secured_expect(secured_token("acl = `write`").text, "GET secret-prefix/a/s/", "", 200,
                   "'Apps':['0','1','2','3']");
    secured_expect(secured_token("acl = `read`").text, "GET secret-prefix/a/s/", "", 200,
                   "'LosingAccess':[]}");
    shop_define();
    secured_do(DEFINE, "{'Layers':[{'Name':'base.yaml'}]}");
    secured_expect(ROOT_SECRET, "GET secret-prefix/vault/", "", 200, "'Apps':['shop/prod']");
    merge();
    secured_expect(ROOT_SECRET, "GET secret-prefix/vault/", "", 200, "'Apps':[]");
}
END_TEST

START_TEST(identity_cannot_move_an_instance_of_a_denied_service)
{
    static const char request[] = "PUT agent/service/register?node=box";

    shop_define();
    secured_do("PUT acl/policy", "{'Name':'p','Rules':'" RULE("service", "old", "deny") "'}");
    secured_do("PUT acl/token",
               "{'Policies':[{'Name':'p'}],'TemplatedPolicies':[" IDENTITY("shop/prod") "]}");
    const struct uuid denied = secured_uuid("SecretID");
    const struct uuid allowed = token_with(IDENTITY("shop/prod"));
    secured_do(request, "{'Name':'old','Meta':{'raftkv-app':'shop/prod'}}");
    secured_expect(denied.text, request, "{'Name':'shop-prod','ID':'old'}", 403, "");
    secured_expect(allowed.text, request, "{'Name':'shop-prod','ID':'old'}", 200, "");
}
END_TEST

START_TEST(freeze_is_listed_only_for_those_who_may_see_an_app_that_it_covers)
{
    static const struct http_field reason = {.name = "X-Raftkv-Message", .value = "the audit"};
    static const char *const rules[] = {
        RULE("app", "shop/prod", "read"),
        RULE("key", "base.yaml", "read") RULE("key_prefix", "vault/", "read"),
        RULE("app", "blog", "write"), RULE("key_prefix", "blog/", "read")};

    shop_define();
    const struct uuid reader = secured_token(rules[_i]);
    harness.headers = &reason;
    harness.headers_count = 1;
    secured_do("PUT apps/freeze/shop/", "");
    harness.headers_count = 0;
    secured_expect(reader.text, "GET apps/freezes", "", 200, _i < 2 ? "the audit" : "[]");
}
END_TEST

START_TEST(hotfix_confirms_no_guess_about_an_unreadable_key)
{
    static const char *const requests[][3] = {
        {"PUT apps/hotfix/shop/prod?key=vault/password&raw", "hunter2", "swordfish"},
        {"PUT apps/hotfix/shop/prod?key=base.yaml", "{'pool':1}", "{'pool':2}"}};
    const char *request = requests[_i][0];

    shop_define();
    const struct uuid guesser = secured_token(RULE("app", "shop/prod", "write"));
    secured_expect(guesser.text, request, requests[_i][1], 403, "key:read");
    secured_expect(guesser.text, request, requests[_i][2], 403, "key:read");
    secured_expect(ROOT_SECRET, request, requests[_i][1], 200, "true");
    secured_expect(ROOT_SECRET, request, requests[_i][2], 409, "does not have the values");
}
END_TEST

TEST_SUITE(secured_apps)
{
    tcase_add_checked_fixture(tcase, secured_open, secured_close);
    tcase_add_test(tcase, identity_reads_only_the_offered_document);
    tcase_add_test(tcase, default_policy_implies_no_identity);
    tcase_add_loop_test(tcase, deny_rule_overrides_the_identity_of_a_role, 0, 3);
    tcase_add_test(tcase, identity_needs_a_valid_name);
    tcase_add_test(tcase, older_definition_gets_only_its_default_service);
    tcase_add_loop_test(tcase, identity_gets_a_service_only_from_someone_who_could_write_it, 0, 4);
    tcase_add_loop_test(tcase, only_the_policy_can_change_without_reading_the_layers, 0,
                        sizeof(redefinitions) / sizeof(redefinitions[0]));
    tcase_add_loop_test(tcase, identity_moves_only_its_own_instances_to_a_new_service, 0, 3);
    tcase_add_test(tcase, change_of_the_policy_needs_the_layers_below_level_10);
    tcase_add_test(tcase, overtaken_change_of_the_policy_names_no_hidden_layer);
    tcase_add_test(tcase, dry_run_quotes_no_hidden_layer);
    tcase_add_test(tcase, preview_of_a_secret_prefix_names_the_apps_that_keep_it);
    tcase_add_test(tcase, identity_cannot_move_an_instance_of_a_denied_service);
    tcase_add_loop_test(tcase, freeze_is_listed_only_for_those_who_may_see_an_app_that_it_covers, 0,
                        4);
    tcase_add_loop_test(tcase, hotfix_confirms_no_guess_about_an_unreadable_key, 0, 2);
}
