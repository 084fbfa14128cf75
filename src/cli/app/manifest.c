#include "cli/app/manifest.h"

#include <string.h>

#include "base/equal.h"
#include "cli/app/app_definition.h"
#include "cli/flags.h"
#include "cli/input.h"
#include "cli/output.h"
#include "schema/document.h"
#include "statemachine/apps/chain.h"

enum { TEXT_SIZE_MAX = 4096 };

/* The places where a field can be set, from the highest precedence to the lowest. */
enum scope { SCOPE_APP_ENVIRONMENT, SCOPE_APP, SCOPE_ENVIRONMENT, SCOPE_DEFAULTS, SCOPES_COUNT };

struct manifest {
    const struct cli *cli;
    const char *path;
    json_t *definitions;
    const struct document_node *environments; /* may be NULL */
    const struct document_node *policy_value; /* any value of a policy field, or NULL */
    bool has_steps;
    /* The app that is being read. A scope may be NULL. */
    const struct document_node *scopes[SCOPES_COUNT];
    const struct document_node *app;
    const struct document_node *environment; /* NULL if the file has none */
    struct rk_buf text;                      /* the value that is being built */
};

/* Reports the problem, followed by the text of `at` if that is a string. Returns false. */
static bool fail(const struct manifest *manifest, const struct document_node *at,
                 const char *problem)
{
    FILE *err = manifest->cli->err;

    fprintf(err, "raftkv: %s: %s: line %u: %s", manifest->cli->what, manifest->path, at->line,
            problem);
    if (at->kind == DOCUMENT_STRING && at->text.size > 0) {
        fputs(": ", err);
        output_escaped(err, at->text);
    }
    fputc('\n', err);
    return false;
}

static const struct document_node *find(const struct document_node *object, struct rk_bytes name)
{
    const struct document_member *member =
        object->kind == DOCUMENT_OBJECT ? document_find(object, name) : NULL;

    return member != NULL ? &member->value : NULL;
}

static const struct document_node *find_in_optional(const struct document_node *object,
                                                    struct rk_bytes name)
{
    return object != NULL ? find(object, name) : NULL;
}

static const struct document_node *field_find(const struct manifest *manifest, const char *name)
{
    const struct document_node *value = NULL;

    for (enum scope scope = 0; value == NULL && scope < SCOPES_COUNT; scope++) {
        value = find_in_optional(manifest->scopes[scope], rk_bytes_of(name));
    }
    return value;
}

/* A misspelled field must not silently remove a rollout policy or a schema. */
static bool scope_enter(struct manifest *manifest, enum scope scope,
                        const struct document_node *fields)
{
    manifest->scopes[scope] = fields;
    if (fields == NULL || fields->kind == DOCUMENT_NULL) {
        return true;
    }
    if (fields->kind != DOCUMENT_OBJECT) {
        return fail(manifest, fields, "expected a mapping of fields");
    }
    for (uint32_t i = 0; i < fields->count; i++) {
        const struct document_node *key = &fields->members[i].key;
        bool is_known = rk_bytes_equal_text(key->text, "layers") ||
                        (scope == SCOPE_APP && rk_bytes_equal_text(key->text, "environments"));
        for (uint32_t k = 0; !is_known && k < app_fields_count; k++) {
            is_known = rk_bytes_equal_text(key->text, flag_table[app_fields[k].flag].name);
        }
        if (!is_known) {
            return fail(manifest, key, "unknown field");
        }
    }
    return true;
}

/* Appends a scalar to manifest->text, with {app} and {env} replaced. */
static bool text_append(struct manifest *manifest, const struct document_node *value)
{
    if ((value->kind != DOCUMENT_STRING && value->kind != DOCUMENT_NUMBER) ||
        value->text.size == 0) {
        return fail(manifest, value, "expected a string; quote it if it contains {app} or {env}");
    }
    for (uint32_t i = 0; i < value->text.size; i++) {
        const struct rk_bytes rest = {value->text.data + i, value->text.size - i};
        if (rest.data[0] != '{') {
            rk_buf_append_byte(&manifest->text, rest.data[0]);
            continue;
        }
        const bool is_app = rk_bytes_has_prefix(rest, rk_bytes_of("{app}"));
        if (!is_app && !rk_bytes_has_prefix(rest, rk_bytes_of("{env}"))) {
            return fail(manifest, value, "the only placeholders are {app} and {env}");
        }
        const struct document_node *name = is_app ? manifest->app : manifest->environment;
        if (name == NULL) {
            return fail(manifest, value, "{env} needs a list of environments");
        }
        rk_buf_append(&manifest->text, name->text.data, name->text.size);
        i += (uint32_t)strlen("{app}") - 1;
    }
    return true;
}

