#include "api/apps/app_form.h"

#include <stdio.h>

#include "api/answer.h"
#include "api/apps/app_chain.h"
#include "api/apps/app_mask.h"
#include "api/apps/app_request.h"
#include "api/body.h"
#include "api/record_json.h"
#include "api/warning.h"
#include "base/array.h"
#include "base/equal.h"
#include "base/text/json_usage.h"
#include "base/text/parse.h"
#include "base/time_units.h"
#include "base/utf8.h"
#include "settings/settings.h"

enum { DURATION_SIZE_MAX = 64 };

_Static_assert(SM_APP_STEPS_MAX == 16 && SM_APP_LAYERS_MAX == 32 && SM_APP_LAYER_SIZE_MAX == 512 &&
                   SM_APP_PROFILE_SIZE_MAX == 255 && SM_APP_SCHEMA_SIZE_MAX == 512 << 10 &&
                   SM_APP_DETAIL_SIZE_MAX == 1024,
               "the messages below state these limits");

/* Decoding never makes a string longer, so `texts` does not move. The extra room is for the default service name
 * and the masked texts. */
void app_form_init(struct app_form *form, struct api_call *call, struct http_response *response)
{
    *form = (struct app_form){.call = call, .response = response};
    rk_buf_init(&form->texts, (size_t)call->request->body.size + SM_APP_NAME_SIZE_MAX +
                                  SM_APP_DETAIL_SIZE_MAX + REGISTRY_TEXT_SIZE_MAX);
    rk_buf_reserve(&form->texts, form->texts.size_max);
}

void app_form_done(struct app_form *form)
{
    rk_buf_done(&form->texts);
}

static bool body_take(struct app_form *form)
{
    return app_name_check(form->call, form->response) &&
           body_read(form->call, form->response, &form->body) &&
           (form->body.kind == RK_JSON_OBJECT ||
            record_fault(form->response, "the body", "must be an object"));
}

static bool unknown_field_refuse(void *context, const struct rk_json_unused *field)
{
    return record_fault(context, field->path, "is not a known field");
}

/* A warning would not do: a misspelled field could remove a rollout policy, or lose a rejection. */
bool app_form_has_only_known_fields(const struct app_form *form)
{
    rk_json_usage_visit(form->call->body_usage, unknown_field_refuse, form->response);
    return form->response->status == 200;
}

bool app_form_string(struct app_form *form, const struct rk_json_value *value, const char *name,
                     struct rk_bytes *ret)
{
    const size_t start = form->texts.size;
    const bool is_string =
        value->kind == RK_JSON_NULL || rk_json_read_text(value, &form->texts) == RK_OK;

    *ret = (struct rk_bytes){.data = form->texts.data + start,
                             .size = (uint32_t)(form->texts.size - start)};
    return is_string || record_fault(form->response, name, "must be a string");
}

static bool text_take(struct app_form *form, const struct rk_json_value *object, const char *name,
                      struct rk_bytes *ret)
{
    const struct rk_json_value value = record_pick(object, name, NULL);

    return app_form_string(form, &value, name, ret);
}

/* -- rollout policies; a missing or empty field keeps its default -- */

bool app_form_duration(struct rk_bytes text, struct sm_app_amount *ret)
{
    char duration[DURATION_SIZE_MAX] = "";
    int64_t duration_ns = 0;

    if (text.size < sizeof(duration) && rk_utf8_is_text(text)) {
        rk_bytes_copy(duration, text);
    }
    if (rk_parse_duration(duration, &duration_ns) != RK_OK || duration_ns < 0) {
        return false;
    }
    const uint64_t duration_ms = ((uint64_t)duration_ns + NS_PER_MS - 1) / NS_PER_MS;
    *ret = (struct sm_app_amount){.value = duration_ms < UINT32_MAX ? (uint32_t)duration_ms
                                                                    : UINT32_MAX};
    return true;
}

/* Appends a step such as "25%" or "25%:10m". */
static bool step_parse(struct rk_bytes text, struct sm_app_steps *steps)
{
    const uint8_t *colon = text.size > 0 ? memchr(text.data, ':', text.size) : NULL;
    const uint32_t size = colon != NULL ? (uint32_t)(colon - text.data) : text.size;
    struct sm_app_amount bake = {.value = 0};

    if (colon != NULL &&
        !app_form_duration((struct rk_bytes){colon + 1, text.size - size - 1}, &bake)) {
        return false;
    }
    steps->has_bake[steps->count] = colon != NULL;
    steps->bakes_ms[steps->count] = bake.value;
    return sm_app_amount_parse((struct rk_bytes){text.data, size}, &steps->items[steps->count++]);
}

