/* A denial names a permission whose grant helps. */
#include <stdio.h>
#include <string.h>

#include "support/run.h"
#include "unit/api/acl/secured_api.h"
#include "unit/api/apps/app_leader.h"

#define RULE(resource, name, level) resource " `" name "` { policy = `" level "` } "
#define BEAT                        "{'Instance':'i','Node':'box','Incarnation':1,'Sequence':1,'Status':'passing'}"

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

TEST_SUITE(secured_denials)
{
    tcase_add_checked_fixture(tcase, setup, secured_close);
    tcase_add_loop_test(tcase, granting_what_a_denial_names_ends_it, 0,
                        sizeof(cases) / sizeof(cases[0]));
    tcase_add_loop_test(tcase, a_hidden_app_does_not_reveal_its_service, 0, 2);
}
