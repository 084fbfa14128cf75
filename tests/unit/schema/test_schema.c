/* What test_conformance.c does not cover: messages, positions, rejected schemas, exact numbers and limits. */
#include "schema/schema.h"

#include <pthread.h>
#include <stdio.h>

#include "base/buf.h"
#include "support/run.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static struct schema *schema;
static struct schema_violation violation;
static struct schema_options options;
static struct rk_buf buf;

static void setup(void)
{
    schema = NULL;
    options = (struct schema_options){0};
    rk_buf_init(&buf, 1 << 20);
}

static void teardown(void)
{
    schema_free(schema);
    rk_buf_done(&buf);
}

static enum rk_status try_compile(struct rk_bytes text)
{
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};

    return schema_compile(text, &options, &budget, &schema, &violation);
}

static void must_compile(struct rk_bytes text)
{
    ck_assert_msg(try_compile(text) == RK_OK, "%s", violation.message);
}

static enum rk_status validate_yaml(struct rk_bytes value)
{
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};

    return schema_validate(schema, value, DOCUMENT_YAML, &budget, &violation);
}

/* `expected` is the start of "LINE:COLUMN PATH RULE: MESSAGE". */
static void expect_violation(const char *expected)
{
    char actual[1024];

    (void)snprintf(actual, sizeof(actual), "%u:%u %s %s: %s", violation.line, violation.column,
                   violation.path, violation.rule, violation.message);
    ck_assert_msg(strncmp(actual, expected, strlen(expected)) == 0, "%s", actual);
}

/* Appends `count` lines, in which $ stands for the line's index and @ for the next index. */
static void append_lines(const char *line, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        for (const char *at = line; *at != '\0'; at++) {
            if (*at == '@' || (*at == '$' && at[1] != 'r')) {
                rk_buf_append_u64(&buf, *at == '@' ? i + 1 : i);
            } else {
                rk_buf_append_byte(&buf, (uint8_t)*at);
            }
        }
        rk_buf_append_byte(&buf, '\n');
    }
}

#define DRAFT_4    "$schema: http://json-schema.org/draft-04/schema#\n"
#define DRAFT_7    "$schema: http://json-schema.org/draft-07/schema#\n"
#define DRAFT_2019 "$schema: https://json-schema.org/draft/2019-09/schema\n"
#define DRAFT_2020 "$schema: https://json-schema.org/draft/2020-12/schema\n"

#define SHAPES                                                      \
    "oneOf:\n"                                                      \
    "- {properties: {kind: {const: circle}}, required: [radius]}\n" \
    "- {properties: {kind: {const: square}, side: {minimum: 1}}, required: [side]}"

