/* api_history.c -- the settings of the key history, and purging it: /v1/history/config and /v1/history/kv/{key}.
 *
 * While history has never been enabled, the only command that is proposed is the one that enables it, or a purge in a
 * cluster that has apps. */
#include "api/access.h"
#include "api/answer.h"
#include "api/app_access.h"
#include "api/body.h"
#include "api/kv/history_point.h"
#include "api/kv/kv_scope.h"
#include "api/propose.h"
#include "api/record_json.h"
#include "api/router.h"
#include "api/warning.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/text/parse.h"
#include "base/time_units.h"
#include "statemachine/versions/renames.h"

enum {
    SHOWN_NAME_SIZE_MAX = 128,
    NAMES_SIZE_MAX = 512 << 10,
    EXCLUDES_SIZE_MAX = SM_VERSIONS_EXCLUDES_MAX * (2 + RK_KEY_SIZE_MAX),
};

static void write_finish(struct api_call *call, const struct sm_result *result,
                         struct http_response *response)
{
    if (!result->accepted) {
        (void)history_answer_disabled(response);
        return;
    }
    http_response_header_u64(response, "X-Consul-Index", result->index);
    (void)answer_true(call, response);
}

/* -- purging -- */

static void warn_of_earlier_name(void *context, struct rk_bytes name)
{
    struct api_call *call = context;
    const bool is_long = name.size > SHOWN_NAME_SIZE_MAX;
    struct rk_buf text;

    if (!access_shows(call->access, ACL_KEY, name)) {
        warning_add(call, "versions remain under an earlier name that the token may not read");
        return;
    }
    name.size = is_long ? SHOWN_NAME_SIZE_MAX : name.size;
    rk_buf_init(&text, WARNINGS_SIZE_MAX);
    rk_buf_append_text(&text, "versions remain under the earlier name \"");
    rk_percent_encode(name, "/", &text);
    rk_buf_append_text(&text, is_long ? "...\"" : "\"");
    rk_buf_append_byte(&text, '\0');
    RK_ASSERT(rk_buf_status(&text) == RK_OK);
    warning_add(call, (const char *)text.data);
    rk_buf_done(&text);
}

struct name_listing {
    const struct api_call *call;
    struct rk_json json;
    uint64_t omitted_count;
};

static void earlier_name_render(void *context, struct rk_bytes name)
{
    struct name_listing *listing = context;

    if (!access_shows(listing->call->access, ACL_KEY, name) ||
        listing->json.buf->size > NAMES_SIZE_MAX) {
        listing->omitted_count++;
        return;
    }
    rk_json_object_begin(&listing->json);
    rk_json_member_bytes(&listing->json, "Key", "KeyBytes", name);
    rk_json_object_end(&listing->json);
}

static enum api_action earlier_names_respond(const struct api_call *call,
                                             struct sm_versions_scope scope,
                                             struct http_response *response)
{
    struct name_listing listing = {.call = call};

    answer_json_begin(call, response, &listing.json);
    rk_json_object_begin(&listing.json);
    rk_json_member_array_begin(&listing.json, "EarlierNames");
    sm_versions_visit_earlier_names(call->root, scope, earlier_name_render, &listing);
    rk_json_array_end(&listing.json);
    rk_json_member_u64(&listing.json, "OmittedNames", listing.omitted_count);
    rk_json_object_end(&listing.json);
    return API_RESPOND;
}

static enum api_action forget_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    const struct sm_versions_scope scope = kv_scope(call);
    const struct sm_command command = {.type = SM_COMMAND_KV_FORGET,
                                       .forget = {.key = scope.key, .is_prefix = scope.is_prefix}};

    (void)node;
    if (!kv_scope_check(call, response)) {
        return API_RESPOND;
    }
    /* This node may not know yet that history was enabled, or that the key was renamed. */
    if (api_waits_for_refresh(call)) {
        return API_READ;
    }
    if (!sm_forget_is_possible(call->root)) {
        return history_answer_disabled(response);
    }
    if (call->parameters.dry_run) {
        return access_may_do(call->access, call->root, &command)
                   ? earlier_names_respond(call, scope, response)
                   : API_RESPOND;
    }
    sm_versions_visit_earlier_names(call->root, scope, warn_of_earlier_name, call);
    call->memo = app_access_remember(call->access, call->root);
    return propose(call, &command, scope.key.size);
}

static void forget_finish(struct api_call *call, const struct sm_result *result,
                          struct http_response *response)
{
    struct rk_bytes list;
    const uint64_t count = sm_app_kept_read(rk_buf_bytes(&result->body), &list);
    struct sm_app_kept kept;
    struct rk_json json;

