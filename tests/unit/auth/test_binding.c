/* Claim mappings, selectors and name templates. */
#include "auth/binding.h"

#include <check.h>

#include "auth/identity.h"
#include "auth/jose.h"
#include "support/bytes.h"
#include "support/run.h"

static const char config_text[] =
    "{\"JWKSURL\":\"http://127.0.0.1/\",\"ClaimMappings\":{\"sub\":\"name\",\"/a/b~1c/1\":\"deep\","
    "\"id\":\"id\",\"admin\":\"admin\",\"team\":\"team\",\"absent\":\"absent\"},"
    "\"ListClaimMappings\":{\"groups\":\"groups\",\"sub\":\"one\",\"absent\":\"none\"}}";
static const char claims_text[] = "{\"sub\":\"web\",\"SUB\":\"x\",\"a\":{\"b/"
                                  "c\":[0,7.9]},\"id\":9007199254740993,\"admin\":false,"
                                  "\"team\":\"Ops\",\"groups\":[\"dev\",\"\",3]}";
static const char identity[] =
    "{\"value\":{\"name\":\"web\",\"deep\":\"7\",\"id\":\"9007199254740993\",\"admin\":\"false\","
    "\"team\":\"Ops\"},\"list\":{\"groups\":[\"dev\",\"3\"],\"one\":[\"web\"]}}";

static struct auth_config config;
static char room[2][512];
static struct rk_buf out;
static struct rk_buf why;

static void set_up(void)
{
    struct rk_json_value object;

    memset(room, 0, sizeof(room));
    rk_buf_init(&out, sizeof(room[0]) - 1);
    rk_buf_lend(&out, room[0], sizeof(room[0]) - 1);
    rk_buf_init(&why, sizeof(room[1]) - 1);
    rk_buf_lend(&why, room[1], sizeof(room[1]) - 1);
    ck_assert(jose_object_read(bytes_of(config_text), &object));
    ck_assert(auth_config_read(&object, &config, &why));
}

static const char *const mappings[][2] = {
    {claims_text, identity},
    {"{\"sub\":{}}", "the claim \"sub\" is not a string, number or boolean"},
    {"{\"groups\":[[]]}", "the claim \"groups\" is not a list of strings, numbers or booleans"},
};

START_TEST(claims_are_mapped_to_strings)
{
    struct rk_json_value claims;

    set_up();
    ck_assert(jose_object_read(bytes_of(mappings[_i][0]), &claims));
    const bool is_mapped = auth_identity_write(&config, &claims, &out, &why);
    ck_assert_str_eq(room[is_mapped ? 0 : 1], mappings[_i][1]);
}
END_TEST

static const struct {
    const char *text;
    bool is_valid;
    bool matches;
} selectors[] = {
    {"", true, true},
    {"value.name == web and dev in list.groups", true, true},
    {"value.name matches \"^w\" and value.admin == true", true, false},
    {"\"name\" in value", true, true},
    {"\"absent\" in value", true, false},
    {"\"absent\" not in value", true, true},
    {"de in list.groups", true, false},
    {"dev in list.none", true, false},
    {"list.none is empty", true, true},
    {"list.groups == dev", false, false},
    {"name != web", false, false},
    {"value.absent != admin", true, true},
    {"value is not empty", true, true},
    {"value.nme != admin", false, false},
    {"value.nme != admin or value.name == web or dev in list.groups", false, false},
    {"value.name == web or value[\"nme\"] != admin or dev in list.groups", false, false},
    {"value.name == web or dev in list.groups or not value.nme == admin", false, false},
    {"\"nme\" not in value", false, false},
    {"\"grops\" not in list", false, false},
    {"admin not in list.grops", false, false},
    {"admin not in list.name", false, false},
    {"value.groups is empty", false, false},
};

START_TEST(selector_reads_values_and_lists)
{
    set_up();
    ck_assert(auth_selector_check(bytes_of(selectors[_i].text), &config, &why) ==
              selectors[_i].is_valid);
    ck_assert(auth_rule_matches(bytes_of(selectors[_i].text), bytes_of("x"), &config,
                                bytes_of(identity)) == selectors[_i].matches);
}
END_TEST

static const struct {
    const char *selector;
    const char *template;
    bool matches;
} rules[] = {
    {"value.team != ops", "${value.team}", false},
    {"value.team != ops", "${value.team}-${value.name}", false},
    {"not value.team matches \"^op\"", "${value.name}-${value.team}", false},
    {"value.team != ops", "${value.name}", true},
    {"value.team != dev", "${value.team}", true},
    {"value.team == Ops", "${value.team}", true},
    {"value.team == ops", "${value.team}", false},
};

START_TEST(uppercase_claim_cannot_obtain_an_excluded_name)
{
    set_up();
    ck_assert(auth_rule_matches(bytes_of(rules[_i].selector), bytes_of(rules[_i].template), &config,
                                bytes_of(identity)) == rules[_i].matches);
}
END_TEST

static const char *const templates[][2] = {
    {"Plain", "Plain"},
    {"a-${value.name}-${ value.deep }${value.absent}", "a-web-7"},
    {"Team-${value.team}-X", "Team-ops-X"},
    {"${value.other}", "${value.other} is not a value in the auth method's ClaimMappings"},
    {"${list.groups}", "${list.groups} is not a value in the auth method's ClaimMappings"},
    {"${value.name", "${ has no closing }"},
};

START_TEST(template_interpolates_mapped_values)
{
    set_up();
    const bool is_written =
        auth_bind_name_write(bytes_of(templates[_i][0]), &config, bytes_of(identity), &out, &why);
    ck_assert_str_eq(room[is_written ? 0 : 1], templates[_i][1]);
}
END_TEST

/* _i: the claims are withheld, rather than just absent. */
START_TEST(rule_that_names_a_withheld_claim_does_not_match)
{
    static const char *const cases[][2] = {{"admin not in list.groups", "x"},
                                           {"value.team != ops", "x"},
                                           {"", "${value.name}-${value.team}"},
                                           {"", "${value.team}-${value.name}"}};
    static const char *const texts[] = {
        "{\"sub\":\"web\"}",
        "{\"sub\":\"web\",\"_claim_names\":{\"team\":\"a\",\"groups\":\"a\"}}"};
    struct rk_json_value claims;

    set_up();
    ck_assert(jose_object_read(bytes_of(texts[_i]), &claims));
    ck_assert(auth_identity_write(&config, &claims, &out, &why));
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ck_assert(auth_rule_matches(bytes_of(cases[i][0]), bytes_of(cases[i][1]), &config,
                                    rk_buf_bytes(&out)) == (_i == 0));
    }
}
END_TEST

TEST_SUITE(binding)
{
    tcase_add_loop_test(tcase, claims_are_mapped_to_strings, 0,
                        sizeof(mappings) / sizeof(mappings[0]));
    tcase_add_loop_test(tcase, selector_reads_values_and_lists, 0,
                        sizeof(selectors) / sizeof(selectors[0]));
    tcase_add_loop_test(tcase, uppercase_claim_cannot_obtain_an_excluded_name, 0,
                        sizeof(rules) / sizeof(rules[0]));
    tcase_add_loop_test(tcase, template_interpolates_mapped_values, 0,
                        sizeof(templates) / sizeof(templates[0]));
    tcase_add_loop_test(tcase, rule_that_names_a_withheld_claim_does_not_match, 0, 2);
}
