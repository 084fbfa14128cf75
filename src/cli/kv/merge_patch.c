#include "cli/kv/merge_patch.h"

#include <string.h>

#include "apps/json.h"
#include "base/equal.h"
#include "base/text/json_check.h"
#include "base/utf8.h"
#include "cli/call.h"
#include "cli/kv/setting_name.h"
#include "cli/output.h"
#include "settings/cursor.h"
#include "settings/quote.h"
#include "settings/spelling.h"

/* The named settings and their parents form a tree. */
struct edit {
    struct setting_step step;
    struct rk_bytes json; /* of a named setting; text, so that numbers keep their spelling */
    struct edit *first;
    struct edit *next;
};

static struct rk_bytes name_of(const char *assignment)
{
    return (struct rk_bytes){(const uint8_t *)assignment,
                             (uint32_t)(setting_name_seek(assignment, "=") - assignment)};
}

static void name_report(const struct cli *cli, const char *assignment, struct rk_bytes text)
{
    fprintf(cli->err, "raftkv: %s: ", cli->what);
    output_escaped(cli->err, name_of(assignment));
    fputs(": ", cli->err);
    for (uint32_t i = 0; i < text.size; i++) {
        fputc(text.data[i] < ' ' ? '?' : text.data[i], cli->err);
    }
    fputc('\n', cli->err);
}

static bool is_json(const char *text, struct rk_bytes *ret)
{
    struct rk_json_fault fault;

    return rk_json_check(rk_bytes_of(text), DOCUMENT_DEPTH_MAX, ret, &fault) == RK_OK;
}

bool merge_patch_check(const struct cli *cli, const char *const *assignments)
{
    for (uint32_t i = 0; assignments[i] != NULL; i++) {
        const char *name = assignments[i];
        const char *end = setting_name_seek(name, "=");
        struct rk_bytes json;
        if (!rk_utf8_is_text(rk_bytes_of(name))) {
            cli_note(cli, "argument %u after the key is not UTF-8 text", i + 1);
            return false;
        }
        if (*end == '\0') {
            cli_note(cli, "argument %u after the key is not of the form NAME=VALUE", i + 1);
            return false;
        }
        for (const char *at = name; at <= end; at = setting_name_seek(at, ".=") + 1) {
            if (*at == '.' || at == end) {
                name_report(cli, name,
                            rk_bytes_of("a part of the name is empty; write a literal dot as \\."));
                return false;
            }
        }
        /* A shell turns tags=["a","b"] into tags=[a,b]. */
        if ((end[1] == '[' || end[1] == '{') && !is_json(end + 1, &json)) {
            name_report(cli, name,
                        rk_bytes_of("warning: the value is not valid JSON, so it is a string"));
        }
        if (*name == '/') {
            name_report(cli, name,
                        rk_bytes_of("warning: the slash is part of the name; separate nested names "
                                    "with dots, as in db.pool"));
        }
    }
    return true;
}

/* ---- values ---- */

static bool is_quoted(struct rk_bytes text, const struct document_node *node)
{
    struct text_cursor cursor = {.rest = rk_utf8_skip_mark(text), .line = 1};

    while (cursor.line < node->line && cursor.rest.size > 0) {
        (void)cursor_take_line(&cursor);
    }
    for (uint32_t column = 1; column < node->column && cursor.rest.size > 0; column++) {
        (void)quote_take_character(&cursor.rest);
    }
    return cursor_is_at(&cursor, "\"'!|>");
}

/* Whether `json` stands for its own text. For YAML 1.1, `off` is a boolean and 1_000 is a number, so those are no strings. */
static bool stays_string(struct rk_bytes text, enum settings_format format,
                         const struct document_node *old, struct rk_bytes json)
{
    const uint8_t first = json.data[0];
    const bool is_string = old != NULL && old->kind == DOCUMENT_STRING;

    if (first == '"' || first == 'n') {
        return false;
    }
    if (first == '[' || first == '{') {
        return format == SETTINGS_ENV || (format == SETTINGS_PROPERTIES && is_string);
    }
    if (!is_string || format != SETTINGS_YAML) {
        return is_string || settings_format_is_flat(format);
    }
    return !quote_yaml_string_is_ambiguous(old->text) || is_quoted(text, old) ||
           (first != 't' && first != 'f' && !text_contains(old->text, "_"));
}

static bool is_removal(const struct edit *edit)
{
    return rk_bytes_equal_text(edit->json, "null");
}

static void warning_write(struct merge_patch *patch, const char *assignment, const char *text)
{
    rk_buf_printf(&patch->warnings, "raftkv: kv patch: %.*s: warning: %s\n",
                  (int)name_of(assignment).size, assignment, text);
}