    if (count == 0) {
        write_finish(call, result, response);
        return;
    }
    http_response_header_u64(response, "X-Consul-Index", result->index);
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_member_array_begin(&json, "KeptAppVersions");
    while (sm_app_kept_next(&list, &kept)) {
        if (app_access_recalls(call->memo, kept.app)) {
            rk_json_object_begin(&json);
            rk_json_name(&json, "App");
            rk_json_bytes(&json, kept.app);
            rk_json_member_u64(&json, "Version", kept.number);
            rk_json_object_end(&json);
        }
    }
    rk_json_array_end(&json);
    rk_json_member_u64(&json, "KeptAppVersionsCount", count);
    rk_json_object_end(&json);
}

/* -- reading the settings -- */

static void config_finish(struct api_call *call, const struct sm_root *root,
                          const struct node_view *node, struct http_response *response,
                          bool *ret_streams)
{
    const struct sm_command_versions_config config = sm_versions_config(root);
    const struct sm_versions_usage usage = sm_versions_usage(root);
    struct rk_bytes prefix;
    struct rk_json json;

    *ret_streams = false;
    answer_standing_headers(response, node);
    answer_json_begin(call, response, &json);
    rk_json_object_begin(&json);
    rk_json_member_bool(&json, "Enabled", config.is_enabled);
    rk_json_member_u64(&json, "MaxSize", config.max_size);
    rk_json_member_u64(&json, "MaxVersions", config.max_versions);
    answer_duration_render(&json, "MaxAge", config.max_age_ms);
    rk_json_member_array_begin(&json, "Exclude");
    for (struct rk_bytes rest = config.excludes; sm_versions_exclude_next(&rest, &prefix);) {
        rk_json_bytes(&json, prefix);
    }
    rk_json_array_end(&json);
    rk_json_member_bool(&json, "IncludeLocks", config.includes_locks);
    rk_json_member_bool(&json, "IncludeTTL", config.includes_ttl);
    rk_json_member_u64(&json, "Size", usage.size);
    rk_json_member_u64(&json, "SizeLimit", usage.limit);
    rk_json_member_u64(&json, "Versions", usage.count);
    rk_json_member_u64(&json, "Evictions", usage.evictions);
    rk_json_object_end(&json);
}

/* -- changing the settings; each function returns false after it has put an error into the response -- */

struct config_form {
    const struct api_call *call;
    struct http_response *response;
    struct rk_json_value body;
    struct sm_command_versions_config config;
    struct rk_buf excludes;
    struct rk_buf text;
};

/* Returns whether the body has the member, and adds its field to the command if so. */
static bool member_find(struct config_form *form, const char *name, enum sm_versions_field field,
                        struct rk_json_value *ret)
{
    *ret = record_pick(&form->body, name, NULL);
    if (ret->kind != RK_JSON_NULL) {
        form->config.fields |= (uint8_t)field;
    }
    return ret->kind != RK_JSON_NULL;
}

static bool switch_take(struct config_form *form, const char *name, enum sm_versions_field field,
                        bool *ret)
{
    struct rk_json_value value;

    if (!member_find(form, name, field, &value)) {
        return true;
    }
    *ret = *value.text.data == 't';
    return value.kind == RK_JSON_BOOL ||
           record_fault(form->response, name, "must be true or false");
}

/* Applies the state machine's validation. It runs after each field, so a failure is due to that field. */
static bool is_legal(const struct config_form *form)
{
    return sm_versions_config_is_legal(&form->config);
}

_Static_assert(SM_VERSIONS_SIZE_MIN == 16 << 10 && SM_VERSIONS_SIZE_MAX == 256 << 20 &&
                   SM_VERSIONS_PER_KEY_MAX == 1000000 && SM_VERSIONS_AGE_MS_MIN == 1000 &&
                   SM_VERSIONS_EXCLUDES_MAX == 64,
               "the error messages below state these limits");

static bool number_take(struct config_form *form, const char *name, enum sm_versions_field field,
                        uint64_t *ret, const char *fault)
{
    struct rk_json_value value;

    return !member_find(form, name, field, &value) ||
           (rk_json_read_u64(&value, ret) == RK_OK && is_legal(form)) ||
           record_fault(form->response, name, fault);
}

static bool age_take(struct config_form *form)
{
    struct rk_json_value value;
    int64_t age_ns = -1;

    if (!member_find(form, "MaxAge", SM_VERSIONS_FIELD_AGE, &value)) {
        return true;
    }
    const bool is_text = rk_json_read_text(&value, &form->text) == RK_OK;
    rk_buf_append_byte(&form->text, '\0');
    const bool is_duration = is_text && rk_buf_status(&form->text) == RK_OK &&
                             rk_parse_duration((const char *)form->text.data, &age_ns) == RK_OK;
    form->config.max_age_ms = ((uint64_t)age_ns + NS_PER_MS - 1) / NS_PER_MS;
    return (is_duration && age_ns >= 0 && is_legal(form)) ||
           record_fault(form->response, "MaxAge",
                        "must be a duration from \"1s\" to \"87600h\", or \"0s\" for no limit");
}