static const char *const violations[][3] = {
    {"false", "1", "1:1  false: the schema allows no value here"},
    {"true", "a: 1\na: 2", "2:1 /a syntax: duplicate key"},
    {"properties: {a/b: {items: {type: integer}}}", "a/b:\n- 1\n- x",
     "3:3 /a~1b/1 type: expected integer, found string"},
    {"type: string", "1.10", "1:1  type: expected string, found number; quote the value"},
    {"type: boolean", "no", "1:1  type: expected boolean, found string"},
    {"maximum: 65535", "65536", "1:1  maximum: must be at most 65535"},
    {"enum: [a, 1, null, {}]", "b",
     "1:1  enum: must be one of \"a\", 1, null, the object on line 1 of the schema"},
    {"minLength: 2", "\xc3\xa9", "1:1  minLength: must have at least 2 characters, but has 1"},
    {"maxItems: 1", "[1, 2]", "1:1  maxItems: must have at most 1 item, but has 2"},
    {"pattern: ^a", "b", "1:1  pattern: must match the pattern \"^a\""},
    {"format: ipv4", "1.2.3.256", "1:1  format: must be a valid ipv4, such as \"192.0.2.1\""},
    {"uniqueItems: true", "[{a: 1, b: 2}, 3, {b: 2.0, a: 0x1}]",
     "1:19 /2 uniqueItems: items must be unique, but item 2 equals item 0"},
    {"required: [a, b]", "a: 1", "1:1  required: the required property \"b\" is missing"},
    {"{properties: {port: true}, required: [port], additionalProperties: false}", "\nprot: 1",
     "2:1 /prot additionalProperties: the property \"prot\" is not allowed"},
    {"propertyNames: {maxLength: 1}", "{a: 1, bc: 2}",
     "1:8 /bc maxLength: invalid property name: must have at most 1 character"},
    {"dependencies: {x: [y], key: [cert]}", "key: 1",
     "1:1  dependencies: the property \"cert\" is required when \"key\" is present"},
    {"{items: [true], additionalItems: false}", "[1, 2]", "1:5 /1 additionalItems: the schema"},
    {"{if: {const: 1}, else: false}", "2", "1:1  else: the schema allows no value here"},
    {"not: {}", "2", "1:1  not: must not match \"not\" on line 1"},
    {"anyOf: [{type: string}, {type: 'null'}]", "[]",
     "1:1  type: expected string or null, found array"},
    {"anyOf: [{type: string}, {minimum: 5}, false]", "1",
     "1:1  minimum: must be at least 5 (in the closest alternative of \"anyOf\")"},
    {"oneOf: [true, false, {}]", "1",
     "1:1  oneOf: must match exactly one alternative, but matches alternatives 0 and 2"},
    {SHAPES, "kind: square", "1:1  required: the required property \"side\" is missing"},
    {SHAPES, "kind: square\nside: 0", "2:7 /side minimum: must be at least 1"},
    {"unevaluatedProperties: false", "a: 1",
     "1:1 /a unevaluatedProperties: the property \"a\" is not"},
    {"dependentRequired: {x: [y], a: [b]}", "a: 1",
     "1:1  dependentRequired: the property \"b\" is required when \"a\""},
    {"{contains: {}, maxContains: 1}", "[1, 2]",
     "1:1  maxContains: the number of items that match \"contains\" must be at most 1, but is 2"},
    {"{exclusiveMinimum: true, minimum: 3}", "3", "1:1  exclusiveMinimum: must be greater than 3"},
    /* The path leads through the alias, and the position is that of the text. */
    {"properties: {b: {items: {type: string}}}", "a: &x [1]\nb: *x", "1:8 /b/0 type:"},
};

START_TEST(violation_has_a_position_a_rule_and_a_message)
{
    must_compile(rk_bytes_of(violations[_i][0]));
    ck_assert_int_eq(validate_yaml(rk_bytes_of(violations[_i][1])), RK_INVALID);
    expect_violation(violations[_i][2]);
}
END_TEST

