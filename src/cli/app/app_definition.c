#include "cli/app/app_definition.h"

#include <string.h>

#include "base/array.h"
#include "base/text/slice.h"
#include "cli/flags.h"
#include "cli/input.h"
#include "cli/reply.h"
#include "cli/schema/source.h"
#include "schema/schema.h"
#include "settings/settings.h"
#include "statemachine/apps/apps.h"

#define POLICY_FIELD(flag, name, ...) {name, ARGS_##flag, true},

/* The steps create the policy, so they precede its other fields. */
const struct app_field app_fields[] = {
    {"Service", ARGS_SERVICE, false},
    {"Merge", ARGS_MERGE, false},
    {"KeepOrder", ARGS_KEEP_ORDER, false},
    {"Profile", ARGS_PROFILE, false},
    {"Steps", ARGS_STEPS, true},
    SM_POLICY_FIELDS(POLICY_FIELD) /* "Bake" and the rest */
    {"After", ARGS_AFTER, false},
    {"Schema", ARGS_SCHEMA, false},
};
const uint32_t app_fields_count = RK_COUNT_OF(app_fields);

static json_t *steps_parse(const char *text)
{
    json_t *steps = json_array();

    do {
        const uint32_t size = (uint32_t)strcspn(text, ",");
        const struct rk_bytes step = text_trim((struct rk_bytes){(const uint8_t *)text, size});
        json_array_append_new(steps, json_stringn((const char *)step.data, step.size));
        text += size;
    } while (*text++ == ',');
    return steps;
}

static bool may_have_typo(struct rk_bytes text)
{
    struct schema_budget budget = {SCHEMA_COMPILE_STEPS};
    struct schema_violation violation;
    struct schema *schema = NULL;
    const enum rk_status status =
        text.size == 0 ? RK_OK
                       : schema_compile(text, &(struct schema_options){.refuses_typos = true},
                                        &budget, &schema, &violation);

    schema_free(schema);
    return status != RK_OK;
}

static bool schema_set(const struct cli *cli, json_t *definition, const char *path, bool is_stored)
{
    struct rk_buf text;

    rk_buf_init(&text, INPUT_SIZE_MAX);
    /* The server accepts a typo only in the schema that it has stored. */
    const bool is_lenient = !is_stored || may_have_typo(reply_bytes(definition, "Schema"));
    bool is_ok = schema_source_read(cli, path, is_lenient ? SCHEMA_LENIENT : SCHEMA_NO_TYPOS,
                                    &text) == CLI_DONE;
    if (is_ok && text.size == 0) {
        /* The server would take an empty text for the removal of the schema. */
        cli_note(cli, "%s: the schema file is empty", path);
        is_ok = false;
    }
    if (is_ok) {
        json_object_set_new(definition, "Schema",
                            json_stringn_nocheck((const char *)text.data, text.size));
    }
    rk_buf_done(&text);
    return is_ok;
}

bool app_definition_has_policy(const json_t *definition)
{
    return json_is_object(json_object_get(definition, "Policy"));
}

bool app_definition_equal(const json_t *a, const json_t *b)
{
    bool is_equal = json_equal(json_object_get(a, "Layers"), json_object_get(b, "Layers"));

    for (uint32_t i = 0; is_equal && i < app_fields_count; i++) {
        const char *member = app_fields[i].is_of_policy ? "Policy" : app_fields[i].member;
        const json_t *values[] = {json_object_get(a, member), json_object_get(b, member)};
        is_equal = values[0] == values[1] || json_equal(values[0], values[1]);
    }
    return is_equal;
}