/* Returns manifest->text as a string that is valid until the next append, or NULL after reporting an error. */
static const char *text_take(struct manifest *manifest, const struct document_node *at)
{
    struct rk_buf *text = &manifest->text;

    rk_buf_append_byte(text, '\0');
    if (text->overflowed || strlen((const char *)text->data) + 1 != text->size) {
        (void)fail(manifest, at, "the value is too long or contains a NUL character");
        return NULL;
    }
    text->size = 0;
    return (const char *)text->data;
}

static bool layers_read(struct manifest *manifest, json_t *layers)
{
    const struct document_node *list = field_find(manifest, "layers");

    if (list == NULL) {
        return fail(manifest, manifest->app, "the app has no layers");
    }
    if (list->kind != DOCUMENT_ARRAY || list->count == 0 || list->count > SM_APP_LAYERS_MAX) {
        return fail(manifest, list, "expected a list of 1 to 32 layers");
    }
    for (uint32_t i = 0; i < list->count; i++) {
        const struct document_node *item = &list->items[i];
        const struct document_node *optional = find(item, rk_bytes_of("optional"));
        if (item->kind == DOCUMENT_OBJECT && (optional == NULL || item->count > 1)) {
            return fail(manifest, item, "expected LAYER or `optional: LAYER`");
        }
        if (item->kind == DOCUMENT_STRING &&
            rk_bytes_has_prefix(item->text, rk_bytes_of("optional:"))) {
            return fail(manifest, item,
                        "write `optional:` without quotes, followed by an ordinary space");
        }
        const char *name = text_append(manifest, optional != NULL ? optional : item)
                               ? text_take(manifest, item)
                               : NULL;
        if (name == NULL) {
            return false;
        }
        app_definition_add_layer(layers, name, optional != NULL);
    }
    return true;
}

static bool field_read(struct manifest *manifest, const struct app_field *field, json_t *definition)
{
    const struct document_node *value = field_find(manifest, flag_table[field->flag].name);
    const char *slash = strrchr(manifest->path, '/');

    if (value == NULL) {
        return true;
    }
    if (field->flag == ARGS_KEEP_ORDER) {
        return value->kind == DOCUMENT_BOOLEAN
                   ? app_definition_set(manifest->cli, definition, field,
                                        value->text.size == strlen("true") ? "true" : "false",
                                        false)
                   : fail(manifest, value, "expected true or false");
    }
    manifest->has_steps |= field->flag == ARGS_STEPS;
    if (field->is_of_policy) {
        manifest->policy_value = value;
    }
    /* The path of a schema is relative to the manifest. */
    if (field->flag == ARGS_SCHEMA && slash != NULL && value->kind == DOCUMENT_STRING &&
        !rk_bytes_has_prefix(value->text, rk_bytes_of("/")) &&
        !rk_bytes_equal_text(value->text, "none")) {
        rk_buf_append(&manifest->text, manifest->path, (size_t)(slash + 1 - manifest->path));
    }
    const bool is_list =
        (field->flag == ARGS_STEPS ||
         (field->flag == ARGS_PROFILE && json_object_get(definition, "Merge") != NULL)) &&
        value->kind == DOCUMENT_ARRAY;
    for (uint32_t i = 0; i < (is_list ? value->count : 1); i++) {
        rk_buf_append_text(&manifest->text, i > 0 ? "," : "");
        if (!text_append(manifest, is_list ? &value->items[i] : value)) {
            return false;
        }
    }
    const char *text = text_take(manifest, value);
    return text != NULL && app_definition_set(manifest->cli, definition, field, text, false);
}

