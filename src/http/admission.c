/* admission.c -- applies the TLS settings and per-client limits to well-formed requests. */
#include <string.h>

#include "base/net/local_proxy.h"
#include "http/server_internal.h"
#include "tls/report.h"

/* Supervisors probe health without a client certificate, and would restart a node that refused them. */
static bool asks_for_health(const struct http_exchange *exchange)
{
    const struct http_request *request = &exchange->request;
    const size_t size = strcspn(request->target, "?");

    return exchange->connection->server->options.tls_port == TLS_CLIENT_PORT &&
           (request->method == HTTP_GET || request->method == HTTP_HEAD ||
            request->method == HTTP_OPTIONS) &&
           ((size == strlen("/healthz") && memcmp(request->target, "/healthz", size) == 0) ||
            (size == strlen("/readyz") && memcmp(request->target, "/readyz", size) == 0));
}

/* A trusted proxy's own address is not limited, because it represents many clients. */
bool http_admit_connection(struct http_connection *connection)
{
    const struct http_server_options *options = &connection->server->options;

    return options->quotas == NULL ||
           rk_networks_have(&options->trusted_proxies, connection->peer) ||
           http_quotas_enter(options->quotas, connection->peer, &connection->claim);
}

uint32_t http_admit_head(struct http_exchange *exchange, bool has_body, const char **ret_text)
{
    struct http_connection *connection = exchange->connection;
    const struct http_server_options *options = &connection->server->options;
    const char *cause = http_secure_refusal(connection);

    if ((cause == NULL && http_quotas_admit(options->quotas, &connection->claim)) ||
        (!has_body && asks_for_health(exchange))) {
        return 0;
    }
    if (cause == NULL) {
        *ret_text = "too many connections from this address (max-connections-per-client)";
        return 429;
    }
    tls_report_refusal(options->tls_port, connection->peer, cause);
    *ret_text = cause;
    exchange->refusal_code = connection->secure == NULL ? ERROR_TLS_REQUIRED : ERROR_NONE;
    return options->tls_port == TLS_PEER_PORT ? TLS_PEER_REFUSED_STATUS
           : connection->secure != NULL       ? 403
                                              : 400;
}

const char *http_exchange_refusal(struct http_exchange *exchange)
{
    return http_secure_refusal(exchange->connection);
}

/* A proxy's DNS is as unlimited as a member's, or it would use up the rate of the machine's programs. */
bool http_admit_request(const struct http_exchange *exchange)
{
    const struct http_connection *connection = exchange->connection;
    const struct http_server *server = connection->server;

    return connection->claim.quota == NULL || asks_for_health(exchange) ||
           strncmp(exchange->request.target, PROXY_DNS_PATH, strlen(PROXY_DNS_PATH)) == 0 ||
           http_quotas_spend(server->options.quotas, &connection->claim, server->now_ms);
}
