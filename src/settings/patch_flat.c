#include "settings/patch_flat.h"

#include "base/equal.h"
#include "schema/report.h"
#include "settings/env_quote.h"
#include "settings/formats.h"
#include "settings/patch_text.h"
#include "settings/quote.h"

enum {
    ASCII_END = 0x7f,
    PLANE_SIZE = 0x10000,
    HIGH_SURROGATE = 0xd800,
    LOW_SURROGATE = 0xdc00,
    SURROGATES_COUNT = 0x400
};

static const struct document_node removal = {.kind = DOCUMENT_NULL, .line = 1};

static bool has_only(struct rk_bytes text, const char *set)
{
    return cursor_span(&(struct text_cursor){.rest = text}, set).size == text.size;
}

/* ---- flattening ---- */

static bool leaf_add(struct reading *reading, struct rk_bytes name, struct document_node value)
{
    const struct document_member member = {
        .key = {.kind = DOCUMENT_STRING, .text = arena_copy(reading->builder.arena, name)},
        .value = value};

    rk_buf_append(&reading->assignments, &member, sizeof(member));
    return builder_spend(&reading->builder, &member.key, name.size);
}

static bool node_flatten(struct reading *reading, const struct document_node *node)
{
    struct rk_buf *name = &reading->name;
    const size_t size = name->size;

    if (node->kind != DOCUMENT_OBJECT) {
        /* Spring writes an empty list as an empty string. */
        const struct document_node string = {.kind = DOCUMENT_STRING,
                                             .line = 1,
                                             .text = node->kind == DOCUMENT_ARRAY ? rk_bytes_of("")
                                                                                  : node->text};
        if (!leaf_add(reading, rk_buf_bytes(name),
                      node->kind == DOCUMENT_NULL || node->count > 0 ? removal : string)) {
            return false;
        }
    }
    for (uint32_t i = 0; i < node->count; i++) {
        if (node->kind == DOCUMENT_ARRAY) {
            rk_buf_printf(name, "[%u]", i);
        } else {
            const struct rk_bytes key = node->members[i].key.text;
            rk_buf_append_text(name,
                               size == 0 || rk_bytes_has_prefix(key, rk_bytes_of("[")) ? "" : ".");
            rk_buf_append(name, key.data, key.size);
        }
        if (!node_flatten(reading, node->kind == DOCUMENT_ARRAY ? &node->items[i]
                                                                : &node->members[i].value)) {
            return false;
        }
        name->size = size;
    }
    return true;
}

/* If `old` has both page and page[404], a new string for the first leaves the second alone. Removing routes[1] removes routes[1].id. */
static bool is_replaced_item(const struct document_node *flat, const struct document_node *old,
                             struct rk_bytes name)
{
    bool is_in_list = false;

    for (uint32_t i = 1; i + 1 < name.size; i++) {
        const bool ends_item = is_in_list && name.data[i - 1] == ']' && name.data[i] == '.';
        if (!ends_item &&
            (name.data[i] != '[' || name.data[i + 1] < '0' || name.data[i + 1] > '9')) {
            continue;
        }
        is_in_list = true;
        const struct rk_bytes list = {name.data, i};
        const struct document_member *change = document_find(flat, list);
        if (change != NULL &&
            (ends_item ? change->value.kind == DOCUMENT_NULL
                       : change->value.text.size == 0 || document_find(old, list) == NULL)) {
            return document_find(flat, name) == NULL;
        }
    }
    return false;
}

static bool old_items_remove(struct reading *reading, const struct settings_value *value,
                             struct document_node *flat)
{
    rk_buf_reset(&reading->assignments);
    rk_buf_append(&reading->assignments, flat->members, flat->count * sizeof(*flat->members));
    for (uint32_t i = 0; i < value->count; i++) {
        for (uint32_t k = 0; k < value->documents[i].count; k++) {
            const struct rk_bytes name = value->documents[i].members[k].key.text;
            if (is_replaced_item(flat, &value->documents[i], name) &&
                !leaf_add(reading, name, removal)) {
                return false;
            }
        }
    }
    return reading_set_members(reading, flat, &reading->assignments);
}

bool patch_flatten(struct settings_value *value, const struct document_node *patch,
                   struct schema_budget *budget, struct document_node *ret,
                   struct schema_violation *violation)
{
    struct settings unused;
    struct reading reading;