/* A shared `after` also applies to the app that it names. That app takes the value of the next scope instead. */
static bool after_read(struct manifest *manifest, const struct app_field *field, json_t *definition)
{
    for (enum scope scope = 0; scope < SCOPES_COUNT; scope++) {
        const struct document_node *value =
            find_in_optional(manifest->scopes[scope], rk_bytes_of("after"));
        if (value == NULL) {
            continue;
        }
        const char *name = text_append(manifest, value) ? text_take(manifest, value) : NULL;
        if (name == NULL) {
            return false;
        }
        if (!sm_app_name_is_valid(rk_bytes_of(name))) {
            return fail(manifest, value, "invalid name of an app");
        }
        if (json_object_get(manifest->definitions, name) != definition) {
            return app_definition_set(manifest->cli, definition, field, name, false);
        }
    }
    return true;
}

static bool definition_read(struct manifest *manifest)
{
    struct rk_buf *text = &manifest->text;

    rk_buf_append(text, manifest->app->text.data, manifest->app->text.size);
    if (manifest->environment != NULL) {
        rk_buf_append_byte(text, '/');
        rk_buf_append(text, manifest->environment->text.data, manifest->environment->text.size);
    }
    const char *name = text_take(manifest, manifest->app);
    if (name == NULL) {
        return false;
    }
    const struct document_node at = {
        .kind = DOCUMENT_STRING, .line = manifest->app->line, .text = rk_bytes_of(name)};
    if (!sm_app_name_is_valid(at.text)) {
        return fail(manifest, &at, "invalid name of an app");
    }
    if (json_object_get(manifest->definitions, name) != NULL) {
        return fail(manifest, &at, "the app is defined twice");
    }
    if (json_object_size(manifest->definitions) == SM_APPS_MAX) {
        return fail(manifest, &at, "too many apps");
    }
    json_t *definition = json_pack("{s[]}", "Layers");
    json_object_set_new(manifest->definitions, name, definition);
    bool is_ok = layers_read(manifest, json_object_get(definition, "Layers"));
    for (uint32_t i = 0; is_ok && i < app_fields_count; i++) {
        const struct app_field *field = &app_fields[i];
        is_ok = field->flag == ARGS_AFTER ? after_read(manifest, field, definition)
                                          : field_read(manifest, field, definition);
    }
    return is_ok;
}

/* Environments are a list of names, or a mapping of names to fields. */
static const struct document_node *environment_name(const struct document_node *environments,
                                                    uint32_t i)
{
    return environments->kind == DOCUMENT_ARRAY ? &environments->items[i]
                                                : &environments->members[i].key;
}

static bool environments_check(const struct manifest *manifest,
                               const struct document_node *environments)
{
    if (environments != NULL && environments->count == 0) {
        return fail(manifest, environments, "expected a list or mapping of environments");
    }
    for (uint32_t i = 0; environments != NULL && i < environments->count; i++) {
        if (environment_name(environments, i)->kind != DOCUMENT_STRING) {
            return fail(manifest, environment_name(environments, i),
                        "expected the name of an environment");
        }
    }
    return true;
}

/* Without shared environments, an app may name any. */
static bool environment_is_known(const struct manifest *manifest, struct rk_bytes name)
{
    const struct document_node *shared = manifest->environments;

    for (uint32_t i = 0; shared != NULL && i < shared->count; i++) {
        if (rk_bytes_equal(environment_name(shared, i)->text, name)) {
            return true;
        }
    }
    return shared == NULL;
}

static bool app_read(struct manifest *manifest, const struct document_member *app)
{
    const struct document_node *own = find(&app->value, rk_bytes_of("environments"));
    const struct document_node *environments = own != NULL ? own : manifest->environments;

    manifest->app = &app->key;
    manifest->environment = NULL;
    manifest->scopes[SCOPE_APP_ENVIRONMENT] = NULL;
    if (!scope_enter(manifest, SCOPE_APP, &app->value) || !environments_check(manifest, own)) {
        return false;
    }
    if (environments == NULL) {
        return definition_read(manifest);
    }
    for (uint32_t i = 0; i < environments->count; i++) {
        const struct document_node *name = environment_name(environments, i);
        const struct document_node *shared = find_in_optional(manifest->environments, name->text);
        /* A misspelled environment would otherwise lose the fields of the real one. */
        if (!environment_is_known(manifest, name->text)) {
            return fail(manifest, name, "unknown environment");
        }
        manifest->environment = name;
        if (!scope_enter(manifest, SCOPE_ENVIRONMENT, shared) ||
            !scope_enter(manifest, SCOPE_APP_ENVIRONMENT, find_in_optional(own, name->text)) ||
            !definition_read(manifest)) {
            return false;
        }
    }
    return true;
}

