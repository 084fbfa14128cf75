/* ?filter=: which items match, and the errors for invalid filters. */
#include "filter/filter.h"

#include <check.h>
#include <string.h>

#include "support/bytes.h"
#include "support/run.h"

static const char shape[] = "{\"Node\":{\"Node\":\"\",\"Meta\":{\"*\":\"\"}},"
                            "\"Service\":{\"Service\":\"\",\"Tags\":[\"\"],\"Port\":0,\"Meta\":{\"*"
                            "\":\"\"},\"Override\":false,"
                            "\"TaggedAddresses\":{\"*\":{\"Address\":\"\",\"Port\":0}}},"
                            "\"Checks\":[{\"Status\":\"\",\"Tags\":[\"\"]}]}";

static const char item[] =
    "{\"Node\":{\"Node\":\"n1\",\"Meta\":{\"os\":\"linux\",\"a.b\":\"x \\u003cy\\u003e\"}},"
    "\"Service\":{\"Service\":\"web\",\"Tags\":[\"v2\",\"prod\"],\"Port\":443,"
    "\"Meta\":{\"version\":\"2\"},\"TaggedAddresses\":{\"lan\":{\"Address\":\"10.0.0.1\",\"Port\":"
    "80}}},"
    "\"Checks\":[{\"Status\":\"passing\"},{\"Status\":\"critical\",\"Tags\":[\"t\"]}]}";

static const struct {
    const char *text;
    bool is_taken;
} cases[] = {
    {"Node.Node == n1", true},
    {"Node.Node==\"n1\"", true},
    {"Node.Node != `n1`", false},
    {"  Node.Node == n2  ", false},
    {"Service.Port == 443", true},
    {"Service.Port != 443", false},
    {"Service.Meta.version == 2", true},
    {"Node.Meta[\"a.b\"] == \"x <y>\"", true},
    {"Node.Meta[`os`] == \"lin\\u0075x\"", true},
    /* lists, maps and substrings */
    {"v2 in Service.Tags", true},
    {"\"v\" in Service.Tags", false},
    {"Service.Tags contains prod", true},
    {"Service.Tags not contains prod", false},
    {"x not in Service.Tags", true},
    {"os in Node.Meta", true},
    {"Node.Meta contains arch", false},
    {"eb in Service.Service", true},
    {"Service.Service contains xx", false},
    {"Service.Tags is empty", false},
    {"Service.Tags is not empty", true},
    {"Service.Meta is empty", false},
    {"Checks is empty", false},
    {"Checks is not empty", true},
    {"Service.Service matches \"^w.b$\"", true},
    {"Service.Service not matches `^b`", true},
    /* a key that is not there */
    {"Node.Meta.arch == amd", false},
    {"Node.Meta.arch != amd", true},
    {"amd in Node.Meta.arch", false},
    {"amd not in Node.Meta.arch", true},
    {"Node.Meta.arch is empty", true},
    {"Node.Meta.arch is not empty", false},
    {"Node.Meta.arch matches a", false},
    {"Node.Meta.arch not matches a", true},
    {"Service.TaggedAddresses.wan.Port == 0", false},
    {"Service.TaggedAddresses.lan.Port == 80", true},
    /* omitted fields have their zero value */
    {"Service.Override == false", true},
    {"Service.Override == T", false},
    /* any element will do */
    {"Checks.Status == critical", true},
    {"Checks.Status != critical", true},
    {"Checks.Status == warning", false},
    {"t in Checks.Tags", true},
    /* precedence: `not`, then `and`, then `or` */
    {"Node.Node == n1 or Node.Node == a and Node.Node == b", true},
    {"(Node.Node == n1 or Node.Node == a) and Node.Node == b", false},
    {"Node.Node == a and Node.Node == b or Node.Node == n1", true},
    {"not Node.Node == a and Node.Node == n1", true},
    {"not (Node.Node == a or Node.Node == n1)", false},
    {"not not Node.Node == n1", true},
    {"Node.Node == a or Node.Node == b or Node.Node == n1 or Node.Node == c", true},
    {"Node.Node == n1 and Node.Node == n1 and Node.Node == b and Node.Node == n1", false},
    {"((Node.Node == a))", false},
};