static void nesting_warn(struct merge_patch *patch, const char *assignment,
                         const struct setting_place *place)
{
    if (place->nests_at_bracket && *assignment != '[') {
        warning_write(patch, assignment,
                      "the brackets create a nested setting; to make them part of the name, "
                      "write 'a\\[b]'");
    } else if (place->count > 1 && place->steps[0].old == NULL &&
               text_contains(place->steps[0].name, ":")) {
        warning_write(patch, assignment,
                      "a new name is nested at its dots, and not at its colons; for A:B:C.D in "
                      ".NET, write '[A][B][C.D]'");
    }
}

static const json_t *member_of(const json_t *object, struct rk_bytes name)
{
    struct rk_buf text;

    rk_buf_init(&text, (size_t)name.size + 1);
    rk_buf_append(&text, name.data, name.size);
    rk_buf_append_byte(&text, '\0');
    const json_t *member = json_object_get(object, (const char *)text.data);
    rk_buf_done(&text);
    return member;
}

/* Whether an app that has the key as a layer gets a boolean at this place from another layer. */
static bool is_boolean_in_app(const struct cli *cli, struct rk_bytes key,
                              const struct setting_place *place)
{
    struct call listing = call_begin(cli, "GET", "/v1/apps/hotfix", NULL);
    bool is_boolean = false;

    url_parameter(&listing.url, "key", (const char *)key.data);
    const json_t *apps = call_send(&listing) ? call_json(&listing) : NULL;
    for (size_t i = 0; !is_boolean && i < json_array_size(apps); i++) {
        struct call app =
            call_begin(cli, "GET", "/v1/app/", json_string_value(json_array_get(apps, i)));
        app.is_paced = true;
        const json_t *value = call_send(&app) ? call_json(&app) : NULL;
        for (const struct setting_step *at = place->steps; at < place->steps + place->count; at++) {
            value = member_of(value, at->name);
        }
        is_boolean = json_is_boolean(value);
        call_done(&app);
    }
    call_done(&listing);
    return is_boolean;
}

/* Sets *ret if the text stands for a boolean at this place. Returns NULL, or why the text is refused. */
static const char *boolean_take(const struct cli *cli, const struct settings_source *source,
                                enum settings_format format, const struct setting_place *place,
                                const char *text, struct rk_bytes *ret)
{
    const struct document_node *old = place->steps[place->count - 1].old;
    const char *boolean = spelling_boolean(rk_bytes_of(text));
    struct rk_bytes json;

    /* JSON other than a number states its own type. */
    if (settings_format_is_flat(format) ||
        (is_json(text, &json) && strchr("tfn\"[{", json.data[0]) != NULL)) {
        return NULL;
    }
    if (boolean == NULL) {
        return old != NULL && old->kind == DOCUMENT_BOOLEAN
                   ? "the setting is a boolean; write true, false, on, off, yes or no, or pass a "
                     "whole patch to change its type"
                   : NULL;
    }
    if (old == NULL ? is_boolean_in_app(cli, source->key, place) : old->kind == DOCUMENT_BOOLEAN) {
        *ret = rk_bytes_of(boolean);
    } else if (old != NULL && old->kind == DOCUMENT_STRING && spelling_boolean(old->text) != NULL &&
               !is_quoted(source->text, old)) {
        return "the old value is a boolean in YAML 1.1, but a string in 1.2; write true or false, "
               "or a string in double quotes, as in 'mode=\"off\"'";
    }
    return NULL;
}

/* Sets edit->json. */
static void value_take(const char *assignment, struct rk_bytes stored, struct settings_value *value,
                       struct edit *edit, struct merge_patch *patch)
{
    const char *text = setting_name_seek(assignment, "=") + 1;
    const struct document_node *old = edit->step.old;
    const bool is_typed = is_json(text, &edit->json);
    struct rk_buf *scratch = &patch->body;

    if (!is_typed || stays_string(stored, value->format, old, edit->json)) {
        quote_json(scratch, rk_bytes_of(text));
        edit->json = arena_copy(&value->arena, rk_buf_bytes(scratch));
        if (is_typed && !settings_format_is_flat(value->format)) {
            warning_write(patch, assignment,
                          "the value is stored as a string, like the old one; for a number or "
                          "a boolean, pass a whole patch such as '{\"port\": 8080}'");
        } else if (is_typed && *text == '[' && value->format == SETTINGS_PROPERTIES) {
            warning_write(
                patch, assignment,
                "the brackets are stored as text, because the old value is no numbered list");
        }
    }
}

/* ---- the tree ---- */

/* A merge patch that removes such a setting would replace the parent's value with {}. */
static bool is_below_value(const struct setting_place *place)
{
    for (uint32_t i = 0; i + 1 < place->count; i++) {
        const struct document_node *old = place->steps[i].old;
        if (old != NULL && old->count == 0 && old->kind != DOCUMENT_OBJECT &&
            old->kind != DOCUMENT_NULL) {
            return true;
        }
    }
    return false;
}

