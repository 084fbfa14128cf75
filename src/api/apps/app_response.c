#include "api/apps/app_response.h"

#include "api/answer.h"
#include "api/apps/app_actions.h"
#include "api/attribution.h"
#include "base/text/parse.h"
#include "settings/settings.h"
#include "statemachine/apps/rollout.h"

void app_text_render(struct rk_json *json, const char *name, struct rk_bytes text)
{
    rk_json_name(json, name);
    (void)rk_json_bytes(json, text);
}

void app_id_render(struct rk_json *json, const char *name, const struct rk_uuid *id)
{
    static const struct rk_uuid none;
    char text[RK_UUID_TEXT_SIZE] = "";

    if (!rk_uuid_equal(id, &none)) {
        rk_uuid_format(id, text);
    }
    rk_json_member_text(json, name, text);
}

static void layers_render(struct rk_json *json, const struct api_access *access,
                          const struct sm_app_layers *layers)
{
    rk_json_member_array_begin(json, "Layers");
    for (uint32_t i = 0; i < layers->count; i++) {
        const struct sm_app_layer *layer = &layers->items[i];
        const bool is_readable = app_access_reads_layer(access, layer->name);
        rk_json_object_begin(json);
        app_text_render(json, "Name", is_readable ? layer->name : (struct rk_bytes){.size = 0});
        rk_json_member_bool(json, "Optional", layer->is_optional);
        if (layer->format != SETTINGS_NONE) {
            rk_json_member_text(json, "Format", settings_format_name(layer->format));
        }
        if (!is_readable) {
            rk_json_member_bool(json, "Hidden", true);
        }
        rk_json_object_end(json);
    }
    rk_json_array_end(json);
}

static void amount_render(struct rk_json *json, struct sm_app_amount amount)
{
    char text[SM_APP_AMOUNT_TEXT_SIZE];

    sm_app_amount_format(amount, text);
    rk_json_text(json, text);
}

static void step_render(struct rk_json *json, const struct sm_app_steps *steps, uint32_t step)
{
    enum { STEP_SIZE_MAX = 64 };
    char amount[SM_APP_AMOUNT_TEXT_SIZE];
    struct rk_buf text;

    sm_app_amount_format(steps->items[step], amount);
    rk_buf_init(&text, STEP_SIZE_MAX);
    rk_buf_append_text(&text, amount);
    if (steps->has_bake[step]) {
        rk_buf_append_byte(&text, ':');
        rk_duration_append(steps->bakes_ms[step], &text);
    }
    (void)rk_json_bytes(json, rk_buf_bytes(&text));
    rk_buf_done(&text);
}

void app_steps_render(struct rk_json *json, const struct sm_app_steps *steps)
{
    rk_json_member_array_begin(json, "Steps");
    for (uint32_t i = 0; i < steps->count; i++) {
        step_render(json, steps, i);
    }
    rk_json_array_end(json);
}

static void policy_render(struct rk_json *json, const struct sm_app_policy *policy)
{
    rk_json_object_begin(json);
    app_steps_render(json, &policy->steps);
    for (const struct sm_policy_field *field = sm_policy_fields; field->name != NULL; field++) {
        const struct sm_app_amount value = sm_policy_get(field, policy);
        if (!sm_policy_is_explicit(field, value)) {
            continue;
        }
        if (field->type == SM_POLICY_DURATION) {
            answer_duration_render(json, field->name, value.value);
        } else {
            rk_json_name(json, field->name);
            amount_render(json, value);
        }
    }
    rk_json_object_end(json);
}

void app_outline_render(struct rk_json *json, const struct api_access *access,
                        const struct sm_app_definition *definition)
{
    app_text_render(json, "Name", definition->name);
    app_text_render(json, "Service", definition->service);
    layers_render(json, access, &definition->layers);
    rk_json_name(json, "Policy");
    if (sm_app_has_policy(definition)) {
        policy_render(json, &definition->policy);
    } else {
        rk_json_null(json);
    }
}

/* The size would reveal the length of a secret, and the author and message belong to the history of a layer. */
void app_version_render(struct rk_json *json, const struct app_view *view,
                        const struct sm_app_version *version)
{
    static const struct sm_author nobody;
    const bool is_readable = app_access_reads(view->access, &version->layers);

    rk_json_object_begin(json);
    rk_json_member_u64(json, "Number", version->number);
    app_id_render(json, "ID", &version->id);
    rk_json_member_u64(json, "Index", version->index);
    rk_json_member_u64(json, "CauseIndex", version->cause_index);
    attribution_time_render(json, version->wall_ms);
    attribution_render(json, is_readable ? &version->author : &nobody);
    app_withdrawal_render(json, view, version);
    layers_render(json, view->access, &version->layers);
    rk_json_member_u64(json, "Size", is_readable ? version->document.size : 0);
    rk_json_member_text(json, "Stage", sm_app_stage_text(view->root, &view->app, version->number));
    if (version->standing == SM_APP_UNPROMOTED) {
        rk_json_member_bool(json, "NeverStable", true);
    }
    rk_json_member_u64(json, "Running",
                       sm_app_running_count(view->root, view->app.definition.name, &version->id));
    rk_json_member_bool(json, "Readable", is_readable);
    rk_json_object_end(json);
}
