#include "settings/mistakes.h"

#include "base/array.h"
#include "schema/text.h"
#include "settings/cursor.h"

/* These come from text that was pasted from a web page, or from files that were concatenated. */
static bool has_invisible_edge(struct rk_bytes text)
{
    static const char *const characters[] = {"\u00a0", "\u200b", "\u200e",
                                             "\u202f", "\u3000", "\ufeff"};

    if (text.size == 0 || (text.data[0] < 0x80 && text.data[text.size - 1] < 0x80)) {
        return false;
    }
    for (size_t i = 0; i < RK_COUNT_OF(characters); i++) {
        if (rk_bytes_has_prefix(text, rk_bytes_of(characters[i])) ||
            text_ends_with(text, characters[i])) {
            return true;
        }
    }
    return false;
}

static bool has_typographic_quotes(struct rk_bytes text)
{
    return (text_take(&text, "\u201c") && text_ends_with(text, "\u201d")) ||
           (text_take(&text, "\u2018") && text_ends_with(text, "\u2019"));
}

/* For example, "C:\temp" has a tab after the colon. */
static bool is_unescaped_path(struct rk_bytes text)
{
    const struct text_cursor cursor = {.rest = text};

    /* A lowercase letter, a colon and a line break are more likely embedded YAML. */
    return text.size > 3 && text.data[1] == ':' && text.data[2] < ' ' &&
           cursor_is_at(&cursor, text.data[2] == '\n' ? CURSOR_CAPITALS : CURSOR_LETTERS);
}

static void string_check(struct reading *reading, const struct document_node *node)
{
    if (has_invisible_edge(node->text)) {
        reading_warn(
            reading, node->line,
            "a name or value starts or ends with an invisible character, such as a no-break space");
    } else if (has_typographic_quotes(node->text)) {
        reading_warn(reading, node->line, "the typographic quotes are part of the text");
    } else if (is_unescaped_path(node->text)) {
        reading_warn(reading, node->line,
                     "the backslash in the path is read as an escape; write it as \\\\");
    }
}

static void node_check(struct reading *reading, const struct document_node *node)
{
    if (node->kind == DOCUMENT_STRING) {
        string_check(reading, node);
    }
    for (uint32_t i = 0; i < node->count; i++) {
        if (node->kind == DOCUMENT_ARRAY) {
            node_check(reading, &node->items[i]);
        } else {
            string_check(reading, &node->members[i].key);
            node_check(reading, &node->members[i].value);
        }
    }
}

void mistakes_find(struct reading *reading)
{
    for (size_t i = 0; reading_document(reading, i) != NULL; i++) {
        const struct document_node *root = reading_document(reading, i);
        if (reading->format == SETTINGS_YAML && root->kind == DOCUMENT_STRING) {
            reading_warn(
                reading, root->line,
                "the whole file is read as one string; write each setting as `name: value`");
        }
        node_check(reading, root);
    }
}
