#include "cli/output.h"

#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/utf8.h"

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

    if (isatty(fileno(file)) == 0) {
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

void output_append_safe(struct rk_buf *buf, struct rk_bytes text)
{
    uint32_t size = text.size;

    while (size > 0 && text.data[size - 1] <= ' ') {
        size--;
    }
    for (uint32_t i = 0; i < size; i++) {
        const uint8_t byte = text.data[i];
        rk_buf_append_byte(buf, byte < 0x20 || byte == 0x7f ? '?' : byte);
    }
}

static bool is_printable(const uint8_t *character, uint32_t size)
{
    uint32_t code = size == 1 ? character[0] : character[0] & (0x7fU >> size);

    for (uint32_t i = 1; i < size; i++) {
        code = code << 6 | (character[i] & 0x3fU);
    }
    const bool is_control = (code < 0x20 && code != '\t') || (code >= 0x7f && code <= 0x9f);
    const bool is_bidi = (code >= 0x202a && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
    return !is_control && !is_bidi && code != 0xfeff;
}

void output_escaped(FILE *file, struct rk_bytes text)
{
    for (uint32_t at = 0; at < text.size;) {
        const uint32_t size = rk_utf8_size(text.data + at, text.size - at);
        if (size > 0 && is_printable(text.data + at, size)) {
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
    struct winsize size = {.ws_col = 0};

    (void)ioctl(fileno(file), TIOCGWINSZ, &size);
    return (struct output_size){.columns = size.ws_col > 0 ? size.ws_col : 80,
                                .rows = size.ws_row > 0 ? size.ws_row : 24};
}