/* Returns NULL if the place overlaps an earlier one. */
static struct edit *edit_add(struct edit *edit, const struct setting_place *place,
                             struct arena *arena)
{
    for (uint32_t i = 0; i < place->count && edit->json.size == 0; i++) {
        const struct setting_step *step = &place->steps[i];
        struct edit **link = &edit->first;
        while (*link != NULL &&
               (step->name.size > 0 ? !rk_bytes_equal((*link)->step.name, step->name)
                                    : (*link)->step.old != step->old)) {
            link = &(*link)->next;
        }
        if (*link == NULL) {
            *link = arena_alloc(arena, sizeof(**link));
            **link = (struct edit){.step = *step};
        }
        edit = *link;
    }
    return edit->json.size == 0 && edit->first == NULL ? edit : NULL;
}

static const char *edit_write(struct rk_buf *out, const struct edit *edit, bool is_whole);

static const char *entry_write(struct rk_buf *out, const struct edit *edit, bool is_item,
                               bool is_whole)
{
    if (out->overflowed || (is_whole && is_removal(edit))) {
        return NULL;
    }
    rk_buf_append_text(out, strchr("[{", out->data[out->size - 1]) != NULL ? "" : ",");
    if (!is_item) {
        quote_json(out, edit->step.name);
        rk_buf_append_byte(out, ':');
    }
    return edit_write(out, edit, is_whole);
}

/* A merge patch replaces a list, so all of its contents are repeated. Returns NULL, or why JSON cannot express them. */
static const char *edit_write(struct rk_buf *out, const struct edit *edit, bool is_whole)
{
    const struct document_node *old = edit->step.old;
    const bool is_list = old != NULL && old->kind == DOCUMENT_ARRAY && old->count > 0;
    const char *fault = NULL;

    if (edit->first == NULL) {
        rk_buf_append(out, edit->json.data, edit->json.size);
        return edit->json.size > 0
                   ? NULL
                   : app_json_convert(out, old, &(struct schema_budget){SCHEMA_BUDGET_STEPS});
    }
    is_whole |= is_list;
    rk_buf_append_byte(out, is_list ? '[' : '{');
    for (uint32_t i = 0; fault == NULL && is_whole && old != NULL && i < old->count; i++) {
        const struct edit kept = {.step = is_list ? (struct setting_step){.old = &old->items[i]}
                                                  : (struct setting_step){old->members[i].key.text,
                                                                          &old->members[i].value}};
        const struct edit *child = edit->first;
        while (child != NULL && child->step.old != kept.step.old) {
            child = child->next;
        }
        fault = entry_write(out, child != NULL ? child : &kept, is_list, true);
    }
    for (const struct edit *child = edit->first; fault == NULL && child != NULL;
         child = child->next) {
        fault =
            is_whole && child->step.old != NULL ? NULL : entry_write(out, child, false, is_whole);
    }
    rk_buf_append_byte(out, is_list ? ']' : '}');
    return fault;
}

enum cli_exit merge_patch_build(const struct cli *cli, const char *const *assignments,
                                const struct settings_source *source, struct settings_value *value,
                                struct merge_patch *patch)
{
    struct rk_buf *scratch = &patch->body;
    struct edit root = {.first = NULL};

    rk_buf_reset(&patch->warnings);
    for (uint32_t i = 0; assignments[i] != NULL; i++) {
        const char *text = setting_name_seek(assignments[i], "=") + 1;
        struct setting_place place;
        rk_buf_reset(scratch);
        if (!setting_name_resolve(value, source->document, assignments[i], &place, scratch)) {
            name_report(cli, assignments[i], rk_buf_bytes(scratch));
            return CLI_REFUSED;
        }
        if (strcmp(text, "null") == 0 && is_below_value(&place)) {
            name_report(
                cli, assignments[i],
                rk_bytes_of("there is no such setting, and the value of its parent would be lost"));
            return CLI_REFUSED;
        }
        struct edit *edit = edit_add(&root, &place, &value->arena);
        if (edit == NULL) {
            name_report(
                cli, assignments[i],
                rk_bytes_of(
                    "an earlier argument sets the same setting, its parent or a part of it"));
            return CLI_USAGE;
        }
        const char *refusal = boolean_take(cli, source, value->format, &place, text, &edit->json);
        if (refusal != NULL) {
            name_report(cli, assignments[i], rk_bytes_of(refusal));
            return CLI_REFUSED;
        }
        if (edit->json.size == 0) {
            value_take(assignments[i], source->text, value, edit, patch);
        }
        nesting_warn(patch, assignments[i], &place);
        patch->document =
            value->count > 1 && (i == 0 || patch->document == place.document) ? place.document : 0;
    }
    rk_buf_reset(&patch->body);
    const char *fault = edit_write(&patch->body, &root, false);
    if (fault != NULL) {
        return cli_fail(cli, CLI_REFUSED, "another value in the same list is in the way: %s",
                        fault);
    }
    return patch->body.overflowed ? cli_fail(cli, CLI_USAGE, "the patch is larger than %zu bytes",
                                             patch->body.size_max)
                                  : CLI_DONE;
}
