#include "apps/lint.h"

#include <stdio.h>
#include <stdlib.h>

#include "apps/sources.h"
#include "base/array.h"
#include "base/ascii.h"
#include "base/equal.h"
#include "base/utf8.h"
#include "schema/report.h"
#include "schema/text.h"
#include "settings/spelling.h"

enum { NAME_STEPS = 40, WARNING_STEPS = 400 };

struct name {
    struct patch_entry entry;
    struct app_place place;
    struct rk_bytes text; /* the steps of its path, joined by dots */
    uint32_t depth;
    struct rk_bytes forms[MATCHINGS_COUNT];
};

static const struct sm_app_layer *layer_of(const struct merger *merger,
                                           const struct patch_entry *entry)
{
    return &merger->definition->layers.items[entry->patch->layer];
}

static struct app_place place_of(struct merger *merger, const struct schema_path *path,
                                 const struct patch_entry *entry)
{
    const struct sm_app_layer *layer = layer_of(merger, entry);
    struct app_place place = {layer->name, entry->member->key.line};
    struct rk_buf key;

    if (app_layer_is_folder(layer)) {
        rk_buf_init(&key, SIZE_MAX);
        sources_append_key(&key, layer, path);
        rk_buf_append_text(&key, entry->member->value.kind == DOCUMENT_OBJECT ? "/" : "");
        place.key = arena_copy(&merger->arena, rk_buf_bytes(&key));
        rk_buf_done(&key);
    }
    return place;
}

/* The merge notices an exhausted budget at its next step. */
static bool spend(const struct merger *merger, uint64_t steps)
{
    return schema_budget_spend(&merger->trial->budget, steps);
}

static void name_warn(const struct merger *merger, const struct name *name, struct app_place other,
                      const char *problem)
{
    char message[APP_WARNING_SIZE];

    (void)spend(merger, merger->trial->warnings->count < APP_WARNINGS_MAX ? WARNING_STEPS : 0);
    (void)snprintf(message, sizeof(message), "\"%s\" %s", excerpt_of(name->text).text, problem);
    app_warnings_add(merger->trial->warnings, (struct app_warning){name->place, other, message});
}

/* ---- spellings ---- */

static struct name name_of(struct merger *merger, const struct schema_path *path,
                           const struct patch_entry *entry)
{
    struct name name = {
        .entry = *entry, .place = place_of(merger, path, entry), .depth = path->count};
    struct rk_buf text;

    rk_buf_init(&text, SIZE_MAX);
    for (uint32_t i = 0; i < path->count; i++) {
        rk_buf_append_text(&text, i > 0 ? "." : "");
        rk_buf_append(&text, path->steps[i].name.data, path->steps[i].name.size);
    }
    name.text = arena_copy(&merger->arena, rk_buf_bytes(&text));
    rk_buf_done(&text);
    for (uint32_t i = 0; i < MATCHINGS_COUNT; i++) {
        name.forms[i] = spelling_normalize(&merger->arena, name.text, (enum matching)i);
    }
    (void)spend(merger, NAME_STEPS + 2 * (uint64_t)name.text.size);
    return name;
}

/* Matching names are in the order of the layers. */
static int name_compare(const void *left, const void *right, void *context)
{
    const enum matching matching = *(const enum matching *)context;
    const struct name *a = left;
    const struct name *b = right;
    const int order = text_compare(a->forms[matching], b->forms[matching]);

    if (order != 0) {
        return order;
    }
    if (a->entry.patch != b->entry.patch) {
        return a->entry.patch < b->entry.patch ? -1 : 1;
    }
    if (a->place.line != b->place.line) {
        return a->place.line < b->place.line ? -1 : 1;
    }
    return a->depth != b->depth ? (a->depth < b->depth ? -1 : 1) : text_compare(a->text, b->text);
}

static bool differ_only_in_case(struct rk_bytes a, struct rk_bytes b)
{
    bool is_equal = a.size == b.size;

    for (uint32_t i = 0; is_equal && i < a.size; i++) {
        is_equal = rk_ascii_lower(a.data[i]) == rk_ascii_lower(b.data[i]);
    }
    return is_equal;
}