static const char *const bad_schemas[][2] = {
    {"", "1:1  schema: a schema must be an object or a boolean, found null"},
    {"{\"type\": \"object\",}", "1:18  syntax: invalid JSON: JSON does not allow a trailing comma"},
    {"// ports\n{\"type\": \"object\"}", "1:1  syntax: invalid JSON: JSON does not allow comments"},
    {"properties:\n  a: string", "2:6 /properties/a schema: a schema must be an object"},
    {DRAFT_2020 "items: [{}]", "2:8 /items schema: \"items\" must be a single schema"},
    {"{items: [{}], prefixItems: [{}]}", "1:9 /items schema: \"items\" must be a single schema"},
    {DRAFT_7 "minimum: 1\nexclusiveMinimum: true", "3:19 /exclusiveMinimum schema:"},
    {"dependentRequired: {a: {}}", "1:24 /dependentRequired/a schema: expected an array"},
    {"$dynamicRef: '#a'", "1:14 /$dynamicRef schema: the dynamic reference \"$dynamicRef\" cannot"},
    {"$ref: http://example.com/a",
     "1:7 /$ref schema: the reference \"http://example.com/a\" is remote"},
    {"$ref: '#a'\n$defs: {x: {$anchor: a}, y: {$anchor: a}}",
     "1:7 /$ref schema: the reference \"#a\" is ambiguous"},
    {"dependentSchemas: {a: {$ref: '#'}}", "1:30 /dependentSchemas/a/$ref schema: references form"},
    {"pattern: \\p{Nope}", "1:10 /pattern schema: invalid pattern \"\\p{Nope}\": unknown Unicode"},
    {"type: [string, null]", "1:16 /type/1 schema: a type must be"},
    {"type: []", "1:7 /type schema: a type must be"},
    {"required: true", "1:11 /required schema: \"required\" must be an array of property names"},
    {"required: [80]", "1:12 /required/0 schema: a property name must be a string"},
    {"exclusiveMinimum: true", "1:19 /exclusiveMinimum schema: \"exclusiveMinimum\" must be a num"},
    {"minimum: .nan", "1:10 /minimum schema: \"minimum\" must be a finite number"},
    {"minItems: 1.5", "1:11 /minItems schema: \"minItems\" must be an integer"},
    {"minItems: -1", "1:11 /minItems schema: \"minItems\" must be an integer"},
    {"multipleOf: 0", "1:13 /multipleOf schema: \"multipleOf\" must be a positive number"},
    {"multipleOf: 1234567890123456789", "1:13 /multipleOf schema:"},
    {"anyOf: []", "1:8 /anyOf schema: \"anyOf\" must be a non-empty array"},
    {"pattern: (a)\\1", "1:10 /pattern schema: invalid pattern \"(a)\\1\": a backreference"},
    {"pattern: a{5000}", "1:10 /pattern schema: invalid pattern \"a{5000}\": expression too large"},
    {"patternProperties: {'[': {}}", "1:21 /patternProperties/[ schema: invalid pattern"},
    {"$ref: other.json", "1:7 /$ref schema: the reference \"other.json\" points to another file"},
    {"$ref: #/definitions/a", "1:6 /$ref schema: \"$ref\" must be a quoted string"},
    {"$ref: '#/definitions/a'", "1:7 /$ref schema: the reference \"#/definitions/a\" does not"},
    {"items: [{$ref: '#/items/1'}]", "1:16 /items/0/$ref schema: the reference"},
    {"$ref: '#'", "1:7 /$ref schema: references form a cycle"},
    {"items: {if: {}, then: {not: {$ref: '#/items'}}}", "1:36 /items/then/not/$ref schema: ref"},
};

START_TEST(invalid_schema_is_rejected_with_its_position)
{
    ck_assert_int_eq(try_compile(rk_bytes_of(bad_schemas[_i][0])), RK_INVALID);
    expect_violation(bad_schemas[_i][1]);
}
END_TEST

static const char *const warnings[][2] = {
    {"items: {maxlenght: 1, items: {maxlenght: 2}}",
     "1:9 /items/maxlenght schema: unknown keyword \"maxlenght\" has no effect; did you mean "
     "\"maxLength\"?"},
    {"tpye: array",
     "1:1 /tpye schema: unknown keyword \"tpye\" has no effect; did you mean \"type\""},
    {"definitions: {unused: {x-y: 1}}", "1:24 /definitions/unused/x-y schema: unknown keyword"},
    {"format: datetime",
     "1:9 /format schema: the format \"datetime\" is not enforced; did you mean \"date-time\""},
    {"title: {type: array}",
     "1:1 /title schema: the annotation \"title\" has a value of the wrong"},
    {"$schema: mine", "1:10 /$schema schema: the dialect \"mine\" is unknown"},
    {DRAFT_7 "minContains: x",
     "2:1 /minContains schema: the keyword \"minContains\" has no effect unless"},
    {DRAFT_7 "const: 1\n$ref: '#/$defs/a'\n$defs: {a: {}}",
     "2:1 /const schema: drafts 4 to 7 ignore \"const\""},
};

