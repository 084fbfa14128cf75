/* api_app_control.c -- promotes, aborts and retries rollouts, and rolls an app back. */
#include <stdio.h>

#include "api/answer.h"
#include "api/app_names.h"
#include "api/apps/app_chain.h"
#include "api/apps/app_control.h"
#include "api/apps/app_readable.h"
#include "api/apps/app_request.h"
#include "api/apps/app_rollout.h"
#include "api/propose.h"
#include "api/router.h"
#include "api/warning.h"
#include "apps/rollback.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/limits.h"
#include "statemachine/apps/freeze.h"

/* Returns false after it has responded with an error. */
static bool control_parse(const struct api_call *call, enum sm_app_action action,
                          struct http_response *response, struct sm_command *ret)
{
    const char *expected = call->parameters.expect;

    *ret = (struct sm_command){.type = SM_COMMAND_APP_CONTROL,
                               .app_control = {.action = action,
                                               .name = request_key(call),
                                               .is_hurried = call->parameters.now,
                                               .has_expected = expected != NULL}};
    if (!app_name_check(call, response)) {
        return false;
    }
    if (expected != NULL && rk_uuid_parse(expected, &ret->app_control.expected) != RK_OK) {
        answer_text(response, 400, "Invalid value for ?expect: expected a version ID");
        return false;
    }
    ret->app_control.passes_freeze =
        action <= SM_APP_PROMOTE_ALL && sm_freeze_of(call->root, request_key(call), NULL);
    if (action == SM_APP_RETRY || action == SM_APP_ROLLBACK) {
        ret->app_control.new_id = rk_random_uuid();
    }
    return true;
}

/* app_control_finish() sends the warning, because it is true only if the command is accepted. */
static void warning_defer(struct api_call *call, const char *text, const char *names)
{
    call->memo = rk_heap_alloc(WARNINGS_SIZE_MAX);
    (void)snprintf(call->memo, WARNINGS_SIZE_MAX, "%s%s", text, names);
}

static enum api_action control_propose(struct api_call *call, enum sm_app_action action,
                                       struct http_response *response)
{
    struct sm_command command;

    return control_parse(call, action, response, &command)
               ? app_propose(call, &command, command.app_control.name.size, response)
               : API_RESPOND;
}

/* A promotion passes the app's own freeze first, and only the next one passes its predecessors. */
static void frozen_predecessor_warn(struct api_call *call)
{
    const struct sm_rollout rollout = sm_rollout_get(call->root, request_key(call));
    struct app_view view = {.access = call->access, .root = call->root};

    if (sm_app_get(call->root, request_key(call), &view.app) && !sm_rollout_is_active(&rollout) &&
        !rollout.pace.is_stalled && sm_app_hold_postpones(&view.app.hold) &&
        app_chain_is_frozen(&view)) {
        warning_defer(call, "a predecessor is frozen, ",
                      view.app.hold.is_deferred
                          ? "so shared settings still wait for it (see `raftkv app status`)"
                          : "so the change starts without being tested there");
    }
}

static enum api_action promote_begin(struct api_call *call, const struct node_view *node,
                                     struct http_response *response)
{
    (void)node;
    if (call->parameters.now && !call->parameters.all) {
        return answer_text(response, 400, "?now needs ?all");
    }
    if (api_waits_for_refresh(call)) { /* the command says whether the app is frozen */
        return API_READ;
    }
    if (!call->parameters.all && sm_app_name_is_valid(request_key(call))) {
        frozen_predecessor_warn(call);
    }
    return control_propose(call, call->parameters.all ? SM_APP_PROMOTE_ALL : SM_APP_PROMOTE,
                           response);
}

static enum api_action abort_begin(struct api_call *call, const struct node_view *node,
                                   struct http_response *response)
{
    (void)node;
    return control_propose(call, SM_APP_ABORT, response);
}

static enum api_action retry_begin(struct api_call *call, const struct node_view *node,
                                   struct http_response *response)
{
    (void)node;
    if (sm_freeze_of(call->root, request_key(call), NULL)) {
        warning_defer(call, "the app is frozen, so the released settings wait", "");
    }
    return control_propose(call, SM_APP_RETRY, response);
}

/* -- rollbacks -- */

struct rollback {
    struct app_version_name name;
    enum app_secrets secrets;
    struct app_view view;
    struct sm_app_version stable;
    struct sm_app_version target;
    struct app_rollback plan;
    const char *refusal; /* NULL, or why there is no default target that keeps the secrets */
    bool is_of_secrets;  /* the rollback would change nothing but secrets, to older values */
};

/* Returns false after it has responded with an error. */
static bool rollback_parse(const struct api_call *call, const struct sm_root *root,
                           struct http_response *response, struct rollback *ret)
{
    const char *secrets = call->parameters.secrets;