bool app_definition_set(const struct cli *cli, json_t *definition, const struct app_field *field,
                        const char *value, bool is_stored)
{
    if (strcmp(value, "none") == 0 &&
        args_list_contains(ARGS_LIST(ARGS_AFTER, ARGS_PROFILE, ARGS_SCHEMA, ARGS_STEPS),
                           field->flag)) {
        if (field->is_of_policy) {
            json_object_set_new(definition, "Policy", json_null());
        } else {
            json_object_del(definition, field->member);
        }
        return true;
    }
    /* A default is omitted, as in the definitions that the server returns. */
    if ((field->flag == ARGS_MERGE && strcmp(value, "patch") == 0) ||
        (field->flag == ARGS_KEEP_ORDER && strcmp(value, "false") == 0)) {
        json_object_del(definition, field->member);
        return true;
    }
    if (field->flag == ARGS_KEEP_ORDER) {
        json_object_set_new(definition, field->member, json_true());
        return true;
    }
    if (field->flag == ARGS_SCHEMA) {
        return schema_set(cli, definition, value, is_stored);
    }
    if (field->flag == ARGS_STEPS && !app_definition_has_policy(definition)) {
        json_object_set_new(definition, "Policy", json_object());
    }
    json_t *parent = field->is_of_policy ? json_object_get(definition, "Policy") : definition;
    if (json_is_object(parent)) {
        json_object_set_new(parent, field->member,
                            field->flag == ARGS_STEPS ? steps_parse(value) : json_string(value));
    }
    return true;
}

void app_definition_set_profiles(const struct cli *cli, json_t *definition,
                                 const struct args_list *profiles)
{
    struct rk_buf list;

    if (profiles->count < 2) {
        return;
    }
    if (json_object_get(definition, "Merge") == NULL) {
        fputs(
            "raftkv: warning: only the last --profile is used; for several, pass --merge spring\n",
            cli->err);
        return;
    }
    rk_buf_init(&list, INPUT_SIZE_MAX);
    for (uint32_t i = 0; i < profiles->count; i++) {
        rk_buf_append_text(&list, i > 0 ? "," : "");
        rk_buf_append_text(&list, profiles->values[i]);
    }
    json_object_set_new(definition, "Profile", json_stringn((const char *)list.data, list.size));
    rk_buf_done(&list);
}

void app_definition_add_layer(json_t *layers, const char *name, bool is_optional)
{
    const char *colon = strrchr(name, ':');
    const bool has_format =
        colon != NULL && settings_format_parse(rk_bytes_of(colon + 1)) != SETTINGS_NONE;

    json_array_append_new(layers,
                          json_pack("{ss%sbss*}", "Name", name,
                                    has_format ? (size_t)(colon - name) : strlen(name), "Optional",
                                    is_optional, "Format", has_format ? colon + 1 : NULL));
}

static void field_describe(const struct app_field *field, const json_t *value, struct rk_buf *out)
{
    const struct rk_bytes text =
        text_trim(rk_bytes_of(json_is_true(value) ? "true" : json_string_value(value)));

    if (text.size == 0 && json_array_size(value) == 0) {
        return;
    }
    rk_buf_append_text(out, flag_table[field->flag].name);
    rk_buf_append_text(out, ": ");
    rk_buf_append(out, text.data, text.size);
    reply_append_joined(out, value, ",");
    rk_buf_append_byte(out, '\n');
}

void app_definition_describe(const json_t *definition, struct rk_buf *out)
{
    const json_t *layers = json_object_get(definition, "Layers");

    for (size_t i = 0; i < json_array_size(layers); i++) {
        const json_t *layer = json_array_get(layers, i);
        rk_buf_append_text(out, reply_is_true(layer, "Optional") ? "optional-layer: " : "layer: ");
        if (reply_is_true(layer, "Hidden")) {
            rk_buf_append_text(out, "(hidden)\n");
        } else if (json_object_get(layer, "Format") != NULL) {
            reply_append_cell(out, layer, "Name", ':');
            reply_append_cell(out, layer, "Format", '\n');
        } else {
            reply_append_cell(out, layer, "Name", '\n');
        }
    }
    for (const struct app_field *field = app_fields; field < app_fields + app_fields_count;
         field++) {
        const json_t *parent =
            field->is_of_policy ? json_object_get(definition, "Policy") : definition;
        field_describe(field, json_object_get(parent, field->member), out);
    }
}