static bool steps_take(struct app_form *form, const struct rk_json_value *policy,
                       struct sm_app_steps *ret)
{
    const struct rk_json_value list = record_pick(policy, "Steps", NULL);
    bool is_valid = list.kind == RK_JSON_ARRAY;
    struct rk_json_value element;
    struct rk_json_walk walk;
    struct rk_bytes text;

    if (is_valid) {
        rk_json_walk_begin(&walk, &list);
    }
    while (is_valid && rk_json_walk_element(&walk, &element)) {
        is_valid = ret->count < SM_APP_STEPS_MAX && element.kind == RK_JSON_TEXT &&
                   app_form_string(form, &element, "Steps", &text) && step_parse(text, ret);
    }
    return (is_valid && ret->count > 0) ||
           record_fault(form->response, "Steps",
                        "must be an array of 1 to 16 strings such as \"1\", \"25%\", \"25%:10m\" "
                        "or \"pause\"");
}

static bool field_take(struct app_form *form, const struct rk_json_value *policy,
                       const struct sm_policy_field *field, struct sm_app_policy *ret)
{
    static const struct {
        bool (*parse)(struct rk_bytes text, struct sm_app_amount *ret);
        const char *fault;
    } types[] = {
        [SM_POLICY_DURATION] = {app_form_duration, "must be a duration, such as \"30s\""},
        [SM_POLICY_COUNT] = {sm_app_amount_parse, "must be a count, such as \"3\""},
        [SM_POLICY_PERCENT] = {sm_app_amount_parse, "must be a percentage, such as \"25%\""},
        [SM_POLICY_AMOUNT] = {sm_app_amount_parse,
                              "must be a count or a percentage, such as \"3\" or \"25%\""},
    };
    struct sm_app_amount value;
    struct rk_bytes text;

    return text_take(form, policy, field->name, &text) &&
           (text.size == 0 ||
            (types[field->type].parse(text, &value) && sm_policy_set(field, ret, value)) ||
            record_fault(form->response, field->name, types[field->type].fault));
}

static bool policy_take(struct app_form *form, struct sm_app_policy *ret)
{
    const struct rk_json_value policy = record_pick(&form->body, "Policy", NULL);

    if (policy.kind != RK_JSON_OBJECT) {
        return policy.kind == RK_JSON_NULL ||
               record_fault(form->response, "Policy", "must be an object or null");
    }
    *ret = sm_app_policy_default();
    rk_json_mark_has_defaults(&policy);
    if (!steps_take(form, &policy, &ret->steps)) {
        return false;
    }
    for (const struct sm_policy_field *field = sm_policy_fields; field->name != NULL; field++) {
        if (!field_take(form, &policy, field, ret)) {
            return false;
        }
    }
    const char *problem = sm_app_policy_problem(ret);
    return problem == NULL || record_fault(form->response, "Policy:", problem);
}

/* -- definitions -- */

static bool flag_take(const struct app_form *form, const struct rk_json_value *object,
                      const char *name, bool *ret)
{
    const struct rk_json_value value = record_pick(object, name, NULL);

    *ret = value.kind == RK_JSON_BOOL && *value.text.data == 't';
    return value.kind == RK_JSON_BOOL || value.kind == RK_JSON_NULL ||
           record_fault(form->response, name, "must be true or false");
}

/* Returns NULL, or why a layer with this name cannot follow `earlier`. */
static const char *layer_fault(const struct api_options *options,
                               const struct sm_app_layers *earlier, struct rk_bytes name,
                               struct rk_bytes format)
{
    if (name.size == 0) {
        return "must be an object with a Name";
    }
    if (name.size > SM_APP_LAYER_SIZE_MAX || request_key_fault(options, name) != REQUEST_OK) {
        return "must be a valid key or folder of at most 512 bytes";
    }
    const bool needs_format =
        !sm_app_layer_is_folder(name) && settings_format_of(name) == SETTINGS_NONE;
    if (needs_format && settings_format_parse(format) == SETTINGS_NONE) {
        return "must end with .yaml, .yml, .json, .properties or .env, or with / for a folder, or "
               "have the Format yaml, json, properties or env, as in --layer KEY:yaml";
    }
    if (!needs_format && format.size > 0) {
        return "cannot have a Format, because its name determines the format";
    }
    return sm_app_layers_have(earlier, name) ? "is listed twice" : NULL;
}

static bool layer_add(struct app_form *form, const struct rk_json_value *object,
                      struct sm_app_layers *layers)
{
    struct sm_app_layer layer = {.is_optional = false};
    struct rk_bytes format;
    bool is_hidden = false;
    char place[32];