    for (uint32_t i = 0; value->format == SETTINGS_ENV && i < patch->count; i++) {
        const struct document_member *member = &patch->members[i];
        if (member->value.kind >= DOCUMENT_ARRAY ||
            !has_only(member->key.text, FORMAT_ENV_NAME_BYTES)) {
            report_violation(violation, &(struct document_node){.line = 0}, "patch",
                             "a .env file has no lists or objects, and its names have only "
                             "letters, digits, _, . and -");
            report_path_key(violation, member->key.text);
            return false;
        }
    }
    *ret = *patch;
    reading_init(&reading, value->format, budget, &unused, violation);
    reading.builder.arena = &value->arena;
    const bool is_built = node_flatten(&reading, patch) &&
                          reading_set_members(&reading, ret, &reading.assignments) &&
                          (value->format == SETTINGS_ENV || old_items_remove(&reading, value, ret));
    reading_done(&reading);
    return is_built;
}

/* ---- quoting ---- */

/* Writes only ASCII, because readers disagree about the encoding. */
static void property_write(struct rk_buf *out, struct rk_bytes text, bool is_name)
{
    static const char controls[] = "\t\n\r\f";
    const char *special = is_name ? "\\ =:#!" : "\\ =:";

    while (text.size > 0) {
        const uint32_t code = quote_take_character(&text);
        const char *control = code < ' ' ? memchr(controls, (int)code, strlen(controls)) : NULL;
        if (control != NULL) {
            rk_buf_printf(out, "\\%c", "tnrf"[control - controls]);
        } else if (code >= PLANE_SIZE) {
            quote_escape(out, HIGH_SURROGATE + (code - PLANE_SIZE) / SURROGATES_COUNT);
            quote_escape(out, LOW_SURROGATE + code % SURROGATES_COUNT);
        } else if (code < ' ' || code >= ASCII_END || (code == ' ' && text.size == 0)) {
            quote_escape(out, code);
        } else {
            rk_buf_append_text(out, strchr(special, (int)code) != NULL ? "\\" : "");
            rk_buf_append_byte(out, (uint8_t)code);
        }
        special = is_name ? special : "\\";
    }
}

/* ---- editing ---- */

struct editor {
    struct patch_text text;
    bool is_env;
    bool is_latin1;
    bool is_refused;
    const struct patch_listener *listener;
    struct schema_violation *violation;
};

static void variable_write(struct editor *editor, struct rk_bytes name, struct rk_bytes value,
                           struct rk_bytes old)
{
    const char *fault = env_quote(editor->text.out, value, old, editor->listener);

    if (fault != NULL && !editor->is_refused) {
        report_violation(editor->violation, &(struct document_node){.line = 0}, "patch",
                         "%s; write the whole value instead", fault);
        report_path_key(editor->violation, name);
        editor->is_refused = true;
    }
}

static uint32_t offset_of(const struct editor *editor, const uint8_t *at)
{
    return (uint32_t)(at - editor->text.layout->text.data);
}

/* Copies the text up to `from` in its original encoding, and continues at `to`. */
static void range_cut(struct editor *editor, uint32_t from, uint32_t to)
{
    struct patch_text *text = &editor->text;
    struct rk_bytes kept = {text->layout->text.data + text->at, from - text->at};

    while (editor->is_latin1 && kept.size > 0) {
        rk_buf_append_byte(text->out, (uint8_t)quote_take_character(&kept));
    }
    rk_buf_append(text->out, kept.data, kept.size);
    text->at = to;
}

