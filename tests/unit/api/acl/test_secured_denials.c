/* A denial names a permission whose grant helps. */
#include <stdio.h>
#include <string.h>

#include "support/run.h"
#include "unit/api/acl/secured_api.h"
#include "unit/api/apps/app_leader.h"

#define RULE(resource, name, level) resource " `" name "` { policy = `" level "` } "
#define BEAT "{'Instance':'i','Node':'box','Incarnation':1,'Sequence':1,'Status':'passing'}"

static void setup(void)
{
    secured_open();
    secured_do("PUT kv/shop.yaml", "pool: 1");
    secured_do("PUT apps/definition/shop/prod",
               "{'Layers':[{'Name':'shop.yaml'}],'Service':'till'}");
    struct sm_place last = {.term = 3, .index = harness.index, .time_ms = harness.time_ms};
    app_leader_merge(harness.sm, &last);
    harness.index = last.index;
    secured_do("PUT agent/service/register?node=box", "{'Name':'till','ID':'i'}");
}

/* Appends the rule that the last response asks for. */
static void named_rule_append(char *rules, size_t size)
{
    const char *text = strstr(secured.body, "lacks permission '");
    char resource[16];
    char level[16];
    char name[64];

    ck_assert_msg(text != NULL && sscanf(text, "lacks permission '%15[^:]:%15[^']' on \"%63[^\"]",
                                         resource, level, name) == 3,
                  "%s", secured.body);
    const size_t used = strlen(rules);
    (void)snprintf(rules + used, size - used, "%s `%s` { policy = `%s` } ", resource, name, level);
}

static const struct {
    const char *request;
    const char *body;
    const char *rules;
    uint32_t grants_count;
} cases[] = {
    {"PUT apps/heartbeat/shop/prod?wait=0s", BEAT, RULE("key", "shop.yaml", "read"), 1},
    {"PUT apps/report/shop/prod?node=box", "{'Instance':'i'}", RULE("key", "shop.yaml", "read"), 1},
    {"PUT apps/report/shop/prod?node=box", "{'Instance':'i'}", RULE("app", "shop/prod", "read"), 1},
    {"PUT apps/report/shop/prod?node=box", "{'Instance':'i'}", RULE("key", "other", "read"), 2},
};

START_TEST(granting_what_a_denial_names_ends_it)
{
    char rules[512];

    (void)snprintf(rules, sizeof(rules), "%s", cases[_i].rules);
    for (uint32_t i = 0; i < cases[_i].grants_count; i++) {
        secured_expect(secured_token(rules).text, cases[_i].request, cases[_i].body, 403, "");
        named_rule_append(rules, sizeof(rules));
    }
    secured_expect(secured_token(rules).text, cases[_i].request, cases[_i].body, 200, "");
}
END_TEST

START_TEST(a_hidden_app_does_not_reveal_its_service)
{
    const struct uuid token = secured_token(RULE("service", "other", "write"));

    secured_expect(token.text, cases[_i].request, cases[_i].body, 403, "app:read");
    ck_assert(!secured_body_has("till"));
}
END_TEST

#define ID_HINT     "(an ID: if it exists, the rule must name its service)"
#define PREFIX_HINT "(this needs a prefix rule, and no rule below it may grant less)"

