/* Wherever one item of a list decides a response, it must do so as the first, the middle and the last item. Each case
 * also runs without the deciding item, and must then have a different response. */
#include <string.h>

#include "support/run.h"
#include "unit/api/acl/secured_api.h"

enum { ITEMS_COUNT = 3, STEPS_MAX = 4, TEXT_SIZE = 2048 };

struct list_case {
    const char *other; /* in both items, # stands for the position */
    const char *deciding;
    /* Requests with their bodies. @ stands for the items, joined by commas in a body and by & in a URL. A step with ~
     * is repeated for each item instead. */
    const char *steps[STEPS_MAX][2];
    uint32_t status; /* expected status of the last step */
    const char *part;
};

/* If a case creates this token, its last step uses it. */
#define SECRET "5ec2e75e-0000-4000-8000-000000000001"

/* clang-format off */
#define TOKEN(fields)       {"PUT acl/token", "{'SecretID':'" SECRET "'," fields "}"}
#define POLICY(name, rules) {"PUT acl/policy", "{'Name':'" name "','Rules':'" rules "'}"}
#define TOKEN_WITH(rules)   POLICY("p", rules), TOKEN("'Policies':[{'Name':'p'}]")
#define P012                "[{'Name':'p0'},{'Name':'p1'},{'Name':'p2'}]"
#define REGISTER(fields)    {"PUT catalog/register", "{'Node':'h','Address':'192.0.2.1'," fields "}"}
#define WEB                 "'Service':{'Service':'web','Tags':['t0','t1','t2']}"
#define META                "'NodeMeta':{'k0':'v','k1':'v','k2':'v'}"
#define CHECK(status)       "{'Name':'c#','ServiceID':'web','Status':'" status "'}"
#define QUERY(fields)       {"POST query", "{'Name':'q','Service':{'Service':'web'," fields "}}"}, {"GET query/q/execute", ""}
#define OP(verb, key)       "{'KV':{'Verb':'" verb "','Key':'" key "','Value':'MQ=='}}"
#define SCHEMA(text)        {"PUT schema/s/", text}
#define HISTORY             {"PUT history/config", "{'Enabled':true}"}

