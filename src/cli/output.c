#include "cli/output.h"

#include <string.h>
#include <sys/ioctl.h>

#include "base/assert.h"
#include "base/min.h"
#include "cli/terminal.h"

void output_table(struct rk_buf *buf, const char *const *cells, uint32_t rows, uint32_t columns)
{
    size_t widths[OUTPUT_COLUMNS_MAX] = {0};

    RK_ASSERT(columns >= 1 && columns <= OUTPUT_COLUMNS_MAX);
    for (uint32_t i = 0; i < rows * columns; i++) {
        const size_t size = strlen(cells[i]);
        widths[i % columns] = size > widths[i % columns] ? size : widths[i % columns];
    }
    for (uint32_t i = 0; i < rows * columns; i++) {
        rk_buf_append_text(buf, cells[i]);
        if (i % columns == columns - 1) {
            rk_buf_append_byte(buf, '\n');
            continue;
        }
        for (size_t used = strlen(cells[i]); used < widths[i % columns] + 2; used++) {
            rk_buf_append_byte(buf, ' ');
        }
    }
}

/* ---- cells with tabs between ---- */

struct cells {
    size_t widths[OUTPUT_COLUMNS_MAX]; /* of the widest */
    uint32_t column;
    size_t width; /* of this one, as far as it was read */
};

static void cells_take(struct cells *cells, uint8_t byte)
{
    if (byte == '\t' || byte == '\n') {
        cells->column = byte == '\t' ? cells->column + 1 : 0;
        cells->width = 0;
        RK_ASSERT(cells->column < OUTPUT_COLUMNS_MAX);
    } else {
        cells->width += (byte & 0xc0) != 0x80; /* a character's further bytes take no room */
    }
}

static void cells_measure(struct cells *cells, struct rk_bytes lines)
{
    for (uint32_t i = 0; i < lines.size; i++) {
        size_t *width = &cells->widths[cells->column];
        *width = cells->width > *width ? cells->width : *width;
        cells_take(cells, lines.data[i]);
    }
    cells->column = 0;
    cells->width = 0;
}

void output_tabbed(FILE *file, struct rk_bytes lines)
{
    struct cells cells = {.column = 0};

    if (terminal_behind(file) == NULL) {
        output_bytes(file, lines);
        return;
    }
    cells_measure(&cells, lines);
    for (uint32_t i = 0; i < lines.size; i++) {
        if (lines.data[i] == '\t') {
            fprintf(file, "%*s", (int)(cells.widths[cells.column] + 2 - cells.width), "");
        } else {
            fputc(lines.data[i], file);
        }
        cells_take(&cells, lines.data[i]);
    }
}

static void append_escaped(struct rk_buf *buf, struct rk_bytes text)
{
    char escape[OUTPUT_ESCAPE_SIZE + 1];

    for (uint32_t at = 0; at < text.size;) {
        const uint32_t size = terminal_printable_size(text.data + at, text.size - at);
        if (size > 0 && text.data[at] != '\t') { /* a tab would start the next column */
            rk_buf_append(buf, text.data + at, size);
            at += size;
        } else {
            (void)snprintf(escape, sizeof(escape), "\\x%02x", text.data[at++]);
            rk_buf_append_text(buf, escape);
        }
    }
}

void output_append_safe(struct rk_buf *buf, struct rk_bytes text)
{
    while (text.size > 0 && text.data[text.size - 1] <= ' ') {
        text.size--;
    }
    if (terminal_is_output()) {
        append_escaped(buf, text);
        return;
    }
    const size_t start = buf->size;
    const size_t fitting = rk_min_u64(text.size, buf->size_max - start);
    rk_buf_append(buf, text.data, fitting);
    uint8_t *const data = buf->data;
    for (size_t i = start, end = buf->size; i < end; i++) {
        data[i] = data[i] < 0x20 || data[i] == 0x7f ? '?' : data[i];
    }
    buf->overflowed |= fitting < text.size;
}

void output_escaped(FILE *file, struct rk_bytes text)
{
    for (uint32_t at = 0; at < text.size;) {
        const uint32_t size = terminal_printable_size(text.data + at, text.size - at);
        if (size > 0) {
            fwrite(text.data + at, 1, size, file);
            at += size;
        } else {
            fprintf(file, "\\x%02x", text.data[at++]);
        }
    }
}

void output_bytes(FILE *file, struct rk_bytes bytes)
{
    if (bytes.size > 0) {
        fwrite(bytes.data, 1, bytes.size, file);
    }
}

struct rk_bytes output_text(const char *text)
{
    return (struct rk_bytes){.data = (const uint8_t *)text,
                             .size = text != NULL ? (uint32_t)strlen(text) : 0};
}

void output_append_wrapped(struct rk_buf *buf, const char *text, const char *indent,
                           uint32_t columns)
{
    for (size_t used = 0; *text != '\0'; text += strspn(text, " ")) {
        const size_t size = strcspn(text, " ");
        const bool is_full = used > 0 && strlen(indent) + used + size > columns;
        if (used > 0) {
            rk_buf_append_byte(buf, is_full ? '\n' : ' ');
            rk_buf_append_text(buf, is_full ? indent : "");
        }
        rk_buf_append(buf, text, size);
        used = (is_full ? 0 : used) + size + 1;
        text += size;
    }
    rk_buf_append_byte(buf, '\n');
}

void output_duration(uint64_t time_s, char ret[OUTPUT_DURATION_SIZE])
{
    static const unsigned long long units_s[] = {86400, 3600, 60, 1};
    static const char letters[] = "dhms";

    for (size_t i = 0; units_s[i] > 1; i++) {
        if (time_s >= units_s[i]) {
            (void)snprintf(ret, OUTPUT_DURATION_SIZE, "%llu%c%02u%c", time_s / units_s[i],
                           letters[i], (uint8_t)(time_s % units_s[i] / units_s[i + 1]),
                           letters[i + 1]);
            return;
        }
    }
    (void)snprintf(ret, OUTPUT_DURATION_SIZE, "%us", (unsigned int)time_s);
}

struct output_size output_size(FILE *file)
{
    FILE *terminal = terminal_behind(file);
    struct winsize size = {.ws_col = 0};

    if (terminal != NULL) {
        (void)ioctl(fileno(terminal), TIOCGWINSZ, &size);
    }
    return (struct output_size){.columns = size.ws_col > 0 ? size.ws_col : 80,
                                .rows = size.ws_row > 0 ? size.ws_row : 24};
}
