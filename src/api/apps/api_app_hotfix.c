/* api_app_hotfix.c -- makes the patched settings of a key stable at once, and lists the apps that would get them. */
#include "api/answer.h"
#include "api/app_names.h"
#include "api/apps/app_control.h"
#include "api/apps/app_request.h"
#include "api/key_format.h"
#include "api/propose.h"
#include "api/router.h"
#include "apps/hotfix.h"
#include "base/clock.h"
#include "base/equal.h"
#include "settings/patch.h"

static struct rk_bytes key_of(const struct api_call *call)
{
    return request_strip_slashes(rk_bytes_of(call->parameters.used_key));
}

/* The responses depend on the key's value and on the apps that use it. */
static bool key_is_readable(const struct api_call *call)
{
    return access_shows(call->access, ACL_KEY, key_of(call)) ||
           acl_refuse(&call->access->token.rights, ACL_KEY, key_of(call), ACL_READ,
                      &call->access->why);
}

/* Replacing a whole file could hurry the pending changes of other people. */
static bool is_file_of(const struct sm_app *app, struct rk_bytes key)
{
    const struct sm_app_layers *layers = &app->definition.layers;

    for (uint32_t i = 0; i < layers->count; i++) {
        if (rk_bytes_equal(layers->items[i].name, key) && !sm_app_layer_is_folder(key)) {
            return true;
        }
    }
    return false;
}

static enum api_action file_refuse(struct http_response *response)
{
    return answer_text(response, 409,
                       "the key is a whole settings file; name the settings with `raftkv kv patch "
                       "KEY NAME=VALUE --now`");
}

/* -- the apps that use a key -- */

struct users {
    const struct api_call *call;
    const struct sm_root *root;
    struct app_paths names;
    bool is_file; /* of one of these apps */
};

static bool user_add(void *context, struct rk_bytes name)
{
    struct users *it = context;
    struct api_access *access = it->call->access;
    struct sm_app app;

    if (access == NULL || acl_allows(&access->token.rights, ACL_APP, name, ACL_WRITE)) {
        app_paths_add(&it->names, name, NULL, 0);
        it->is_file |= sm_app_get(it->root, name, &app) && is_file_of(&app, key_of(it->call));
        return true;
    }
    if (sm_app_get(it->root, name, &app) && app_access_shows(access, &app.definition)) {
        return acl_refuse(&access->token.rights, ACL_APP, name, ACL_WRITE, &access->why);
    }
    rk_buf_append_text(
        &access->why, "Permission denied: the token lacks 'app:write' on an app that uses the key");
    return false;
}

static enum api_action users_begin(struct api_call *call, const struct node_view *node,
                                   struct http_response *response)
{
    (void)node;
    return key_of(call).size > 0 ? API_READ : answer_text(response, 400, "Missing ?key");
}

static void users_finish(struct api_call *call, const struct sm_root *root,
                         const struct node_view *node, struct http_response *response,
                         bool *ret_streams)
{
    struct users it = {.call = call, .root = root};
    struct rk_json json;

    (void)ret_streams;
    answer_standing_headers(response, node);
    app_paths_init(&it.names);
    const bool is_allowed =
        key_is_readable(call) && sm_apps_visit_users(root, key_of(call), false, user_add, &it);
    if (is_allowed && it.is_file && call->parameters.raw) {
        file_refuse(response);
    } else if (is_allowed) {
        const struct app_path *names = it.names.at;
        app_paths_sort(&it.names);
        answer_json_begin(call, response, &json);
        rk_json_array_begin(&json);
        for (size_t i = 0; i < it.names.count; i++) {
            if (i == 0 || !rk_bytes_equal(names[i - 1].path, names[i].path)) {
                (void)rk_json_bytes(&json, names[i].path);
            }
        }
        rk_json_array_end(&json);
    }
    app_paths_done(&it.names);
}

/* -- the hotfix of one app -- */

/* Otherwise the hotfix would hurry the value of somebody who has written the key since. */
static bool key_has_patch(const struct api_call *call, const struct document_node *patch,
                          struct settings_source *ret)
{
    struct sm_kv_entry entry;

