#include "settings/value.h"

#include <stdio.h>
#include <strings.h>

#include "base/array.h"
#include "base/heap.h"
#include "base/text/json_check.h"
#include "base/utf8.h"
#include "schema/layout.h"
#include "schema/pointer.h"
#include "schema/report.h"
#include "schema/text.h"
#include "settings/formats.h"

#define SPACES " \t\r\n"

static const struct document_node nowhere = {.line = 0};

/* Returns the extension of `key` if it belongs to another format, and otherwise NULL. */
static const char *foreign_extension(struct rk_bytes key)
{
    static const char *const extensions[] = {".toml", ".ini",    ".xml",  ".hcl",
                                             ".tf",   ".tfvars", ".json5"};

    for (size_t i = 0; i < RK_COUNT_OF(extensions); i++) {
        const size_t size = strlen(extensions[i]);
        if (key.size >= size &&
            strncasecmp((const char *)key.data + key.size - size, extensions[i], size) == 0) {
            return extensions[i];
        }
    }
    return NULL;
}

/* Matches names such as .env.local, shop.env.example, env.list and .flaskenv, unless the key holds JSON or YAML. */
static bool is_env_file(struct rk_bytes key, const struct layout *layout, uint32_t at)
{
    const uint32_t end = layout_skip(layout, at, FORMAT_ENV_NAME_BYTES CURSOR_BLANKS);
    const struct rk_bytes line = {end > 0 ? layout->text.data + end : layout->text.data,
                                  layout_seek(layout, end, "'\"#\r\n") - end};
    /* a=b: 1 is valid in both formats. */
    const bool is_yaml = text_contains(line, ": ") || text_ends_with(line, ":");
    const char *name = is_yaml ? ".env" : "env";
    bool has_name = false;

    for (; key.size > 0; key.data++, key.size--) {
        struct text_cursor cursor = {.rest = key};
        has_name = (has_name && *key.data != '/') ||
                   (cursor_accept(&cursor, name) && !cursor_is_at(&cursor, CURSOR_LETTERS));
    }
    return has_name && (at == layout->text.size ||
                        (!layout_is_at(layout, at, "-") && layout_is_at(layout, end, "=")));
}

static bool is_json(const struct layout *layout, uint32_t at, uint32_t end)
{
    struct rk_json_fault fault;
    struct rk_bytes value;

    return at < end && rk_json_check((struct rk_bytes){layout->text.data + at, end - at},
                                     DOCUMENT_DEPTH_MAX, &value, &fault) == RK_OK;
}

static bool is_json_comment(const struct layout *layout, uint32_t at)
{
    return layout_is_at(layout, at, "/") && layout_is_at(layout, at + 1, "/*");
}

/* Also skips the colon after a name. */
static uint32_t string_skip(const struct layout *layout, uint32_t at)
{
    const uint8_t quote = layout->text.data[at++];

    while (at < layout->text.size && layout->text.data[at] != quote) {
        at += quote == '"' && layout->text.data[at] == '\\' ? 2 : 1;
    }
    return at < layout->text.size ? layout_skip(layout, at + 1, ":" SPACES) : layout->text.size;
}

/* YAML would accept much broken JSON, with another meaning. Text in brackets is YAML only if it has a word that JSON
 * does not allow, no mapping like {"a": 1} or {a:1} before that word, and no JSON comment. */
static bool is_flow_yaml(const struct layout *layout, uint32_t at)
{
    bool has_word = false;

    for (; at < layout->text.size; at = layout_next_token(layout, at)) {
        if (is_json_comment(layout, at)) {
            return false;
        }
        if (!has_word && layout_is_at(layout, at, "{")) {
            const uint32_t end = layout_seek(layout, layout_next_token(layout, at + 1), ":\"{}");
            if (!layout_is_at(layout, end, ":") || !layout_is_at(layout, end + 1, SPACES)) {
                return false;
            }
        }
        if (layout_is_at(layout, at, "[]{},")) {
            at++;
        } else if (layout_is_at(layout, at, "'\"")) {
            has_word |= layout_is_at(layout, at, "'");
            at = string_skip(layout, at);
        } else {
            const uint32_t end = layout_seek(layout, at, "[]{},/" SPACES);
            const bool is_word = !is_json(layout, at, end);
            has_word |= is_word;
            at = is_word ? layout_seek(layout, at + 1, "[]{}," SPACES) : end;
        }
    }
    return has_word;
}

static enum settings_format format_guess(struct rk_bytes key, struct rk_bytes text)
{
    text = rk_utf8_skip_mark(text);
    const struct layout layout = {.text = text};
    const uint32_t at = layout_next_token(&layout, 0);
    if (layout_is_at(&layout, at, "[{")) {
        const bool has_comment = at > layout_skip(&layout, 0, SPACES);
        return (has_comment && is_json(&layout, at, text.size)) || is_flow_yaml(&layout, at)
                   ? SETTINGS_YAML
                   : SETTINGS_JSON;
    }
    if (is_json_comment(&layout, at) || is_json(&layout, 0, text.size)) {
        return SETTINGS_JSON;
    }
    return is_env_file(key, &layout, at) ? SETTINGS_ENV : SETTINGS_YAML;
}

enum rk_status settings_value_read(struct rk_bytes text, enum settings_format format,
                                   struct settings_mode mode, struct schema_budget *budget,
                                   struct settings_value *ret, struct schema_violation *violation)
{
    static const struct document_node null = {
        .line = 1, .column = 1, .text = {.data = (const uint8_t *)""}};
    static const struct document_node empty = {.kind = DOCUMENT_OBJECT, .line = 1, .column = 1};
    struct settings settings;

