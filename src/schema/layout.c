#include "schema/layout.h"

void layout_done(struct layout *layout)
{
    rk_buf_done(&layout->spans);
}

const struct layout_span *layout_find(const struct layout *layout, uint32_t at)
{
    uint32_t low = 0;

    for (uint32_t high = layout_count(layout); high - low > 1;) {
        const uint32_t middle = low + (high - low) / 2;
        if (layout_span_at(layout, middle)->start <= at) {
            low = middle;
        } else {
            high = middle;
        }
    }
    return layout_span_at(layout, low);
}

/* ---- positions ---- */

/* Nested collections can scan the same bytes once for each level, so the size of the text is no bound on the work. */
static uint32_t scan_end(const struct layout *layout, uint32_t from, uint32_t to)
{
    if (layout->budget != NULL) {
        (void)schema_budget_spend(layout->budget, from < to ? to - from : from - to);
    }
    return to;
}

bool layout_is_at(const struct layout *layout, uint32_t at, const char *set)
{
    for (; at < layout->text.size && *set != '\0'; set++) {
        if (layout->text.data[at] == (uint8_t)*set) {
            return true;
        }
    }
    return false;
}

uint32_t layout_skip(const struct layout *layout, uint32_t at, const char *set)
{
    const uint32_t from = at;

    while (layout_is_at(layout, at, set)) {
        at++;
    }
    return scan_end(layout, from, at);
}

uint32_t layout_skip_back(const struct layout *layout, uint32_t at, const char *set)
{
    const uint32_t from = at;

    while (at > 0 && layout_is_at(layout, at - 1, set)) {
        at--;
    }
    return scan_end(layout, from, at);
}

uint32_t layout_seek(const struct layout *layout, uint32_t at, const char *set)
{
    const uint32_t from = at;

    while (at < layout->text.size && !layout_is_at(layout, at, set)) {
        at++;
    }
    return scan_end(layout, from, at);
}

uint32_t layout_comment_end(const struct layout *layout, uint32_t at)
{
    if (!layout_is_at(layout, at, layout->is_json ? "/" : "#")) {
        return at;
    }
    if (!layout->is_json || !layout_is_at(layout, at + 1, "*")) {
        return layout_seek(layout, at, "\r\n");
    }
    const uint8_t *end = memmem(layout->text.data + at + 2, layout->text.size - at - 2, "*/", 2);
    return scan_end(layout, at,
                    end != NULL ? (uint32_t)(end - layout->text.data) + 2 : layout->text.size);
}

uint32_t layout_next_token(const struct layout *layout, uint32_t at)
{
    at = layout_skip(layout, at, " \t\r\n");
    while (layout_is_at(layout, at, layout->is_json ? "/" : "#")) {
        at = layout_skip(layout, layout_comment_end(layout, at), " \t\r\n");
    }
    return at;
}

uint32_t layout_line_start(const struct layout *layout, uint32_t at)
{
    const uint32_t from = at;

    while (at > 0 && !layout_is_at(layout, at - 1, "\r\n")) {
        at--;
    }
    return scan_end(layout, from, at);
}

uint32_t layout_column(const struct layout *layout, uint32_t at)
{
    return at - layout_line_start(layout, at);
}

uint32_t layout_next_line(const struct layout *layout, uint32_t at)
{
    at = layout_seek(layout, at, "\r\n");
    at += layout_is_at(layout, at, "\r") ? 1 : 0;
    return at + (layout_is_at(layout, at, "\n") ? 1 : 0);
}

bool layout_starts_line(const struct layout *layout, uint32_t at)
{
    at = layout_skip_back(layout, at, " \t");
    return at == 0 || layout_is_at(layout, at - 1, "\r\n");
}

bool layout_ends_line(const struct layout *layout, uint32_t at)
{
    at = layout_skip(layout, at, " \t");
    while (layout->is_json && layout_is_at(layout, at, "/")) {
        for (const uint32_t end = layout_comment_end(layout, at); at < end; at++) {
            if (layout_is_at(layout, at, "\r\n")) {
                return false;
            }
        }
        at = layout_skip(layout, at, " \t");
    }
    return at == layout->text.size || layout_is_at(layout, at, "#\r\n");
}

/* ---- recording ---- */

static uint32_t before_line_break(const struct layout *layout, uint32_t at)
{
    at -= layout_is_at(layout, at - 1, "\n") ? 1 : 0;
    return at - (layout_is_at(layout, at - 1, "\r") ? 1 : 0);
}

/* The indentation is what precedes the first visible character in the text, but not in the value. */
static uint32_t block_scalar_indent(const struct layout *layout, const struct layout_span *span,
                                    struct rk_bytes value)
{
    const struct layout contents = {.text = value};
    const uint32_t in_value = layout_skip(&contents, 0, " \n");
    const uint32_t in_text = layout_skip(layout, layout_next_line(layout, span->body), " \r\n");
    const uint32_t kept = layout_column(&contents, in_value);
    const uint32_t column = layout_column(layout, in_text);

    return in_value < value.size && column > kept ? column - kept : 0;
}

/* libyaml's range includes the blank lines that follow, even if they are not part of the value. */
static void block_scalar_measure(const struct layout *layout, struct layout_span *span,
                                 struct rk_bytes value)
{
    span->body = span->start;
    while (layout_is_at(layout, span->body, "&!")) {
        span->body = layout_next_token(layout, layout_seek(layout, span->body, " \t\r\n"));
    }
    const uint32_t sign = layout_skip(layout, span->body + 1, "123456789");
    span->chomping = layout_is_at(layout, sign, "+-") ? layout->text.data[sign] : 0;
    span->indent = block_scalar_indent(layout, span, value);
    span->end = before_line_break(layout, span->end);
    while (span->chomping != '+') {
        const uint32_t line = layout_skip_back(layout, span->end, " ");
        if (!layout_is_at(layout, line - 1, "\r\n") ||
            (value.size > 0 && span->end - line > span->indent)) {
            break;
        }
        span->end = before_line_break(layout, line);
    }
}

void layout_add(struct layout *layout, struct layout_span span, struct rk_bytes value)
{
    if (layout_is_block_scalar(&span)) {
        block_scalar_measure(layout, &span, value);
    } else if (span.style == LAYOUT_BLOCK && !span.is_mapping) {
        /* libyaml is past the dash if the sequence has the indentation of its key. */
        span.body -= layout_is_at(layout, span.body, "-") ? 0 : 1;
    } else if (span.style == LAYOUT_PLAIN && span.start == span.end && layout->depth > 0) {
        /* libyaml may place an omitted value at the next token. */
        const uint32_t indicator = layout_next_token(layout, layout->last_end);
        const bool has_indicator = indicator < span.start && layout_is_at(layout, indicator, ":-?");
        span.start = span.end = has_indicator ? indicator + 1 : layout->last_end;
    }
    span.size = 1;
    layout->last_end = span.style >= LAYOUT_BLOCK ? span.body : span.end;
    if (span.style >= LAYOUT_BLOCK) {
        layout->open[layout->depth++] = layout_count(layout);
    }
    rk_buf_append(&layout->spans, &span, sizeof(span));
}

void layout_close(struct layout *layout, uint32_t start, uint32_t end)
{
    const uint32_t index = layout->open[--layout->depth];
    struct layout_span *span = layout_span_at(layout, index);

    if (start < end) {
        layout->last_end = end;
    } else if (span->style == LAYOUT_FLOW) {
        span->style = LAYOUT_PAIR;
    }
    span->end = layout->last_end;
    span->size = layout_count(layout) - index;
}
