/* Schemas in several files, which are named f0, f1 and f2. */
#include "schema/schema.h"
#include "support/run.h"

static struct example {
    const char *files[3];
    const char *valid;
    const char *invalid;
} examples[] = {
    {{"const: [0x1F, +.5, -010, 00, True, ~, \"\\\"\\\\\\n\\t\"]"},
     "[31, 0.5, -10, 0, true, null, \"\\\"\\\\\\n\\t\"]",
     "[]"},
    {{"{type: array, items: {$ref: f0}}"}, "[[]]", "[1]"},
    {{"{type: array, items: {$ref: f1}}", "anyOf: [const: 1, $ref: ./f0]"}, "[1, [1]]", "[1, [2]]"},
    {{"items: [$ref: 'f1#a', $ref: 'f2#a']", "$defs: {'a/b %~': {$anchor: a, const: 1}}",
      "allOf: [{}, {$anchor: a, const: 2}]"},
     "[1, 2]",
     "[1, 1]"},
    {{"{$id: 'https://h/s/main', $ref: 'https://h/s/f1', $defs: {a: {const: 1}}}",
      "{$id: other, $ref: '#/$defs/a', $defs: {a: {const: 2}}}"},
     "2",
     "1"},
    {{"{$id: 'https://h', $ref: f1}", "const: 1"}, "1", "2"},
    /* The first reference is declared by a file that only the second one loads. */
    {{"items: [$ref: 'urn:one', $ref: f1]", "{$id: 'urn:one', const: 1}"}, "[1, 1]", "[2, 1]"},
    /* Each file keeps its draft. */
    {{"{$ref: f1, maximum: 5}",
      "{$schema: 'http://json-schema.org/draft-04/schema', $ref: f2, const: 1}", "{}"},
     "2",
     "6"},
    /* These are data and a property name, not keywords. */
    {{"$ref: f1", "properties: {$id: {const: {$ref: f2}}}"}, "$id: {$ref: f2}", "$id: 1"},
};

static const char *load(void *context, uint32_t from, const char *path, struct schema_file *ret)
{
    const struct example *example = context;

    (void)from;
    ck_assert_msg(strlen(path) == 2 && path[0] == 'f', "%s", path);
    ret->number = (uint32_t)(path[1] - '0');
    ret->text = rk_bytes_of(example->files[ret->number]);
    return NULL;
}

START_TEST(bundle_means_the_same_as_its_files)
{
    struct example *example = &examples[_i];
    const struct schema_options options = {.context = example, .load = load};
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};
    struct schema_violation violation;
    struct schema *schema = NULL;
    struct rk_buf buf;

    rk_buf_init(&buf, 4096);
    ck_assert_msg(schema_compile(rk_bytes_of(example->files[0]), &options, &budget, &schema,
                                 &violation) == RK_OK,
                  "%s", violation.message);
    ck_assert_int_eq(schema_bundle(schema, &buf, &violation), RK_OK);
    schema_free(schema);
    ck_assert_msg(schema_compile(rk_buf_bytes(&buf), NULL, &budget, &schema, &violation) == RK_OK,
                  "%s", violation.message);
    ck_assert_int_eq(
        schema_validate(schema, rk_bytes_of(example->valid), DOCUMENT_YAML, &budget, &violation),
        RK_OK);
    ck_assert_int_eq(
        schema_validate(schema, rk_bytes_of(example->invalid), DOCUMENT_YAML, &budget, &violation),
        RK_INVALID);
    schema_free(schema);
    rk_buf_done(&buf);
}
END_TEST

TEST_SUITE(bundle)
{
    tcase_add_loop_test(tcase, bundle_means_the_same_as_its_files, 0,
                        sizeof(examples) / sizeof(examples[0]));
}
