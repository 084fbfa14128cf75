#include "settings/patch_entries.h"

#include "base/heap.h"

/* ---- styles ---- */

void patch_style_learn(struct patch_style *style, const struct layout *layout,
                       const struct layout_span *span)
{
    if (span->style != LAYOUT_BLOCK || !span->is_mapping) {
        return;
    }
    const uint32_t column = layout_column(layout, span->body);
    for (const struct layout_span *child = span + 1; child < span + span->size;
         child += child->size) {
        if (child->style != LAYOUT_BLOCK) {
            continue;
        }
        const uint32_t step = layout_column(layout, child->body) - column;
        *(child->is_mapping ? &style->step : &style->dash_step) = step;
    }
}

static void colon_learn(struct patch_style *style, const struct layout *layout,
                        const struct layout_span *key)
{
    const uint32_t colon = layout_skip(layout, key->end, " ");

    style->quotes_names = key->style == LAYOUT_DOUBLE_QUOTED;
    style->quote = style->quotes_names ? LAYOUT_DOUBLE_QUOTED : LAYOUT_PLAIN;
    style->colon = rk_bytes_of(": ");
    if (style->quotes_names && colon > key->end) {
        style->colon = rk_bytes_of(" : ");
    } else if (style->quotes_names && key[1].start == colon + 1) {
        style->colon = rk_bytes_of(":");
    }
    style->is_tight = style->colon.size == 1;
}

void patch_style_learn_flow(struct patch_style *style, const struct layout *layout,
                            const struct layout_span *span, uint32_t column)
{
    const uint32_t first = layout_next_token(layout, span->body);
    const struct layout_span *value = span + (span->is_mapping ? 2 : 1);
    const uint32_t comma = layout_next_token(layout, value->end);

    style->is_flow = true;
    style->is_expanded = layout_starts_line(layout, first);
    if (style->is_expanded && layout_column(layout, first) >= column) {
        style->step = layout_column(layout, first) - column;
    }
    if (span->is_mapping) {
        colon_learn(style, layout, span + 1);
    }
    if (layout_is_at(layout, comma, ",") && !layout_ends_line(layout, comma + 1)) {
        style->is_tight = !layout_is_at(layout, comma + 1, " \t");
    }
}

struct patch_style patch_entries_style(const struct patch_entries *list, uint32_t index)
{
    const struct layout *layout = list->text->layout;
    const struct patch_entry *entry = &list->entries[index];
    struct patch_style style = list->style;

    style.is_expanded = style.is_flow && layout_starts_line(layout, entry->start);
    if (style.is_expanded && entry->column > 0) {
        style.blank = layout->text.data[entry->start - 1];
    }
    return style;
}

/* ---- listing ---- */

void patch_entries_init(struct patch_entries *list, struct patch_text *text,
                        const struct patch_entry *parent, const struct patch_style *style,
                        uint32_t additions_max)
{
    const struct layout *layout = text->layout;
    const struct layout_span *span = parent->value;
    const bool is_flow = span->style == LAYOUT_FLOW;
    uint32_t column = is_flow ? parent->column : layout_column(layout, span->body);
    uint32_t count = 0;

    for (const struct layout_span *child = span + 1; child < span + span->size;
         child += child->size) {
        count++;
    }
    *list = (struct patch_entries){
        .text = text, .span = span, .style = *style, .count = span->is_mapping ? count / 2 : count};
    list->entries = rk_heap_zalloc(count + 1, sizeof(*list->entries));
    list->additions = rk_heap_zalloc(additions_max + 1, sizeof(*list->additions));
    if (is_flow) {
        patch_style_learn_flow(&list->style, layout, span, column);
    }
    patch_style_learn(&list->style, layout, span);
    const struct layout_span *child = span + 1;
    for (uint32_t i = 0, at = span->body; i < list->count; i++) {
        struct patch_entry *entry = &list->entries[i];
        entry->start = layout_next_token(layout, at);
        if (is_flow && i > 0) {
            entry->start = layout_next_token(layout, entry->start + 1);
        }
        if (is_flow && layout_starts_line(layout, entry->start)) {
            column = layout_column(layout, entry->start);
        }
        entry->column = column;
        entry->head = is_flow ? entry->start : entry->start + 1;
        if (span->is_mapping) {
            entry->key = child++;
            const uint32_t colon = layout_next_token(layout, entry->key->end);
            entry->head = colon < child->start ? colon + 1 : entry->key->end;
        }
        entry->value = child;
        at = child->end;
        child += child->size;
    }
}

