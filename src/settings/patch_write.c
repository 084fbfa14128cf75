#include "settings/patch_write.h"

#include "settings/quote.h"

/* A name of more than 1,024 characters needs the explicit `? name` notation. An escape has six characters. */
enum { PLAIN_NAME_SIZE_MAX = 1000, QUOTED_NAME_SIZE_MAX = PLAIN_NAME_SIZE_MAX / 6 };

static bool is_written(const struct patch_style *style, const struct document_node *parent,
                       uint32_t index)
{
    return parent->kind == DOCUMENT_ARRAY || style->keeps_nulls ||
           parent->members[index].value.kind != DOCUMENT_NULL;
}

static bool has_entries(const struct patch_style *style, const struct document_node *value)
{
    for (uint32_t i = 0; i < value->count; i++) {
        if (is_written(style, value, i)) {
            return true;
        }
    }
    return false;
}

bool patch_write_is_block(const struct patch_style *style, const struct document_node *value)
{
    return !style->is_flow && has_entries(style, value);
}

void patch_write_indent(struct rk_buf *out, const struct patch_style *style, uint32_t column)
{
    uint8_t *blanks = column > 0 ? rk_buf_extend(out, column) : NULL;

    if (blanks != NULL) {
        memset(blanks, style->blank, column);
    }
}

void patch_write_line(struct rk_buf *out, const struct patch_style *style, uint32_t column)
{
    rk_buf_append_text(out, style->newline);
    patch_write_indent(out, style, column);
}

void patch_write_separator(struct rk_buf *out, const struct patch_style *style, uint32_t column)
{
    rk_buf_append_text(out, style->is_flow ? "," : "");
    if (!style->is_flow || style->is_expanded) {
        patch_write_line(out, style, column);
    } else if (!style->is_tight) {
        rk_buf_append_byte(out, ' ');
    }
}

static void string_write(struct rk_buf *out, const struct patch_style *style,
                         enum layout_style quote, struct rk_bytes text)
{
    if (style->is_json) {
        quote_json(out, text);
    } else if (quote == LAYOUT_PLAIN && quote_yaml_is_optional(text, style->is_flow)) {
        rk_buf_append(out, text.data, text.size);
    } else if (quote == LAYOUT_SINGLE_QUOTED && !quote_yaml_needs_escape(text, "")) {
        rk_buf_append_byte(out, '\'');
        for (uint32_t i = 0; i < text.size; i++) {
            rk_buf_append(out, "'", text.data[i] == '\'' ? 1 : 0);
            rk_buf_append_byte(out, text.data[i]);
        }
        rk_buf_append_byte(out, '\'');
    } else {
        quote_yaml(out, text);
    }
}

static void name_write(struct rk_buf *out, const struct patch_style *style, struct rk_bytes name,
                       uint32_t column)
{
    const bool is_explicit =
        !style->is_json &&
        name.size > (quote_yaml_is_optional(name, style->is_flow) ? PLAIN_NAME_SIZE_MAX
                                                                  : QUOTED_NAME_SIZE_MAX);

    rk_buf_append_text(out, is_explicit ? "? " : "");
    string_write(out, style, style->quotes_names ? LAYOUT_DOUBLE_QUOTED : LAYOUT_PLAIN, name);
    if (is_explicit && !style->is_flow) {
        patch_write_line(out, style, column);
    }
}

static void item_write(struct rk_buf *out, const struct patch_style *style,
                       const struct document_node *value, uint32_t column)
{
    rk_buf_append_text(out, style->is_flow ? "" : "- ");
    patch_write_value(out, style, value, style->is_flow ? column : column + 2);
}

static void member_write(struct rk_buf *out, const struct patch_style *style, struct rk_bytes name,
                         const struct document_node *value, uint32_t column)
{
    name_write(out, style, name, column);
    if (patch_write_is_block(style, value)) {
        column += value->kind == DOCUMENT_ARRAY ? style->dash_step : style->step;
        rk_buf_append_byte(out, ':');
        patch_write_line(out, style, column);
    } else {
        rk_buf_append(out, style->colon.data, style->colon.size);
    }
    patch_write_value(out, style, value, column);
}

