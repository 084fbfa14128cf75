#include "cli/history/log_changes.h"

#include "base/equal.h"
#include "base/utf8.h"
#include "cli/diff.h"
#include "cli/history/log_cells.h"

enum {
    LINES_MAX = 4,
    LINE_SIZE_MAX = 40,
    CONTEXT_SIZE = 20, /* of a long line, before its first changed byte */
};

struct cell {
    FILE *file;
    uint32_t printed_count;
    uint32_t omitted_count;
};

static void line_print(struct cell *cell, char sign, const struct rk_bytes *line, uint32_t start,
                       bool is_cut)
{
    if (line == NULL) {
        return;
    }
    const struct rk_bytes shown = {
        line->data + start,
        rk_utf8_prefix_size(line->data + start, line->size - start, LINE_SIZE_MAX)};
    fprintf(cell->file, "%s%c%s", cell->printed_count++ > 0 ? " " : "", sign, is_cut ? "..." : "");
    log_cells_text(cell->file, shown);
    fputs(start + shown.size < line->size ? "..." : "", cell->file);
}

/* Skips the common indentation, or as much as is needed to show where two long lines begin to differ. */
static void change_print(void *context, const struct rk_bytes *removed,
                         const struct rk_bytes *added)
{
    struct cell *cell = context;
    const struct rk_bytes one = removed != NULL ? *removed : *added;
    const struct rk_bytes other = added != NULL ? *added : one;
    const uint32_t count = removed != NULL && added != NULL ? 2 : 1;
    uint32_t common = 0;
    uint32_t indent = 0;

    if (cell->omitted_count > 0 || cell->printed_count + count > LINES_MAX) {
        cell->omitted_count += count;
        return;
    }
    while (common < one.size && common < other.size && one.data[common] == other.data[common]) {
        common++;
    }
    while (indent < common && (one.data[indent] == ' ' || one.data[indent] == '\t')) {
        indent++;
    }
    const bool is_cut = count == 2 && common > indent + CONTEXT_SIZE &&
                        (one.size > indent + LINE_SIZE_MAX || other.size > indent + LINE_SIZE_MAX);
    const uint32_t start =
        is_cut ? rk_utf8_prefix_size(one.data, one.size, common - CONTEXT_SIZE) : indent;
    line_print(cell, '-', removed, start, is_cut);
    line_print(cell, '+', added, start, is_cut);
}

void log_changes_print(FILE *file, struct rk_bytes before, struct rk_bytes after)
{
    struct cell cell = {.file = file};

    diff_visit_changes(before, after, change_print, &cell);
    if (cell.omitted_count > 0) {
        fprintf(file, " (%u more)", cell.omitted_count);
    } else if (cell.printed_count == 0) {
        fputs(rk_bytes_equal(before, after) ? "(same value)" : "(final newline changed)", file);
    }
}
