#include "api/apps/app_request.h"

#include "api/answer.h"
#include "api/propose.h"
#include "base/text/parse.h"

_Static_assert(SM_APP_NAME_SIZE_MAX == 128, "an error message states this limit");

bool app_name_check(const struct api_call *call, struct http_response *response)
{
    if (sm_app_name_is_valid(request_key(call))) {
        return true;
    }
    answer_text(response, 400, "Invalid app name: use " APP_NAME_RULE);
    return false;
}

enum api_action app_read_begin(struct api_call *call, const struct node_view *node,
                               struct http_response *response)
{
    (void)node;
    return app_name_check(call, response) ? API_READ : API_RESPOND;
}

bool app_find(const struct api_call *call, const struct sm_root *root,
              struct http_response *response, struct sm_app *ret)
{
    const struct rk_bytes name = request_key(call);

    if (sm_app_get(root, name, ret) && app_access_shows(call->access, &ret->definition)) {
        return true;
    }
    if (access_shows(call->access, ACL_APP, name)) {
        app_answer_error(call, response, 404, "does not exist");
    } else {
        app_access_deny(call->access, name);
    }
    return false;
}

/* A command for a missing app is not proposed, so that a client of a deleted app does not fill the log.
 * A denied command must still be encoded for the audit log. */
enum api_action app_propose(struct api_call *call, const struct sm_command *command,
                            size_t bytes_size, struct http_response *response)
{
    struct sm_app app;

    (void)propose(call, command, bytes_size);
    if ((call->access != NULL && call->access->why.size > 0) ||
        sm_app_get(call->root, request_key(call), &app) || propose_is_retry(call)) {
        return API_PROPOSE;
    }
    return api_waits_for_refresh(call) ? API_READ
                                       : app_answer_error(call, response, 404, "does not exist");
}

void app_deny_if_hidden(const struct api_call *call)
{
    const struct rk_bytes name = request_key(call);
    struct sm_app app;

    if (call->access == NULL) {
        return;
    }
    const bool is_denied = call->access->why.size > 0;
    const bool exists = sm_app_get(call->root, name, &app);
    const bool may_know =
        access_shows(call->access, ACL_APP, name) || app_access_is_instance(call->access, name);
    if (exists && is_denied && (may_know || app_access_shows(call->access, &app.definition))) {
        app_access_name_service(call->access, call->root, &app.definition);
    } else if (!may_know && (!exists || is_denied)) {
        app_access_deny(call->access, name);
    }
}

bool app_version_parse(const struct api_call *call, struct http_response *response,
                       struct app_version_name *ret)
{
    const char *text = call->parameters.version;

    if (text == NULL) {
        return true;
    }
    ret->number = 0;
    if (rk_uuid_parse(text, &ret->id) == RK_OK ||
        (rk_parse_u64(text, &ret->number) == RK_OK && ret->number > 0)) {
        return true;
    }
    answer_text(response, 400, "Invalid version: expected a number from 1, or a version ID");
    return false;
}

bool app_version_look_up(const struct sm_root *root, struct rk_bytes app,
                         const struct app_version_name *name, struct sm_app_version *ret)
{
    return name->number > 0 ? sm_app_version_get(root, app, name->number, ret)
                            : sm_app_version_find(root, app, &name->id, ret);
}

enum api_action app_answer_error(const struct api_call *call, struct http_response *response,
                                 uint32_t status, const char *problem)
{
    const struct rk_bytes name = request_key(call);

    answer_text_begin(response, status);
    rk_buf_printf(&response->body, "The app \"%.*s\" %s", (int)name.size, (const char *)name.data,
                  problem);
    return API_RESPOND;
}

void app_answer_no_version(const struct api_call *call, const struct sm_app *app,
                           struct http_response *response)
{
    app_answer_error(call, response, 404, "has no version yet");
    rk_buf_append_text(&response->body, app->fault != SM_APP_OK ? ": " : "");
    rk_buf_append_text(&response->body, sm_app_fault_text(app->fault));
}
