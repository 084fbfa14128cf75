#include "cli/diff.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/equal.h"
#include "base/heap.h"
#include "base/utf8.h"
#include "cli/output.h"

enum {
    CONTEXT_LINES = 3,
    EDITS_MAX = 2000,           /* the search needs 2 * EDITS_MAX^2 bytes */
    COMPARISONS_MAX = 10000000, /* line comparisons */
};

struct line {
    struct rk_bytes text; /* with its newline, if it has one */
    bool is_changed;
};

struct lines {
    struct line *items;
    int32_t count;
};

struct diff {
    FILE *out;
    struct lines before;
    struct lines after;
    bool is_newline_implied; /* neither value ends with a newline */
};

/* A line number of each side, from 0. */
struct position {
    int32_t before;
    int32_t after;
};

static bool ends_with_newline(struct rk_bytes text)
{
    return text.size > 0 && text.data[text.size - 1] == '\n';
}

static struct lines lines_split(struct rk_bytes value, bool is_newline_implied)
{
    size_t capacity = 1;

    for (uint32_t i = 0; i < value.size; i++) {
        capacity += value.data[i] == '\n';
    }
    struct lines lines = {.items = rk_heap_zalloc(capacity, sizeof(struct line))};
    for (uint32_t start = 0, i = 0; i < value.size; i++) {
        if (value.data[i] == '\n' || i + 1 == value.size) {
            const uint32_t end = is_newline_implied && value.data[i] == '\n' ? i : i + 1;
            lines.items[lines.count++].text =
                (struct rk_bytes){.data = value.data + start, .size = end - start};
            start = i + 1;
        }
    }
    return lines;
}

static bool is_same(const struct line *one, const struct line *other)
{
    return one->text.size == other->text.size &&
           memcmp(one->text.data, other->text.data, one->text.size) == 0;
}

/* ---- Myers, "An O(ND) Difference Algorithm and Its Variations" ----
 *
 * Row `edits` of the table has a cell for each number of deletions from 0 to `edits`. The cell holds the
 * number of old lines that the longest path with those edits covers. */

static int32_t *row_of(int32_t *table, int32_t edits)
{
    return table + (size_t)edits * (size_t)(edits + 1) / 2;
}

static bool is_insertion(const int32_t *previous, int32_t edits, int32_t deletions)
{
    return deletions == 0 || (deletions < edits && previous[deletions - 1] < previous[deletions]);
}

static void path_mark(int32_t *table, int32_t edits, int32_t deletions, struct lines before,
                      struct lines after)
{
    for (; edits > 0; edits--) {
        const int32_t *previous = row_of(table, edits - 1);
        if (is_insertion(previous, edits, deletions)) {
            after.items[previous[deletions] - 2 * deletions + edits - 1].is_changed = true;
        } else {
            before.items[previous[--deletions]].is_changed = true;
        }
    }
}

/* Returns false, with no line marked, if the search exceeds its bounds. */
static bool shortest_mark(int32_t *table, int32_t edits_max, struct lines before,
                          struct lines after)
{
    int32_t comparisons = 0;

    for (int32_t edits = 0; edits <= edits_max; edits++) {
        int32_t *row = row_of(table, edits);
        const int32_t *previous = row - edits;
        for (int32_t deletions = 0; deletions <= edits; deletions++) {
            int32_t x = 0;
            if (edits > 0) {
                x = is_insertion(previous, edits, deletions) ? previous[deletions]
                                                             : previous[deletions - 1] + 1;
            }
            int32_t y = x - 2 * deletions + edits;
            for (;
                 x < before.count && y < after.count && is_same(&before.items[x], &after.items[y]);
                 x++, y++) {
                comparisons++;
            }
            row[deletions] = x;
            if (x == before.count && y == after.count) {
                path_mark(table, edits, deletions, before, after);
                return true;
            }
            if (comparisons > COMPARISONS_MAX) {
                return false;
            }
        }
    }
    return false;
}

static void all_mark(struct lines lines)
{
    for (int32_t i = 0; i < lines.count; i++) {
        lines.items[i].is_changed = true;
    }
}

static void changes_mark(struct lines before, struct lines after)
{
    while (before.count > 0 && after.count > 0 && is_same(before.items, after.items)) {
        before = (struct lines){.items = before.items + 1, .count = before.count - 1};
        after = (struct lines){.items = after.items + 1, .count = after.count - 1};
    }
    while (before.count > 0 && after.count > 0 &&
           is_same(&before.items[before.count - 1], &after.items[after.count - 1])) {
        before.count--;
        after.count--;
    }
    const int32_t total = before.count + after.count;
    const int32_t edits_max = total < EDITS_MAX ? total : EDITS_MAX;
    /* A new or deleted value needs no search, and one that grows or shrinks this much would exceed its bounds. */
    if (before.count == 0 || after.count == 0 || abs(before.count - after.count) > EDITS_MAX) {
        all_mark(before);
        all_mark(after);
        return;
    }
    int32_t *table =
        rk_heap_zalloc((size_t)(edits_max + 1) * (size_t)(edits_max + 2) / 2, sizeof(*table));
    if (!shortest_mark(table, edits_max, before, after)) {
        all_mark(before);
        all_mark(after);
    }
    rk_heap_free(table);
}

/* ---- hunks ---- */

static bool is_changed(struct lines lines, int32_t number)
{
    return number < lines.count && lines.items[number].is_changed;
}