void patch_write_entry(struct rk_buf *out, const struct patch_style *style,
                       const struct document_node *name, const struct document_node *value,
                       uint32_t column)
{
    if (name == NULL) {
        item_write(out, style, value, column);
    } else {
        member_write(out, style, name->text, value, column);
    }
}

static void entries_write(struct rk_buf *out, const struct patch_style *style,
                          const struct document_node *value, uint32_t column)
{
    struct patch_style inner = *style;
    bool is_first = true;

    inner.keeps_nulls |= value->kind == DOCUMENT_ARRAY;
    for (uint32_t i = 0; i < value->count; i++) {
        if (!is_written(style, value, i)) {
            continue;
        }
        if (!is_first) {
            patch_write_separator(out, style, column);
        }
        is_first = false;
        if (value->kind == DOCUMENT_ARRAY) {
            item_write(out, &inner, &value->items[i], column);
        } else {
            member_write(out, &inner, value->members[i].key.text, &value->members[i].value, column);
        }
    }
}

void patch_write_value(struct rk_buf *out, const struct patch_style *style,
                       const struct document_node *value, uint32_t column)
{
    const char *brackets = value->kind == DOCUMENT_ARRAY ? "[]" : "{}";

    if (value->kind == DOCUMENT_STRING) {
        string_write(out, style, style->quote, value->text);
    } else if (value->kind == DOCUMENT_NUMBER && !style->is_json) {
        quote_yaml_number(out, value->text);
    } else if (value->kind != DOCUMENT_ARRAY && value->kind != DOCUMENT_OBJECT) {
        rk_buf_append(out, value->text.data, value->text.size);
    } else if (!has_entries(style, value)) {
        rk_buf_append_text(out, brackets);
    } else if (!style->is_flow) {
        entries_write(out, style, value, column);
    } else {
        rk_buf_append(out, &brackets[0], 1);
        if (style->is_expanded) {
            patch_write_line(out, style, column + style->step);
        }
        entries_write(out, style, value, column + style->step);
        if (style->is_expanded) {
            patch_write_line(out, style, column);
        }
        rk_buf_append(out, &brackets[1], 1);
    }
}

/* ---- block scalars ---- */

const char *patch_write_scalar_header(const struct layout_span *old,
                                      const struct document_node *value)
{
    if (!layout_is_block_scalar(old) || old->indent == 0 || value->kind != DOCUMENT_STRING) {
        return NULL;
    }
    const struct layout contents = {.text = value->text};
    const uint32_t size = value->text.size;
    const uint32_t breaks_count = size - layout_skip_back(&contents, size, "\n");
    const bool is_literal = old->style == LAYOUT_LITERAL;

    /* Leading whitespace would be taken for indentation. */
    if (size == 0 || layout_is_at(&contents, 0, " \t\n") ||
        quote_yaml_needs_escape(value->text, "\t\n")) {
        return NULL;
    }
    if (breaks_count == 0) {
        return is_literal ? "|-" : ">-";
    }
    if (old->chomping == '+') {
        return is_literal ? "|+" : ">+";
    }
    /* A new |+ would take in the blank lines that follow. */
    return breaks_count > 1 ? NULL : is_literal ? "|" : ">";
}

void patch_write_scalar_lines(struct rk_buf *out, const struct patch_style *style,
                              const struct layout_span *old, struct rk_bytes value)
{
    const struct layout contents = {.text = value};
    bool would_fold = false;

    for (uint32_t at = 0, end = 0; at < value.size; at = end + 1) {
        end = layout_seek(&contents, at, "\n");
        if (end > at) {
            /* Folding turns one line break between lines that are not indented into a space. */
            const bool is_foldable =
                old->style == LAYOUT_FOLDED && !layout_is_at(&contents, at, " \t");
            rk_buf_append_text(out, would_fold && is_foldable ? style->newline : "");
            would_fold = is_foldable;
        }
        patch_write_line(out, style, end > at ? old->indent : 0);
        rk_buf_append(out, value.data + at, end - at);
    }
}
