/* api_app_control.c -- promotes, aborts and retries rollouts, and rolls an app back. */
#include "api/answer.h"
#include "api/apps/app_request.h"
#include "api/router.h"
#include "base/clock.h"
#include "base/le.h"

static enum api_action control_propose(struct api_call *call, enum sm_app_action action,
                                       uint64_t number, struct http_response *response)
{
    const char *expected = call->parameters.expect;
    struct sm_command command = {.type = SM_COMMAND_APP_CONTROL,
                                 .app_control = {.action = action,
                                                 .name = request_key(call),
                                                 .number = number,
                                                 .has_expected = expected != NULL}};

    if (!app_name_check(call, response)) {
        return API_RESPOND;
    }
    if (expected != NULL && rk_uuid_parse(expected, &command.app_control.expected) != RK_OK) {
        return answer_text(response, 400, "Invalid value for ?expect: expected a version ID");
    }
    if (action == SM_APP_RETRY) {
        rk_le_put_u64(command.app_control.new_id.bytes, rk_random_u64());
        rk_le_put_u64(command.app_control.new_id.bytes + sizeof(uint64_t), rk_random_u64());
    }
    return app_propose(call, &command, command.app_control.name.size, response);
}

static enum api_action promote_begin(struct api_call *call, const struct node_view *node,
                                     struct http_response *response)
{
    (void)node;
    return control_propose(call, call->parameters.all ? SM_APP_PROMOTE_ALL : SM_APP_PROMOTE, 0,
                           response);
}

static enum api_action abort_begin(struct api_call *call, const struct node_view *node,
                                   struct http_response *response)
{
    (void)node;
    return control_propose(call, SM_APP_ABORT, 0, response);
}

static enum api_action retry_begin(struct api_call *call, const struct node_view *node,
                                   struct http_response *response)
{
    (void)node;
    return control_propose(call, SM_APP_RETRY, 0, response);
}

static enum api_action rollback_begin(struct api_call *call, const struct node_view *node,
                                      struct http_response *response)
{
    struct app_version_name target = {.number = 0};
    struct sm_app_version version;

    (void)node;
    if (!app_name_check(call, response) || !app_version_parse(call, response, &target)) {
        return API_RESPOND;
    }
    if (call->parameters.version != NULL && target.number == 0) {
        if (api_waits_for_refresh(call)) {
            return API_READ;
        }
        /* An unknown ID is rejected like an unknown number, after the authorization. */
        target.number = app_version_look_up(call->root, request_key(call), &target, &version)
                            ? version.number
                            : UINT64_MAX;
    }
    return control_propose(call, SM_APP_ROLLBACK, target.number, response);
}

static void control_finish(struct api_call *call, const struct sm_result *result,
                           struct http_response *response)
{
    if (result->accepted) {
        http_response_header_u64(response, "X-Consul-Index", result->index);
        answer_true(call, response);
    } else if (result->reason == SM_KEY_MISSING) {
        app_answer_error(call, response, 404, "does not exist");
    } else {
        answer_text_begin(response, 409);
        rk_buf_append(&response->body, result->body.data, result->body.size);
    }
}

/* The body is ignored without a warning, so that an alert's webhook can call these routes. */
#define CONTROL(more_parameters)                                                                \
    .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(expect) | (more_parameters), \
    .has_raw_body = true, .finish_write = control_finish

const struct api_route app_control_routes[] = {
    {.method = HTTP_PUT,
     APP_PATH("/v1/apps/promote/"),
     .needs = NEEDS_TO_WRITE(APP),
     .begin = promote_begin,
     CONTROL(PARAMETER(all))},
    {.method = HTTP_PUT,
     APP_PATH("/v1/apps/abort/"),
     .needs = NEEDS_TO_WRITE(APP),
     .begin = abort_begin,
     CONTROL(0)},
    {.method = HTTP_POST,
     APP_PATH("/v1/apps/abort/"),
     .needs = NEEDS_TO_WRITE(APP),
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
     .begin = rollback_begin,
     CONTROL(PARAMETER(version))},
    {.path = NULL},
};