    *ret = (struct rollback){.secrets = APP_SECRETS_ROTATED,
                             .view = {.access = call->access, .root = root}};
    if (secrets != NULL && strcmp(secrets, "keep") != 0 && strcmp(secrets, "restore") != 0) {
        answer_text(response, 400, "Invalid value for ?secrets: expected keep or restore");
        return false;
    }
    if (secrets != NULL) {
        ret->secrets = strcmp(secrets, "keep") == 0 ? APP_SECRETS_KEEP : APP_SECRETS_RESTORE;
    }
    return app_version_parse(call, response, &ret->name);
}

/* Returns whether the app and both versions exist. */
static bool rollback_find(const struct api_call *call, struct rollback *it)
{
    const struct sm_root *root = it->view.root;
    const struct rk_bytes name = request_key(call);
    const struct sm_rollout rollout = sm_rollout_get(root, name);
    const bool is_named = call->parameters.version != NULL;
    struct sm_app_version undone;

    if (!sm_app_get(root, name, &it->view.app) ||
        !sm_app_version_get(root, name, it->view.app.stable_number, &it->stable) ||
        !(is_named ? app_version_look_up(root, name, &it->name, &it->target)
                   : sm_app_version_get(root, name, app_default_target(&it->view), &it->target))) {
        return false;
    }
    const bool undoes_candidate = it->target.number == it->stable.number &&
                                  sm_rollout_is_active(&rollout) &&
                                  sm_app_version_get(root, name, rollout.number, &undone);
    const bool undoes_rollback = rollout.state == SM_ROLLOUT_ROLLED_BACK &&
                                 it->target.number == rollout.number &&
                                 it->target.number > it->stable.number;
    it->is_of_secrets =
        !undoes_rollback && app_readable_is_of_secrets(
                                &it->view, undoes_candidate ? &undone : &it->stable, &it->target);
    if (it->secrets == APP_SECRETS_KEEP && undoes_candidate) {
        it->refusal =
            !is_named && app_rollback_is_of_secrets(root, &undone, &it->target)
                ? "the rollout in progress changes only secrets; to withdraw them, abort it"
                : NULL;
    } else if (it->secrets == APP_SECRETS_KEEP) {
        it->is_of_secrets = false;
        if (!is_named &&
            !sm_app_version_get(
                root, name, app_rollback_skip_rotations(root, name, &it->stable, it->target.number),
                &it->target)) {
            it->refusal = "there is nothing to roll back except secrets; to restore the old ones, "
                          "use --secrets restore (?secrets=restore)";
        }
    }
    return true;
}

/* Returns false after it has responded with an error. Call app_rollback_done() in any case. */
static bool rollback_plan(struct rollback *it, struct http_response *response)
{
    if (it->refusal != NULL) {
        answer_text(response, 409, it->refusal);
        return false;
    }
    app_rollback_plan(it->view.root, &it->view.app, &it->stable, &it->target, it->secrets,
                      &it->plan);
    if (it->plan.merge.fault != SM_APP_OK) {
        const bool is_shown = app_access_reads(it->view.access, &it->stable.layers) &&
                              app_access_reads(it->view.access, &it->target.layers);
        answer_text(response, 409, "cannot keep the current secrets, because ");
        rk_buf_append_text(&response->body,
                           is_shown ? it->plan.merge.detail
                                    : "the result would be invalid (the cause is shown only with "
                                      "read permission on all layers)");
        rk_buf_append_text(&response->body,
                           "; restore the old ones with --secrets restore (?secrets=restore)");
    }
    return it->plan.merge.fault == SM_APP_OK;
}

/* Removes the names that the caller may not see from the plan. */
static const struct app_paths *kept_filter(struct rollback *it)
{
    const struct app_partial stable = app_readable_part(it->view.access, &it->stable);
    const struct app_partial target = app_readable_part(it->view.access, &it->target);

    if (stable.hidden != 0 || target.hidden != 0) {
        app_partial_keep_changed(stable, target, &it->plan.kept);
    }
    return &it->plan.kept;
}

/* The plan is right only for this stable version. */
static void target_pin(const struct rollback *it, struct sm_command_app_control *control)
{
    control->number = it->target.number;
    control->expected = control->has_expected ? control->expected : it->stable.id;
    control->has_expected = true;
}

/* The command carries the whole version, so the old secrets are never stable, not even until the next merge. */
static enum api_action keeping_propose(struct api_call *call, struct rollback *it,
                                       struct sm_command command)
{
    struct sm_command_app_control *control = &command.app_control;
    char names[APP_NAMES_TEXT_SIZE];
    struct rk_buf version;

    app_names_format(kept_filter(it), names);
    warning_defer(call, "the rollback keeps the current values of secrets", names);
    rk_buf_init(&version, RK_COMMAND_SIZE_MAX);
    sm_app_content_encode(
        &(struct sm_app_version){.layers = it->plan.layers,
                                 .document = rk_buf_bytes(&it->plan.merge.document),
                                 .sources = rk_buf_bytes(&it->plan.merge.sources)},
        &version);
    control->version = rk_buf_bytes(&version);
    target_pin(it, control);
    const enum api_action action = propose(call, &command, control->name.size + version.size);
    rk_buf_done(&version);
    return action;
}