static bool exclude_add(struct config_form *form, const struct rk_json_value *value)
{
    rk_buf_reset(&form->text);
    if (rk_json_read_text(value, &form->text) != RK_OK) {
        return false;
    }
    const struct rk_bytes prefix = request_strip_slashes(rk_buf_bytes(&form->text));
    if (request_key_fault(form->call->options, prefix) != REQUEST_OK) {
        return false;
    }
    sm_versions_exclude_append(prefix, &form->excludes);
    form->config.excludes = rk_buf_bytes(&form->excludes);
    return rk_buf_status(&form->excludes) == RK_OK && is_legal(form);
}

static bool excludes_take(struct config_form *form)
{
    struct rk_json_value list;
    struct rk_json_value element;
    struct rk_json_walk walk;

    if (!member_find(form, "Exclude", SM_VERSIONS_FIELD_EXCLUDES, &list)) {
        return true;
    }
    bool is_valid = list.kind == RK_JSON_ARRAY;
    if (is_valid) {
        rk_json_walk_begin(&walk, &list);
    }
    while (is_valid && rk_json_walk_element(&walk, &element)) {
        is_valid = exclude_add(form, &element);
    }
    return is_valid ||
           record_fault(form->response, "Exclude",
                        "must be an array of at most 64 key prefixes, none of them empty");
}

static bool form_take(struct config_form *form)
{
    static const char *const read_only[] = {"Size", "SizeLimit", "Versions", "Evictions"};
    struct sm_command_versions_config *config = &form->config;

    for (size_t i = 0; i < RK_COUNT_OF(read_only); i++) {
        (void)record_pick(&form->body, read_only[i], NULL); /* prevents a warning */
    }
    return switch_take(form, "Enabled", SM_VERSIONS_FIELD_ENABLED, &config->is_enabled) &&
           switch_take(form, "IncludeLocks", SM_VERSIONS_FIELD_LOCKS, &config->includes_locks) &&
           switch_take(form, "IncludeTTL", SM_VERSIONS_FIELD_TTL, &config->includes_ttl) &&
           number_take(form, "MaxSize", SM_VERSIONS_FIELD_SIZE, &config->max_size,
                       "must be a number of bytes from 16384 (16 KiB) to 268435456 (256 MiB)") &&
           number_take(form, "MaxVersions", SM_VERSIONS_FIELD_VERSIONS, &config->max_versions,
                       "must be a number from 2 to 1000000, or 0 for no limit") &&
           age_take(form) && excludes_take(form) &&
           (config->fields != 0 ||
            record_fault(form->response, "the body",
                         "must be an object with Enabled, MaxSize, MaxVersions, MaxAge, Exclude, "
                         "IncludeLocks or IncludeTTL"));
}

static enum api_action config_propose(struct api_call *call,
                                      const struct sm_command_versions_config *config,
                                      struct http_response *response)
{
    const struct sm_command command = {.type = SM_COMMAND_VERSIONS_CONFIG,
                                       .versions_config = *config};

    if (config->is_enabled || call->root->versions.state.is_configured) {
        return propose(call, &command, config->excludes.size);
    }
    if (api_waits_for_refresh(call)) { /* this node may not know yet that history was enabled */
        return API_READ;
    }
    return config->fields == SM_VERSIONS_FIELD_ENABLED ? answer_true(call, response)
                                                       : history_answer_disabled(response);
}

static enum api_action config_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    struct config_form form = {.call = call, .response = response, .config.wall_ms = rk_wall_ms()};
    enum api_action action = API_RESPOND;

    (void)node;
    rk_buf_init(&form.excludes, EXCLUDES_SIZE_MAX);
    rk_buf_init(&form.text, RK_KEY_SIZE_MAX);
    if (body_read(call, response, &form.body) && form_take(&form)) {
        action = config_propose(call, &form.config, response);
    }
    rk_buf_done(&form.excludes);
    rk_buf_done(&form.text);
    return action;
}

const struct api_route history_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/history/config",
     .needs = NEEDS(OPERATOR, READ),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(stale) | PARAMETER(consistent),
     .finish_read = config_finish},
    {.method = HTTP_PUT,
     .path = "/v1/history/config",
     .takes_message = true,
     .needs = NEEDS(OPERATOR, WRITE),
     .body_limit = 8 * EXCLUDES_SIZE_MAX, /* JSON escapes a byte in up to six */
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty),
     .begin = config_begin,
     .finish_write = write_finish},
    {.method = HTTP_DELETE,
     .path = "/v1/history/kv/",
     .takes_message = true,
     .needs = NEEDS_TO_WRITE(KEY),
     .rest = "key",
     .rest_is_key = true,
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(recurse) | PARAMETER(dry_run),
     .begin = forget_begin,
     .finish_write = forget_finish},
    {.path = NULL},
};