    if (!text_take(form, object, "Name", &layer.name) ||
        !text_take(form, object, "Format", &format) ||
        !flag_take(form, object, "Optional", &layer.is_optional) ||
        !flag_take(form, object, "Hidden", &is_hidden)) {
        return false;
    }
    layer.name = request_strip_slashes(layer.name);
    layer.name.size = is_hidden ? 0 : layer.name.size;
    const char *fault =
        is_hidden ? NULL : layer_fault(form->call->options, layers, layer.name, format);
    if (fault != NULL) {
        (void)snprintf(place, sizeof(place), "layer %u", layers->count + 1);
        return record_fault(form->response, place, fault);
    }
    layer.format = (uint8_t)settings_format_parse(format);
    layer.is_guarded = app_access_writes_layer(form->call->access, layer.name);
    layers->items[layers->count++] = layer;
    return true;
}

static bool layers_take(struct app_form *form, struct sm_app_layers *ret)
{
    static const char fault[] = "must be an array of 1 to 32 layers";
    const struct rk_json_value list = record_pick(&form->body, "Layers", NULL);
    struct rk_json_value element;
    struct rk_json_walk walk;

    if (list.kind != RK_JSON_ARRAY) {
        return record_fault(form->response, "Layers", fault);
    }
    for (rk_json_walk_begin(&walk, &list); rk_json_walk_element(&walk, &element);) {
        if (ret->count == SM_APP_LAYERS_MAX) {
            return record_fault(form->response, "Layers", fault);
        }
        if (!layer_add(form, &element, ret)) {
            return false;
        }
    }
    return ret->count > 0 || record_fault(form->response, "Layers", fault);
}

static bool service_take(struct app_form *form, struct sm_app_definition *ret)
{
    if (!text_take(form, &form->body, "Service", &ret->service)) {
        return false;
    }
    if (ret->service.size == 0) {
        for (uint32_t i = 0; i < ret->name.size; i++) {
            rk_buf_append_byte(&form->texts, ret->name.data[i] == '/' ? '-' : ret->name.data[i]);
        }
        ret->service.size = ret->name.size;
    }
    return record_name_check(REGISTRY_SERVICE, "Service", ret->service, form->response);
}

static bool merge_take(struct app_form *form, struct sm_app_definition *ret)
{
    struct rk_bytes rules;

    if (!text_take(form, &form->body, "Merge", &rules) ||
        !flag_take(form, &form->body, "KeepOrder", &ret->keeps_order)) {
        return false;
    }
    ret->is_spring = rk_bytes_equal_text(rules, "spring");
    if (ret->is_spring && ret->keeps_order) {
        return record_fault(form->response, "KeepOrder",
                            "cannot be combined with Spring's rules, which define the order");
    }
    return ret->is_spring || rules.size == 0 || rk_bytes_equal_text(rules, "patch") ||
           record_fault(form->response, "Merge", "must be patch or spring");
}

static bool after_take(struct app_form *form, struct rk_bytes *ret)
{
    return text_take(form, &form->body, "After", ret) &&
           (ret->size == 0 || sm_app_name_is_valid(*ret) ||
            rk_bytes_equal_text(*ret, APP_AFTER_HIDDEN) ||
            record_fault(form->response, "After", "must be the name of an app"));
}

bool app_form_definition(struct app_form *form, struct sm_app_definition *ret)
{
    static const char *const read_only[] = {"Name",        "Changed",       "Fault",
                                            "FaultDetail", "ServiceDenied", "Preview"};
    struct rk_json_value ignored[RK_COUNT_OF(read_only)];

    *ret = (struct sm_app_definition){.name = request_key(form->call)};
    if (!body_take(form) || !layers_take(form, &ret->layers) || !service_take(form, ret) ||
        !flag_take(form, &form->body, "GrantService", &ret->is_service_granted) ||
        !policy_take(form, &ret->policy) || !merge_take(form, ret) ||
        !after_take(form, &ret->after) || !text_take(form, &form->body, "Profile", &ret->profile) ||
        !text_take(form, &form->body, "Schema", &ret->schema)) {
        return false;
    }
    if (ret->profile.size > SM_APP_PROFILE_SIZE_MAX || !rk_utf8_is_text(ret->profile)) {
        return record_fault(form->response, "Profile", "must be text of at most 255 bytes");
    }
    if (ret->schema.size > SM_APP_SCHEMA_SIZE_MAX) {
        answer_text(form->response, 413, "The schema of an app is limited to 512 KiB");
        return false;
    }
    rk_json_pick(&form->body, read_only, RK_COUNT_OF(read_only), ignored);
    return app_form_has_only_known_fields(form);
}

