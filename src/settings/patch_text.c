#include "settings/patch_text.h"

static const struct layout_span no_scalar = {.style = LAYOUT_PLAIN};

static void append_range(struct patch_text *text, uint32_t from, uint32_t to)
{
    rk_buf_append(text->out, text->layout->text.data + from, to - from);
}

bool patch_text_ends_with(const struct patch_text *text, uint8_t byte)
{
    return text->out->size > 0 && text->out->data[text->out->size - 1] == byte;
}

static bool output_ends_line(const struct patch_text *text)
{
    return patch_text_ends_with(text, '\n') || patch_text_ends_with(text, '\r');
}

static bool lacks_final_newline(const struct layout *layout)
{
    return layout->text.size > 0 && !layout_is_at(layout, layout->text.size - 1, "\r\n");
}

void patch_text_begin(struct patch_text *text, const struct layout *layout, struct rk_buf *out)
{
    const uint32_t end = layout_seek(layout, 0, "\r\n");

    *text = (struct patch_text){.layout = layout, .out = out, .newline = "\n"};
    if (layout_is_at(layout, end, "\r")) {
        text->newline = layout_is_at(layout, end + 1, "\n") ? "\r\n" : "\r";
    }
}

void patch_text_end(struct patch_text *text)
{
    patch_text_copy(text, text->layout->text.size);
    if (lacks_final_newline(text->layout) &&
        (!layout_is_block_scalar(&text->open_scalar) || text->open_scalar.chomping == '-')) {
        text->out->size -= patch_text_ends_with(text, '\n') ? 1 : 0;
        text->out->size -= patch_text_ends_with(text, '\r') ? 1 : 0;
    }
}

void patch_text_skip(struct patch_text *text, uint32_t to)
{
    text->at = to > text->at ? to : text->at;
}

/* After a removal, a block scalar may be followed by lines that would continue it. This unindents such a comment and
 * empties such a blank line. After |+, even an empty line would count, so it is dropped. */
static void protect_open_scalar(struct patch_text *text, uint32_t to)
{
    const struct layout *layout = text->layout;
    const struct layout_span *scalar = &text->open_scalar;

    while (text->at < to && layout_ends_line(layout, text->at)) {
        const uint32_t first = layout_skip(layout, text->at, " \t");
        const uint32_t next = layout_next_line(layout, first);
        if (layout_is_at(layout, first, "#")) {
            if (first - text->at >= scalar->indent) {
                const uint32_t header = layout_line_start(layout, scalar->body);
                const uint32_t indent = layout_skip(layout, header, " ") - header;
                append_range(text, header, header + (indent < scalar->indent ? indent : 0));
                text->at = first;
            }
            return;
        }
        if (scalar->chomping != '+') {
            append_range(text, first - text->at > scalar->indent ? first : text->at, next);
        }
        text->at = next;
    }
}

static void comment_close(struct patch_text *text)
{
    const uint32_t line = layout_line_start(text->layout, text->at);

    rk_buf_append_text(text->out, text->newline);
    append_range(text, line, layout_skip(text->layout, line, " \t"));
    text->is_in_comment = false;
}

void patch_text_copy(struct patch_text *text, uint32_t to)
{
    const struct layout *layout = text->layout;
    uint32_t visible_end = to;

    if (layout_is_block_scalar(&text->open_scalar) && text->at > text->open_scalar.end &&
        output_ends_line(text)) {
        protect_open_scalar(text, to);
    }
    if (text->is_in_comment && layout_skip(layout, text->at, " \t") < to) {
        if (!layout_is_at(layout, layout_skip(layout, text->at, " \t"), "\r\n")) {
            comment_close(text);
        }
        text->is_in_comment = false;
    }
    while (visible_end > text->at && layout_is_at(layout, visible_end - 1, " \t\r\n")) {
        visible_end--;
    }
    if (visible_end > text->at) {
        const struct layout_span *last = layout_find(layout, visible_end - 1);
        text->open_scalar =
            layout_is_block_scalar(last) && visible_end <= last->end ? *last : no_scalar;
    }
    if (to > text->at) {
        append_range(text, text->at, to);
        text->at = to;
    }
}