static void assignment_edit(struct editor *editor, const struct reading_place *place,
                            const struct document_node *old, const struct document_node *wanted)
{
    const struct layout *layout = editor->text.layout;
    const uint32_t start = offset_of(editor, place->value);
    const uint32_t end = offset_of(editor, place->end);
    struct rk_buf *out = editor->text.out;

    if (wanted->kind == DOCUMENT_NULL) {
        range_cut(editor, layout_line_start(layout, offset_of(editor, place->start)),
                  layout_next_line(layout, end));
        return;
    }
    /* Of a repeated name, only the last assignment counts. */
    if (old->line != place->line || rk_bytes_equal(old->text, wanted->text)) {
        return;
    }
    if (!editor->is_env) {
        range_cut(editor, start, end);
        rk_buf_append_text(out, place->lacks_separator ? "=" : "");
        property_write(out, wanted->text, false);
        return;
    }
    /* The blanks of `A= # why` belong to the comment. Some readers take that comment for the value. */
    const bool has_comment = layout_is_at(layout, layout_skip(layout, end, CURSOR_BLANKS), "#");
    /* A shell can read `A= `, but would run a value that follows the blank. */
    const uint32_t blanks = layout_skip_back(layout, start, CURSOR_BLANKS);
    const bool suits_shell =
        layout_is_at(layout, blanks - 1, "=") && !layout_is_at(layout, blanks - 2, CURSOR_BLANKS);
    const uint32_t from = start == end && (has_comment || suits_shell) ? blanks : start;
    const struct rk_bytes written = {place->value, end - start};
    const bool needs_quotes =
        has_comment && wanted->text.size == 0 && !layout_is_at(layout, start, "'");
    range_cut(editor, from, start == end && has_comment ? from : end);
    variable_write(editor, place->name, wanted->text, needs_quotes ? rk_bytes_of("\"\"") : written);
}

/* Writes the new settings below `last`, and in its style. `last` is NULL if the file has no assignment. */
static void additions_write(struct editor *editor, const struct reading_place *last,
                            const struct document_node *old, const struct document_node *part)
{
    struct patch_text *text = &editor->text;
    const uint32_t at = last != NULL ? layout_next_line(text->layout, offset_of(editor, last->end))
                                     : text->layout->text.size;
    const struct rk_bytes head =
        last != NULL ? (struct rk_bytes){last->start, (uint32_t)(last->value - last->start)}
                     : rk_bytes_of("");

    range_cut(editor, at, at);
    const bool is_in_line = text->out->size > 0 && !patch_text_ends_with(text, '\n') &&
                            !patch_text_ends_with(text, '\r');
    for (uint32_t i = 0; i < part->count; i++) {
        const struct document_member *member = &part->members[i];
        if (member->value.kind == DOCUMENT_NULL || document_find(old, member->key.text) != NULL) {
            continue;
        }
        rk_buf_append_text(text->out, is_in_line ? text->newline : "");
        rk_buf_append_text(
            text->out,
            editor->is_env && rk_bytes_has_prefix(head, rk_bytes_of("export ")) ? "export " : "");
        property_write(text->out, member->key.text, true);
        rk_buf_append_text(text->out, text_ends_with(head, " = ") ? " = " : "=");
        if (editor->is_env) {
            variable_write(editor, member->key.text, member->value.text, rk_bytes_of(""));
            if (!has_only(member->key.text, CURSOR_LETTERS CURSOR_DIGITS "_")) {
                patch_warn(editor->listener,
                           "a new name has characters that a shell does not allow in a variable");
            } else if (cursor_is_at(&(struct text_cursor){.rest = member->key.text},
                                    CURSOR_DIGITS)) {
                patch_warn(editor->listener,
                           "a new name begins with a digit, which a shell does not allow");
            }
        } else {
            property_write(text->out, member->value.text, false);
        }
        rk_buf_append_text(text->out, is_in_line ? "" : text->newline);
    }
}

bool patch_flat_edit(const struct settings_notation *notation, const struct settings_value *value,
                     const struct document_node *parts, const struct patch_listener *listener,
                     struct rk_buf *out, struct schema_violation *violation)
{
    const struct reading_place *places = (const void *)notation->places.data;
    const size_t count = notation->places.size / sizeof(*places);
    struct editor editor = {.is_env = value->format == SETTINGS_ENV,
                            .is_latin1 = notation->is_latin1,
                            .listener = listener,
                            .violation = violation};

    patch_text_begin(&editor.text, &notation->layout, out);
    if (count == 0) {
        additions_write(&editor, NULL, value->documents, parts);
    }
    for (size_t i = 0; i < count; i++) {
        const struct reading_place *place = &places[i];
        const struct document_node *old = &value->documents[place->document];
        const struct document_node *part = &parts[place->document];
        const struct document_member *change =
            part->count > 0 ? document_find(part, place->name) : NULL;
        if (change != NULL) {
            assignment_edit(&editor, place, &document_find(old, place->name)->value,
                            &change->value);
        }
        if (i + 1 == count || place[1].document != place->document) {
            additions_write(&editor, place, old, part);
        }
    }
    range_cut(&editor, notation->layout.text.size, notation->layout.text.size);
    return !editor.is_refused;
}