static bool root_read(struct manifest *manifest, const struct document_node *root)
{
    const struct document_node *apps = find(root, rk_bytes_of("apps"));
    const struct document_node *defaults = find(root, rk_bytes_of("defaults"));

    manifest->environments = find(root, rk_bytes_of("environments"));
    for (uint32_t i = 0; root->kind == DOCUMENT_OBJECT && i < root->count; i++) {
        const struct document_node *value = &root->members[i].value;
        if (value != apps && value != defaults && value != manifest->environments) {
            return fail(manifest, &root->members[i].key, "expected apps, defaults or environments");
        }
    }
    if (apps == NULL || apps->kind != DOCUMENT_OBJECT || apps->count == 0) {
        return fail(manifest, apps != NULL ? apps : root,
                    "expected `apps`, a mapping with at least one app");
    }
    bool is_ok = scope_enter(manifest, SCOPE_DEFAULTS, defaults) &&
                 environments_check(manifest, manifest->environments);
    for (uint32_t i = 0; is_ok && i < apps->count; i++) {
        is_ok = app_read(manifest, &apps->members[i]);
    }
    /* Apps without steps may inherit a bake time. If none has steps, the author expects a policy that is not there. */
    if (is_ok && manifest->policy_value != NULL && !manifest->has_steps) {
        return fail(manifest, manifest->policy_value, "this value has no effect without `steps`");
    }
    return is_ok;
}

/* Adds the app to `ordered`, after those of its predecessors that the file defines. */
static bool chain_add(const struct manifest *manifest, const char *name, uint32_t depth,
                      json_t *ordered)
{
    json_t *definition = json_object_get(manifest->definitions, name);
    const char *after = json_string_value(json_object_get(definition, "After"));
    const json_t *predecessor =
        after != NULL ? json_object_get(manifest->definitions, after) : NULL;

    if (predecessor != NULL &&
        (depth == SM_APP_CHAIN_MAX || !app_definition_has_policy(predecessor))) {
        cli_note(manifest->cli, "%s: %s cannot come after %s%s", manifest->path, name, after,
                 depth == SM_APP_CHAIN_MAX ? ": the apps form a cycle, or too long a chain"
                                           : ", which has no `steps`");
        return false;
    }
    return (predecessor == NULL || chain_add(manifest, after, depth + 1, ordered)) &&
           json_object_set(ordered, name, definition) == 0;
}

static bool definitions_order(struct manifest *manifest)
{
    json_t *ordered = json_object();
    bool is_ok = true;

    for (void *at = json_object_iter(manifest->definitions); is_ok && at != NULL;
         at = json_object_iter_next(manifest->definitions, at)) {
        is_ok = chain_add(manifest, json_object_iter_key(at), 0, ordered);
    }
    json_decref(manifest->definitions);
    manifest->definitions = ordered;
    return is_ok;
}

json_t *manifest_read(const struct cli *cli, const char *path)
{
    struct manifest manifest = {.cli = cli, .path = path, .definitions = json_object()};
    struct schema_budget budget = {(int64_t)8 * SCHEMA_BUDGET_STEPS};
    struct schema_violation violation;
    struct document *document = NULL;
    struct rk_buf input;

    rk_buf_init(&input, INPUT_SIZE_MAX);
    rk_buf_init(&manifest.text, TEXT_SIZE_MAX);
    bool is_ok = input_read_text(cli, cli->what, path, &input) == RK_OK;
    if (is_ok && document_parse(rk_buf_bytes(&input), DOCUMENT_YAML, &budget, &document,
                                &violation) != RK_OK) {
        is_ok = fail(&manifest, &(struct document_node){.line = violation.line}, violation.message);
    }
    is_ok = is_ok && root_read(&manifest, document_root(document)) && definitions_order(&manifest);
    document_free(document);
    rk_buf_done(&manifest.text);
    rk_buf_done(&input);
    if (!is_ok) {
        json_decref(manifest.definitions);
        return NULL;
    }
    return manifest.definitions;
}
