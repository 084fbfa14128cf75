/* The sources of a merge, and the explanation that is made from them. */
#include "apps/explain.h"

#include <jansson.h>
#include <stdio.h>

#include "unit/apps/apps_fixture.h"

/* Explains the last merge with these sources. The caller owns the result. */
static json_t *explain(struct rk_bytes sources)
{
    const struct sm_app_version version = {.layers = fixture.definition.layers,
                                           .document = rk_buf_bytes(&fixture.merge.document),
                                           .sources = sources};
    struct rk_json json;

    rk_buf_reset(&fixture.text);
    rk_json_init(&json, &fixture.text, false);
    app_explain(&version, &json);
    json_t *settings =
        json_loadb((const char *)fixture.text.data, fixture.text.size, JSON_ALLOW_NUL, NULL);
    ck_assert(json_is_array(settings));
    return settings;
}

/* Returns the explanation of the last merge, with ' for ". */
static const char *explanation(void)
{
    json_decref(explain(rk_buf_bytes(&fixture.merge.sources)));
    for (size_t i = 0; i < fixture.text.size; i++) {
        fixture.text.data[i] = fixture.text.data[i] == '"' ? '\'' : fixture.text.data[i];
    }
    return fixture_string(rk_buf_bytes(&fixture.text));
}

static void example_merge(void)
{
    fixture_load((const char *[]){
        "1.yaml={db: {url: a, pool: {max: 5}}, debug: true, e: {x: 1}, l: [1], a/~b: 0x10}",
        "?none.yaml", "2.yaml={db: {url: b, pool: 0}, debug: null, e: {x: null}, never: null}",
        "s/db/url=c", NULL});
    (void)fixture_merge();
}

START_TEST(settings_name_their_keys_and_what_they_override)
{
    example_merge();
    ck_assert_str_eq(
        explanation(),
        "[{'Path':'a/~b','Pointer':'/a~1~0b','Value':16,'Layer':'1.yaml','Key':'1.yaml',"
        "'Overrides':[]},"
        "{'Path':'db.pool','Pointer':'/db/pool','Value':0,'Layer':'2.yaml','Key':'2.yaml',"
        "'Overrides':[{'Layer':'1.yaml','Key':'1.yaml','Value':{'max':5}}]},"
        "{'Path':'db.url','Pointer':'/db/url','Value':'c','Layer':'s/','Key':'s/db/url',"
        "'Overrides':[{'Layer':'2.yaml','Key':'2.yaml','Value':'b'},"
        "{'Layer':'1.yaml','Key':'1.yaml','Value':'a'}]},"
        "{'Path':'debug','Pointer':'/debug','Removed':true,'Layer':'2.yaml','Key':'2.yaml',"
        "'Overrides':[{'Layer':'1.yaml','Key':'1.yaml','Value':true}]},"
        "{'Path':'e','Pointer':'/e','Value':{},'Layer':'2.yaml','Key':'2.yaml','Overrides':[]},"
        "{'Path':'e.x','Pointer':'/e/x','Removed':true,'Layer':'2.yaml','Key':'2.yaml',"
        "'Overrides':[{'Layer':'1.yaml','Key':'1.yaml','Value':1}]},"
        "{'Path':'l','Pointer':'/l','Value':[1],'Layer':'1.yaml','Key':'1.yaml','Overrides':[]}]");
}
END_TEST

START_TEST(converted_object_is_one_setting)
{
    fixture_load((const char *[]){"s/o={\"a\": 1}", NULL});
    fixture.definition.schema = bytes_of("properties: {o: {type: object}}");
    (void)fixture_merge();
    ck_assert_str_eq(explanation(), "[{'Path':'o','Pointer':'/o','Value':{'a':1},'Layer':'s/',"
                                    "'Key':'s/o','Overrides':[]}]");
}
END_TEST

/* Versions store these bytes, so they must remain readable. */
START_TEST(sources_have_the_documented_encoding)
{
    static const char expected[] = "\x01\x41\x21\x80"
                                   "1\0\x01\x61\x01\0\0\0c\x80"
                                   "2\0\x20";

    fixture_load(
        (const char *[]){"1.yaml={a: {b: 1}, c: 2, d: 3}", "2.yaml={a: {b: 4}, c: null}", NULL});
    (void)fixture_merge();
    ck_assert_uint_eq(fixture.merge.sources.size, sizeof(expected) - 1);
    ck_assert_mem_eq(fixture.merge.sources.data, expected, sizeof(expected) - 1);
}
END_TEST

START_TEST(large_sources_lose_overridden_values_first)
{
    static const char *const expected[] = {
        "'Overrides':[{'Layer':'1.yaml','Key':'1.yaml'}]},{'Path':'z','Pointer':'/z','Value':3,"
        "'Layer':'2.yaml','Key':'2.yaml','Overrides':[{'Layer':'1.yaml','Key':'1.yaml'}]}]",
        "[{'Path':'z','Pointer':'/z','Value':3,'Layer':'2.yaml','Key':'2.yaml','Overrides':[]}]"};

    rk_buf_append_text(&fixture.text, _i == 0 ? "{z: 3, a: " : "{z: 3, ? ");
    while (fixture.text.size < SM_APP_SOURCES_SIZE_MAX + 100) {
        rk_buf_append_text(&fixture.text, "xxxxxxxxxx");
    }
    const size_t size = fixture.text.size;
    rk_buf_append_text(&fixture.text, _i == 0 ? "}" : ": 1}");
    fixture_put("1.yaml", rk_buf_bytes(&fixture.text));
    fixture.text.size = size;
    rk_buf_append_text(&fixture.text, ": null}");
    fixture_put("2.yaml", _i == 0 ? bytes_of("{a: 1, z: 3}") : rk_buf_bytes(&fixture.text));
    fixture_load((const char *[]){"1.yaml", "2.yaml", NULL});
    (void)fixture_merge();
    ck_assert_msg(strstr(explanation(), expected[_i]) != NULL, "%.500s", explanation());
}
END_TEST

START_TEST(damaged_sources_still_give_valid_json_with_every_value)
{
    example_merge();
    struct rk_buf *sources = &fixture.merge.sources;

    for (uint32_t at = 0; at < sources->size; at++) {
        for (uint32_t bit = 0; bit <= 8; bit++) {
            sources->data[at] ^= (uint8_t)(1U << bit);
            json_t *settings = explain((struct rk_bytes){
                .data = sources->data, .size = bit == 8 ? at : (uint32_t)sources->size});
            sources->data[at] ^= (uint8_t)(1U << bit);
            const json_t *last = json_array_get(settings, json_array_size(settings) - 1);
            ck_assert_str_eq(json_string_value(json_object_get(last, "Path")), "l");
            json_decref(settings);
        }
    }
}
END_TEST

TEST_SUITE(explain)
{
    tcase_add_checked_fixture(tcase, fixture_open, fixture_close);
    tcase_add_test(tcase, settings_name_their_keys_and_what_they_override);
    tcase_add_test(tcase, converted_object_is_one_setting);
    tcase_add_test(tcase, sources_have_the_documented_encoding);
    tcase_add_loop_test(tcase, large_sources_lose_overridden_values_first, 0, 2);
    tcase_add_test(tcase, damaged_sources_still_give_valid_json_with_every_value);
}