static void expect_warning_once(void *context, const struct schema_violation *warning)
{
    const char **expected = context;

    ck_assert_msg(*expected != NULL, "%s", warning->message);
    violation = *warning;
    expect_violation(*expected);
    *expected = NULL;
}

START_TEST(ignored_keyword_is_one_warning_or_an_error_if_strict)
{
    const char *expected = warnings[_i][1];

    options.is_strict = true;
    ck_assert_int_eq(try_compile(rk_bytes_of(warnings[_i][0])), RK_INVALID);
    expect_violation(expected);
    options = (struct schema_options){.context = &expected, .warn = expect_warning_once};
    must_compile(rk_bytes_of(warnings[_i][0]));
    options.context = NULL;
    ck_assert_ptr_null(expected);
    ck_assert_int_eq(validate_yaml(rk_bytes_of("text")), RK_OK);
}
END_TEST

static const struct {
    const char *name;
    bool is_typo;
} unknown_keywords[] = {
    {"requried", true},    {"maximun", true},
    {"minlength", true},   {"additional_properties", true},
    {"ref", true},         {"item", true},
    {"Type", true},        {"oneof", true},
    {"x-required", false}, {"markdownDescription", false},
    {"example", false},    {"comment", false},
    {"count", false},      {"name", false},
    {"note", false},       {"nullable", false},
};

START_TEST(typo_is_refused_only_in_a_new_schema)
{
    char text[80];

    (void)snprintf(text, sizeof(text), "properties: {a: {%s: 1}}", unknown_keywords[_i].name);
    options = (struct schema_options){.refuses_typos = true};
    ck_assert_int_eq(try_compile(rk_bytes_of(text)),
                     unknown_keywords[_i].is_typo ? RK_INVALID : RK_OK);
    schema_free(unknown_keywords[_i].is_typo ? NULL : schema);
    options.refuses_typos = false;
    must_compile(rk_bytes_of(text));
}
END_TEST

static void count_warning(void *count, const struct schema_violation *warning)
{
    ck_assert((++*(int *)count > SCHEMA_WARNINGS_MAX) ==
              (strstr(warning->message, "omitted") != NULL));
}

START_TEST(warnings_are_limited)
{
    static int count;

    options = (struct schema_options){.context = &count, .warn = count_warning};
    append_lines("x-$: 1", 2 * SCHEMA_WARNINGS_MAX);
    must_compile(rk_buf_bytes(&buf));
    ck_assert_int_eq(count, SCHEMA_WARNINGS_MAX + 1);
}
END_TEST

