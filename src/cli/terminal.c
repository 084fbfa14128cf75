#include "cli/terminal.h"

#include <string.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/utf8.h"

struct filter {
    FILE *stream; /* NULL: the filter is not in use */
    FILE *terminal;
    uint8_t held[RK_UTF8_SIZE_MAX]; /* bytes whose meaning depends on the bytes that follow */
    uint32_t held_size;
};

static struct filter out_filter;
static struct filter err_filter;

uint32_t terminal_printable_size(const uint8_t *text, uint32_t text_size)
{
    uint32_t code = 0;
    const uint32_t size = rk_utf8_decode((struct rk_bytes){text, text_size}, &code);
    const bool is_control = (code < 0x20 && code != '\t') || (code >= 0x7f && code <= 0x9f);
    const bool is_bidi = code == 0x061c || code == 0x200e || code == 0x200f ||
                         (code >= 0x202a && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
    return is_control || is_bidi || code == 0xfeff ? 0 : size;
}

/* One write can end within a character, or between a carriage return and its line feed. */
static bool needs_more(struct rk_bytes held)
{
    const uint8_t first = held.data[0];
    const uint32_t size = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;

    if (first < 0xc0) {
        return first == '\r' && held.size == 1;
    }
    return held.size < size && (held.size == 1 || (held.data[held.size - 1] & 0xc0) == 0x80);
}

static void release(struct filter *filter, bool is_end)
{
    while (filter->held_size > 0) {
        const struct rk_bytes held = {.data = filter->held, .size = filter->held_size};
        if (!is_end && needs_more(held)) {
            return;
        }
        const bool is_line_break =
            held.data[0] == '\n' || (held.size > 1 && memcmp(held.data, "\r\n", 2) == 0);
        uint32_t size = is_line_break ? 1 : terminal_printable_size(held.data, held.size);
        if (size > 0) {
            fwrite(held.data, 1, size, filter->terminal);
        } else {
            fprintf(filter->terminal, "\\x%02x", held.data[size++]);
        }
        filter->held_size -= size;
        memmove(filter->held, filter->held + size, filter->held_size);
    }
}

static ssize_t filter_write(void *cookie, const char *data, size_t size)
{
    struct filter *filter = cookie;

    for (size_t i = 0; i < size; i++) {
        filter->held[filter->held_size++] = (uint8_t)data[i];
        release(filter, false);
    }
    return fflush(filter->terminal) == 0 && ferror(filter->terminal) == 0 ? (ssize_t)size : 0;
}

static void filter_open(struct filter *filter, FILE **file, int buffering)
{
    if (isatty(fileno(*file)) == 0) {
        return;
    }
    *filter = (struct filter){.terminal = *file};
    filter->stream = fopencookie(filter, "w", (cookie_io_functions_t){.write = filter_write});
    RK_ASSERT(filter->stream != NULL); /* it fails only without memory */
    (void)setvbuf(filter->stream, NULL, buffering, 0);
    *file = filter->stream;
}

static void filter_close(struct filter *filter, FILE **file)
{
    if (filter->stream != NULL) {
        (void)fclose(filter->stream);
        release(filter, true);
        (void)fflush(filter->terminal);
        *file = filter->terminal;
        filter->stream = NULL;
    }
}

void terminal_filters_open(FILE **out, FILE **err)
{
    filter_open(&out_filter, out, _IOLBF);
    filter_open(&err_filter, err, _IONBF);
}

void terminal_filters_close(FILE **out, FILE **err)
{
    filter_close(&out_filter, out);
    filter_close(&err_filter, err);
}

bool terminal_is_output(void)
{
    return out_filter.stream != NULL;
}

FILE *terminal_behind(FILE *file)
{
    if (file == out_filter.stream) {
        return out_filter.terminal;
    }
    if (file == err_filter.stream) {
        return err_filter.terminal;
    }
    return isatty(fileno(file)) != 0 ? file : NULL;
}

void terminal_control(FILE *file, const char *sequence)
{
    FILE *terminal = terminal_behind(file);
    FILE *unfiltered = terminal != NULL ? terminal : file;

    (void)fflush(file);
    fputs(sequence, unfiltered);
    (void)fflush(unfiltered);
}
