/* Parsing JSON and YAML: the resulting tree, syntax errors and limits. */
#include "schema/document.h"

#include <stdio.h>

#include "base/buf.h"
#include "support/run.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static struct document *document;
static struct schema_violation violation;
static struct rk_buf buf;

static void setup(void)
{
    document = NULL;
    rk_buf_init(&buf, 4 << 20);
}

static void teardown(void)
{
    document_free(document);
    rk_buf_done(&buf);
}

static enum rk_status parse(struct rk_bytes text, enum document_format format)
{
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};

    document_free(document);
    document = NULL;
    return document_parse(text, format, &budget, &document, &violation);
}

static void repeat(const char *text, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        rk_buf_append_text(&buf, text);
    }
}

/* A scalar is a letter for its kind, followed by its text in parentheses. */
static void dump(const struct document_node *node)
{
    if (node->kind != DOCUMENT_ARRAY && node->kind != DOCUMENT_OBJECT) {
        rk_buf_append_byte(&buf, (uint8_t)"zbns"[node->kind]);
        rk_buf_append_text(&buf, "(");
        rk_buf_append(&buf, node->text.data, node->text.size);
        rk_buf_append_text(&buf, ")");
        return;
    }
    rk_buf_append_text(&buf, node->kind == DOCUMENT_ARRAY ? "[" : "{");
    for (uint32_t i = 0; i < node->count; i++) {
        if (node->kind == DOCUMENT_OBJECT) {
            const struct document_member *member = &node->members[i];
            ck_assert_int_eq(member->key.kind, DOCUMENT_STRING);
            ck_assert_ptr_eq(document_find(node, member->key.text), member);
            rk_buf_append(&buf, member->key.text.data, member->key.text.size);
            rk_buf_append_text(&buf, "=");
        }
        dump(node->kind == DOCUMENT_ARRAY ? &node->items[i] : &node->members[i].value);
    }
    rk_buf_append_text(&buf, node->kind == DOCUMENT_ARRAY ? "]" : "}");
}

static const struct {
    enum document_format format;
    const char *text;
    const char *tree;
} trees[] = {
    {DOCUMENT_JSON, "1.10", "n(1.10)"},
    {DOCUMENT_JSON, "\xef\xbb\xbf {\"b\":[true,null,-1e3],\r\n\"a\":{},\"\":[]} ",
     "{b=[b(true)z(null)n(-1e3)]a={}=[]}"},
    {DOCUMENT_JSON, "[\"\\\\\", \"\\\"],\", \"\\u00e9\\ud83d\\ude00\", \"\"]",
     "[s(\\)s(\"],)s(\xc3\xa9\xf0\x9f\x98\x80)s()]"},
    {DOCUMENT_JSON, "{\"a\":1,\"A\":2,\"<<\":3}", "{a=n(1)A=n(2)<<=n(3)}"},
    {DOCUMENT_YAML, "", "z()"},
    {DOCUMENT_YAML, "# only a comment\n", "z()"},
    {DOCUMENT_YAML, "\xef\xbb\xbfx: 1\r\ny:\r\n", "{x=n(1)y=z()}"},
    {DOCUMENT_YAML, "%YAML 1.2\n---\n[no, on, True, ~, NULL, 'true', \"1\"]\n...\n",
     "[s(no)s(on)b(True)z(~)z(NULL)s(true)s(1)]"},
    {DOCUMENT_YAML, "[010, 1.10, +1, .5, 5., 1e3, 0x1F, 0o17, -.inf, .nan]",
     "[n(010)n(1.10)n(+1)n(.5)n(5.)n(1e3)n(0x1F)n(0o17)n(-.inf)n(.nan)]"},
    {DOCUMENT_YAML, "[1_000, 0b1, 12:30, 2024-01-02, 1.2.3, 1e, ., 0x, -0x1, 0o8]",
     "[s(1_000)s(0b1)s(12:30)s(2024-01-02)s(1.2.3)s(1e)s(.)s(0x)s(-0x1)s(0o8)]"},
    {DOCUMENT_YAML, "a: |\n  1\nb: >-\n  x\n  y\n", "{a=s(1\n)b=s(x y)}"},
    {DOCUMENT_YAML, "!!seq [!!str 1, !!int '2', ! 3, !!map {}]", "[s(1)n(2)s(3){}]"},
    {DOCUMENT_YAML, "80: a\ntrue: b\n~: c", "{80=s(a)true=s(b)~=s(c)}"},
    {DOCUMENT_YAML, "[&a [1], *a, &a 2, *a, {*a : x}]", "[[n(1)][n(1)]n(2)n(2){2=s(x)}]"},
    {DOCUMENT_YAML, "[&a [&a 1], *a]", "[[n(1)]n(1)]"},
    {DOCUMENT_YAML, "- &a {x: 1, y: 1}\n- {<<: *a, y: 2}", "[{x=n(1)y=n(1)}{y=n(2)x=n(1)}]"},
    {DOCUMENT_YAML, "<<: [{x: 1}, {x: 2, y: 2}, {}]", "{x=n(1)y=n(2)}"},
    {DOCUMENT_YAML, "'<<': <<", "{<<=s(<<)}"},
};