/* A schema, a value that satisfies it, and one that does not. */
static const char *const pairs[][3] = {
    {"maximum: 9007199254740992", "9007199254740992", "9007199254740993"},
    {"const: 18446744073709551616", "0x10000000000000000", "18446744073709551617"},
    {"const: 15", "0o17", "017"},
    {"const: 0", "-0.0e5", "1e-400"},
    {"const: true", "TRUE", "'true'"},
    {"minimum: -1.5", "-15e-1", "-1.51"},
    {"exclusiveMinimum: 1e308", ".inf", ".nan"},
    {"maximum: 1", "1e-99999999999999999999999", "1e99999999999999999999999"},
    {"type: integer", "1.50e1", ".inf"},
    {"multipleOf: 0.01", "0.07", "0.075"},
    {"multipleOf: 1024", "1e999999999", "1e9"},
    {"multipleOf: 3", "3e999999999", "1e999999999"},
    {"enum: [10, 9, 1.5, 100, -1, x]", "1e2", "11"},
    {"minItems: 1e0", "[1]", "[]"},
    {"pattern: ^\\S+$", "a\u200bb", "a\u00a0b"},
    {"pattern: ^[\\s]$", "\"\\ufeff\"", "a"},
    {"pattern: ^[^\\S\\n]+$", "\"\\v \\u2028\\u3000\"", "\"\\x85\""},
    {"pattern: ^.$", "\u20ac", "\"\\r\""},
    {"pattern: ^[]a][[:digit:]]\\x{41}\\z", "']1A'", "b1A"},
    {"pattern: ^[]([]$", "(", "a"},
    {"pattern: ^[][]$", "']'", "a"},
    {"pattern: ^[][a-z]+$", "'a[b]'", "A"},
    {"pattern: ^[^][]+$", "abc", "'a['"},
    {"pattern: ^[^]a]$", "b", "'b]'"},
    {"pattern: ^[^][:space:]]+$", "ab", "'a b'"},
    {"pattern: ^[]x][^][a]$", "xb", "xba"},
    {"pattern: ^[^]*[a-z]$", "1a", "1A"},
    {"format: date", "2000-02-29", "1900-02-29"},
    {"format: date-time", "2024-02-29T23:59:60.5+01:00", "2024-04-31T00:00:00Z"},
    {"format: ipv6", "'::ffff:1.2.3.4'", "'1::2::3'"},
    {"format: uri", "'postgres://u:p@[::1]:5432/db?a=%20'", "http://host:port/"},
    {"format: uuid", "123E4567-e89b-12d3-a456-426614174000", "123e4567-e89b"},
    {"{\"const\": \"\\ud83d\\ude00\"}", "\xf0\x9f\x98\x80", "x"},
    {"{$ref: '#/definitions/a~1b~0%25', title: t, definitions: {a/b~%: {const: 1}}}", "1", "2"},
    {"{$schema: 'http://json-schema.org/draft-07/schema#', $id: x, $comment: c, description: d,"
     " default: {x: 1}, examples: [1], readOnly: true, writeOnly: false, const: 1}",
     "1", "2"},
};

#define CLOSED "\nunevaluatedProperties: false"

