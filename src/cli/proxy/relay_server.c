/* relay_server.c -- admits the requests of the proxy's clients, and passes the HTTP server's events on to their relays. */
#include "base/net/http_status.h"
#include "cli/proxy/relay_internal.h"

static void relay_begin(struct relay *relay)
{
    const struct proxy *proxy = relay->proxy;
    const struct proxy_request *request = &relay->request;
    const char *refusal = proxy_request_refusal(request, &proxy->cli->credentials);

    if (!request->is_write && proxy_request_has_path(request, "/healthz")) {
        http_response_header_static(&relay->response, "Cache-Control", "no-store");
        http_response_text(&relay->response, HTTP_STATUS_OK, "ok");
        relay_finish(relay);
    } else if (refusal != NULL) {
        relay_fail(relay, HTTP_STATUS_FORBIDDEN, ERROR_NONE, refusal);
    } else if (proxy_request_has_path(request, "/readyz") &&
               relay_best_health(relay) < PROXY_UNREADY) {
        relay_fail(relay, HTTP_STATUS_SERVICE_UNAVAILABLE, ERROR_NONE, proxy->members.failure);
    } else if (relay->request.is_open_ended && proxy->waits_count > proxy->waits_max) {
        http_response_header_static(&relay->response, "Retry-After", "1");
        relay_fail(relay, HTTP_STATUS_TOO_MANY_REQUESTS, ERROR_NONE,
                   "The proxy has too many blocking queries and streams; retry with backoff");
    } else if (request->is_ordinary) {
        relay->is_ordered = true;
        TAILQ_INSERT_TAIL(&relay->proxy->writes, relay, order);
        if (proxy->name != NULL && proxy_request_has_path(request, "/v1/session/create")) {
            relay->proxy->session_ms = relay->proxy->tick_ms = relay->began_ms;
        }
    } else if (request->is_queued && !TAILQ_EMPTY(&proxy->writes)) {
        relay->proxy->tick_ms = 0; /* by then, it is known which of those have been abandoned */
    } else {
        relay_advance(relay, relay->began_ms);
    }
}

static void on_complete(void *context, struct http_exchange *exchange, void *completion)
{
    struct relay *relay = completion;

    (void)context;
    if (!relay->is_sending) {
        relay->is_sending = true;
        http_exchange_respond(exchange, &relay->response);
    }
}

static void on_request(void *context, struct http_exchange *exchange,
                       const struct http_request *request)
{
    struct proxy *proxy = context;
    struct relay *relay = relay_new(proxy, exchange, request);

    *http_exchange_user(exchange) = relay;
    relay_begin(relay);
    if (relay->is_answered) {
        on_complete(proxy, exchange, relay);
        return;
    }
    relay->is_suspended = true;
    http_exchange_suspend(exchange);
    if (relay->request.is_open_ended || relay->is_ordered) {
        http_exchange_watch_hangup(exchange);
    }
}

static void on_hangup(void *context, struct http_exchange *exchange)
{
    struct relay *relay = *http_exchange_user(exchange);

    (void)context;
    relay->is_abandoned = true;
    if (!relay->is_ordered) {
        relay_drop(relay);
    }
}

static void on_end(void *context, struct http_exchange *exchange)
{
    (void)context;
    relay_end(*http_exchange_user(exchange));
}

static void on_refusal(enum http_method method, struct http_response *response)
{
    if (method != HTTP_GET && method != HTTP_HEAD && method != HTTP_OPTIONS) {
        http_response_header_static(response, RELAY_OUTCOME_HEADER, "not-done");
    }
}

struct http_server_options proxy_server_options(struct proxy *proxy)
{
    return (struct http_server_options){
        .on_request = on_request,
        .on_complete = on_complete,
        .on_hangup = on_hangup,
        .on_end = on_end,
        .on_refusal = on_refusal,
        .context = proxy,
    };
}
