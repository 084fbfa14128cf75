#include <check.h>
#include <string.h>

#include "base/limits.h"
#include "base/text/json_read.h"
#include "support/bytes.h"
#include "support/quick.h"
#include "support/run.h"

static struct rk_buf buf;
static struct rk_json_fault fault;

static void setup(void)
{
    rk_buf_init(&buf, 4096);
}

static void teardown(void)
{
    rk_buf_done(&buf);
}

static struct rk_json_value read_whole(const char *text)
{
    struct rk_json_value value = {.kind = RK_JSON_NULL};

    ck_assert_msg(rk_json_read(bytes_of(text), &value, &fault) == RK_OK, "%s: %s", text,
                  fault.reason);
    return value;
}

static const struct {
    const char *text;
    enum rk_json_kind kind;
} good[] = {
    {"null", RK_JSON_NULL},
    {" true ", RK_JSON_BOOL},
    {"-0.5e+3", RK_JSON_NUMBER},
    {"\"a\\u00e9\"", RK_JSON_TEXT},
    {"[]", RK_JSON_ARRAY},
    {"{ }", RK_JSON_OBJECT},
    {"[1,[2,{\"a\":3}]]", RK_JSON_ARRAY},
    {"{}\r\n \t", RK_JSON_OBJECT},
    {"\xef\xbb\xbf[]", RK_JSON_ARRAY},
    {"\"\\ud83d\\ude00 \xf0\x9f\x98\x80 \\u0000\"", RK_JSON_TEXT},
};

START_TEST(document_is_taken)
{
    ck_assert_int_eq(read_whole(good[_i].text).kind, good[_i].kind);
}
END_TEST

static const char *const bad[] = {
    "",           " ",  "nul", "tru",   "[1,]", "[1 2]",    "{\"a\"}", "{a:1}",       "{\"a\":}",
    "{\"a\":1,}", "01", "1.",  "1e",    "-",    "\"a",      "\"\\x\"", "\"\\u12g4\"", "\"\n\"",
    "[",          "{",  "+1",  "\"a\\", "]",    "{\"a\":1", ".5",      "\"\\u12",
};

START_TEST(no_document_is_refused_with_a_reason)
{
    struct rk_json_value value = {.kind = RK_JSON_TEXT};

    fault.reason = NULL;
    ck_assert_int_eq(rk_json_read(bytes_of(bad[_i]), &value, &fault), RK_INVALID);
    ck_assert_ptr_nonnull(fault.reason);
    ck_assert_uint_le(fault.offset, strlen(bad[_i]));
    ck_assert_int_eq(value.kind, RK_JSON_TEXT);
}
END_TEST

/* What people save and other programs write, and what they are told. */
static const struct {
    const char *text;
    uint32_t line;
    uint32_t element;
    const char *reason;
} told[] = {
    {"[1]\n[2]", 2, 0, "a second JSON value follows the first: were files joined?"},
    {"{} x", 1, 0, "unexpected data after the JSON value"},
    {"[1]\xef\xbb\xbf[2]", 1, 0, "a byte-order mark that is not at the beginning"},
    {"[1,\n2,\n]", 2, 2, "a trailing comma"},
    {"{\"a\":1,\r\"b\":2,\r}", 2, 0, "a trailing comma"},
    {"[1,\r\n// no\r\n2]", 2, 2, "JSON does not allow comments"},
    {"[1 /* no */]", 1, 1, "JSON does not allow comments"},
    {"# no\n[]", 1, 0, "JSON does not allow comments"},
    {"['a']", 1, 1, "single quote"},
    {"{'a':1}", 1, 0, "single quote"},
    {"[\xe2\x80\x9c"
     "a\xe2\x80\x9d]",
     1, 1, "typographic quote"},
    {"[\xc2\xa0"
     "1]",
     1, 1, "no-break space"},
    {"[True]", 1, 1, "must be written as true"},
    {"{\"a\":NaN}", 1, 0, "not a valid JSON number"},
    {"```json\n[]\n```", 1, 0, "Markdown code fence"},
    {"[1,\n{\"a\":\"gr\xf6\"}]", 2, 2, "not UTF-8"},
    {"[\"\xed\xa0\x80\"]", 1, 1, "not UTF-8"},
    {"[\"\t\"]", 1, 1, "a control character in a string"},
    {"[\"\\ud83d\"]", 1, 1, "half of a surrogate pair"},
    {"[\"\\ud83dx\"]", 1, 1, "half of a surrogate pair"},
    {"[\"\\ud83d\\u0041\"]", 1, 1, "half of a surrogate pair"},
    {"[\"\\ud83d\\uffff\"]", 1, 1, "half of a surrogate pair"},
    {"[\"\\ude00\\ud83d\"]", 1, 1, "half of a surrogate pair"},
    {"\xff\xfe[", 1, 0, "save it as UTF-8"},
    {"\xfe\xff", 1, 0, "save it as UTF-8"},
    {"\x1f\x8b\x08", 1, 0, "not UTF-8 text"},
};