/* The same for schemas that need feature level 9. */
static const char *const extended_pairs[][3] = {
    {DRAFT_4 "const: 1", "1", "2"},
    {DRAFT_7 "format: regex", "(?:a)(b)\\1+?[(*]\\(", "(a"},
    {DRAFT_7 "format: regex", "a\\\\", "a\\"},
    {DRAFT_7 "format: regex", "a[\\]]*", "a[\\]"},
    {DRAFT_7 "format: regex", "\\**", "'*.js'"},
    {DRAFT_2020 "format: ipv4", "1.2.3.4", "x"},
    {"{prefixItems: [{const: a}, {const: b}], items: {const: c}}", "[a, b, c]", "[a, b, b]"},
    {"prefixItems: [{const: a}, {const: b}]", "[a]", "[a, a]"},
    {"{contains: {const: 1}, minContains: 2}", "[1, 2, 1]", "[1, 2]"},
    {"{contains: {const: 1}, minContains: 0, maxContains: 1}", "[]", "[1, 2, 1]"},
    {"dependentSchemas: {a: {required: [b]}}", "c: 1", "a: 1"},
    {"items: {enum: []}", "[]", "[1]"},
    {"{maximum: 3, exclusiveMaximum: false}", "3", "4"},
    {DRAFT_4 "maximum: 3\nexclusiveMaximum: true", "2", "3"},
    {"anyOf: [properties: {a: {}}, properties: {b: {const: 1}}]" CLOSED, "{a: 1, b: 1}",
     "{a: 1, b: 2}"},
    {"if: {properties: {a: {const: 1}}}" CLOSED, "a: 1", "a: 2"},
    {"not: {not: {properties: {a: {}}}}" CLOSED, "{}", "a: 1"},
    {"properties: {a: {unevaluatedProperties: true}}" CLOSED, "a: {x: 1, y: 1}",
     "{a: {x: 1, y: 1}, b: 1}"},
    {"allOf: [unevaluatedProperties: {const: 1}]" CLOSED, "a: 1", "a: 2"},
    {"allOf: [properties: {a: {}}, unevaluatedProperties: false]" CLOSED, "{}", "a: 1"},
    {DRAFT_2020 "contains: {const: 1}\nunevaluatedItems: false", "[1, 1]", "[1, 2]"},
    {DRAFT_2019 "items: [{}]\ncontains: {const: 1}\nunevaluatedItems: false", "[1]", "[2, 1]"},
    {"{$ref: '#/definitions/a', minimum: 2, definitions: {a: {}}}", "2", "1"},
    {"{$ref: '#b', $defs: {x: {$anchor: a, const: 1}, y: {$anchor: b, const: 2}}}", "2", "1"},
    {DRAFT_4 "items: {$ref: '#a'}\ndefinitions: {x: {id: '#a', enum: [1]}}", "[1]", "[2]"},
    {"{$id: 'urn:a', type: array, items: {$ref: 'urn:a'}}", "[[]]", "[1]"},
    {"{$id: 'http://h/a/b/c', $ref: ../d/./e, $defs: {x: {$id: /a/d/e, const: 1}}}", "1", "2"},
    {"{type: object, additionalProperties: {$id: x, type: array, items: {$ref: '#'}}}", "a: [[]]",
     "a: [{}]"},
    {"pattern: ^\\u20AC\\ud83d\\ude00\\u{41}\\cI\\0[\\b]$", "\"\u20ac\U0001F600A\\t\\0\\b\"",
     "u20AC"},
    {"pattern: ^\\p{Lu}[\\p{Script=Greek}\\d]\\P{Letter}$", "\u00c9\u03b1-", "\u00c9\u03b1\u00e9"},
    {"pattern: ^(\\p{Extended_Pictographic}|\\p{Emoji_Component})+$", "\U0001F44D\U0001F3FD",
     "\U0001F44Da"},
    {"pattern: ^\\p{ASCII}\\P{Emoji}\\p{Any}$", "a\u00e9\U0001F44D", "\u00e9aa"},
    {"pattern: ^.{2,1024}$", "ab", "a"},
    {"pattern: ^[^]$", "\"\\n\"", "ab"},
    {"pattern: ^(?=.)[][]$", "'['", "a"},
    {"pattern: ^(a[])|^[b]", "b", "a"},
    {"pattern: ^[+-\\d]+$", "1-+", "','"},
    {"pattern: ^(?!\\.)(?!.*\\.\\.).+$", "a.b.c", "a.b..c"},
    {"pattern: ^(?=a(b\u20ac|c)d)", "ab\u20acd", "a\u20acbd"},
    {"pattern: (?<=ab)(?<!cab)d", "cabd abd", "cabd bad"},
    {"pattern: ^(?=.*(?<=ab)c(?!d))", "abcd abce", "abcd bace"},
};

START_TEST(schema_separates_two_values)
{
    const bool is_extended = (size_t)_i >= COUNT(pairs);
    const char *const *pair = is_extended ? extended_pairs[(size_t)_i - COUNT(pairs)] : pairs[_i];

    options.is_strict = true;
    must_compile(rk_bytes_of(pair[0]));
    ck_assert_msg(validate_yaml(rk_bytes_of(pair[1])) == RK_OK, "%s", violation.message);
    ck_assert_int_eq(validate_yaml(rk_bytes_of(pair[2])), RK_INVALID);
    ck_assert_str_ne(violation.rule, "syntax");
}
END_TEST

/* Trying the lookahead again at each position would take five billion steps. */
START_TEST(lookahead_takes_linear_time)
{
    must_compile(rk_bytes_of("pattern: (?=.*x)"));
    append_lines("aaaaaaaaa", 10000);
    ck_assert_int_eq(validate_yaml(rk_buf_bytes(&buf)), RK_INVALID);
}
END_TEST

