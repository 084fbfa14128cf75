/* Merging by Spring's rules. tests/spring compares them with Spring Boot itself. */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "statemachine/apps/key_search.h"
#include "unit/apps/apps_fixture.h"

#define ON     "\n---\nspring.config.activate.on-profile: "
#define IMPORT "spring.config.import: "

static void spring_open(void)
{
    fixture_open();
    fixture.definition.is_spring = true;
}

static const char *text_at(const json_t *object, const char *name)
{
    return json_string_value(json_object_get(object, name));
}

static void stack_replay(const json_t *stack)
{
    const json_t *layers = json_object_get(stack, "Layers");
    const char *document = text_at(stack, "Document");
    json_t *keys = json_object_get(stack, "Keys");

    fixture.definition.layers.count = 0;
    fixture.definition.profile = bytes_of(text_at(stack, "Profile"));
    for (size_t i = 0; i < json_array_size(layers); i++) {
        fixture_layer(json_string_value(json_array_get(layers, i)));
    }
    for (void *at = json_object_iter(keys); at != NULL; at = json_object_iter_next(keys, at)) {
        fixture_put(json_object_iter_key(at),
                    bytes_of(json_string_value(json_object_iter_value(at))));
    }
    const char *result = fixture_merge();
    ck_assert_msg(
        document != NULL ? strcmp(result, document) == 0 : fixture.merge.fault == SM_APP_SYNTAX,
        "seed %d: got %.2000s", (int)json_integer_value(json_object_get(stack, "Seed")), result);
}

/* Spring Boot bound the same values from each recorded document as from its layers. */
START_TEST(recorded_stacks_merge_as_in_spring_boot)
{
    const char *top = getenv("srcdir");
    char path[4096];
    int count = 0;

    (void)snprintf(path, sizeof(path), "%s/tests/spring/cases.jsonl", top != NULL ? top : "..");
    FILE *file = fopen(path, "re");
    ck_assert_msg(file != NULL, "cannot open %s", path);
    for (json_t *stack = NULL; (stack = json_loadf(file, JSON_DISABLE_EOF_CHECK, NULL)) != NULL;
         count++) {
        stack_replay(stack);
        json_decref(stack);
    }
    ck_assert(feof(file) && count >= 50);
    (void)fclose(file);
}
END_TEST

/* `expected` is a part of the document or of the fault, with ' for ". */
static void merge_check(const char *const *items, const char *expected)
{
    char text[256] = "";

    fixture_load(items);
    for (size_t i = 0; expected[i] != '\0'; i++) {
        text[i] = (char)(expected[i] == '\'' ? '"' : expected[i]);
    }
    const char *result = fixture_merge();
    ck_assert_msg(strstr(result, text) != NULL, "expected %s, got %.500s", text, result);
}

static const char *const merges[][5] = {
    {"{'a.b':'2','a':1,'m[x.y]':3}", "1.yml={a: 1, m: {'[x.y]': 3}}", "2.properties=a.b=2"},
    {"{'db.maxPool':50,'db.max-pool':50}", "1.yml=db.max-pool: 2", "2.yml=db: {maxPool: 50}"},
    {"{'m[A]':2,'m[a]':1}", "1.yml=m[a]: 1", "2.yml=m[A]: 2"},
    {"{'l':['c']}", "1.yml=l: [a, b]", "s/l/0=c"},
    {"{'a':'','a.b':1}", "1.yml=a: {b: 1}", "2.yml={a: null, c: {}}"},
    {"{'m[true]':8,'m.on':'010'}", "1.yml=m: {on: 010, 'on': '010'}"},
    {"{'A_B_C':'2','a.b-c':'2'}", "1.yml=a.b-c: 1", "2.env=A_B_C=2"},
    {"{'A_B_0':'z','a-b':['z']}", "1.yml=a-b: [x, y]", "2.env=A_B_0=z"},
    {"{}", "1.yml=# nothing"},
    {"import':'/a,/b,optional:/c'}", "1.yml=" IMPORT "/a , /b,", "2.yml=" IMPORT "[optional:/c]"},
    {"import':'/a,${B:optional:classpath:no-import.properties},${B}${C:}'}", "1.yml=" IMPORT "/a",
     "2.yml=" IMPORT "${B:},${B}${C:}"},
    {"import':'${B:}'}", "1.yml=" IMPORT "${B:}"},
    {"import':'/a,/b'}", "1.yml=" IMPORT "/a,,/b,"},
    {"import':'/a'}", "1.yml=" IMPORT "/a", "2.yml=" IMPORT "[]"},
    {"import':'/b , /c'}", "1.yml=" IMPORT "''", "2.yml=" IMPORT "/b , /c"},
    {"import':'/b,/a'}", "1.yml=" IMPORT "/a,/b", "2.yml=" IMPORT "optional:/a"},
    {"import':'/a,/b'}", "1.yml=" IMPORT "/a,/b" ON "'!x'\n" IMPORT "/a" ON "x\n" IMPORT "/c"},
    {"import':['${A:/a,/b}','/c','s:x,y']}", "1.yml=" IMPORT "${A:/a,/b},/c",
     "s/spring/config/import/0=s:x,y"},
    {"IMPORT':'/a,/b','spring.config.import':'/a,/b'}", "1.yml=" IMPORT "/a",
     "2.yml=spring.config.IMPORT: /b"},
    {"'a':2", "1.yml=spring.profiles: {active: x, group: {x: y, y: [z, x]}}" ON "z\na: 2"},
    {"'a':2", "1.yml=spring.profiles.active: dev" ON "prod\na: 2" ON "dev\na: 3",
     "2.yml=spring.profiles.active: prod"},
    {"1.yml: line 3, column 36: expected a profile expression", "1.yml=a: 1" ON "a & b | c"},
    {"expected a profile expression", "1.yml=a: 1" ON "(a"},
    {"ordinary spaces", "1.yml=a: 1" ON "a\u00a0& b"},
    {"expected a profile expression", "1.yml=a: 1" ON "${P}"},
    {"without placeholders", "1.yml=spring.profiles.active: ${P:dev}"},
    {"has replaced spring.profiles", "1.yml=a: 1\n---\nspring.profiles: dev"},
    {"cannot include profiles", "1.yml=a: 1" ON "a\nspring.profiles.include: b"},
    {"only supported condition", "1.yml=spring.config.activate.on-cloud-platform: kubernetes"},
    {"must be an object", "1.yml=[a]"},
    {"1 to 63 parts", "1.yml='.': 1"},
};