START_TEST(reason_names_what_is_there_and_its_line)
{
    struct rk_json_value value;

    ck_assert_int_eq(rk_json_read(bytes_of(told[_i].text), &value, &fault), RK_INVALID);
    ck_assert_msg(strstr(fault.reason, told[_i].reason) != NULL, "%s", fault.reason);
    ck_assert_uint_eq(fault.line, told[_i].line);
    ck_assert_uint_eq(fault.element, told[_i].element);
}
END_TEST

START_TEST(utf_16_without_a_mark_is_named)
{
    static const uint8_t little[] = {'[', 0, ']', 0};
    static const uint8_t big[] = {0, '[', 0, ']'};
    struct rk_json_value value;

    ck_assert_int_eq(rk_json_read((struct rk_bytes){little, 4}, &value, &fault), RK_INVALID);
    ck_assert_ptr_nonnull(strstr(fault.reason, "save it as UTF-8"));
    ck_assert_int_eq(rk_json_read((struct rk_bytes){big, 4}, &value, &fault), RK_INVALID);
    ck_assert_ptr_nonnull(strstr(fault.reason, "save it as UTF-8"));
}
END_TEST

START_TEST(nesting_has_an_end)
{
    char text[2 * RK_JSON_READ_DEPTH_MAX + 3];
    struct rk_json_value value;

    memset(text, '[', RK_JSON_READ_DEPTH_MAX);
    memset(text + RK_JSON_READ_DEPTH_MAX, ']', RK_JSON_READ_DEPTH_MAX);
    text[2 * RK_JSON_READ_DEPTH_MAX] = '\0';
    (void)read_whole(text);
    memset(text, '[', RK_JSON_READ_DEPTH_MAX + 1);
    memset(text + RK_JSON_READ_DEPTH_MAX + 1, ']', RK_JSON_READ_DEPTH_MAX + 1);
    text[2 * RK_JSON_READ_DEPTH_MAX + 2] = '\0';
    ck_assert_int_eq(rk_json_read(bytes_of(text), &value, &fault), RK_INVALID);
    ck_assert_str_eq(fault.reason, "nested too deep");
}
END_TEST

START_TEST(members_come_in_order_with_names_of_any_case)
{
    const struct rk_json_value object = read_whole("{\"Name\" : \"x\" , \"tTl\":[1,2],\"n\":{}}");
    struct rk_json_walk walk;
    struct rk_bytes name;
    struct rk_json_value value;

    rk_json_walk_begin(&walk, &object);
    ck_assert(rk_json_walk_member(&walk, &name, &value));
    ck_assert(rk_json_name_is(name, "NAME") && !rk_json_name_is(name, "NAM"));
    ck_assert_int_eq(value.kind, RK_JSON_TEXT);
    ck_assert(rk_json_walk_member(&walk, &name, &value));
    ck_assert(rk_json_name_is(name, "TTL"));
    ck_assert_int_eq(value.kind, RK_JSON_ARRAY);
    ck_assert_uint_eq(value.text.size, 5);
    ck_assert(rk_json_walk_member(&walk, &name, &value));
    ck_assert_int_eq(value.kind, RK_JSON_OBJECT);
    ck_assert(!rk_json_walk_member(&walk, &name, &value));
}
END_TEST

START_TEST(names_are_what_they_spell)
{
    const struct rk_json_value object =
        read_whole("{\"\\u0054\\u0074L\":1,\"T\\u0000\":2,\"\\/\\n\":3,\"\\u0154TL\":4}");
    struct rk_json_walk walk;
    struct rk_bytes name;
    struct rk_json_value value;

    rk_json_walk_begin(&walk, &object);
    ck_assert(rk_json_walk_member(&walk, &name, &value));
    ck_assert(rk_json_name_is(name, "ttl") && !rk_json_name_is(name, "tt"));
    ck_assert(rk_json_walk_member(&walk, &name, &value));
    ck_assert(!rk_json_name_is(name, "T"));
    ck_assert(rk_json_walk_member(&walk, &name, &value));
    ck_assert(rk_json_name_is(name, "/\n"));
    ck_assert(rk_json_walk_member(&walk, &name, &value));
    ck_assert(!rk_json_name_is(name, "TTL"));
}
END_TEST

START_TEST(last_member_of_a_name_counts)
{
    static const char *const names[] = {"a", "b", "c"};
    const struct rk_json_value object =
        read_whole("{\"a\":{\"b\":\"]\\\\\"},\"b\":2,\"x\":[\"}\\\"\"],\"\\u0041\":null}");
    struct rk_json_value values[3];
    uint64_t number = 0;

    rk_json_pick(&object, names, 3, values);
    ck_assert(rk_json_is_given(&values[0]));
    ck_assert_int_eq(values[0].kind, RK_JSON_NULL);
    ck_assert_int_eq(rk_json_read_u64(&values[1], &number), RK_OK);
    ck_assert_uint_eq(number, 2);
    ck_assert(!rk_json_is_given(&values[2]));
    ck_assert_int_eq(values[2].kind, RK_JSON_NULL);
}
END_TEST