START_TEST(text_becomes_a_tree)
{
    ck_assert_msg(parse(rk_bytes_of(trees[_i].text), trees[_i].format) == RK_OK, "%s",
                  violation.message);
    dump(document_root(document));
    rk_buf_append_byte(&buf, 0);
    ck_assert_str_eq((const char *)buf.data, trees[_i].tree);
}
END_TEST

START_TEST(columns_count_characters_in_both_formats)
{
    ck_assert_int_eq(parse(rk_bytes_of("\xef\xbb\xbf{\"a\": 1,\r\n\r\n \"\xc3\xa9\": [0, {}]}"),
                           (enum document_format)_i),
                     RK_OK);
    const struct document_member *members = document_root(document)->members;
    ck_assert_uint_eq(members[0].value.line, 1);
    ck_assert_uint_eq(members[0].value.column, 7);
    ck_assert_uint_eq(members[1].key.line, 3);
    ck_assert_uint_eq(members[1].key.column, 2);
    ck_assert_uint_eq(members[1].value.items[1].column, 11);
}
END_TEST

static const struct {
    enum document_format format;
    const char *text;
    const char *error; /* the start of "LINE:COLUMN PATH MESSAGE" */
} errors[] = {
    {DOCUMENT_JSON, "", "1:1  invalid JSON: unexpected end"},
    {DOCUMENT_JSON, "[1,\n 2,]", "2:3  invalid JSON: JSON does not allow a trailing comma"},
    {DOCUMENT_JSON, "a: 1", "1:1  invalid JSON"},
    {DOCUMENT_JSON, "[0,{\"k/\":{\"a\":1,\n\"\\u0061\":2}}]",
     "2:1 /1/k~1/a duplicate key \"a\" (first used on line 1)"},
    {DOCUMENT_JSON, "{\"\\u001b\\u009b\":1,\"\\u001b\\u009b\":2}",
     "1:19 /\\u001b\\u009b duplicate key \"\\u001b\\u009b\""},
    {DOCUMENT_YAML, "a: 1\nb: 2\na: 3", "3:1 /a duplicate key \"a\""},
    {DOCUMENT_YAML, "1: a\n'1': b", "2:1 /1 duplicate key"},
    {DOCUMENT_YAML, "<<: {}\n<<: {}", "2:1 /<< duplicate key"},
    {DOCUMENT_YAML, "<<: [1]", "1:6  the merge key << needs a mapping"},
    {DOCUMENT_YAML, "a: 1\n---\nb: 2", "2:1  a second YAML document"},
    {DOCUMENT_YAML, "a: {{ name }}", "1:5  a key must be a scalar"},
    {DOCUMENT_YAML, "a: !Ref b", "1:4  unsupported tag"},
    {DOCUMENT_YAML, "a: !!binary aGk=", "1:4  unsupported tag"},
    {DOCUMENT_YAML, "a: !!int x", "1:4  the value does not match its tag !!int"},
    {DOCUMENT_YAML, "a: *b", "1:4  the alias has no anchor"},
    {DOCUMENT_YAML, "&a [*a]", "1:5  the alias refers to a node that contains it"},
    {DOCUMENT_YAML, "a:\n\tb: 1", "2:1  invalid YAML: unexpected character; indent with spaces"},
    {DOCUMENT_YAML, "a: [1\nb: 2", "2:2  invalid YAML: did not find expected ',' or ']'"},
    {DOCUMENT_YAML, "a: 1\nb: \xff", "2:4  the input is not UTF-8 text"},
    {DOCUMENT_YAML, "a:\xc2\xa0x\nb: 1",
     "2:2  invalid YAML: mapping values are not allowed in this context; the input contains a "
     "no-break space"},
    {DOCUMENT_YAML, "\xff\xfex", "1:1  the input is not UTF-8 text"},
    {DOCUMENT_YAML, "a: 1\n\xef\xbb\xbfx: 2", "2:"},
};