/* One file may have both cases on purpose, as with http_proxy. Equal last steps leave the warning to their parents. */
static void spellings_check(const struct merger *merger, const struct name *earlier,
                            const struct name *later)
{
    const struct rk_bytes a = earlier->entry.member->key.text;
    const struct rk_bytes b = later->entry.member->key.text;
    char problem[APP_WARNING_SIZE / 2];

    if (earlier->entry.member->value.kind == DOCUMENT_NULL || rk_bytes_equal(a, b) ||
        (earlier->entry.patch == later->entry.patch && differ_only_in_case(a, b))) {
        return;
    }
    if (rk_bytes_equal(earlier->text, later->text)) {
        name_warn(merger, later, earlier->place,
                  "is written both with dots and nested, so neither overrides the other; write it "
                  "in one way, or use --merge spring");
        return;
    }
    (void)snprintf(problem, sizeof(problem),
                   "is another spelling of \"%s\", and does not override it; use one spelling, or "
                   "--merge spring",
                   excerpt_of(earlier->text).text);
    name_warn(merger, later, earlier->place, problem);
}

/* ---- profiles ---- */

void lint_file(struct merger *merger, uint32_t layer, struct rk_bytes text,
               const struct settings *settings)
{
    const struct rk_bytes key = merger->definition->layers.items[layer].name;
    const struct rk_bytes profile = merger->definition->profile;
    struct lint *lint = &merger->lint;

    if (settings_format_or(merger->definition->layers.items[layer].format, key) == SETTINGS_YAML) {
        text = rk_utf8_skip_mark(text);
        lint->yaml_texts[layer] = text;
    }
    for (uint32_t i = 0; i < settings->sections_count; i++) {
        const struct settings_section *section = &settings->sections[i];
        if (section->profile.size == 0) {
            continue;
        }
        if (rk_bytes_equal(section->profile, profile)) {
            lint->has_selected = true;
        } else if (lint->skipped.key.size == 0) {
            lint->skipped = (struct app_place){key, section->root.line};
        }
        if (profile.size == 0 && rk_bytes_equal_text(section->profile, "default")) {
            merger_warn(merger, key, section->root.line,
                        "the document of the default profile is left out, unlike in Spring; use "
                        "--profile default, or --merge spring");
        }
    }
}

static void activation_check(struct merger *merger, const struct name *name)
{
    const struct rk_bytes profile = merger->definition->profile;
    struct rk_bytes rest = name->forms[MATCHING_RELAXED];

    if (merger->lint.skipped.key.size == 0 || name->entry.member->value.kind == DOCUMENT_NULL ||
        !text_take(&rest, "spring.profiles.")) {
        return;
    }
    if (rk_bytes_equal_text(rest, "include") ||
        (profile.size == 0 &&
         (rk_bytes_equal_text(rest, "active") || rk_bytes_equal_text(rest, "default"))) ||
        (text_take(&rest, "group.") &&
         rk_bytes_equal(rest, spelling_normalize(&merger->arena, profile, MATCHING_RELAXED)))) {
        name_warn(merger, name, (struct app_place){.line = 0},
                  "is an ordinary setting here, and selects no document; use --merge spring");
    }
}

static void profile_check(struct merger *merger)
{
    const struct rk_bytes profile = merger->definition->profile;
    const struct app_place skipped = merger->lint.skipped;
    const bool is_partial = merger->trial->is_partial;
    char message[APP_WARNING_SIZE];

    if (profile.size == 0 || merger->lint.has_selected || (is_partial && skipped.key.size == 0)) {
        return;
    }
    (void)snprintf(
        message, sizeof(message), "the profile \"%s\" selects no document in any %slayer; %s",
        excerpt_of(profile).text, is_partial ? "readable " : "",
        memchr(profile.data, ',', profile.size) != NULL ? "several profiles need --merge spring"
                                                        : "correct or remove --profile");
    merger_warn(merger, skipped.key, skipped.line, message);
}

/* ---- values ---- */

/* The tree does not tell whether a string was quoted. */
static bool is_unquoted(const struct merger *merger, struct rk_bytes text,
                        const struct document_node *string)
{
    uint32_t line = 1;
    uint32_t column = 1;
    uint32_t at = 0;

    for (; at < text.size && (line < string->line || column < string->column); at++) {
        line += text.data[at] == '\n';
        column = text.data[at] == '\n' ? 1 : column + ((text.data[at] & 0xc0) != 0x80);
    }
    return spend(merger, at / 4) && at < text.size && text.data[at] == string->text.data[0];
}

