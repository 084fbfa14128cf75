/* Regular expressions: what matches, what is refused, and that no expression takes long. */
#include "filter/regexp.h"

#include <check.h>
#include <string.h>

#include "base/heap.h"
#include "support/bytes.h"
#include "support/run.h"

static struct regexp *made(const char *pattern)
{
    const char *reason = NULL;
    struct regexp *regexp = regexp_new(bytes_of(pattern), &reason);

    ck_assert_msg(regexp != NULL, "%s: %s", pattern, reason);
    return regexp;
}

static const struct {
    const char *pattern;
    const char *text;
    bool is_found;
} cases[] = {
    {"", "", true},
    {"", "a", true},
    {"b", "abc", true},
    {"d", "abc", false},
    {"^b", "abc", false},
    {"^abc$", "abc", true},
    {"c$", "abc", true},
    {"b$", "abc", false},
    {"\\Aa\\z", "a", true},
    {"a.c", "abc", true},
    {"a.c", "a\nc", false},
    {"(?s)a.c", "a\nc", true},
    {"^.$", "\xc3\xa4", true}, /* one character */
    {"^[\xc3\xa4-\xc3\xbc]$", "\xc3\xb6", true},
    {"^.$", "\xff", true},
    {"^\\w$", "\xff", false},
    {"a|b|cd", "xcd", true},
    {"^(a|b|cd)$", "c", false},
    {"^(|a)b$", "b", true},
    {"^ab*c$", "ac", true},
    {"^ab*c$", "abbbc", true},
    {"^ab+c$", "ac", false},
    {"^ab?c$", "abbc", false},
    {"^ab+?c$", "abbc", true},
    {"^a{3}$", "aaa", true},
    {"^a{3}$", "aa", false},
    {"^a{2,}$", "aaaa", true},
    {"^a{2,3}$", "aaaa", false},
    {"^a{2,3}$", "aa", true},
    {"^a{0}$", "", true},
    {"^(ab){2,3}$", "ababab", true},
    {"a{,2}", "a{,2}", true}, /* not a repetition, so literal */
    {"^[a-c_]+$", "ab_c", true},
    {"^[^a-c]+$", "xyb", false},
    {"^[]a]+$", "]a", true},
    {"^[a-]+$", "a-", true},
    {"^[\\]\\d]+$", "1]", true},
    {"^[\\D]+$", "a1", false},
    {"^[[:alpha:][:digit:]]+$", "a1", true},
    {"^[[:^alpha:]]+$", "1a", false},
    {"^\\d+\\.\\d+$", "10.25", true},
    {"^\\S+$", "a b", false},
    {"\\bcat\\b", "a cat.", true},
    {"\\bcat\\b", "concat", false},
    {"\\Bcat\\b", "concat", true},
    {"(?i)^HeLLo$", "hEllO", true},
    {"(?i:a)b", "AB", false},
    {"(?i:a)b", "Ab", true},
    {"(?:ab)+c", "ababc", true},
    {"^\\x41\\x{42}$", "AB", true},
    {"^v\\d+(\\.\\d+)*$", "v1.22.3", true},
    {"(a*)*b", "aaaa", false},
    {"((a?)+)+$", "aaaa", true},
};

START_TEST(text_matches_as_re2_reads_it)
{
    struct regexp *regexp = made(cases[_i].pattern);

    ck_assert_msg(regexp_matches(regexp, bytes_of(cases[_i].text)) == cases[_i].is_found,
                  "%s in %s", cases[_i].pattern, cases[_i].text);
    ck_assert(regexp_matches(regexp, bytes_of(cases[_i].text)) == cases[_i].is_found);
    regexp_free(regexp);
}
END_TEST

static const char *const faults[][2] = {
    {"a(b", "missing closing )"},
    {"a)b", "unexpected )"},
    {"[a", "missing closing ]"},
    {"[b-a]", "invalid character class range"},
    {"[[:no:]]", "invalid character class"},
    {"*a", "missing argument to repetition operator"},
    {"a**", "invalid nested repetition operator"},
    {"a{1001}", "invalid repeat count"},
    {"a{3,2}", "invalid repeat count"},
    {"a\\", "trailing backslash"},
    {"\\q", "invalid escape sequence"},
    {"\\x{110000}", "invalid escape sequence"},
    {"(?=a)", "unsupported (?"},
    {"(?P<>a)", "invalid named capture"},
    {"\xff", "invalid UTF-8"},
    {"((a{100}){100}){100}", "expression too large"},
    {"(((){1000}){1000}){1000}", "expression too large"},
};