static const struct list_case cases[] = {
    /* ACLs */
    {"write", "deny", {POLICY("p#", "key `a` {policy=~}"), TOKEN("'Policies':" P012), {"PUT kv/a", "1"}}, 403, ""},
    {"write", "read", {POLICY("p#", "key_prefix `a` {policy=write} key `a#` {policy=~}"), TOKEN("'Policies':" P012),
                       {"DELETE kv/a?recurse", ""}}, 403, ""},
    {"`a#`:{`policy`:`write`}", "`a#`:{`policy`:`read`}",
     {TOKEN_WITH("{`key_prefix`:{`a`:{`policy`:`write`}},`key`:{@}}"), {"DELETE kv/a?recurse", ""}}, 403, ""},
    {"b", "a", {POLICY("p#", "key `~` {policy=write}"),
                {"PUT acl/role", "{'Name':'p#','Description':'~','Policies':[{'Name':'p#'}]}"},
                TOKEN("'Roles':" P012), {"PUT kv/a", "1"}}, 200, "true"},
    {"{'ServiceName':'s#'}", "{'ServiceName':'web'}",
     {TOKEN("'ServiceIdentities':[@]"), {"PUT agent/service/register", "{'Name':'web'}"}}, 200, ""},
    {OP("set", "a#"), OP("set", "b"), {TOKEN_WITH("key_prefix `a` {policy=write}"), {"PUT txn", "[@]"}}, 403, "denied"},
    {"{'Name':'c#'}", CHECK("passing"), {REGISTER(WEB), TOKEN_WITH("node `h` {policy=write}"), REGISTER("'Checks':[@]")}, 403, ""},

    /* transactions */
    {OP("set", "a#"), OP("get", "missing"), {{"PUT txn", "[@]"}}, 409, "missing"},
    {OP("get-tree", "a#"), OP("set", "b"), {{"PUT txn", "[@]"}, {"GET kv/b?raw", ""}}, 200, "1"},
    {OP("delete-tree", "a#"), OP("delete-tree", "b"), {{"PUT kv/b", "1"}, {"PUT txn", "[@," OP("get", "b") "]"}}, 409, ""},

    /* schemas */
    {OP("set", "a#"), OP("set", "s/a"), {SCHEMA("{'type':'string'}"), {"PUT txn", "[@]"}}, 422, "string"},
    {"'^a|#':true", "'^a|#':false", {SCHEMA("{'patternProperties':{@}}"), {"PUT kv/s/a", "{'a':1}"}}, 422, ""},
    {"'#':true", "'#|^a':true",
     {SCHEMA("{'patternProperties':{@},'additionalProperties':false}"), {"PUT kv/s/a", "{'a':1}"}}, 200, "true"},
    {"'a#':1", "'a#':2", {SCHEMA("{'patternProperties':{'^a':{'const':1}}}"), {"PUT kv/s/a", "{@}"}}, 422, ""},

    /* the catalog */
    {"'t#'", "'x'", {REGISTER("'Service':{'Service':'web','Tags':[@]}"), {"GET health/service/web?tag=x", ""}}, 200, "web"},
    {"'t#'", "'x'", {REGISTER("'Service':{'Service':'web','Tags':[@]}"),
                     {"GET health/service/web?filter=x+in+Service.Tags", ""}}, 200, "web"},
    {"tag=t#", "tag=x", {REGISTER(WEB), {"GET health/service/web?@", ""}}, 200, "[]"},
    {"node-meta=k#:v", "node-meta=k#:x", {REGISTER(META "," WEB), {"GET health/service/web?@", ""}}, 200, "[]"},
    {CHECK("passing"), CHECK("critical"), {REGISTER(WEB ",'Checks':[@]"), {"GET health/service/web?passing", ""}}, 200, "[]"},
    {CHECK("passing"), "{'Name':'c#','ServiceID':'missing'}", {REGISTER(WEB ",'Checks':[@]")}, 500, ""},
    {"{'TTL':'1h','Status':'passing'}", "{'TTL':'1h','Status':'warning'}",
     {{"PUT agent/service/register", "{'Name':'web','Checks':[@]}"}, {"GET agent/health/service/id/web", ""}}, 429, ""},
    {CHECK("passing"), CHECK("critical"),
     {REGISTER(WEB ",'Checks':[@]"), {"PUT session/create", "{'Node':'h','Checks':['c0','c1','c2']}"}}, 500, "critical"},

    /* prepared queries */
    {"'t#'", "'x'", {REGISTER(WEB), QUERY("'Tags':[@]")}, 200, "'Nodes':[]"},
    {"'!x#'", "'!t#'", {REGISTER(WEB), QUERY("'Tags':[@]")}, 200, "'Nodes':[]"},
    {"'k#':'v'", "'k#':'x'", {REGISTER(META "," WEB), QUERY("'NodeMeta':{@}")}, 200, "'Nodes':[]"},
    {CHECK("passing"), CHECK("warning"), {REGISTER(WEB ",'Checks':[@]"), QUERY("'OnlyPassing':true")}, 200, "'Nodes':[]"},
    {"'x#'", "'c'", {REGISTER(WEB ",'Check':{'Name':'c'}"), QUERY("'IgnoreCheckIDs':[@]")}, 200, "192.0.2.1"},

    /* the key history */
    {"'a#'", "'b'", {HISTORY, {"PUT history/config", "{'Exclude':[@]}"}, {"PUT kv/b", "1"}, {"GET kv/b?at=1", ""}}, 410, "excluded"},
};
/* clang-format on */

static const struct list_case *current;
static int deciding_position;

static const char *item_at(int position)
{
    return position == deciding_position ? current->deciding : current->other;
}

static void expand(struct rk_buf *buf, const char *text, const char *separator, int position)
{
    for (; *text != '\0'; text++) {
        if (*text == '@') {
            for (int i = 0; i < ITEMS_COUNT; i++) {
                rk_buf_append_text(buf, i > 0 ? separator : "");
                expand(buf, item_at(i), separator, i);
            }
        } else if (*text == '~') {
            expand(buf, item_at(position), separator, position);
        } else {
            rk_buf_append_byte(buf, (uint8_t)(*text == '#' ? '0' + position : *text));
        }
    }
}

static void send_step(const char *secret, const char *const step[2], int position)
{
    struct rk_buf texts[2];

    for (int i = 0; i < 2; i++) {
        rk_buf_init(&texts[i], TEXT_SIZE);
        expand(&texts[i], step[i], i == 0 ? "&" : ",", position);
        rk_buf_append_byte(&texts[i], '\0');
    }
    (void)secured_send(secret, (const char *)texts[0].data, (const char *)texts[1].data);
    rk_buf_done(&texts[0]);
    rk_buf_done(&texts[1]);
}