/* In capitals, these words are more often log levels or countries. */
static bool is_old_boolean(const struct merger *merger, const struct patch_entry *entry)
{
    static const char *const words[] = {"yes", "Yes", "no", "No", "on", "On", "off", "Off"};
    const struct document_node *value = &entry->member->value;

    for (size_t i = 0; value->kind == DOCUMENT_STRING && i < RK_COUNT_OF(words); i++) {
        if (rk_bytes_equal_text(value->text, words[i])) {
            return is_unquoted(merger, merger->lint.yaml_texts[entry->patch->layer], value);
        }
    }
    return false;
}

static bool is_empty(const struct document_node *value)
{
    return value->kind >= DOCUMENT_ARRAY ? value->count == 0
                                         : value->kind == DOCUMENT_NULL || value->text.size == 0;
}

/* Returns the problem if `later` replaces `earlier`, which is of another kind, or NULL. Between YAML and JSON files, a value
 * in place of an object is plainly a replacement. */
static const char *replacement_problem(const struct merger *merger,
                                       const struct patch_entry *earlier,
                                       const struct patch_entry *later, struct rk_bytes json)
{
    const struct document_node *before = &earlier->member->value;
    const struct document_node *after = &later->member->value;
    const bool is_untyped = later->patch->is_untyped;

    if (is_empty(before) || json.size == 0) {
        return NULL;
    }
    if (after->kind == DOCUMENT_OBJECT) {
        return after->count == 0 ? NULL
                                 : "loses its earlier value to the longer names below it; rename "
                                   "or remove one of them, or use --merge spring";
    }
    if (is_untyped && merger->trial->has_hidden_schema) {
        return NULL;
    }
    if (before->kind == DOCUMENT_OBJECT && json.data[0] != '{' &&
        (is_untyped || earlier->patch->is_untyped)) {
        return "erases the longer names below it; rename or remove one of them, or use --merge "
               "spring";
    }
    if (before->kind != DOCUMENT_BOOLEAN || json.data[0] != '"') {
        return NULL;
    }
    return is_untyped
               ? "is a string that overrides a boolean; write true, false, on, off, yes or no"
               : "is a string that overrides a boolean; write a boolean, without quotes";
}

void lint_group(struct merger *merger, const struct schema_path *path,
                const struct patch_entry *group, size_t count, struct rk_bytes json)
{
    const struct patch_entry *last = &group[count - 1];
    const struct document_node *value = &last->member->value;
    const struct name name = name_of(merger, path, last);
    size_t first = count - 1;

    /* The name is not shown, because in `{password:abc}` it contains the value. */
    if (value->kind == DOCUMENT_NULL && value->text.size == 0) {
        merger_warn(merger, name.place.key, name.place.line,
                    "a name without a value is left out; write {}, [] or \"\" to keep it, or null "
                    "to leave it out");
        return;
    }
    while (first > 0 && group[first - 1].member->value.kind == value->kind) {
        first--;
    }
    const char *problem =
        first > 0 ? replacement_problem(merger, &group[first - 1], last, json) : NULL;
    if (problem != NULL) {
        name_warn(merger, &name, place_of(merger, path, &group[first - 1]), problem);
    } else if (is_old_boolean(merger, last)) {
        name_warn(merger, &name, (struct app_place){.line = 0},
                  "is a string here, but a boolean in YAML 1.1; write true or false, or quote it");
    }
    activation_check(merger, &name);
    /* A null that removes nothing may be meant for another spelling. */
    if (value->kind != DOCUMENT_NULL || first == 0) {
        rk_buf_append(&merger->lint.names, &name, sizeof(name));
    }
}

void lint_finish(struct merger *merger)
{
    struct name *names = (void *)merger->lint.names.data;
    const size_t count = merger->lint.names.size / sizeof(*names);

    for (uint32_t k = 0; count > 0 && k < MATCHINGS_COUNT; k++) {
        enum matching matching = (enum matching)k;
        qsort_r(names, count, sizeof(*names), name_compare, &matching);
        for (size_t i = 1; i < count; i++) {
            /* Within one file, `node-name` and `node.name` are rather two settings. */
            const bool applies =
                matching == MATCHING_RELAXED || names[i - 1].entry.patch != names[i].entry.patch;
            if (applies && rk_bytes_equal(names[i - 1].forms[k], names[i].forms[k])) {
                spellings_check(merger, &names[i - 1], &names[i]);
            }
        }
    }
    profile_check(merger);
}