START_TEST(what_cannot_be_read_is_said)
{
    const char *reason = NULL;

    ck_assert_ptr_null(regexp_new(bytes_of(faults[_i][0]), &reason));
    ck_assert_str_eq(reason, faults[_i][1]);
}
END_TEST

START_TEST(groups_nest_as_deeply_as_is_said)
{
    char pattern[2 * REGEXP_DEPTH_MAX + 4];
    const char *reason = NULL;

    memset(pattern, '(', REGEXP_DEPTH_MAX + 1);
    memset(pattern + REGEXP_DEPTH_MAX + 1, ')', REGEXP_DEPTH_MAX + 1);
    pattern[2 * REGEXP_DEPTH_MAX + 2] = '\0';
    ck_assert_ptr_null(regexp_new(bytes_of(pattern), &reason));
    ck_assert_str_eq(reason, "expression nests too deeply");
    pattern[2 * REGEXP_DEPTH_MAX + 1] = '\0';
    regexp_free(made(pattern + 1));
}
END_TEST

/* A backtracking matcher would take years on the first pattern. */
START_TEST(no_expression_takes_long)
{
    enum { SIZE = 100000 };
    static const char *const patterns[] = {"(x+x+)+y", "(x|x)*y", "(x?){500}x{500}y"};
    uint8_t *text = rk_heap_alloc(SIZE);

    memset(text, 'x', SIZE);
    struct regexp *regexp = made(patterns[_i]);
    ck_assert(
        !regexp_matches(regexp, (struct rk_bytes){.data = text, .size = _i == 2 ? 5000 : SIZE}));
    regexp_free(regexp);
    rk_heap_free(text);
}
END_TEST

/* The pattern, the text, and the expected groups 0 to 2. */
static const char *const captures[][5] = {
    {"^geo-(.*?)-([^-]+?)$", "geo-my-db-primary", "geo-my-db-primary", "my-db", "primary"},
    {"(a+)(a*)", "baaa", "aaa", "aaa", ""},
    {"(a+?)(a*)", "baaa", "aaa", "a", "aa"},
    {"(a{1,3}?)(a{0,1})", "aaa", "aa", "a", "a"},
    {"(a|ab)(c|bcd)", "abcd", "abcd", "a", "bcd"},
    {"(?:(a)x|a(b))", "ab", "ab", "", "b"},
    {"(?i)(?P<first>[a-c])*(?<second>.)", "ABc\xc3\xa9", "ABc\xc3\xa9", "c", "\xc3\xa9"},
    {"\\b(b)(\\B.)", "ab bc", "bc", "b", "c"},
    {"(a)(b)c", "abd", "", "", ""},
    {"(x+x+)+y", "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx", "", "", ""},
    {"(a*)", "", "", "", ""},
};

START_TEST(groups_capture_the_leftmost_preferred_match)
{
    const char *reason = NULL;
    struct regexp *regexp = regexp_new_capturing(bytes_of(captures[_i][0]), &reason);
    struct rk_bytes groups[3];

    regexp_capture(regexp, bytes_of(captures[_i][1]), groups, 3);
    for (int i = 0; i < 3; i++) {
        ck_assert_uint_eq(groups[i].size, strlen(captures[_i][2 + i]));
        ck_assert_mem_eq(groups[i].data, captures[_i][2 + i], groups[i].size);
    }
    regexp_free(regexp);
}
END_TEST

TEST_SUITE(regexp)
{
    tcase_add_loop_test(tcase, text_matches_as_re2_reads_it, 0, sizeof(cases) / sizeof(cases[0]));
    tcase_add_loop_test(tcase, what_cannot_be_read_is_said, 0, sizeof(faults) / sizeof(faults[0]));
    tcase_add_loop_test(tcase, groups_capture_the_leftmost_preferred_match, 0,
                        sizeof(captures) / sizeof(captures[0]));
    tcase_add_test(tcase, groups_nest_as_deeply_as_is_said);
    tcase_add_loop_test(tcase, no_expression_takes_long, 0, 3);
}