START_TEST(item_decides_at_any_position)
{
    const char *secret = ROOT_SECRET;
    int step = 0;

    current = &cases[_i / (ITEMS_COUNT + 1)];
    deciding_position = _i % (ITEMS_COUNT + 1);
    for (; step + 1 < STEPS_MAX && current->steps[step + 1][0] != NULL; step++) {
        const char *body = current->steps[step][1];
        for (int i = 0; i < (strchr(body, '~') != NULL ? ITEMS_COUNT : 1); i++) {
            send_step(ROOT_SECRET, current->steps[step], i);
            ck_assert_msg(secured.status == 200, "step %d: %s", step, secured.body);
        }
        secret = strstr(body, SECRET) != NULL ? SECRET : secret;
    }
    send_step(secret, current->steps[step], 0);
    const bool has_part = strcmp(current->part, "[]") == 0 ? strcmp(secured.body, "[]") == 0
                                                           : secured_body_has(current->part);
    ck_assert_msg(
        (secured.status == current->status && has_part) == (deciding_position < ITEMS_COUNT),
        "%s at %d: %u %s", current->deciding, deciding_position, secured.status, secured.body);
}
END_TEST

/* A rule that stayed behind would apply to a later method with the same name. */
START_TEST(auth_method_is_deleted_with_all_of_its_rules_and_no_others)
{
    for (int i = 0; i < 2; i++) {
        secured_do(
            "PUT acl/auth-method",
            formatted("{'Name':'m%d','Type':'jwt','Config':{'JWKSURL':'https://127.0.0.1/'}}", i));
    }
    for (int i = 0; i < ITEMS_COUNT; i++) {
        secured_do("PUT acl/binding-rule?keep-id",
                   formatted("{'ID':'%d0000000-0000-4000-8000-000000000000','AuthMethod':'m%d',"
                             "'BindType':'role','BindName':'r'}",
                             i + 1, i == _i));
    }
    secured_do("DELETE acl/auth-method/m0", "");
    secured_do("GET acl/binding-rules", "");
    for (int i = 0; i < ITEMS_COUNT; i++) {
        ck_assert(secured_body_has(formatted("'%d0000000-", i + 1)) == (i == _i));
    }
}
END_TEST

START_TEST(any_invalid_value_rejects_a_revert_and_a_batch)
{
    static const char field[] = "\"Restore\":\"";
    struct rk_buf batch;

    secured_do("PUT history/config", "{'Enabled':true}");
    for (int i = 0; i < ITEMS_COUNT; i++) {
        secured_do(formatted("PUT kv/s/%d", i), i == _i ? "2" : "1");
    }
    const int to = (int)harness.index;
    secured_do("DELETE kv/s/?recurse", "");
    secured_do("PUT schema/s/", "{'const':1}");
    secured_expect(ROOT_SECRET, formatted("PUT history/revert/s/?recurse&to=%d", to), "", 422,
                   "const");

    secured_do(formatted("GET history/revert/s/?recurse&restores&to=%d", to), "");
    rk_buf_init(&batch, TEXT_SIZE);
    for (const char *at = strstr(secured.body, field); at != NULL; at = strstr(at, field)) {
        at += strlen(field);
        rk_buf_append(&batch, at, strcspn(at, "\""));
        rk_buf_append_byte(&batch, '\n');
    }
    rk_buf_append_byte(&batch, '\0');
    secured_expect(ROOT_SECRET,
                   formatted("PUT history/revert/s/?recurse&cas=%d", (int)harness.index),
                   (const char *)batch.data, 422, "const");
    rk_buf_done(&batch);
}
END_TEST

TEST_SUITE(list_positions)
{
    tcase_add_checked_fixture(tcase, secured_open, secured_close);
    tcase_add_loop_test(tcase, item_decides_at_any_position, 0,
                        (ITEMS_COUNT + 1) * (sizeof(cases) / sizeof(cases[0])));
    tcase_add_loop_test(tcase, any_invalid_value_rejects_a_revert_and_a_batch, 0, ITEMS_COUNT);
    tcase_add_loop_test(tcase, auth_method_is_deleted_with_all_of_its_rules_and_no_others, 0,
                        ITEMS_COUNT);
}
