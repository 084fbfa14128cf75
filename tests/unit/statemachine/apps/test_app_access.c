/* The ACL rules of apps, and the permissions that their commands need. */
#include "apps_fixture.h"
#include "statemachine/access/authorize.h"
#include "support/run.h"

static struct rk_buf rules;
static struct rk_buf record;
static struct rk_buf text;

static void setup(void)
{
    apps_open();
    rk_buf_init(&rules, ACL_COMPILED_SIZE_MAX);
    rk_buf_init(&record, ACL_RECORD_SIZE_MAX);
    rk_buf_init(&text, RK_COMMAND_SIZE_MAX);
}

static void teardown(void)
{
    apps_close();
    rk_buf_done(&rules);
    rk_buf_done(&record);
    rk_buf_done(&text);
}

static struct sm_command policy_command(struct rk_uuid id, const char *name, const char *source)
{
    struct acl_item policy = {.table = ACL_POLICIES, .fields[ACL_HANDLE] = bytes_of(name)};
    struct acl_fault fault;

    rk_buf_reset(&rules);
    rk_buf_reset(&record);
    ck_assert(acl_compile(bytes_of(source), &rules, &fault));
    policy.fields[ACL_POLICY_RULES] = rk_buf_bytes(&rules);
    acl_record_write(&policy, &record);
    return (struct sm_command){
        .type = SM_COMMAND_ACL_SET,
        .acl = {.table = ACL_POLICIES, .id = id, .record = rk_buf_bytes(&record)}};
}

/* The rights of a token with a policy of this source, and perhaps global-management as an earlier release stored it. */
static struct acl_rights rights_of(const char *source, bool is_management)
{
    const struct rk_uuid ids[] = {{{9}}, acl_management_id};
    const struct acl_item token = {
        .table = ACL_TOKENS,
        .fields[ACL_POLICY_LINKS] = {(const uint8_t *)ids,
                                     is_management ? sizeof(ids) : sizeof(ids[0])}};
    struct acl_rights rights;

    ck_assert_int_eq(apply(policy_command(ids[0], "own", source)), SM_DONE);
    ck_assert_int_eq(apply(policy_command(ids[1], "global-management", "acl = \"write\"")),
                     SM_DONE);
    acl_rights_of_token(now()->registry.rows, &token, false, &rights);
    return rights;
}

static bool may_write(const struct acl_rights *rights, const char *app)
{
    return acl_allows(rights, ACL_APP, bytes_of(app), ACL_WRITE);
}

START_TEST(app_rules_are_named_in_both_syntaxes)
{
    static const char *const sources[] = {
        "app_prefix \"shop/\" { policy = \"write\" } app \"shop/prod\" { policy = \"read\" }",
        "{\"app_prefix\":{\"shop/\":{\"policy\":\"write\"}},\"app\":{\"shop/"
        "prod\":{\"policy\":\"read\"}}}"};
    const struct acl_rights rights = rights_of(sources[_i], false);

    ck_assert(may_write(&rights, "shop/dev") && !may_write(&rights, "shop/prod") &&
              !may_write(&rights, "shop"));
    ck_assert(acl_allows(&rights, ACL_APP, bytes_of("shop/prod"), ACL_READ));
    ck_assert_int_eq(ACL_APP, 12); /* stored on disk */
}
END_TEST

START_TEST(global_management_acts_as_a_write_rule_for_all_apps)
{
    const struct acl_rights rights =
        rights_of("app_prefix \"\" { policy = \"read\" } app_prefix \"b\" { policy = \"deny\" } "
                  "app \"c\" { policy = \"read\" }",
                  _i == 1);

    ck_assert(may_write(&rights, "a") == (_i == 1));
    ck_assert(!may_write(&rights, "b1") && !may_write(&rights, "c"));
    ck_assert(!acl_allows(&rights, ACL_KEY, bytes_of("a"), ACL_READ));
}
END_TEST

#define APP_WRITE "app \"a\" { policy = \"write\" } "
#define KEYS_READ "key_prefix \"f/\" { policy = \"read\" } key \"k.json\" { policy = \"read\" } "

enum { SET, DELETE, REPORT, REPORT_UNKNOWN, MERGED, PLAN, CONTROL };
static const struct {
    int command;
    const char *rules;
    const char *denial; /* NULL: allowed */
} cases[] = {
    {SET, APP_WRITE KEYS_READ, NULL},
    {SET, KEYS_READ "app \"a\" { policy = \"read\" }", "'app:write' on \"a\""},
    {SET, APP_WRITE KEYS_READ "key \"f/secret\" { policy = \"deny\" }", "'key:read' on \"f/\""},
    {SET, APP_WRITE KEYS_READ "key \"k.json\" { policy = \"deny\" }", "'key:read' on \"k.json\""},
    {SET, APP_WRITE KEYS_READ "key \"k.json.bak\" { policy = \"deny\" }", NULL},
    {DELETE, APP_WRITE, NULL},
    {DELETE, KEYS_READ, "'app:write' on \"a\""},
    {REPORT, "service \"web\" { policy = \"write\" }", NULL},
    {REPORT, "service \"web\" { policy = \"read\" }", "'service:write' on \"web\""},
    {REPORT, APP_WRITE "service \"a\" { policy = \"write\" }",
     "'service:write' on \"a\""}, /* hides "web" */
    {REPORT_UNKNOWN, "service \"db\" { policy = \"write\" }", NULL},
    {REPORT_UNKNOWN, APP_WRITE, "'service:write' on \"b\""},
    {MERGED, APP_WRITE KEYS_READ, "Permission denied"},
    {PLAN, APP_WRITE KEYS_READ, "Permission denied"},
    {CONTROL, APP_WRITE, NULL},
    {CONTROL, "app \"a\" { policy = \"read\" } service \"web\" { policy = \"write\" }",
     "'app:write' on \"a\""},
};

START_TEST(commands_need_their_permissions)
{
    const struct sm_app_definition definition = definition_of("a", "f/ k.json");

    (void)define("a", "f/");
    const struct acl_rights rights = rights_of(cases[_i].rules, false);
    const struct sm_authorizer auth = {.rights = &rights, .root = now(), .why = &text};
    const struct sm_command commands[] = {
        [SET] = set_command(&definition),
        [DELETE] = {.type = SM_COMMAND_APP_SET, .app_set.name = definition.name},
        [REPORT] = report_command("a", "n", "i", 1),
        [REPORT_UNKNOWN] = report_command("b", "n", "i", 1),
        [MERGED] = {.type = SM_COMMAND_APP_MERGED},
        [PLAN] = {.type = SM_COMMAND_APP_PLAN},
        [CONTROL] = {.type = SM_COMMAND_APP_CONTROL, .app_control.name = definition.name},
    };
    ck_assert(sm_authorize_command(&auth, &commands[cases[_i].command]) ==
              (cases[_i].denial == NULL));
    rk_buf_append_byte(&text, 0);
    ck_assert_msg(cases[_i].denial == NULL ||
                      strstr((const char *)text.data, cases[_i].denial) != NULL,
                  "%s", text.data);
    if (cases[_i].command == SET) {
        ck_assert(sm_app_layers_are_readable(&rights, &definition.layers) ==
                  (strstr((const char *)text.data, "key:") == NULL));
    }
}
END_TEST

TEST_SUITE(app_access)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, app_rules_are_named_in_both_syntaxes, 0, 2);
    tcase_add_loop_test(tcase, global_management_acts_as_a_write_rule_for_all_apps, 0, 2);
    tcase_add_loop_test(tcase, commands_need_their_permissions, 0,
                        sizeof(cases) / sizeof(cases[0]));
}