START_TEST(items_are_taken_as_go_bexpr_would)
{
    struct filter_fault fault;
    struct filter *filter = filter_new(bytes_of(cases[_i].text), shape, &fault);

    ck_assert_msg(filter != NULL, "%s: %u: %s", cases[_i].text, fault.at, fault.reason);
    ck_assert_msg(filter_takes(filter, bytes_of(item)) == cases[_i].is_taken, "%s", cases[_i].text);
    filter_free(filter);
}
END_TEST

#define OPERATOR_WANTED "expected ==, !=, is, or [not] in, contains or matches"
#define QUOTES_WANTED   "expected quotes, as in \"a-b.1\" or Meta[\"a-b.1\"]"

static const struct {
    const char *text;
    uint32_t at;
    const char *reason;
} faults[] = {
    {"", 1, "expected a value"},
    {"Node.Node", 10, OPERATOR_WANTED},
    {"Node.Node == ", 14, "expected a value"},
    {"Node.Node = a", 10, OPERATOR_WANTED},
    {"Service.Port=6379", 13, OPERATOR_WANTED},
    {"Service.Port > 6379", 13, OPERATOR_WANTED},
    {"Node.Node not == a", 10, OPERATOR_WANTED},
    {"80 == Service.Port", 3, "expected in or not in"},
    {"Node.Node==127.0.0.1", 17, QUOTES_WANTED},
    {"Node.Node == ::1", 14, QUOTES_WANTED},
    {"Node.Node == 'a'", 14, QUOTES_WANTED},
    {"Node.Node == web-1", 17, QUOTES_WANTED},
    {"Node.Node == web.1", 18, QUOTES_WANTED},
    {"Node.Node == 1a", 15, QUOTES_WANTED},
    {"Node.Node == caf\xc3\xa9", 17, QUOTES_WANTED},
    {"web-1 in Service.Tags", 4, QUOTES_WANTED},
    {"Node.Meta.my-key == a", 13, QUOTES_WANTED},
    {"Node.Node == a b", 16, "expected and, or, or the end"},
    {"Node.Node == a and", 19, "expected a space"},
    {"(Node.Node == a", 16, "expected and, or, or a closing parenthesis"},
    {"Node.Node == \"a", 14, "unterminated quoted string"},
    {"Node.Node == \"\\q\"", 16, "invalid quoted string"},
    {"Node. == a", 6, "expected a name"},
    {"Node.Meta[a] == a", 11, "expected a quoted string"},
    {"Node.Node is full", 13, "expected empty"},
    {"Nobody == a", 1, "selector is not valid: no such field"},
    {"Node.Node == a and Node.Node.x == a", 20,
     "selector is not valid: a string, number or boolean has no fields"},
    {"Service.Port == x", 1, "the value does not match the type of the selected field"},
    {"Service.Port is empty", 1, "the selected field does not support this operator"},
    {"Node is empty", 1, "the selected field does not support this operator"},
    {"Service.Tags == a", 1, "a list or map supports only the operators in, contains and is empty"},
    {"Checks == a", 1, "a list of objects supports only the operator is empty"},
    {"a in Checks", 1, "a list of objects supports only the operator is empty"},
    {"Node.Node matches \"(\"", 1, "missing closing )"},
};

START_TEST(fault_is_said_with_its_place)
{
    struct filter_fault fault;

    ck_assert_ptr_null(filter_new(bytes_of(faults[_i].text), shape, &fault));
    ck_assert_str_eq(fault.reason, faults[_i].reason);
    ck_assert_uint_eq(fault.at, faults[_i].at);
}
END_TEST

START_TEST(parentheses_nest_as_deeply_as_is_said)
{
    char text[FILTER_DEPTH_MAX + 2];
    struct filter_fault fault;

    memset(text, '(', sizeof(text) - 1);
    text[sizeof(text) - 1] = '\0';
    ck_assert_ptr_null(filter_new(bytes_of(text), shape, &fault));
    ck_assert_str_eq(fault.reason, "parentheses nest too deeply");
}
END_TEST

TEST_SUITE(filter)
{
    tcase_add_loop_test(tcase, items_are_taken_as_go_bexpr_would, 0,
                        sizeof(cases) / sizeof(cases[0]));
    tcase_add_loop_test(tcase, fault_is_said_with_its_place, 0, sizeof(faults) / sizeof(faults[0]));
    tcase_add_test(tcase, parentheses_nest_as_deeply_as_is_said);
}
