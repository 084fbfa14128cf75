/* What load balancers and supervisors ask. */
#include "api/answer.h"
#include "api/router.h"

static enum api_action state(bool is_good, const char *good, const char *reason,
                             struct http_response *response)
{
    http_response_header_static(response, "Cache-Control", "no-store");
    return is_good ? answer_text(response, 200, good) : answer_text(response, 503, reason);
}

/* 200 while every loop turns within its bound. */
static enum api_action healthz_begin(struct api_call *call, const struct node_view *node,
                                     struct http_response *response)
{
    (void)call;
    return state(node->is_alive, "ok", node->not_alive_reason, response);
}

/* 200 when a linearizable read would be served now. */
static enum api_action readyz_begin(struct api_call *call, const struct node_view *node,
                                    struct http_response *response)
{
    const enum api_action action = state(node->is_ready, "ready", node->not_ready_reason, response);

    (void)call;
    if (node->tls.client != RK_CLIENT_TLS_OFF || node->tls.peer != RK_PEER_TLS_OFF) {
        rk_buf_append_text(&response->body, "\ntls: client=");
        rk_buf_append_text(&response->body, rk_client_tls_name(node->tls.client));
        rk_buf_append_text(&response->body, " peer=");
        rk_buf_append_text(&response->body, rk_peer_tls_name(node->tls.peer));
        rk_buf_append_text(&response->body, " client_certs=");
        rk_buf_append_text(&response->body, rk_client_certs_name(node->tls.client_certs));
    }
    return action;
}

const struct api_route health_routes[] = {
    {.method = HTTP_GET, .path = "/healthz", .needs = NEEDS_NOTHING, .begin = healthz_begin},
    {.method = HTTP_GET, .path = "/readyz", .needs = NEEDS_NOTHING, .begin = readyz_begin},
    {.path = NULL},
};