/* Granting the quoted name would not help in these cases, except for those without a hint. */
static const struct {
    const char *request;
    const char *body;
    const char *rules;
    const char *hint; /* what follows the quoted name */
} hints[] = {
    {"PUT agent/service/register?node=box", "{'Name':'web'}", "", ""},
    {"PUT agent/service/deregister/i?node=box", "", RULE("service", "till", "read"), ""},
    {"PUT agent/service/deregister/i?node=box", "", "", " " ID_HINT},
    {"PUT agent/service/deregister/none?node=box", "", "", " " ID_HINT},
    {"GET agent/service/i?node=box", "", "", " " ID_HINT},
    {"PUT agent/service/register?node=box", "{'Name':'web','ID':'i'}",
     RULE("service", "web", "write"), " " ID_HINT},
    {"PUT session/destroy/" ANONYMOUS_ID, "", "",
     " (an ID: if it exists, the rule must name its node)"},
    {"DELETE kv/a/?recurse", "", RULE("key", "a/", "write"), " " PREFIX_HINT},
    {"GET history/revert/a/?recurse&to=1", "", RULE("key", "a/", "write"), " " PREFIX_HINT},
    {"PUT apps/definition/b", "{'Layers':[{'Name':'a/'}]}", RULE("app", "b", "write"),
     " " PREFIX_HINT},
    {"PUT kv/a", "", RULE("key_prefix", "", "deny"), ""},
    {"PUT kv/a", "", RULE("key", "a", "deny"), ": a deny rule for it overrides any grant"},
};

START_TEST(a_denial_explains_a_name_that_no_plain_rule_satisfies)
{
    secured_expect(secured_token(hints[_i].rules).text, hints[_i].request, hints[_i].body, 403,
                   "lacks permission");
    ck_assert_str_eq(strrchr(secured.body, '"') + 1, hints[_i].hint);
}
END_TEST

START_TEST(host_of_an_id_is_named_only_if_the_token_may_read_both)
{
    static const char *const rules[] = {
        RULE("service", "till", "write") RULE("node", "box", "read"),
        RULE("service", "till", "write"),
        RULE("service", "other", "write") RULE("node", "box", "read"),
    };
    static const char *const requests[] = {"GET agent/service/i", "PUT agent/service/deregister/i",
                                           "PUT agent/check/pass/c"};

    secured_do("PUT agent/check/register?node=box", "{'Name':'c','ServiceID':'i','TTL':'9s'}");
    for (uint32_t i = 0; i < 9; i++) {
        (void)secured_send(secured_token(rules[i / 3]).text, requests[i % 3], "");
        ck_assert_msg(secured_body_has("?node=box") == (i < 3), "%u: %s", i, secured.body);
    }
}
END_TEST

START_TEST(owner_of_a_check_is_named_only_to_those_who_may_write_it)
{
    const char *const request = "PUT agent/service/register?node=box";
    const char *const body = "{'Name':'web','Checks':[{'CheckID':'up','TTL':'1h'},{'TTL':'1h'}]}";

    secured_do(request, "{'Name':'db','ID':'first-db','Check':{'CheckID':'up','TTL':'1h'}}");
    secured_expect(secured_token(RULE("service", "web", "write")).text, request, body, 403,
                   "lacks permission");
    ck_assert(!secured_body_has("first-db"));
    secured_expect(
        secured_token(RULE("service", "web", "write") RULE("service", "db", "write")).text, request,
        body, 409, "first-db");

    secured_do("PUT agent/check/deregister/up?node=box", "");
    secured_do("PUT agent/check/register?node=box", "{'Name':'up','TTL':'1h'}");
    secured_expect(secured_token(RULE("service", "web", "write")).text, request, body, 403,
                   "node:write");
    secured_expect(ROOT_SECRET, request, body, 409, "the host itself");
}
END_TEST

TEST_SUITE(secured_denials)
{
    tcase_add_checked_fixture(tcase, setup, secured_close);
    tcase_add_test(tcase, owner_of_a_check_is_named_only_to_those_who_may_write_it);
    tcase_add_test(tcase, host_of_an_id_is_named_only_if_the_token_may_read_both);
    tcase_add_loop_test(tcase, granting_what_a_denial_names_ends_it, 0,
                        sizeof(cases) / sizeof(cases[0]));
    tcase_add_loop_test(tcase, a_hidden_app_does_not_reveal_its_service, 0, 2);
    tcase_add_loop_test(tcase, a_denial_explains_a_name_that_no_plain_rule_satisfies, 0,
                        sizeof(hints) / sizeof(hints[0]));
}
