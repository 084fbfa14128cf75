/* The unified diff: exact output for small cases, and a model of patch(1) for random ones. */
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "base/prng.h"
#include "cli/diff.h"
#include "support/run.h"

enum { LINES_MAX = 40 };

static char *printed;

static void teardown(void)
{
    free(printed);
    printed = NULL;
}

static const char *diff_of(const char *before, const char *after)
{
    size_t size = 0;

    teardown();
    FILE *out = open_memstream(&printed, &size);
    diff_print(out, (struct diff_side){.label = rk_bytes_of("a"), .value = rk_bytes_of(before)},
               (struct diff_side){.label = rk_bytes_of("b"), .value = rk_bytes_of(after)});
    ck_assert_int_eq(fclose(out), 0);
    return printed;
}

START_TEST(small_diffs_have_the_unified_format)
{
    static const char *const cases[][3] = {
        {"x", "x", ""},
        {"", "", ""},
        {"10", "20", "@@ -1 +1 @@\n-10\n+20\n"},
        {"", "a\nb\n", "@@ -0,0 +1,2 @@\n+a\n+b\n"},
        {"a", "", "@@ -1 +0,0 @@\n-a\n"},
        {"a", "a\nb", "@@ -1 +1,2 @@\n a\n+b\n"},
        {"a", "a\n", "@@ -1 +1 @@\n-a\n\\ No newline at end of file\n+a\n"},
        {"1\n2\n3\n4\n5\n6\n7\n8\n9\n", "1\n2\n3\n4\nx\n6\n7\n8\n9\n",
         "@@ -2,7 +2,7 @@\n 2\n 3\n 4\n-5\n+x\n 6\n 7\n 8\n"},
        {"a\n1\n2\n3\n4\n5\n6\n7\nb\n", "1\n2\n3\n4\n5\n6\n7\n",
         "@@ -1,4 +1,3 @@\n-a\n 1\n 2\n 3\n@@ -6,4 +5,3 @@\n 5\n 6\n 7\n-b\n"},
        {"\té\n", "\x1b[2J\xc2\x9b\r\n", "@@ -1 +1 @@\n-\té\n+\\x1b[2J\\xc2\\x9b\\x0d\n"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ck_assert_str_eq(diff_of(cases[i][0], cases[i][1]) + strlen("--- a\n+++ b\n"), cases[i][2]);
    }
    ck_assert_str_eq(diff_of("text", "\xff"), "Binary values a (4 bytes) and b (1 bytes) differ\n");
}
END_TEST

/* Applies a diff between texts with one letter per line. Returns the number of changed lines. */
static uint32_t patch_check(const char *before, const char *diff, const char *after)
{
    size_t old_at = 0;
    size_t new_at = 0;
    uint32_t edits = 0;

    for (const char *line = diff + strlen("--- a\n+++ b\n"); *line != '\0';
         line = strchr(line, '\n') + 1) {
        if (*line == '@') {
            char *rest = NULL;
            size_t start = strtoul(line + strlen("@@ -"), &rest, 10);
            start = 2 * (strncmp(rest, ",0", 2) == 0 ? start : start - 1);
            ck_assert(start >= old_at &&
                      strncmp(before + old_at, after + new_at, start - old_at) == 0);
            new_at += start - old_at;
            old_at = start;
            continue;
        }
        if ((*line != '+' && before[old_at] != line[1]) ||
            (*line != '-' && after[new_at] != line[1])) {
            ck_abort_msg("the diff does not apply at %.20s", line);
        }
        old_at += *line != '+' ? 2 : 0;
        new_at += *line != '-' ? 2 : 0;
        edits += *line != ' ';
    }
    ck_assert(strcmp(before + old_at, after + new_at) == 0);
    return edits;
}

static void text_fill(struct rk_prng *prng, char *text, size_t lines, uint64_t letters)
{
    for (size_t i = 0; i < lines; i++) {
        text[2 * i] = (char)('a' + rk_prng_below(prng, letters));
        text[2 * i + 1] = '\n';
    }
    text[2 * lines] = '\0';
}

static uint32_t edit_distance(const char *before, const char *after)
{
    uint32_t table[LINES_MAX + 1][LINES_MAX + 1];
    const size_t rows = strlen(before) / 2;
    const size_t columns = strlen(after) / 2;

    for (size_t i = 0; i <= rows; i++) {
        for (size_t j = 0; j <= columns; j++) {
            if (i == 0 || j == 0) {
                table[i][j] = (uint32_t)(i + j);
            } else if (before[2 * i - 2] == after[2 * j - 2]) {
                table[i][j] = table[i - 1][j - 1];
            } else {
                table[i][j] =
                    1 + (table[i - 1][j] < table[i][j - 1] ? table[i - 1][j] : table[i][j - 1]);
            }
        }
    }
    return table[rows][columns];
}

START_TEST(random_diffs_apply_and_are_minimal)
{
    char before[2 * LINES_MAX + 1];
    char after[2 * LINES_MAX + 1];
    struct rk_prng prng;

    rk_prng_seed(&prng, 1);
    for (uint32_t round = 0; round < 2000; round++) {
        text_fill(&prng, before, rk_prng_below(&prng, LINES_MAX), 1 + round % 5);
        text_fill(&prng, after, rk_prng_below(&prng, LINES_MAX), 1 + round % 3);
        ck_assert_uint_eq(patch_check(before, diff_of(before, after), after),
                          edit_distance(before, after));
    }
}
END_TEST

START_TEST(largest_unrelated_values_get_a_diff_that_applies)
{
    static char before[RK_VALUE_SIZE_MAX + 1];
    static char after[RK_VALUE_SIZE_MAX + 1];
    struct rk_prng prng;

    rk_prng_seed(&prng, 2);
    text_fill(&prng, before, RK_VALUE_SIZE_MAX / 2, 2);
    text_fill(&prng, after, RK_VALUE_SIZE_MAX / 2, 2);
    ck_assert_uint_gt(patch_check(before, diff_of(before, after), after), 0);
}
END_TEST

TEST_SUITE(diff)
{
    tcase_add_checked_fixture(tcase, NULL, teardown);
    tcase_add_test(tcase, small_diffs_have_the_unified_format);
    tcase_add_test(tcase, random_diffs_apply_and_are_minimal);
    tcase_add_test(tcase, largest_unrelated_values_get_a_diff_that_applies);
}