void patch_entries_done(struct patch_entries *list)
{
    rk_heap_free(list->entries);
    rk_heap_free(list->additions);
}

/* ---- commas ---- */

/* Returns the position after the comma that follows an entry of a flow collection, or else the end of the entry. */
static uint32_t comma_end(const struct patch_entries *list, uint32_t index)
{
    const uint32_t end = list->entries[index].value->end;
    const uint32_t next = layout_next_token(list->text->layout, end);

    return layout_is_at(list->text->layout, next, ",") ? next + 1 : end;
}

static bool has_comma(const struct patch_entries *list, uint32_t index)
{
    return comma_end(list, index) > list->entries[index].value->end;
}

/* Whether an entry of a flow collection, with its comma, shares no line with other entries or the brackets. */
static bool has_own_lines(const struct patch_entries *list, uint32_t index)
{
    const struct layout *layout = list->text->layout;
    const struct patch_entry *entry = &list->entries[index];
    const uint32_t after = layout_skip(layout, entry->value->end, " \t");

    return layout_starts_line(layout, entry->start) && comma_end(list, index) <= after + 1 &&
           layout_ends_line(layout, comma_end(list, index));
}

/* ---- inserting ---- */

static bool has_addition(const struct patch_entries *list, uint32_t position)
{
    return list->added_count < list->additions_count &&
           list->additions[list->added_count].position == position;
}

/* Whether the lines of an item mean the same anywhere in its sequence, and removing the item leaves none of them. */
static bool is_movable(const struct patch_entries *list, const struct patch_entry *item)
{
    const uint32_t end = item->value->end;

    for (const struct layout_span *span = item->value; span < item->value + item->value->size;
         span++) {
        if (layout_is_block_scalar(span) || span->style == LAYOUT_ALIAS || span->has_anchor) {
            return false;
        }
    }
    return !list->style.is_flow &&
           patch_text_comment_line(list->text->layout, item->start, end) == end;
}

static void addition_write(const struct patch_entries *list, const struct patch_addition *addition,
                           const struct patch_style *style, uint32_t column)
{
    const struct layout *layout = list->text->layout;
    const struct patch_entry *moved = addition->moved;

    if (moved != NULL && is_movable(list, moved)) {
        rk_buf_append(list->text->out, layout->text.data + moved->start,
                      layout_seek(layout, moved->value->end, "\r\n") - moved->start);
    } else {
        patch_write_entry(list->text->out, style, addition->name, addition->value, column);
    }
}

/* Writes the additions at `position`, with separators between them. */
static void additions_write(struct patch_entries *list, uint32_t position, uint32_t neighbor)
{
    const struct patch_entry *entry = &list->entries[neighbor];
    const struct patch_style outer = patch_entries_style(list, neighbor);
    struct patch_style style = outer;

    /* Items resemble each other, whereas members often do not. */
    if (entry->key == NULL && entry->value->style <= LAYOUT_DOUBLE_QUOTED) {
        style.quote = entry->value->style;
    } else if (entry->key == NULL && entry->value->style == LAYOUT_FLOW && entry->value->size > 1 &&
               style.is_flow) {
        patch_style_learn_flow(&style, list->text->layout, entry->value, entry->column);
    }
    while (has_addition(list, position)) {
        addition_write(list, &list->additions[list->added_count++], &style, entry->column);
        if (has_addition(list, position)) {
            patch_write_separator(list->text->out, &outer, entry->column);
        }
    }
}

/* Comments that are indented further than an entry belong to it, so new lines go below them. */
static void lines_insert(struct patch_entries *list, uint32_t position, uint32_t after,
                         const char *comma)
{
    const struct layout *layout = list->text->layout;
    const struct patch_style style = patch_entries_style(list, position - 1);
    const uint32_t column = list->entries[position - 1].column;
    uint32_t at = after < list->text->at ? list->text->at : layout_next_line(layout, after);

    for (uint32_t first = layout_skip(layout, at, " \t");
         layout_is_at(layout, first, "#") && first - at > column;
         first = layout_skip(layout, at, " \t")) {
        at = layout_next_line(layout, first);
    }
    struct rk_buf *out = patch_text_insert_lines(list->text, at);
    patch_write_indent(out, &style, column);
    additions_write(list, position, position - 1);
    rk_buf_append_text(out, comma);
    rk_buf_append_text(out, style.newline);
}