/* -- reports -- */

bool app_form_id(struct app_form *form, const struct rk_json_value *value, const char *name,
                 struct rk_uuid *ret)
{
    char id[RK_UUID_TEXT_SIZE] = "";
    struct rk_bytes text;

    if (!app_form_string(form, value, name, &text)) {
        return false;
    }
    if (text.size < sizeof(id)) {
        rk_bytes_copy(id, text);
    }
    return text.size == 0 || rk_uuid_parse(id, ret) == RK_OK ||
           record_fault(form->response, name,
                        "must be a version ID, as in X-Raftkv-App-Version-Id");
}

static bool reason_take(struct app_form *form, const struct rk_json_value *value,
                        enum sm_app_reason *ret)
{
    struct rk_bytes text;

    if (!app_form_string(form, value, "Reason", &text)) {
        return false;
    }
    for (uint32_t i = SM_APP_REASON_NONE; i <= SM_APP_REASON_ERROR; i++) {
        *ret = (enum sm_app_reason)i;
        if (rk_bytes_equal_text(text, sm_app_reason_text(*ret))) {
            return true;
        }
    }
    return record_fault(form->response, "Reason", "must be invalid, exited, unhealthy or error");
}

static bool job_take(struct app_form *form, enum sm_app_job *ret)
{
    struct rk_bytes text;

    if (!text_take(form, &form->body, "Job", &text)) {
        return false;
    }
    if (rk_bytes_equal_text(text, "starting")) {
        *ret = SM_APP_JOB_STARTING;
    } else if (rk_bytes_equal_text(text, "ended")) {
        *ret = SM_APP_JOB_ENDED;
    } else if (text.size > 0) {
        return record_fault(form->response, "Job", "must be starting or ended");
    }
    return true;
}

void app_form_mask(struct app_form *form, const struct sm_app_report *report, uint32_t size_max,
                   struct rk_bytes *text)
{
    const size_t start = form->texts.size;

    if (text->size > 0) {
        app_mask_append(form->call->root, form->call->access, report, *text, size_max,
                        &form->texts);
        *text = (struct rk_bytes){form->texts.data + start, (uint32_t)(form->texts.size - start)};
    }
}

bool app_form_outcome(struct app_form *form, struct sm_app_report *ret)
{
    enum { INSTANCE, NODE, APPLIED, REJECTED, REASON, DETAIL, FIELDS_COUNT };
    static const char *const names[] = {"Instance", "Node",   "Applied",
                                        "Rejected", "Reason", "Detail"};
    static const struct rk_uuid none;
    struct rk_json_value fields[FIELDS_COUNT];

    *ret = (struct sm_app_report){.app = request_key(form->call)};
    if (!body_take(form)) {
        return false;
    }
    rk_json_pick(&form->body, names, FIELDS_COUNT, fields);
    if (!app_form_string(form, &fields[INSTANCE], "Instance", &ret->service_id) ||
        !record_name_check(REGISTRY_SERVICE, "Instance", ret->service_id, form->response) ||
        !app_form_string(form, &fields[NODE], "Node", &ret->node) ||
        (ret->node.size > 0 &&
         !record_name_check(REGISTRY_NODE, "Node", ret->node, form->response)) ||
        !app_form_id(form, &fields[APPLIED], "Applied", &ret->applied) ||
        !app_form_id(form, &fields[REJECTED], "Rejected", &ret->rejected) ||
        !reason_take(form, &fields[REASON], &ret->reason) ||
        !app_form_string(form, &fields[DETAIL], "Detail", &ret->detail)) {
        return false;
    }
    if (ret->reason == SM_APP_REASON_NONE && !rk_uuid_equal(&ret->rejected, &none)) {
        ret->reason = SM_APP_REASON_ERROR;
    }
    /* A long stack trace must not prevent the rejection from being recorded. */
    if (ret->detail.size > SM_APP_DETAIL_SIZE_MAX) {
        warning_add(form->call, "the detail is truncated to 1024 bytes");
    }
    if (ret->detail.size > 0 && app_mask_is_impossible(form->call, ret)) {
        ret->detail =
            rk_bytes_of("(not stored, because it may quote secrets of an unknown version)");
    } else {
        app_form_mask(form, ret, SM_APP_DETAIL_SIZE_MAX, &ret->detail);
    }
    return true;
}

bool app_form_report(struct app_form *form, struct sm_app_report *ret)
{
    return app_form_outcome(form, ret) && job_take(form, &ret->job) &&
           app_form_has_only_known_fields(form);
}
