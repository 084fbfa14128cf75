/* api_app_report.c -- PUT /v1/apps/report/{app}: an instance reports the version that it applied or rejected. */
#include "api/answer.h"
#include "api/apps/app_form.h"
#include "api/apps/app_request.h"
#include "api/catalog/host.h"
#include "api/catalog/sequence_header.h"
#include "api/router.h"

static enum api_action report_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    struct sm_command command = {.type = SM_COMMAND_APP_REPORT};
    struct sm_app_report *report = &command.app_report;
    enum api_action action = API_RESPOND;
    struct app_form form;
    struct caller caller;

    app_form_init(&form, call, response);
    if (app_form_report(&form, report) && host_caller_find(call, node, response, &caller) &&
        sequence_header_parse(call, response, &report->sequence)) {
        report->node = report->node.size > 0 ? report->node : host_name(&caller.host);
        action =
            app_propose(call, &command,
                        (size_t)report->app.size + report->node.size + report->service_id.size +
                            report->detail.size + sizeof(report->sequence),
                        response);
        app_deny_if_hidden(call);
    }
    app_form_done(&form);
    return action;
}

static void report_finish(struct api_call *call, const struct sm_result *result,
                          struct http_response *response)
{
    if (!sequence_header_finish(result, response)) {
        return;
    }
    if (!result->accepted) {
        app_answer_error(
            call, response, 404,
            "has no such instance: register it first, with the app's service and the same node");
        return;
    }
    http_response_header_u64(response, "X-Consul-Index", result->index);
    answer_true(call, response);
}

const struct api_route app_report_routes[] = {
    {.method = HTTP_PUT,
     APP_PATH("/v1/apps/report/"),
     .needs = NEEDS_TO_WRITE(SERVICE),
     .body_limit = RK_REQUEST_SIZE_MAX, /* a long Detail is truncated, not rejected */
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(host),
     .begin = report_begin,
     .finish_write = report_finish},
    {.path = NULL},
};