/* Also removes the comma of an entry that has become the last one, unless the collection has a trailing comma. */
static void flow_insert(struct patch_entries *list, uint32_t position)
{
    const uint32_t index = position - 1;
    const struct patch_entry *entry = &list->entries[index];
    const bool needs_comma = position < list->kept_end || has_comma(list, list->count - 1);

    if (has_addition(list, position)) {
        const struct patch_style style = patch_entries_style(list, index);
        struct rk_buf *out = patch_text_insert(list->text, entry->value->end);
        /* A comma must not touch the colon of an omitted value. */
        const bool gets_comma = !has_own_lines(list, index) || !has_comma(list, index);
        rk_buf_append_text(out, gets_comma && patch_text_ends_with(list->text, ':') ? " " : "");
        if (has_own_lines(list, index)) {
            rk_buf_append_text(out, gets_comma ? "," : "");
            lines_insert(list, position, comma_end(list, index), needs_comma ? "," : "");
            return;
        }
        patch_write_separator(out, &style, entry->column);
        additions_write(list, position, index);
    }
    if (!needs_comma && has_comma(list, index)) {
        patch_text_copy(list->text, comma_end(list, index) - 1);
        patch_text_skip(list->text, comma_end(list, index));
    }
}

/* If the first entry is about to be removed with its lines, the additions cannot take over its indentation. */
static void front_insert(struct patch_entries *list)
{
    const struct layout *layout = list->text->layout;
    const struct patch_entry *first = &list->entries[0];
    const struct patch_style style = patch_entries_style(list, 0);
    const bool loses_lines =
        first->is_removed &&
        (style.is_flow ? has_own_lines(list, 0) : layout_starts_line(layout, first->start));
    struct rk_buf *out = patch_text_insert(list->text, first->start);

    additions_write(list, 0, 0);
    patch_write_separator(out, &style, loses_lines ? 0 : first->column);
}

void patch_entries_insert(struct patch_entries *list, uint32_t position)
{
    if (position == 0 && has_addition(list, 0)) {
        front_insert(list);
    } else if (list->style.is_flow &&
               (position == list->kept_end || has_addition(list, position))) {
        flow_insert(list, position);
    } else if (has_addition(list, position)) {
        lines_insert(list, position, list->entries[position - 1].value->end, "");
    }
}

/* ---- removing ---- */

/* The first entry shares its line with a dash, as in `- a: 1`. The first one that stays moves up, unless a comment is
 * in the way. */
static void compact_remove(struct patch_entries *list)
{
    const struct layout *layout = list->text->layout;
    const uint32_t start = list->entries[0].start;
    const struct patch_entry *kept = list->entries;

    while (kept->is_removed) {
        kept++;
    }
    if (patch_text_comment_line(layout, start, kept->start) == kept->start) {
        patch_text_copy(list->text, start);
        patch_text_skip(list->text, kept->start);
        return;
    }
    rk_buf_append_text(patch_text_insert(list->text, layout_skip_back(layout, start, " ")),
                       list->style.newline);
    patch_text_remove_lines(list->text, start, list->entries[0].value->end);
}

/* Removes an entry that shares a line, together with the whitespace on one side of it and a comment that follows it. */
static void inline_remove(struct patch_entries *list, uint32_t index)
{
    const struct layout *layout = list->text->layout;
    uint32_t from = list->entries[index].start;
    uint32_t to = comma_end(list, index);

    if (index < list->kept_end && !layout_ends_line(layout, to)) {
        to = layout_skip(layout, to, " \t");
    } else {
        const uint32_t line_end = layout_skip_back(layout, from, " \t\r\n");
        const bool may_join =
            index > 0 && line_end == comma_end(list, index - 1) && !has_own_lines(list, index - 1);
        from = may_join                           ? line_end
               : layout_starts_line(layout, from) ? from
                                                  : layout_skip_back(layout, from, " \t");
    }
    patch_text_copy(list->text, from);
    patch_text_discard(list->text,
                       layout_ends_line(layout, to) ? layout_seek(layout, to, "\r\n") : to);
}

void patch_entries_remove(struct patch_entries *list, uint32_t index)
{
    const struct patch_entry *entry = &list->entries[index];

    if (entry->value->end < list->text->at) {
        return; /* compact_remove() has passed it */
    }
    if (list->style.is_flow && !has_own_lines(list, index)) {
        inline_remove(list, index);
    } else if (layout_starts_line(list->text->layout, entry->start)) {
        patch_text_remove_lines(list->text, entry->start, entry->value->end);
    } else {
        compact_remove(list);
    }
}