START_TEST(syntax_error_has_a_position_and_a_cause)
{
    char actual[1024];

    ck_assert_int_eq(parse(rk_bytes_of(errors[_i].text), errors[_i].format), RK_INVALID);
    ck_assert_str_eq(violation.rule, "syntax");
    (void)snprintf(actual, sizeof(actual), "%u:%u %s %s", violation.line, violation.column,
                   violation.path, violation.message);
    ck_assert_msg(strncmp(actual, errors[_i].error, strlen(errors[_i].error)) == 0, "%s", actual);
}
END_TEST

static void expect_error(enum document_format format, const char *message)
{
    ck_assert_int_eq(parse(rk_buf_bytes(&buf), format), RK_INVALID);
    ck_assert_msg(strstr(violation.message, message) != NULL, "%s", violation.message);
}

START_TEST(nesting_is_limited)
{
    repeat("[", DOCUMENT_DEPTH_MAX);
    repeat("]", DOCUMENT_DEPTH_MAX);
    ck_assert_int_eq(parse(rk_buf_bytes(&buf), (enum document_format)_i), RK_OK);
    rk_buf_reset(&buf);
    repeat("[", 500000);
    expect_error((enum document_format)_i, "nested");
    ck_assert_uint_eq(violation.column, DOCUMENT_DEPTH_MAX + 1);
}
END_TEST

START_TEST(aliases_count_towards_the_nesting_limit)
{
    repeat("- &a ", 1);
    repeat("[", DOCUMENT_DEPTH_MAX - 1);
    repeat("]", DOCUMENT_DEPTH_MAX - 1);
    repeat("\n- *a", 1);
    ck_assert_int_eq(parse(rk_buf_bytes(&buf), DOCUMENT_YAML), RK_OK);
    repeat("\n- [*a]", 1);
    expect_error(DOCUMENT_YAML, "nested");
}
END_TEST

START_TEST(alias_expansion_is_limited)
{
    repeat("- &a x\n", 1);
    repeat("- &b [*a, *a, *a]\n- &a [*b, *b, *b]\n", 20);
    expect_error(DOCUMENT_YAML, "aliases expand to more than 4 MiB");
}
END_TEST

START_TEST(tag_directives_are_limited)
{
    for (uint32_t i = 0; i < 100; i++) {
        repeat("%TAG !", 1);
        rk_buf_append_u64(&buf, i);
        repeat(_i == 0 ? "! x\n" : "! x\xc2\x85", 1);
    }
    repeat("--- 1", 1);
    expect_error(DOCUMENT_YAML, "%TAG directives");
}
END_TEST

START_TEST(number_size_is_limited)
{
    repeat("1", DOCUMENT_NUMBER_SIZE_MAX + 1);
    expect_error((enum document_format)_i, "more than 256 characters");
}
END_TEST

START_TEST(long_path_is_truncated_between_characters)
{
    for (int i = 0; i < 2; i++) {
        repeat("\xe2\x82\xac", 300);
        repeat(": 1\n", 1);
    }
    expect_error(DOCUMENT_YAML, "\xe2\x82\xac...\" (first used");
    ck_assert_str_eq(violation.path + strlen(violation.path) - 6, "\xe2\x82\xac...");
}
END_TEST

START_TEST(budget_is_shared_between_documents)
{
    struct schema_budget budget = {1000};
    enum rk_status status = RK_OK;
    uint32_t count = 0;

    for (; status == RK_OK && count < 1000; count++) {
        status = document_parse(rk_bytes_of("[1]"), (enum document_format)_i, &budget, &document,
                                &violation);
        document_free(document);
        document = NULL;
    }
    ck_assert_uint_gt(count, 1);
    ck_assert_int_eq(status, RK_TOO_LARGE);
    ck_assert_str_eq(violation.rule, "limit");
}
END_TEST

TEST_SUITE(document)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, text_becomes_a_tree, 0, COUNT(trees));
    tcase_add_loop_test(tcase, columns_count_characters_in_both_formats, 0, 2);
    tcase_add_loop_test(tcase, syntax_error_has_a_position_and_a_cause, 0, COUNT(errors));
    tcase_add_loop_test(tcase, nesting_is_limited, 0, 2);
    tcase_add_test(tcase, aliases_count_towards_the_nesting_limit);
    tcase_add_test(tcase, alias_expansion_is_limited);
    tcase_add_loop_test(tcase, tag_directives_are_limited, 0, 2);
    tcase_add_loop_test(tcase, number_size_is_limited, 0, 2);
    tcase_add_test(tcase, long_path_is_truncated_between_characters);
    tcase_add_loop_test(tcase, budget_is_shared_between_documents, 0, 2);
}
