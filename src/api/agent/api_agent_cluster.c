/* Consul's agent commands for the cluster and the agent itself. In RaftKV, only an administrator changes
 * the membership (api_members.c), and settings are read at startup. A request therefore succeeds if it
 * asks for what is already true, and is rejected otherwise. */
#include <string.h>

#include "api/answer.h"
#include "api/request.h"
#include "api/router.h"
#include "base/equal.h"
#include "base/net/origin.h"
#include "encryption/keyring.h"
#include "tls/restart.h"
#include "tls/state.h"

/* The port is optional. Without a port, so are the brackets of an IPv6 address. */
static bool is_at(const struct node_view_member *member, struct rk_bytes address)
{
    const struct rk_address_parts own = rk_address_split(member->peer_address);

    return rk_bytes_equal_text(address, member->peer_address) ||
           rk_bytes_equal(address, own.host) || rk_bytes_equal(address, own.bare_host);
}

static enum api_action agent_join_begin(struct api_call *call, const struct node_view *node,
                                        struct http_response *response)
{
    for (uint32_t i = 0; i < node->members_count; i++) {
        if (is_at(&node->members[i], request_key(call))) {
            return API_RESPOND;
        }
    }
    return answer_text(response, 400,
                       "No member has this address; a server joins by: raftkv member add");
}

static enum api_action leave_refuse(struct http_response *response)
{
    return answer_text(response, 400, "A server leaves the cluster by: raftkv member remove");
}

static enum api_action agent_leave_begin(struct api_call *call, const struct node_view *node,
                                         struct http_response *response)
{
    (void)call;
    (void)node;
    return leave_refuse(response);
}

static enum api_action agent_force_leave_begin(struct api_call *call, const struct node_view *node,
                                               struct http_response *response)
{
    const struct rk_bytes name = request_key(call);

    for (uint32_t i = 0; i < node->members_count; i++) {
        if (rk_bytes_equal_text(name, node->members[i].name)) {
            return leave_refuse(response);
        }
    }
    answer_text_begin(response, 500);
    rk_buf_printf(&response->body, "agent: No node found with name '%.*s'", (int)name.size,
                  (const char *)name.data);
    return API_RESPOND;
}

static enum api_action agent_reload_begin(struct api_call *call, const struct node_view *node,
                                          struct http_response *response)
{
    char cause[NODE_REASON_SIZE];

    (void)call;
    if (node->tls_state == NULL || tls_reload(node->tls_state, cause, sizeof(cause)) == RK_OK) {
        struct rk_buf names;
        rk_buf_init(&names, TLS_RESTART_NAMES_SIZE);
        tls_restart_report(node->tls_state, &names);
        http_response_header_long(response, "X-Raftkv-Restart-Needed", &names);
        response->status = 200;
        return API_RESPOND;
    }
    http_response_text(response, 400, "Reload refused, nothing has changed: ");
    rk_buf_append_text(&response->body, cause);
    return API_RESPOND;
}

static enum api_action agent_reencrypt_begin(struct api_call *call, const struct node_view *node,
                                             struct http_response *response)
{
    char cause[NODE_REASON_SIZE];

    (void)call;
    (void)node;
    if (keyring_adopt_file(cause, sizeof(cause)) == RK_OK) {
        response->status = 200;
        return API_RESPOND;
    }
    http_response_text(response, 400, "Cannot encrypt again, nothing has changed: ");
    rk_buf_append_text(&response->body, cause);
    return API_RESPOND;
}

const struct api_route agent_cluster_routes[] = {
    {.method = HTTP_PUT,
     .takes_get = true,
     .path = "/v1/agent/join/",
     .needs = NEEDS(AGENT, WRITE),
     .rest = "member-address",
     .rest_is_key = true,
     .rest_missing = "Missing address",
     .parameters = PARAMETERS_LOCAL,
     .begin = agent_join_begin},
    {.method = HTTP_PUT,
     .path = "/v1/agent/leave",
     .needs = NEEDS(AGENT, WRITE),
     .body_limit = BODY_IGNORED,
     .parameters = PARAMETERS_LOCAL,
     .begin = agent_leave_begin},
    {.method = HTTP_PUT,
     .takes_get = true,
     .path = "/v1/agent/force-leave/",
     .needs = NEEDS(OPERATOR, WRITE),
     .rest = "node-name",
     .rest_is_name = true,
     .rest_missing = "Missing node name",
     .parameters = PARAMETERS_LOCAL,
     .begin = agent_force_leave_begin},
    {.method = HTTP_PUT,
     .path = "/v1/agent/reload",
     .needs = NEEDS(AGENT, WRITE),
     .body_limit = BODY_IGNORED,
     .parameters = PARAMETERS_LOCAL,
     .begin = agent_reload_begin},
    {.method = HTTP_PUT,
     .path = "/v1/agent/reencrypt",
     .needs = NEEDS(OPERATOR, WRITE),
     .body_limit = BODY_IGNORED,
     .parameters = PARAMETERS_LOCAL,
     .begin = agent_reencrypt_begin},
    {.path = NULL},
};