/* Version 0.2.0, whose \s covers only ASCII, accepts this value. */
START_TEST(unicode_whitespace_does_not_make_a_pattern_more_expensive)
{
    must_compile(rk_bytes_of("pattern: ^\\s*\\S[\\s\\S]*$"));
    while (buf.size < 520000) {
        rk_buf_append_text(&buf, "aaaaaaaaaa");
    }
    ck_assert_int_eq(validate_yaml(rk_buf_bytes(&buf)), RK_OK);
}
END_TEST

/* Version 0.2.0 compiles the shared patterns once, in about a third of its budget. */
START_TEST(repeated_dialect_does_not_compile_an_alias_again)
{
    append_lines("definitions:\n  shared:\n    allOf: &shared", 1);
    append_lines("    - pattern: '^x|.{1000}.{1000}.{1000}$'", 150);
    append_lines("properties:", 1);
    append_lines("  p$: {allOf: *shared, \x01schema: 'http://json-schema.org/draft-07/schema#'}",
                 20);
    for (size_t i = 0; i < buf.size; i++) {
        buf.data[i] = buf.data[i] == 1 ? '$' : buf.data[i];
    }
    struct schema_budget budget = {SCHEMA_COMPILE_STEPS};
    ck_assert_int_eq(schema_compile(rk_buf_bytes(&buf), NULL, &budget, &schema, &violation), RK_OK);
    ck_assert_int_eq(validate_yaml(rk_bytes_of("p7: x")), RK_OK);
    ck_assert_int_eq(validate_yaml(rk_bytes_of("p7: y")), RK_INVALID);
}
END_TEST

START_TEST(long_enum_is_abbreviated)
{
    append_lines("enum:", 1);
    append_lines("- value-$", 1000);
    must_compile(rk_buf_bytes(&buf));
    ck_assert_int_eq(validate_yaml(rk_bytes_of("secret")), RK_INVALID);
    ck_assert_ptr_nonnull(strstr(violation.message, "\"value-13\" and 986 more"));
    ck_assert_ptr_null(strstr(violation.message, "secret"));
}
END_TEST

/* Under `not`, a limit that counted as a mismatch would make the value valid. */
START_TEST(exponential_schema_exhausts_the_budget)
{
    append_lines("not: {$ref: '#/definitions/0'}\ndefinitions:\n  60: false", 1);
    append_lines("  $: {anyOf: [$ref: '#/definitions/@', $ref: '#/definitions/@']}", 60);
    must_compile(rk_buf_bytes(&buf));
    ck_assert_int_eq(validate_yaml(rk_bytes_of("1")), RK_TOO_LARGE);
    expect_violation("1:1  limit: the input is too large or too complex");
}
END_TEST

START_TEST(pattern_exhausts_the_budget)
{
    must_compile(rk_bytes_of("not: {pattern: '(.?){1000}x'}"));
    append_lines("aaaaaaaaa", 50000);
    ck_assert_int_eq(validate_yaml(rk_buf_bytes(&buf)), RK_TOO_LARGE);
}
END_TEST

START_TEST(patterns_count_towards_the_budget_of_compiling)
{
    append_lines("allOf:", 1);
    append_lines("- pattern: (a{999}){4}", 1000);
    ck_assert_int_eq(try_compile(rk_buf_bytes(&buf)), RK_TOO_LARGE);
}
END_TEST

START_TEST(chain_of_references_is_limited)
{
    append_lines("definitions:", 1);
    append_lines("  $: {$ref: '#/definitions/@'}", 1000);
    append_lines("  1000: true", 1);
    ck_assert_int_eq(try_compile(rk_buf_bytes(&buf)), RK_INVALID);
    ck_assert_ptr_nonnull(strstr(violation.message, "nested more than 512"));
}
END_TEST