START_TEST(layers_are_merged_or_refused)
{
    merge_check(&merges[_i][1], merges[_i][0]);
}
END_TEST

#define POOL "properties: {db.max-pool: {type: integer, maximum: 9}}"
#define LIST "properties: {l: {type: array, items: {type: integer}}}"
#define ITEM "properties: {l: {items: {properties: {a-b: {properties: {c: {const: 1}}}}}}}"

static const char *const validations[][5] = {
    {POOL "\nrequired: [db.max-pool]\nadditionalProperties: false", "'db.maxPool':'5'",
     "1.yml=db.max_pool: 70", "2.properties=db.maxPool=5"},
    {POOL, "schema: 1.yml: line 3, column 12: /db.max-pool", "1.yml=a: 1\ndb:\n  maxPool: 10",
     "2.yml=b: 1"},
    {POOL, "schema: s/db/MAX_POOL: /db.max-pool", "s/db/MAX_POOL=many"},
    {POOL, "'${N}'}", "1.yml=db.max-pool: ${N}"},
    {"properties: {spring.config.import: {type: array, minItems: 2}}", "'/a,/b'}",
     "1.yml=" IMPORT "[/a]", "2.yml=" IMPORT "[/b]"},
    {LIST, "'l':'1, 2'}", "1.yml=l: 1, 2"},
    {LIST, "/l/1", "1.yml=l: 1, x"},
    {LIST, "/l/1", "1.properties=l[0]=${N}\nl[1]=x"},
    {LIST, "'l':''}", "1.yml=l: []"},
    {ITEM, "/l/1/a-b/c", "1.properties=l[0].aB.c=1\nl[1].aB.d=1\nl[1].a_b.c=2"},
    {"properties: {a: {type: string}, b: {type: boolean}}", "'b':'On'}", "1.yml={a: 1, b: 'On'}"},
    {"not: {properties: {a: {const: x}}}", "'${A}'}", "1.yml=a: ${A}"},
    {"{if: {properties: {a: {const: x}}}, then: false}", "'${A}'}", "1.yml=a: ${A}"},
    {"oneOf: [properties: {a: {const: x}}, properties: {a: {const: z}}]", "'${A}'}",
     "1.yml=a: ${A}"},
    {"additionalProperties: false", "schema: 1.yml", "1.yml=a: ${A}"},
    {"{allOf: [properties: {db: {$ref: '#/$defs/d'}}], $defs: {d: {required: [url]}}}",
     "a nested object would check nothing", "1.yml=a: 1"},
    {POOL "\nrequired: [db.maxPool]", "two spellings", "1.yml=a: 1"},
    {"properties: {'l[0]': false}", "a list is an array", "1.yml=a: 1"},
};

