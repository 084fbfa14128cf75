/* refusal.c -- error responses that the HTTP server generates itself. */
#include <stdio.h>
#include <sys/socket.h>

#include "base/net/http_status.h"
#include "http/answer.h"
#include "http/error_response.h"
#include "http/fields.h"
#include "http/server_internal.h"

enum { TOO_LARGE_TEXT_SIZE = 160, SLOW_TEXT_SIZE = 128, BY_HAND_SIZE_MAX = 4096 };

static void refusal_init(struct http_exchange *exchange, uint32_t status, const char *text,
                         struct http_response *response)
{
    struct http_server *server = exchange->connection->server;

    /* The client decides how long the connection stays open after this. */
    if (!exchange->was_handed) {
        http_exchange_drop_body(exchange);
    }
    http_response_init(response, 256);
    http_response_error(response, status, exchange->refusal_code, text);
    if (status == 429) {
        http_response_header_static(response, "Retry-After", "1");
    }
    if (server->options.on_refusal != NULL) {
        server->options.on_refusal(exchange->request.method, response);
    }
    http_error_response_finish(&exchange->request, response);
    if (server->options.on_response != NULL) {
        server->options.on_response(server->options.context, &exchange->request, response);
    }
    server->counts.refused++;
}

enum MHD_Result http_refuse(struct http_exchange *exchange, uint32_t status, const char *text,
                            bool closes)
{
    const struct http_server *server = exchange->connection->server;
    struct http_response response;

    if (exchange->room < HTTP_ANSWER_HEAD_SIZE) {
        return http_cut_off(exchange, status, text);
    }
    closes |= exchange->connection->is_surplus;
    refusal_init(exchange, status, text, &response);
    exchange->connection->is_cut_short = closes;
    exchange->answer = http_answer_new(&response, closes || server->is_draining);
    return http_server_send(exchange);
}

struct http_answer *http_refuse_answer(struct http_exchange *exchange, struct http_answer *answer)
{
    struct http_response response;

    http_answer_pool_put_back(&exchange->connection->server->answers, answer);
    refusal_init(exchange, 431, "Request head too large: no room is left for the response headers",
                 &response);
    return http_answer_new(&response, true);
}

enum MHD_Result http_cut_off(struct http_exchange *exchange, uint32_t status, const char *text)
{
    struct http_response response;
    struct rk_buf bytes;

    refusal_init(exchange, status, text, &response);
    rk_buf_init(&bytes, BY_HAND_SIZE_MAX);
    http_answer_write(&response, &bytes);
    bytes.size -= exchange->request.method == HTTP_HEAD ? response.body.size : 0;
    (void)http_secure_send(exchange->connection, rk_buf_bytes(&bytes));
    rk_buf_done(&bytes);
    http_response_done(&response);
    exchange->connection->is_cut_short = true;
    exchange->state = EXCHANGE_CUT_OFF;
    return MHD_NO;
}

void http_send_directly(struct http_exchange *exchange)
{
    struct rk_buf head;

    rk_buf_init(&head, http_fields_memory_size());
    http_answer_write_head(exchange->answer, &head);
    if (http_secure_send(exchange->connection, rk_buf_bytes(&head)) &&
        exchange->request.method != HTTP_HEAD &&
        exchange->answer->status != HTTP_STATUS_NOT_MODIFIED) {
        (void)http_secure_send(exchange->connection, exchange->answer->body);
    }
    rk_buf_done(&head);
    exchange->connection->is_cut_short = true;
}

/* Consul clients match "too large" or "Value exceeds". */
static void too_large_text(const struct http_exchange *exchange, char *text, size_t size)
{
    const struct http_sink *sink = exchange->request.sink;
    const struct http_body *body = &exchange->body;
    const struct http_server_options *options = &exchange->connection->server->options;
    uint64_t limit = sink != NULL ? sink->size_max : options->body_size_max;

    /* Only the limit from body_limit() was exceeded. This is Consul's text for a value that is too large. */
    if (body->received > 0 && body->received <= limit) {
        (void)snprintf(
            text, size,
            "Request body(%llu bytes) too large, max size: %zu bytes. Value exceeds %zu byte limit",
            (unsigned long long)body->received, body->limit, body->limit);
        return;
    }
    if (sink == NULL && options->body_limit != NULL) {
        const size_t own = options->body_limit(options->context, &exchange->request);
        limit = own > 0 && own < limit ? own : limit;
    }
    (void)snprintf(text, size,
                   "Request body too large, max size: %llu bytes. Value exceeds %llu byte limit",
                   (unsigned long long)limit, (unsigned long long)limit);
}

enum MHD_Result http_refuse_size(struct http_exchange *exchange, bool closes)
{
    char text[TOO_LARGE_TEXT_SIZE];

    too_large_text(exchange, text, sizeof(text));
    return http_refuse(exchange, 413, text, closes);
}

enum MHD_Result http_cut_off_size(struct http_exchange *exchange)
{
    char text[TOO_LARGE_TEXT_SIZE];

    too_large_text(exchange, text, sizeof(text));
    return http_cut_off(exchange, 413, text);
}

/* Rejects a request of which only the request line has been parsed. */
static void cut_off_head(struct http_exchange *exchange, uint32_t status, const char *text)
{
    exchange->request = (struct http_request){.method = HTTP_METHOD_OTHER};
    const enum MHD_Result over = http_cut_off(exchange, status, text);
    RK_ASSERT(over == MHD_NO);
}

void http_refuse_unread_head(struct http_exchange *exchange)
{
    cut_off_head(exchange, 431, "Request head too large");
}

static void cut_off_slow_body(struct http_exchange *exchange)
{
    const uint32_t timeout_s = exchange->connection->server->reaper.body_timeout_ms / 1000;
    char text[SLOW_TEXT_SIZE];

    (void)snprintf(text, sizeof(text),
                   "Request timeout: after %u s the body must average at least 1 KiB/s, and it "
                   "must be complete within %u s",
                   timeout_s / 6, timeout_s);
    const enum MHD_Result over = http_cut_off(exchange, 408, text);
    RK_ASSERT(over == MHD_NO);
}

bool http_refuse_late(struct http_connection *connection)
{
    struct http_exchange *exchange = connection->exchange;
    struct http_server *server = connection->server;

    if (exchange != NULL && exchange->state == EXCHANGE_BODY) {
        cut_off_slow_body(exchange);
    } else if (exchange != NULL && exchange->state == EXCHANGE_HEAD) {
        cut_off_head(exchange, 408, "Request timeout: the request headers did not arrive in time");
    } else {
        return false;
    }
    (void)shutdown(connection->watch.socket, SHUT_WR);
    http_reaper_enter(&server->reaper, &connection->watch, HTTP_PHASE_LINGER, server->now_ms);
    return true;
}
