#include "api/key_format.h"

#include <stdio.h>

#include "api/body.h"
#include "api/warning.h"
#include "apps/write_check.h"
#include "base/equal.h"
#include "base/text/json_check.h"
#include "base/utf8.h"
#include "schema/text.h"
#include "statemachine/apps/apps.h"

/* Limits the time for which a request holds up its HTTP loop. */
enum { APPS_EXAMINED_MAX = 2000 };

_Static_assert((int)SETTINGS_PROPERTIES == (int)SM_APP_LAYER_FORMAT_MAX, "layers store a format");

struct search {
    const struct sm_root *root;
    struct settings_source source;
    uint32_t apps_count;
};

enum settings_format key_format_of_schema(enum sm_schema_format format)
{
    static const enum settings_format formats[SM_SCHEMA_FORMATS_COUNT] = {
        [SM_SCHEMA_JSON] = SETTINGS_JSON,
        [SM_SCHEMA_YAML] = SETTINGS_YAML,
        [SM_SCHEMA_JSONC] = SETTINGS_JSON,
        [SM_SCHEMA_ENV] = SETTINGS_ENV,
        [SM_SCHEMA_PROPERTIES] = SETTINGS_PROPERTIES};

    return formats[format];
}

static bool app_visit(void *context, struct rk_bytes name)
{
    struct search *it = context;
    struct sm_app app;
    const uint32_t count = sm_app_get(it->root, name, &app) ? app.definition.layers.count : 0;

    for (uint32_t i = 0; i < count; i++) {
        const struct sm_app_layer *layer = &app.definition.layers.items[i];
        if (layer->is_guarded && rk_bytes_equal(layer->name, it->source.key)) {
            it->source.format = (enum settings_format)layer->format;
        }
    }
    return it->source.format == SETTINGS_NONE && ++it->apps_count < APPS_EXAMINED_MAX;
}

static bool is_json(struct rk_bytes text)
{
    struct rk_json_fault fault;

    return rk_json_check(rk_utf8_skip_mark(text), DOCUMENT_DEPTH_MAX, &text, &fault) == RK_OK;
}

struct settings_source key_format_source(const struct api_call *call, const struct sm_root *root,
                                         struct rk_bytes key, struct rk_bytes text)
{
    struct search it = {.root = root,
                        .source = {.key = key,
                                   .text = text,
                                   .format = settings_format_of(key),
                                   .document = (uint32_t)call->parameters.document}};
    struct sm_schema schema;

    if (it.source.format == SETTINGS_NONE) {
        (void)sm_apps_visit_users(root, key, false, app_visit, &it);
    }
    /* A schema for YAML also accepts JSON, which a patch must not turn into YAML. */
    if (it.source.format == SETTINGS_NONE &&
        sm_schema_first_of(root, &(struct sm_schema_value){.key = key, .value = text}, &schema) &&
        (schema.format > SM_SCHEMA_YAML || (schema.format == SM_SCHEMA_YAML && !is_json(text)))) {
        it.source.format = key_format_of_schema(schema.format);
    }
    return it.source;
}

bool key_format_is_parsed(const struct sm_root *root, struct rk_bytes key, struct rk_bytes text)
{
    struct sm_schema schema;

    return settings_format_of(key) != SETTINGS_NONE ||
           sm_schema_first_of(root, &(struct sm_schema_value){.key = key, .value = text},
                              &schema) ||
           app_write_check_is_used(root, key, false);
}

bool key_format_is_valid(struct rk_bytes text, enum settings_format format,
                         struct schema_violation *violation)
{
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};
    struct settings_value value;

    if (text.size == 0) {
        return true;
    }
    const enum rk_status status = settings_value_read(
        text, format, (struct settings_mode){.is_quiet = true}, &budget, &value, violation);
    settings_value_done(&value);
    return status != RK_INVALID;
}

/* Users keep templates under such names, so this cannot be a refusal. line_breaks_judge() parses the other values. */
void key_format_warn(struct api_call *call, struct rk_bytes key, struct rk_bytes text)
{
    const enum settings_format format = settings_format_of(key);
    struct schema_violation violation;
    char warning[WARNINGS_SIZE_MAX];

    if (format != SETTINGS_NONE && !body_may_be_joined(call->request) &&
        !key_format_is_valid(text, format, &violation)) {
        (void)snprintf(warning, sizeof(warning),
                       "the value cannot be read as %s: see line %u, column %u",
                       settings_format_name(format), violation.line, violation.column);
        warning_add(call, warning);
    }
}