static enum api_action rollback_begin(struct api_call *call, const struct node_view *node,
                                      struct http_response *response)
{
    enum api_action action = API_RESPOND;
    struct sm_command command;
    struct rollback it;

    (void)node;
    if (!control_parse(call, SM_APP_ROLLBACK, response, &command) ||
        !rollback_parse(call, call->root, response, &it)) {
        return API_RESPOND;
    }
    if (api_waits_for_refresh(call)) {
        return API_READ;
    }
    bool needs_plan = rollback_find(call, &it);
    if (call->parameters.version != NULL) {
        /* An unknown version is rejected by the state machine, after the authorization. */
        command.app_control.number = needs_plan ? it.target.number : UINT64_MAX;
    } else if (needs_plan && it.secrets == APP_SECRETS_KEEP) {
        target_pin(&it, &command.app_control);
    }
    if (!propose_is_authorized(call, &command)) {
        needs_plan = false;
    }
    if (!needs_plan || propose_is_retry(call) || rollback_plan(&it, response)) {
        if (it.is_of_secrets) {
            warning_defer(call, "the rollback changes nothing but secrets, to their old values",
                          "");
        }
        action = it.plan.kept.count > 0
                     ? keeping_propose(call, &it, command)
                     : app_propose(call, &command, command.app_control.name.size, response);
    }
    app_rollback_done(&it.plan);
    return action;
}

static void preview_finish(struct api_call *call, const struct sm_root *root,
                           const struct node_view *node, struct http_response *response,
                           bool *ret_streams)
{
    struct rollback it;
    struct rk_json json;

    (void)ret_streams;
    answer_standing_headers(response, node);
    if (!rollback_parse(call, root, response, &it) ||
        !app_find(call, root, response, &it.view.app)) {
        return;
    }
    const bool has_target = rollback_find(call, &it);
    if (!has_target && call->parameters.version != NULL) {
        app_answer_error(call, response, 404, "has no such version");
    } else if (!has_target || rollback_plan(&it, response)) {
        answer_json_begin(call, response, &json);
        rk_json_object_begin(&json);
        rk_json_member_u64(&json, "Version", it.target.number);
        app_names_render(&json, "KeptSecrets", kept_filter(&it));
        if (it.is_of_secrets) {
            rk_json_member_bool(&json, "OnlySecrets", true);
        }
        rk_json_object_end(&json);
    }
    app_rollback_done(&it.plan);
}

/* -- routes -- */

void app_control_finish(struct api_call *call, const struct sm_result *result,
                        struct http_response *response)
{
    if (result->accepted) {
        if (call->memo != NULL) {
            warning_add(call, call->memo);
        }
        http_response_header_u64(response, "X-Consul-Index", result->index);
        answer_true(call, response);
    } else if (result->reason == SM_KEY_MISSING) {
        app_answer_error(call, response, 404, "does not exist");
    } else {
        answer_text_begin(response, 409);
        rk_buf_append(&response->body, result->body.data, result->body.size);
    }
}

#define CONTROL(more_parameters)                                                                \
    .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(expect) | (more_parameters), \
    .takes_message = true, .body_limit = BODY_IGNORED, .finish_write = app_control_finish

const struct api_route app_control_routes[] = {
    {.method = HTTP_PUT,
     APP_PATH("/v1/apps/promote/"),
     .needs = NEEDS_TO_WRITE(APP),
     .begin = promote_begin,
     CONTROL(PARAMETER(all) | PARAMETER(now))},
    {.method = HTTP_PUT,
     APP_PATH("/v1/apps/abort/"),
     .needs = NEEDS_TO_WRITE(APP),
     .has_raw_body = true, /* an alert's webhook sends one */
     .begin = abort_begin,
     CONTROL(0)},
    {.method = HTTP_POST,
     APP_PATH("/v1/apps/abort/"),
     .needs = NEEDS_TO_WRITE(APP),
     .has_raw_body = true, /* an alert's webhook sends one */
     .begin = abort_begin,
     CONTROL(0)},
    {.method = HTTP_PUT,
     APP_PATH("/v1/apps/retry/"),
     .needs = NEEDS_TO_WRITE(APP),
     .begin = retry_begin,
     CONTROL(0)},
    {.method = HTTP_PUT,
     APP_PATH("/v1/apps/rollback/"),
     .needs = NEEDS_TO_WRITE(APP),
     .stops_harm = true,
     .begin = rollback_begin,
     CONTROL(PARAMETER(version) | PARAMETER(secrets) | PARAMETER(now))},
    {.method = HTTP_GET,
     APP_PATH("/v1/apps/rollback/"),
     .needs = NEEDS_FOR_FOUND(APP),
     .topic = SM_TOPIC_APP,
     .parameters = PARAMETERS_UNBLOCKED_READ | PARAMETER(version) | PARAMETER(secrets),
     .begin = app_read_begin,
     .finish_read = preview_finish},
    {.path = NULL},
};
