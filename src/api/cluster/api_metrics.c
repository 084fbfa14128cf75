/* The metrics routes. They read from memory and need neither a leader nor the node thread. */
#include <string.h>

#include "api/answer.h"
#include "api/router.h"
#include "api/warning.h"

static const struct rk_exporter *exporter_of(const struct node_view *node)
{
    return node->meters != NULL ? node->meters->exporter : NULL;
}

static enum api_action prometheus_begin(struct api_call *call, const struct node_view *node,
                                        struct http_response *response)
{
    const struct rk_exporter *exporter = exporter_of(node);

    if (exporter == NULL) {
        return answer_text(response, 404, "this node exports no metrics");
    }
    http_response_header_static(response, "Content-Type",
                                "text/plain; version=0.0.4; charset=utf-8");
    exporter->write_text(exporter->context, call->access, &response->body);
    return API_RESPOND;
}

/* As in Consul, Prometheus is recognized by its Accept header, and an unknown format selects JSON. */
static bool wants_prometheus(struct api_call *call)
{
    const char *format = call->parameters.format;
    const char *accept = http_request_header(call->request, "Accept");

    if (format == NULL || *format == '\0') {
        return accept != NULL && strstr(accept, "application/openmetrics-text") != NULL;
    }
    if (strcmp(format, "prometheus") == 0) {
        return true;
    }
    if (strcmp(format, "json") != 0) {
        warning_ignored_parameter(call, "format");
    }
    return false;
}

static enum api_action agent_metrics_begin(struct api_call *call, const struct node_view *node,
                                           struct http_response *response)
{
    const struct rk_exporter *exporter = exporter_of(node);
    struct rk_json json;

    if (exporter == NULL || wants_prometheus(call)) {
        return prometheus_begin(call, node, response);
    }
    answer_json_begin(call, response, &json);
    exporter->write_json(exporter->context, call->access, &json);
    return API_RESPOND;
}

const struct api_route metrics_routes[] = {
    {.method = HTTP_GET,
     .path = "/metrics",
     .needs = NEEDS_OR_AGENT(OPERATOR, READ),
     .parameters = PARAMETERS_LOCAL,
     .begin = prometheus_begin},
    {.method = HTTP_GET,
     .path = "/v1/agent/metrics",
     .needs = NEEDS_OR_AGENT(OPERATOR, READ),
     .parameters = PARAMETERS_LOCAL | PARAMETER(pretty) | PARAMETER(format),
     .begin = agent_metrics_begin},
    {.path = NULL},
};