START_TEST(recursion_is_limited)
{
    append_lines("$ref: '#/definitions/0'\ndefinitions:\n  100: {items: {$ref: '#'}}", 1);
    append_lines("  $: {$ref: '#/definitions/@'}", 100);
    must_compile(rk_buf_bytes(&buf));
    ck_assert_int_eq(validate_yaml(rk_bytes_of("[[[]]]")), RK_OK);
    ck_assert_int_eq(validate_yaml(rk_bytes_of("[[[[[[]]]]]]")), RK_TOO_LARGE);
    expect_violation("1:1  limit: checking the value needs more than 512");
}
END_TEST

START_TEST(typical_value_of_the_maximum_size_fits_the_budget)
{
    must_compile(rk_bytes_of("items:\n"
                             "  required: [name, port]\n"
                             "  additionalProperties: false\n"
                             "  properties:\n"
                             "    name: {type: string, pattern: '^[a-z][-a-z0-9]*$'}\n"
                             "    port: {type: integer, minimum: 0, maximum: 65535}\n"
                             "    host: {format: hostname}\n"
                             "    tags: {items: {enum: [web, prod]}, uniqueItems: true}\n"));
    append_lines("- name: service-$\n  port: $\n  host: db$.example.com\n  tags: [web, prod]",
                 6600);
    ck_assert_uint_ge(buf.size, 512 << 10);
    ck_assert_int_eq(validate_yaml(rk_buf_bytes(&buf)), RK_OK);
}
END_TEST

static void *validate_repeatedly(void *wrong_count)
{
    struct schema_violation own;

    for (int i = 0; i < 2000; i++) {
        struct schema_budget budget = {SCHEMA_BUDGET_STEPS};
        const char *value = i % 2 == 0 ? "\"abababababababababc\"" : "\"abababababababababd\"";
        const enum rk_status status =
            schema_validate(schema, rk_bytes_of(value), DOCUMENT_JSON, &budget, &own);
        *(int *)wrong_count += status != (i % 2 == 0 ? RK_OK : RK_INVALID);
    }
    return NULL;
}

START_TEST(threads_share_a_schema)
{
    int wrong_counts[2] = {0};
    pthread_t thread;

    must_compile(rk_bytes_of("pattern: ^(ab)*c$"));
    ck_assert_int_eq(pthread_create(&thread, NULL, validate_repeatedly, &wrong_counts[0]), 0);
    (void)validate_repeatedly(&wrong_counts[1]);
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
    ck_assert_int_eq(wrong_counts[0] + wrong_counts[1], 0);
}
END_TEST

TEST_SUITE(schema)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, violation_has_a_position_a_rule_and_a_message, 0, COUNT(violations));
    tcase_add_loop_test(tcase, invalid_schema_is_rejected_with_its_position, 0, COUNT(bad_schemas));
    tcase_add_loop_test(tcase, schema_separates_two_values, 0,
                        COUNT(pairs) + COUNT(extended_pairs));
    tcase_add_loop_test(tcase, typo_is_refused_only_in_a_new_schema, 0,
                        sizeof(unknown_keywords) / sizeof(*unknown_keywords));
    tcase_add_loop_test(tcase, ignored_keyword_is_one_warning_or_an_error_if_strict, 0,
                        COUNT(warnings));
    tcase_add_test(tcase, warnings_are_limited);
    tcase_add_test(tcase, lookahead_takes_linear_time);
    tcase_add_test(tcase, unicode_whitespace_does_not_make_a_pattern_more_expensive);
    tcase_add_test(tcase, repeated_dialect_does_not_compile_an_alias_again);
    tcase_add_test(tcase, long_enum_is_abbreviated);
    tcase_add_test(tcase, exponential_schema_exhausts_the_budget);
    tcase_add_test(tcase, pattern_exhausts_the_budget);
    tcase_add_test(tcase, patterns_count_towards_the_budget_of_compiling);
    tcase_add_test(tcase, chain_of_references_is_limited);
    tcase_add_test(tcase, recursion_is_limited);
    tcase_add_test(tcase, typical_value_of_the_maximum_size_fits_the_budget);
    tcase_add_test(tcase, threads_share_a_schema);
}