START_TEST(elements_come_in_order)
{
    const struct rk_json_value array = read_whole("[ 7 , null,\"z\"]");
    struct rk_json_walk walk;
    struct rk_json_value value;
    uint64_t number = 0;

    rk_json_walk_begin(&walk, &array);
    ck_assert(rk_json_walk_element(&walk, &value));
    ck_assert_int_eq(rk_json_read_u64(&value, &number), RK_OK);
    ck_assert_uint_eq(number, 7);
    ck_assert(rk_json_walk_element(&walk, &value));
    ck_assert_int_eq(value.kind, RK_JSON_NULL);
    ck_assert(rk_json_walk_element(&walk, &value));
    ck_assert(!rk_json_walk_element(&walk, &value));
}
END_TEST

START_TEST(escapes_are_undone)
{
    const struct rk_json_value value =
        read_whole("\"a\\n\\/\\\"\\u00e9\\u20ac\\uD83D\\ude00\\uffffx\"");

    ck_assert_int_eq(rk_json_read_text(&value, &buf), RK_OK);
    rk_buf_append_byte(&buf, '\0');
    ck_assert_str_eq((const char *)buf.data,
                     "a\n/\"\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80\xef\xbf\xbfx");
}
END_TEST

/* Contract 1.12: flags go to 2^64 - 1, and only integers are numbers. */
START_TEST(integers_are_whole_to_the_last)
{
    uint64_t number = 0;
    int64_t signed_number = 0;
    struct rk_json_value value = read_whole("18446744073709551615");

    ck_assert_int_eq(rk_json_read_u64(&value, &number), RK_OK);
    ck_assert_uint_eq(number, UINT64_MAX);
    value = read_whole("18446744073709551616");
    ck_assert_int_eq(rk_json_read_u64(&value, &number), RK_TOO_LARGE);
    value = read_whole("1e3");
    ck_assert_int_eq(rk_json_read_u64(&value, &number), RK_INVALID);
    value = read_whole("\"5\"");
    ck_assert_int_eq(rk_json_read_u64(&value, &number), RK_INVALID);
    value = read_whole("-1");
    ck_assert_int_eq(rk_json_read_u64(&value, &number), RK_INVALID);
    ck_assert_int_eq(rk_json_read_i64(&value, &signed_number), RK_OK);
    ck_assert_int_eq(signed_number, -1);
    value = read_whole("-9223372036854775808");
    ck_assert_int_eq(rk_json_read_i64(&value, &signed_number), RK_TOO_LARGE);
}
END_TEST

/* Strings are scanned eight bytes at a time. */
START_TEST(every_byte_is_checked_at_every_position_of_a_string)
{
    enum { SIZE = 20 };

    for (uint32_t at = 2; at < SIZE - 2; at++) {
        for (uint32_t byte = 0; byte <= UINT8_MAX; byte++) {
            uint8_t text[SIZE + 1] = "[\"xxxxxxxxxxxxxxxx\"]";
            struct rk_json_value array;
            struct rk_json_value string;
            struct rk_json_walk walk;
            text[at] = (uint8_t)byte;
            const bool is_plain = byte >= 0x20 && byte < 0x80 && byte != '"' && byte != '\\';
            const enum rk_status status =
                rk_json_read((struct rk_bytes){text, SIZE}, &array, &fault);
            quick_assert((status == RK_OK) == is_plain);
            quick_assert(is_plain || byte == '"' || byte == '\\' || fault.offset == at);
            if (!is_plain) {
                continue;
            }
            rk_json_walk_begin(&walk, &array);
            quick_assert(rk_json_walk_element(&walk, &string) && string.text.size == SIZE - 2);
        }
    }
}
END_TEST

TEST_SUITE(json_read)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, document_is_taken, 0, sizeof(good) / sizeof(good[0]));
    tcase_add_loop_test(tcase, no_document_is_refused_with_a_reason, 0,
                        sizeof(bad) / sizeof(bad[0]));
    tcase_add_loop_test(tcase, reason_names_what_is_there_and_its_line, 0,
                        sizeof(told) / sizeof(told[0]));
    tcase_add_test(tcase, utf_16_without_a_mark_is_named);
    tcase_add_test(tcase, nesting_has_an_end);
    tcase_add_test(tcase, members_come_in_order_with_names_of_any_case);
    tcase_add_test(tcase, names_are_what_they_spell);
    tcase_add_test(tcase, last_member_of_a_name_counts);
    tcase_add_test(tcase, elements_come_in_order);
    tcase_add_test(tcase, escapes_are_undone);
    tcase_add_test(tcase, every_byte_is_checked_at_every_position_of_a_string);
    tcase_add_test(tcase, integers_are_whole_to_the_last);
}