/* Moves past unchanged lines, and returns their number. */
static int32_t unchanged_skip(const struct diff *diff, struct position *at)
{
    int32_t count = 0;

    while (at->before < diff->before.count && !is_changed(diff->before, at->before) &&
           !is_changed(diff->after, at->after)) {
        at->before++;
        at->after++;
        count++;
    }
    return count;
}

static bool is_end(const struct diff *diff, struct position at)
{
    return at.before == diff->before.count && at.after == diff->after.count;
}

/* Moves from the first change of a hunk to the end of the hunk's context. */
static struct position hunk_end(const struct diff *diff, struct position at)
{
    int32_t gap = 0;

    while (gap <= 2 * CONTEXT_LINES && !is_end(diff, at)) {
        while (is_changed(diff->before, at.before)) {
            at.before++;
        }
        while (is_changed(diff->after, at.after)) {
            at.after++;
        }
        gap = unchanged_skip(diff, &at);
    }
    const int32_t excess = gap > CONTEXT_LINES ? gap - CONTEXT_LINES : 0;
    return (struct position){.before = at.before - excess, .after = at.after - excess};
}

static void line_print(const struct diff *diff, char sign, struct rk_bytes text)
{
    const bool has_newline = ends_with_newline(text);

    text.size -= has_newline ? 1 : 0;
    fputc(sign, diff->out);
    output_escaped(diff->out, text);
    fputs(has_newline || diff->is_newline_implied ? "\n" : "\n\\ No newline at end of file\n",
          diff->out);
}

static void range_print(FILE *out, char sign, int32_t start, int32_t end)
{
    fprintf(out, " %c%d", sign, end > start ? start + 1 : start);
    if (end - start != 1) {
        fprintf(out, ",%d", end - start);
    }
}

static void hunk_print(const struct diff *diff, struct position at, struct position end)
{
    fputs("@@", diff->out);
    range_print(diff->out, '-', at.before, end.before);
    range_print(diff->out, '+', at.after, end.after);
    fputs(" @@\n", diff->out);
    while (at.before < end.before || at.after < end.after) {
        if (is_changed(diff->before, at.before)) {
            line_print(diff, '-', diff->before.items[at.before++].text);
        } else if (is_changed(diff->after, at.after)) {
            line_print(diff, '+', diff->after.items[at.after++].text);
        } else {
            line_print(diff, ' ', diff->before.items[at.before++].text);
            at.after++;
        }
    }
}

static void hunks_print(const struct diff *diff)
{
    struct position at = {.before = 0};

    for (int32_t gap = unchanged_skip(diff, &at); !is_end(diff, at);
         gap = unchanged_skip(diff, &at)) {
        const int32_t context = gap < CONTEXT_LINES ? gap : CONTEXT_LINES;
        const struct position start = {.before = at.before - context, .after = at.after - context};
        at = hunk_end(diff, at);
        hunk_print(diff, start, at);
    }
}

static void binary_print(FILE *out, struct diff_side before, struct diff_side after)
{
    fputs("Binary values ", out);
    output_escaped(out, before.label);
    fprintf(out, " (%u bytes) and ", before.value.size);
    output_escaped(out, after.label);
    fprintf(out, " (%u bytes) differ\n", after.value.size);
}

static void labels_print(FILE *out, struct diff_side before, struct diff_side after)
{
    fputs("--- ", out);
    output_escaped(out, before.label);
    fputs("\n+++ ", out);
    output_escaped(out, after.label);
    fputc('\n', out);
}

void diff_print_masked(FILE *out, struct diff_side before, struct diff_side after)
{
    labels_print(out, before, after);
    if (!rk_bytes_equal(before.value, after.value)) {
        fputs("The secret value differs.\n", out);
    }
}

void diff_print(FILE *out, struct diff_side before, struct diff_side after)
{
    const bool is_equal = before.value.size == after.value.size &&
                          (after.value.size == 0 ||
                           memcmp(before.value.data, after.value.data, after.value.size) == 0);

    if (!is_equal && !(rk_utf8_is_text(before.value) && rk_utf8_is_text(after.value))) {
        binary_print(out, before, after);
        return;
    }
    labels_print(out, before, after);

    const bool is_implied = !ends_with_newline(before.value) && !ends_with_newline(after.value);
    const struct diff diff = {.out = out,
                              .before = lines_split(before.value, is_implied),
                              .after = lines_split(after.value, is_implied),
                              .is_newline_implied = is_implied};
    changes_mark(diff.before, diff.after);
    hunks_print(&diff);
    rk_heap_free(diff.before.items);
    rk_heap_free(diff.after.items);
}

void diff_visit_changes(struct rk_bytes before, struct rk_bytes after, diff_visitor *visit,
                        void *context)
{
    const struct diff diff = {.before = lines_split(before, true),
                              .after = lines_split(after, true)};
    struct position at = {.before = 0};

    changes_mark(diff.before, diff.after);
    for ((void)unchanged_skip(&diff, &at); !is_end(&diff, at); (void)unchanged_skip(&diff, &at)) {
        const struct rk_bytes *removed =
            is_changed(diff.before, at.before) ? &diff.before.items[at.before++].text : NULL;
        const struct rk_bytes *added =
            is_changed(diff.after, at.after) ? &diff.after.items[at.after++].text : NULL;
        visit(context, removed, added);
    }
    rk_heap_free(diff.before.items);
    rk_heap_free(diff.after.items);
}
