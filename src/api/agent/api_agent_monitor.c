/* GET /v1/agent/monitor: validates the request. The server streams the log (server/gateway_monitor.c). */
#include <strings.h>

#include "api/answer.h"
#include "api/router.h"
#include "base/array.h"

/* Consul's names for the levels. RaftKV has no level below debug. */
static bool level_parse(const char *name, enum rk_log_level *ret)
{
    static const struct {
        const char *name;
        enum rk_log_level level;
    } levels[] = {
        {"", RK_LOG_INFO},       {"trace", RK_LOG_DEBUG}, {"debug", RK_LOG_DEBUG},
        {"info", RK_LOG_INFO},   {"warn", RK_LOG_WARN},   {"err", RK_LOG_ERROR},
        {"error", RK_LOG_ERROR},
    };

    for (size_t i = 0; i < RK_COUNT_OF(levels); i++) {
        if (strcasecmp(name != NULL ? name : "", levels[i].name) == 0) {
            *ret = levels[i].level;
            return true;
        }
    }
    return false;
}

static enum api_action monitor_begin(struct api_call *call, const struct node_view *node,
                                     struct http_response *response)
{
    (void)node;
    if (!level_parse(call->parameters.loglevel, &call->monitor_level)) {
        return answer_text(response, 400,
                           "Unknown log level: use trace, debug, info, warn or error");
    }
    call->is_monitor = true;
    answer_text_begin(response, 200);
    return API_RESPOND;
}

const struct api_route agent_monitor_routes[] = {
    {.method = HTTP_GET,
     .path = "/v1/agent/monitor",
     .needs = NEEDS(AGENT, READ),
     .parameters = PARAMETERS_LOCAL | PARAMETER(loglevel) | PARAMETER(logjson),
     .begin = monitor_begin},
    {.path = NULL},
};