    if (!sm_kv_get(call->root, key_of(call), &entry)) {
        return false;
    }
    *ret = key_format_source(call, call->root, entry.key, entry.value);
    if (patch == NULL) {
        return rk_bytes_equal(call->request->body, entry.value);
    }
    return settings_patch_gives(ret, patch, entry.value);
}

/* `patch` is NULL if the body is the key's whole value. */
static enum api_action plan_propose(struct api_call *call, const struct document_node *patch,
                                    struct http_response *response)
{
    const struct rk_uuid id = rk_random_uuid();
    enum api_action action = API_RESPOND;
    struct settings_source source;
    struct app_hotfix plan;
    struct sm_app app;
    struct rk_json json;

    if (!app_find(call, call->root, response, &app) || !key_is_readable(call)) {
        return API_RESPOND;
    }
    if (patch == NULL && is_file_of(&app, key_of(call))) {
        return file_refuse(response);
    }
    if (!key_has_patch(call, patch, &source)) {
        return answer_text(response, 409,
                           "the key does not have the values of the hotfix; it may have been "
                           "written again");
    }
    app_hotfix_plan(call->root, &app, &source, patch, &id, &plan);
    if (plan.merge.fault != SM_APP_OK) {
        answer_text(response, 409, "the settings cannot become stable by themselves: ");
        rk_buf_append_text(&response->body, app_held_is_shown(call->access, call->root, &app)
                                                ? plan.merge.detail
                                                : sm_app_fault_text(plan.merge.fault));
    } else if (!plan.is_used) {
        answer_json_begin(call, response, &json);
        rk_json_bool(&json, false);
    } else {
        const struct sm_command_app_control *control = &plan.command.app_control;
        call->is_partial_hotfix = plan.is_partial;
        action =
            propose(call, &plan.command,
                    (size_t)control->name.size + control->version.size + control->held_record.size);
    }
    app_hotfix_done(&plan);
    return action;
}

static enum api_action hotfix_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    /* It is only authorized and audited, or answered from the record of an earlier copy of the request. */
    const struct sm_command outline = {
        .type = SM_COMMAND_APP_CONTROL,
        .app_control = {.action = SM_APP_HOTFIX, .name = request_key(call), .is_hurried = true}};
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};
    struct schema_violation violation;
    struct document *patch = NULL;

    (void)node;
    if (!app_name_check(call, response)) {
        return API_RESPOND;
    }
    if (api_waits_for_refresh(call)) {
        return API_READ;
    }
    call->is_partial_hotfix = false;
    call->is_derived = true; /* the merge of the patch often overtakes the first attempt */
    if (!propose_is_authorized(call, &outline) || propose_is_retry(call)) {
        return propose(call, &outline, outline.app_control.name.size);
    }
    if (key_of(call).size == 0) {
        return answer_text(response, 400, "Missing ?key");
    }
    if (api_defers(call)) {
        return API_READ;
    }
    if (call->parameters.raw) {
        return plan_propose(call, NULL, response);
    }
    const bool is_object =
        document_parse(call->request->body, DOCUMENT_JSON, &budget, &patch, &violation) == RK_OK &&
        document_root(patch)->kind == DOCUMENT_OBJECT;
    const enum api_action action =
        is_object
            ? plan_propose(call, document_root(patch), response)
            : answer_text(response, 400,
                          "The body must be the JSON merge patch that was applied to the key");
    document_free(patch);
    return action;
}

static void hotfix_finish(struct api_call *call, const struct sm_result *result,
                          struct http_response *response)
{
    app_control_finish(call, result, response);
    if (call->is_partial_hotfix) {
        http_response_header_static(response, "X-Raftkv-Overridden", "true");
    }
}

const struct api_route app_hotfix_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/apps/hotfix",
     .needs = NEEDS_FOR_FOUND(APP),
     .parameters = PARAMETERS_UNBLOCKED_READ | PARAMETER(used_key) | PARAMETER(raw),
     .begin = users_begin,
     .finish_read = users_finish},
    {.method = HTTP_PUT,
     APP_PATH("/v1/apps/hotfix/"),
     .takes_message = true,
     .needs = NEEDS_TO_WRITE(APP),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(document) |
                   PARAMETER(used_key) | PARAMETER(raw),
     .has_raw_body = true,
     .body_limit = BODY_OF_VALUE,
     .begin = hotfix_begin,
     .finish_write = hotfix_finish},
    {.path = NULL},
};