START_TEST(schema_sees_what_spring_would_bind)
{
    fixture.definition.profile = bytes_of("prod");
    fixture.definition.schema = bytes_of(validations[_i][0]);
    merge_check(&validations[_i][2], validations[_i][1]);
}
END_TEST

static bool may_hold(const char *key, bool is_prefix)
{
    const struct sm_app_version version = {.layers = fixture.definition.layers,
                                           .document = rk_buf_bytes(&fixture.merge.document),
                                           .sources = rk_buf_bytes(&fixture.merge.sources)};

    return sm_app_version_may_hold(
        &version, 0, &(struct sm_command_forget){.key = bytes_of(key), .is_prefix = is_prefix});
}

START_TEST(forget_finds_the_keys_of_flat_names)
{
    fixture.definition.profile = bytes_of("prod");
    merge_check(
        (const char *[]){"s/db/pass_word=1", "s/l[0]=a", "s/l[1]=b", "t/db.password=2", NULL},
        "'l':['a','b']");
    ck_assert(may_hold("s/db/pass_word", false) && may_hold("s/l[1]", false) &&
              may_hold("s/db/", true) && may_hold("", true));
    ck_assert(!may_hold("s/db.password", false) && !may_hold("s/l", false) &&
              !may_hold("s/x", true));
}
END_TEST

START_TEST(document_of_nearly_the_maximum_size_fits_the_work_limit)
{
    for (uint32_t i = 0; i < 10000; i++) {
        rk_buf_append_text(&fixture.text, "spring.datasource.hikari.setting");
        rk_buf_append_u64(&fixture.text, i);
        rk_buf_append_text(&fixture.text, ": value\n");
    }
    fixture_put("1.yml", rk_buf_bytes(&fixture.text));
    fixture.definition.schema = bytes_of(POOL);
    merge_check((const char *[]){"1.yml", NULL}, "setting9999':'value'}");
}
END_TEST

START_TEST(spellings_that_double_at_each_level_reach_the_size_limit)
{
    for (uint32_t i = 0; i < 60; i++) {
        rk_buf_append_text(&fixture.text, i < 30 ? "a[0]." : "A[0].");
        rk_buf_append_text(&fixture.text, i % 30 == 29 ? "b=1\n" : "");
    }
    fixture_put("1.properties", rk_buf_bytes(&fixture.text));
    merge_check((const char *[]){"1.properties", NULL}, "larger than 512 KiB");
}
END_TEST

START_TEST(long_condition_reaches_the_work_limit)
{
    rk_buf_append_text(&fixture.text, "spring.config.activate.on-profile: [&long a");
    for (uint32_t i = 0; i < 100000; i++) {
        rk_buf_append_text(&fixture.text, "|a");
    }
    for (uint32_t i = 0; i < 19; i++) {
        rk_buf_append_text(&fixture.text, ", *long");
    }
    rk_buf_append_text(&fixture.text, "]");
    fixture_put("1.yml", rk_buf_bytes(&fixture.text));
    merge_check((const char *[]){"1.yml", NULL}, "within the work limit");
}
END_TEST

START_TEST(long_name_is_refused_in_a_layer_and_in_a_schema)
{
    char text[1100];

    (void)snprintf(text, sizeof(text), "1.properties=%01024d=1", 0);
    merge_check((const char *[]){text, NULL}, "0':'1'}");
    (void)snprintf(text, sizeof(text), "{required: [a%01024d]}", 0);
    fixture.definition.schema = bytes_of(text);
    fixture.definition.layers.count = 0;
    merge_check((const char *[]){"1.yml=a: 1", NULL}, "must have at most 1024 bytes");
    fixture.definition.schema = bytes_of("");
    (void)snprintf(text, sizeof(text), "2.properties=%01025d=1", 0);
    merge_check((const char *[]){text, NULL}, "and at most 1024 bytes");
}
END_TEST

TEST_SUITE(spring)
{
    tcase_add_checked_fixture(tcase, spring_open, fixture_close);
    tcase_add_test(tcase, recorded_stacks_merge_as_in_spring_boot);
    tcase_add_loop_test(tcase, layers_are_merged_or_refused, 0, COUNT(merges));
    tcase_add_loop_test(tcase, schema_sees_what_spring_would_bind, 0, COUNT(validations));
    tcase_add_test(tcase, spellings_that_double_at_each_level_reach_the_size_limit);
    tcase_add_test(tcase, long_condition_reaches_the_work_limit);
    tcase_add_test(tcase, long_name_is_refused_in_a_layer_and_in_a_schema);
    tcase_add_test(tcase, forget_finds_the_keys_of_flat_names);
    tcase_add_test(tcase, document_of_nearly_the_maximum_size_fits_the_work_limit);
}