struct rk_buf *patch_text_insert(struct patch_text *text, uint32_t at)
{
    patch_text_copy(text, at);
    if (text->is_in_comment) {
        comment_close(text);
    }
    text->open_scalar = no_scalar;
    return text->out;
}

/* A block scalar at the end of the text would gain the line break that is about to follow it. */
static void strip_final_scalar(struct patch_text *text)
{
    const struct layout *layout = text->layout;
    const struct layout_span *last = layout_span_at(layout, layout_count(layout) - 1);

    if (layout_is_block_scalar(last) && last->end == layout->text.size && last->chomping != '-' &&
        text->at <= last->body) {
        const uint32_t sign = layout_skip(layout, last->body + 1, "123456789");
        rk_buf_append_byte(patch_text_insert(text, sign), '-');
        patch_text_skip(text, layout_skip(layout, sign, "+"));
    }
}

struct rk_buf *patch_text_insert_lines(struct patch_text *text, uint32_t at)
{
    const bool is_in_last_line = at == text->layout->text.size && lacks_final_newline(text->layout);

    if (is_in_last_line) {
        strip_final_scalar(text);
    }
    patch_text_copy(text, at);
    text->is_in_comment = false;
    struct rk_buf *out = patch_text_insert(text, at);
    if (is_in_last_line && !output_ends_line(text)) {
        rk_buf_append_text(out, text->newline);
    }
    return out;
}

/* Returns the position of the first comment in the range, or `to`. */
static uint32_t comment_find(const struct layout *layout, uint32_t from, uint32_t to)
{
    while (from < to) {
        const uint8_t *mark =
            memchr(layout->text.data + from, layout->is_json ? '/' : '#', to - from);
        if (mark == NULL) {
            break;
        }
        const uint32_t at = (uint32_t)(mark - layout->text.data);
        const struct layout_span *span = layout_find(layout, at);
        if (span->style >= LAYOUT_BLOCK || at < span->start || at >= span->end ||
            (layout_is_block_scalar(span) && at < layout_next_line(layout, span->body))) {
            return at;
        }
        from = span->end;
    }
    return to;
}

uint32_t patch_text_comment_line(const struct layout *layout, uint32_t from, uint32_t to)
{
    uint32_t at = comment_find(layout, from, to);

    while (at < to && !(layout_starts_line(layout, at) &&
                        layout_ends_line(layout, layout_comment_end(layout, at)))) {
        at = comment_find(layout, layout_comment_end(layout, at), to);
    }
    return at;
}

void patch_text_remove_lines(struct patch_text *text, uint32_t from, uint32_t to)
{
    const struct layout *layout = text->layout;

    patch_text_copy(text, layout_line_start(layout, from));
    for (uint32_t at = patch_text_comment_line(layout, from, to); at < to;
         at = patch_text_comment_line(layout, layout_comment_end(layout, at), to)) {
        patch_text_skip(text, layout_line_start(layout, at));
        patch_text_copy(text, layout_next_line(layout, layout_comment_end(layout, at)));
    }
    patch_text_skip(text, layout_next_line(layout, to));
}

/* Skips to `to`, but keeps the comment at `at`, and the lines after it that are comments. */
static void skip_around_comments(struct patch_text *text, uint32_t at, uint32_t to)
{
    const struct layout *layout = text->layout;

    for (; at < to; at = patch_text_comment_line(layout, layout_comment_end(layout, at), to)) {
        const uint32_t start = layout_skip_back(layout, at, " \t");
        rk_buf_append_text(text->out, layout_starts_line(layout, at) ? text->newline
                                      : start == at                  ? " "
                                                                     : "");
        append_range(text, start, layout_comment_end(layout, at));
        text->is_in_comment = true;
    }
    patch_text_skip(text, to);
}

void patch_text_discard(struct patch_text *text, uint32_t to)
{
    skip_around_comments(text, patch_text_comment_line(text->layout, text->at, to), to);
}

void patch_text_remove(struct patch_text *text, uint32_t to)
{
    const uint32_t at = comment_find(text->layout, text->at, to);

    if (at < to && layout_line_start(text->layout, at) <= text->at) {
        skip_around_comments(text, at, to);
    } else {
        patch_text_discard(text, to);
    }
}