    mode.is_quiet = mode.is_value = true;
    *ret = (struct settings_value){
        .format = format, .count = 1, .documents = format == SETTINGS_YAML ? &null : &empty};
    const enum rk_status status =
        settings_read_with(text, format, mode, budget, &settings, violation);
    if (status != RK_OK) {
        return status;
    }
    ret->arena = settings.arena;
    if (settings.documents_count > 0) {
        ret->count = settings.documents_count;
        ret->documents = settings.documents;
    }
    return RK_OK;
}

enum rk_status settings_value_parse_with(const struct settings_source *source,
                                         struct settings_notation *notation,
                                         struct schema_budget *budget, struct settings_value *ret,
                                         struct schema_violation *violation)
{
    const enum settings_format known = settings_format_or((uint8_t)source->format, source->key);
    const char *extension = known == SETTINGS_NONE ? foreign_extension(source->key) : NULL;
    enum rk_status status = RK_INVALID;

    *ret = (struct settings_value){.count = 0};
    if (extension != NULL) {
        report_violation(
            violation, &nowhere, "format",
            "the key ends in %s, but only JSON, YAML, .properties and .env are supported",
            extension);
    } else {
        status = settings_value_read(
            source->text, known != SETTINGS_NONE ? known : format_guess(source->key, source->text),
            (struct settings_mode){.notation = notation}, budget, ret, violation);
    }
    /* Almost any text is a YAML scalar. */
    if (status == RK_OK && known == SETTINGS_NONE && ret->format == SETTINGS_YAML &&
        ret->documents->kind < DOCUMENT_ARRAY) {
        settings_value_done(ret);
        report_violation(violation, &nowhere, "format",
                         "the value is neither JSON nor a YAML mapping or sequence");
        status = RK_INVALID;
    }
    if (status == RK_INVALID && strcmp(violation->rule, "syntax") == 0) {
        report_append_printable(violation->message, sizeof(violation->message),
                                rk_bytes_of(" (in the stored value)"));
    }
    if (status != RK_OK) {
        report_append_printable(violation->message, sizeof(violation->message),
                                rk_bytes_of("; read or write the whole value instead"));
    }
    return status;
}

enum rk_status settings_value_parse(const struct settings_source *source,
                                    struct schema_budget *budget, struct settings_value *ret,
                                    struct schema_violation *violation)
{
    return settings_value_parse_with(source, NULL, budget, ret, violation);
}

void settings_value_done(struct settings_value *value)
{
    arena_done(&value->arena);
    *value = (struct settings_value){.count = 0};
}

bool settings_value_has_document(const struct settings_value *value, uint32_t document,
                                 struct schema_violation *violation)
{
    if (document > value->count) {
        report_violation(violation, &nowhere, "document",
                         "there is no document %u; the value has %u", document, value->count);
    }
    return document <= value->count;
}

void settings_value_report_choice(const struct settings_value *value,
                                  const struct document_node *const *nodes, const char *why,
                                  struct schema_violation *violation)
{
    char separator = ':';

    report_violation(violation, &nowhere, "document",
                     "%s; choose one with ?document=N or --document N", why);
    for (uint32_t i = 0; i < value->count; i++) {
        if (nodes[i] != NULL) {
            char item[sizeof(", 4294967295 (line 4294967295)")];
            (void)snprintf(item, sizeof(item), "%c %u (line %u)", separator, i + 1, nodes[i]->line);
            report_append_printable(violation->message, sizeof(violation->message),
                                    rk_bytes_of(item));
            separator = ',';
        }
    }
}

/* Like a patch, a pointer may nest the name of a property: /db/pool is db.pool. */
static struct rk_bytes pointer_flatten(struct rk_bytes pointer, struct arena *arena)
{
    uint8_t *flat = arena_alloc(arena, pointer.size);

    for (uint32_t i = 0; i < pointer.size; i++) {
        flat[i] = i > 0 && pointer.data[i] == '/' ? '.' : pointer.data[i];
    }
    return (struct rk_bytes){flat, pointer.size};
}

enum rk_status settings_value_find(const struct settings_value *value, uint32_t document,
                                   struct rk_bytes *pointer, const struct document_node **ret,
                                   struct schema_violation *violation)
{
    struct arena arena = {.size = 0};
    uint32_t found_count = 0;
    uint32_t unread_size = pointer->size;

    *ret = NULL;
    if (!settings_value_has_document(value, document, violation)) {
        return RK_INVALID;
    }
    const struct rk_bytes path =
        value->format == SETTINGS_PROPERTIES ? pointer_flatten(*pointer, &arena) : *pointer;
    const struct document_node **nodes =
        rk_heap_zalloc(value->count, sizeof(const struct document_node *));
    for (uint32_t i = 0; i < value->count; i++) {
        struct rk_bytes rest = path;
        nodes[i] = document == 0 || document == i + 1 ? &value->documents[i] : NULL;
        while (nodes[i] != NULL && rest.size > 0) {
            nodes[i] = pointer_step(nodes[i], &rest);
        }
        unread_size = rest.size < unread_size ? rest.size : unread_size;
        if (nodes[i] != NULL) {
            *ret = nodes[i];
            found_count++;
        }
    }
    if (found_count > 1) {
        settings_value_report_choice(value, nodes, "several documents have the setting", violation);
    }
    pointer->size -= unread_size;
    rk_heap_free(nodes);
    arena_done(&arena);
    return found_count > 1 ? RK_INVALID : RK_OK;
}
