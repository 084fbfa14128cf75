#include "http/server.h"

#include <microhttpd.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/limits.h"
#include "base/min.h"
#include "base/queue.h"
#include "http/answer.h"
#include "http/caller.h"
#include "http/compat.h"
#include "http/error_response.h"
#include "http/exchange.h"
#include "http/fields.h"
#include "http/handshake_queue.h"
#include "http/hangups.h"
#include "http/reaper.h"
#include "http/server_internal.h"
#include "http/shards.h"

/* ---- exchanges ---- */

void http_server_end_exchange(struct http_exchange *exchange)
{
    struct http_connection *connection = exchange->connection;
    struct http_server *server = connection->server;

    RK_ASSERT(exchange->state != EXCHANGE_SUSPENDED && exchange->state != EXCHANGE_PAUSED);
    connection->shard->busy_count--;
    connection->shard->streams_count -= exchange->is_stream;
    if (exchange->was_handed && server->options.on_end != NULL) {
        server->options.on_end(server->options.context, exchange);
    }
    if (exchange->request.sink != NULL) {
        exchange->request.sink->close(exchange->request.sink);
        exchange->request.sink = NULL;
    }
    http_answer_pool_put_back(&server->answers, exchange->answer);
    exchange->answer = NULL;
    http_exchange_put_back(&server->exchanges, exchange);
}

void **http_exchange_user(struct http_exchange *exchange)
{
    return &exchange->user;
}

const struct http_request *http_exchange_request(const struct http_exchange *exchange)
{
    return &exchange->request;
}

struct http_server *http_exchange_server(const struct http_exchange *exchange)
{
    return exchange->connection->server;
}

bool http_exchange_is_orphan(const struct http_exchange *exchange)
{
    return exchange->connection->mhd == NULL;
}

/* ---- answers ---- */

static void answer_set(struct http_exchange *exchange, struct http_answer *answer)
{
    RK_ASSERT(exchange->state == EXCHANGE_HANDED);
    exchange->answer =
        answer->head_size > exchange->room ? http_refuse_answer(exchange, answer) : answer;
    exchange->state = EXCHANGE_ANSWERED;
}

void http_exchange_respond(struct http_exchange *exchange, struct http_response *response)
{
    struct http_server *server = exchange->connection->server;
    const bool closes =
        response->close_connection || exchange->connection->is_surplus || server->is_draining;

    server->other_responses_count += !exchange->has_long_wait;
    http_error_response_finish(&exchange->request, response);
    if (server->options.on_response != NULL) {
        server->options.on_response(server->options.context, &exchange->request, response);
    }
    answer_set(exchange, http_answer_pool_make(&server->answers, response, closes));
    if (exchange->request.method == HTTP_HEAD) {
        http_answer_for_head(exchange->answer);
    }
}

enum MHD_Result http_server_send(struct http_exchange *exchange)
{
    struct http_connection *connection = exchange->connection;
    struct http_server *server = connection->server;
    const struct http_answer *answer = exchange->answer;

    if (exchange->state != EXCHANGE_SENDING) {
        exchange->state = EXCHANGE_SENDING;
        exchange->is_stream = answer->is_stream;
        connection->shard->streams_count += answer->is_stream;
        http_reaper_enter(&server->reaper, &connection->watch, HTTP_PHASE_ANSWER, server->now_ms);
        connection->watch.is_bulk = answer->is_bulk;
    }
    return MHD_queue_response(connection->mhd, answer->status, answer->mhd);
}

/* ---- requests ---- */

enum http_method http_method_of(const char *name)
{
    static const char *const names[] = {
        [HTTP_GET] = "GET",     [HTTP_PUT] = "PUT",   [HTTP_DELETE] = "DELETE",
        [HTTP_POST] = "POST",   [HTTP_HEAD] = "HEAD", [HTTP_OPTIONS] = "OPTIONS",
        [HTTP_PATCH] = "PATCH",
    };
    for (enum http_method method = HTTP_GET; method < HTTP_METHOD_OTHER; method++) {
        if (strcmp(name, names[method]) == 0) {
            return method;
        }
    }
    return HTTP_METHOD_OTHER;
}

static uint64_t body_size_limit(const struct http_exchange *exchange)
{
    const struct http_sink *sink = exchange->request.sink;

    return sink != NULL ? sink->size_max
                        : exchange->connection->server->options.body_size_swallowed;
}

/* The head is complete; nothing of the body has been read, so this is the time to refuse. */
static enum MHD_Result on_head(struct http_exchange *exchange, const char *method,
                               const char *version)
{
    struct http_connection *connection = exchange->connection;
    struct http_server *server = connection->server;

    exchange->request = (struct http_request){
        .method = http_method_of(method),
        .method_name = method,
        .target = (const char *)exchange->target.data,
        .headers = exchange->fields,
    };
    memcpy(exchange->request.peer, connection->peer, sizeof(connection->peer));
    const struct http_verdict verdict = http_fields_judge(exchange, method, version);
    if (verdict.status != 0) {
        return http_refuse(exchange, verdict.status, verdict.text, true);
    }
    if (exchange->room < HTTP_ANSWER_HEAD_SIZE) {
        return http_cut_off(exchange, 431, "Request head too large");
    }
    const char *text = NULL;
    const uint32_t refusal = http_admit_head(exchange, verdict.has_body, &text);
    if (refusal != 0) {
        return http_refuse(exchange, refusal, text, true);
    }
    if (!http_sharing_admit(exchange, verdict.has_body)) {
        return http_refuse(exchange, 429,
                           "too many connections are open: the node is full, or this client holds "
                           "its share of them "
                           "(max-connections, or fewer if memory is short); close unused watches, "
                           "or retry with backoff",
                           true);
    }
    if (verdict.has_body && server->options.on_head != NULL) {
        exchange->request.sink =
            server->options.on_head(server->options.context, &exchange->request);
    }
    if (verdict.content_length > body_size_limit(exchange)) {
        return http_refuse_size(exchange, true);
    }
    exchange->is_chunked = verdict.has_body && verdict.content_length == 0;
    exchange->body.announced = verdict.content_length;
    if (verdict.has_body && exchange->request.sink == NULL && !http_body_begin(exchange)) {
        return http_refuse(exchange, 429, HTTP_OVER_BUDGET_TEXT, true);
    }
    exchange->state = EXCHANGE_BODY;
    http_reaper_enter(&server->reaper, &connection->watch,
                      verdict.has_body ? HTTP_PHASE_BODY : HTTP_PHASE_NONE, server->now_ms);
    return MHD_YES;
}

/* So large a body may take long: each mebibyte of it has the time of a whole other one. */
static enum MHD_Result on_sink_part(struct http_exchange *exchange, const char *data, size_t size)
{
    struct http_server *server = exchange->connection->server;
    struct http_watch *watch = &exchange->connection->watch;
    struct http_sink *sink = exchange->request.sink;
    const uint64_t before = exchange->body.received - size;

    if (exchange->body.received >> 20 != before >> 20) {
        http_reaper_enter(&server->reaper, watch, HTTP_PHASE_BODY, server->now_ms);
    }
    watch->progress += size;
    if (sink->write(sink, (const uint8_t *)data, size)) {
        return MHD_YES;
    }
    exchange->refusal_code = sink->fault_code;
    return http_cut_off(exchange, sink->fault_status, sink->fault_text);
}

static enum MHD_Result on_body_part(struct http_exchange *exchange, const char *data, size_t size)
{
    if (exchange->is_chunked && http_compat_chunk_is_misread(data)) {
        return http_cut_off(exchange, 400, "Bad request: chunk extensions are not supported");
    }
    exchange->body.received += size;
    if (exchange->body.received > body_size_limit(exchange)) {
        return http_cut_off_size(exchange);
    }
    if (exchange->request.sink != NULL) {
        return on_sink_part(exchange, data, size);
    }
    exchange->connection->watch.progress = exchange->body.received;
    return http_body_append(exchange, data, size)
               ? MHD_YES
               : http_cut_off(exchange, 429, HTTP_OVER_BUDGET_TEXT);
}

static enum MHD_Result on_whole(struct http_exchange *exchange)
{
    struct http_connection *connection = exchange->connection;
    struct http_server *server = connection->server;

    if (exchange->is_chunked && !http_fields_take_trailers(exchange)) {
        return http_refuse(exchange, 400, "Bad request: folded line or NUL in the trailers", true);
    }
    if (exchange->room < HTTP_ANSWER_HEAD_SIZE) {
        return http_cut_off(exchange, 431, "Request trailers too large");
    }
    if (!http_body_finish(exchange)) {
        return http_refuse_size(exchange, false);
    }
    if (!http_admit_request(exchange)) {
        return http_refuse(exchange, 429,
                           "too many requests from this address (max-requests-per-client)", false);
    }
    http_reaper_enter(&server->reaper, &connection->watch, HTTP_PHASE_NONE, server->now_ms);
    exchange->state = EXCHANGE_HANDED;
    exchange->was_handed = true;
    server->counts.requests++;
    if (exchange->body.is_discarded) {
        server->options.on_discarded(server->options.context, exchange, &exchange->request);
    } else {
        server->options.on_request(server->options.context, exchange, &exchange->request);
    }
    if (exchange->state == EXCHANGE_SUSPENDED) {
        return MHD_YES;
    }
    RK_ASSERT(exchange->state == EXCHANGE_ANSWERED);
    return http_server_send(exchange);
}

/* ---- what libmicrohttpd calls ---- */

/* libmicrohttpd sees the end of the stream and closes in its own way. */
static void hang_up(const struct http_watch *watch)
{
    (void)shutdown(watch->socket, SHUT_RDWR);
}

/* NULL if the library reported the connection later than expected; its requests then fail. */
static struct http_connection *connection_of(struct MHD_Connection *mhd)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_SOCKET_CONTEXT);

    return info->socket_context;
}

/* The request line is there: the one place that shows the target as it came. */
static void *on_request_line(void *context, const char *target, struct MHD_Connection *mhd)
{
    struct http_server *server = ((struct http_shard *)context)->owner;
    struct http_connection *connection = connection_of(mhd);
    const size_t target_size = strlen(target);

    if (connection == NULL) {
        return NULL;
    }
    struct http_exchange *exchange = http_exchange_take(&server->exchanges, connection);
    connection->shard->busy_count++;
    connection->shard->is_stirred = true;
    exchange->target_too_long = target_size > RK_TARGET_SIZE_MAX;
    rk_buf_append(&exchange->target, target,
                  exchange->target_too_long ? RK_TARGET_SIZE_MAX : target_size);
    rk_buf_append_byte(&exchange->target, 0);
    exchange->target_position = http_compat_begin_request(mhd, target);
    /* A new connection keeps the deadline of its accept. */
    if (connection->watch.phase != HTTP_PHASE_HEADERS) {
        http_reaper_enter(&server->reaper, &connection->watch, HTTP_PHASE_HEADERS, server->now_ms);
    }
    return exchange;
}

static enum MHD_Result on_progress(void *context, struct MHD_Connection *mhd, const char *url,
                                   const char *method, const char *version, const char *data,
                                   size_t *data_size, void **request_context)
{
    struct http_exchange *exchange = *request_context;

    (void)mhd;
    (void)url;
    if (exchange == NULL) {
        return MHD_NO;
    }
    if (exchange->is_held) {
        http_suspend_look_at_held(exchange);
        return MHD_YES;
    }
    ((struct http_shard *)context)->is_stirred = true;
    if (exchange->state == EXCHANGE_HEAD) {
        return on_head(exchange, method, version);
    }
    if (exchange->state == EXCHANGE_ANSWERED || exchange->state == EXCHANGE_SENDING) {
        return http_server_send(exchange);
    }
    if (exchange->state == EXCHANGE_CUT_OFF) {
        return MHD_NO;
    }
    RK_ASSERT(exchange->state == EXCHANGE_BODY);
    if (*data_size == 0) {
        return http_suspend_defer(exchange) ? MHD_YES : on_whole(exchange);
    }
    const size_t size = *data_size;
    *data_size = 0;
    return on_body_part(exchange, data, size);
}

static void on_completed(void *context, struct MHD_Connection *mhd, void **request_context,
                         enum MHD_RequestTerminationCode code)
{
    struct http_server *server = ((struct http_shard *)context)->owner;
    struct http_exchange *exchange = *request_context;
    struct http_connection *connection = connection_of(mhd);

    *request_context = NULL;
    if (exchange == NULL) {
        return;
    }
    if (exchange->is_held) {
        http_suspend_orphan(exchange);
        return;
    }
    /* The library gives up on a response if its memory is full or a resumed connection is half-closed. Its other errors
     * are socket errors, after which this write fails as well. */
    if (code == MHD_REQUEST_TERMINATED_WITH_ERROR && exchange->answer != NULL &&
        !exchange->answer->is_stream) {
        http_send_directly(exchange);
    }
    connection->is_cut_short |= exchange->state <= EXCHANGE_CUT_OFF;
    http_server_end_exchange(exchange);
    const bool is_kept = code == MHD_REQUEST_TERMINATED_COMPLETED_OK;
    http_reaper_enter(&server->reaper, &connection->watch,
                      is_kept ? HTTP_PHASE_ANSWERED : HTTP_PHASE_NONE, server->now_ms);
}

static void connection_started(struct http_shard *shard, struct MHD_Connection *mhd,
                               void **socket_context)
{
    struct http_connection *connection = http_greeting_take_starting(
        shard->owner, MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd);

    *socket_context = connection;
    if (connection == NULL) {
        return;
    }
    connection->mhd = mhd;
    if (shard->is_tls) {
        http_secure_begin(connection);
    }
}

void http_server_end_connection(struct http_connection *connection)
{
    struct http_server *server = connection->server;

    http_reaper_enter(&server->reaper, &connection->watch, HTTP_PHASE_NONE, server->now_ms);
    http_quotas_leave(server->options.quotas, &connection->claim);
    http_sharing_leave(connection);
    rk_heap_free(connection);
    server->counts.connections--;
}

static void on_connection(void *context, struct MHD_Connection *mhd, void **socket_context,
                          enum MHD_ConnectionNotificationCode code)
{
    struct http_shard *shard = context;
    struct http_connection *connection = *socket_context;

    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        connection_started(shard, mhd, socket_context);
        return;
    }
    if (connection == NULL) {
        return;
    }
    *socket_context = NULL;
    shard->connections_count--;
    http_secure_end(connection);
    if (connection->mhd == NULL) {
        return; /* a completion is owed to it still */
    }
    /* The library does not promise that the socket is still open, and its descriptor could be reused. */
    if (http_socket_id(connection->watch.socket) != connection->socket_id) {
        connection->watch.socket = -1;
    }
    http_suspend_unwatch(connection);
    if (connection->exchange != NULL) {
        http_refuse_unread_head(connection->exchange);
        http_server_end_exchange(connection->exchange);
    }
    if (!http_linger_begin(connection)) {
        http_server_end_connection(connection);
    }
}

/* Escapes are undone once, by who knows what they mean. */
static size_t leave_escapes(void *context, struct MHD_Connection *mhd, char *text)
{
    (void)context;
    (void)mhd;
    return strlen(text);
}

/* ---- the server ---- */

/* A TLS daemon does not start without a source of certificates. It is never asked: each session gets the
 * credentials in force before its handshake. */
static int no_certificate(void)
{
    return -1;
}

static struct MHD_Daemon *daemon_start(struct http_shard *shard, uint32_t connections_max)
{
    return MHD_start_daemon((shard->is_tls ? MHD_USE_TLS : 0U) | MHD_USE_EPOLL |
                                MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME,
                            0, NULL, NULL, on_progress, shard, MHD_OPTION_NOTIFY_CONNECTION,
                            on_connection, shard, MHD_OPTION_NOTIFY_COMPLETED, on_completed, shard,
                            MHD_OPTION_URI_LOG_CALLBACK, on_request_line, shard,
                            MHD_OPTION_UNESCAPE_CALLBACK, leave_escapes, shard,
                            MHD_OPTION_CONNECTION_LIMIT, (unsigned int)connections_max,
                            MHD_OPTION_CONNECTION_MEMORY_LIMIT, http_fields_memory_size(),
                            MHD_OPTION_CONNECTION_TIMEOUT, 0U, MHD_OPTION_STRICT_FOR_CLIENT, 1,
                            shard->is_tls ? MHD_OPTION_HTTPS_CERT_CALLBACK : MHD_OPTION_END,
                            no_certificate, MHD_OPTION_END);
}

static struct http_shards *shards_open(struct http_server *server)
{
    const struct http_shards_options options = {
        .start = daemon_start,
        .owner = server,
        .connections_max = server->options.connections_max,
        .wake_fds = {rk_queue_fd(server->completions), server->hangups.epoll},
    };

    return http_shards_new(&options);
}

static uint32_t timeout_or(uint32_t timeout_ms, uint32_t fallback_ms)
{
    return timeout_ms == 0 ? fallback_ms : timeout_ms;
}

struct http_server *http_server_new(const struct http_server_options *options)
{
    const struct http_reaper_timeouts timeouts = {
        .header_ms = timeout_or(options->header_timeout_ms, 5000),
        .body_ms = timeout_or(options->body_timeout_ms, 30000),
        .idle_ms = timeout_or(options->idle_timeout_ms, 60000),
        .write_ms = timeout_or(options->write_timeout_ms, 30000),
    };
    struct http_server *server = rk_heap_zalloc(1, sizeof *server);

    RK_ASSERT(options->on_request != NULL && options->connections_max > 0);
    RK_ASSERT(options->body_size_max <= options->body_size_swallowed);
    server->options = *options;
    server->hold_due_ms = UINT64_MAX;
    /* Each connection has one exchange at most, and that is owed two completions at most (a wait
     * that is given up), so this queue is never full. */
    server->completions =
        rk_queue_new(2 * options->connections_max, sizeof(struct http_completion));
    TAILQ_INIT(&server->backlog);
    TAILQ_INIT(&server->pending);
    TAILQ_INIT(&server->admitted);
    server->account.budget = options->budget;
    http_answer_pool_init(&server->answers, http_compat_is_legacy());
    http_reaper_init(&server->reaper, &timeouts);
    if (http_hangups_open(&server->hangups) == RK_OK) {
        server->shards = shards_open(server);
    }
    if (server->shards == NULL) {
        http_server_free(server);
        return NULL;
    }
    return server;
}

void http_server_free(struct http_server *server)
{
    if (server == NULL) {
        return;
    }
    RK_ASSERT(server->counts.suspended == 0);
    http_greeting_drop_starting(server);
    http_shards_free(server->shards);
    http_linger_end_all(server);
    RK_ASSERT(server->counts.connections == 0 && server->account.used == 0);
    http_hangups_close(&server->hangups);
    http_exchange_pool_done(&server->exchanges);
    http_answer_pool_done(&server->answers);
    rk_queue_free(server->completions);
    rk_heap_free(server);
}

enum rk_status http_server_add(struct http_server *server, int socket)
{
    server->now_ms = rk_monotonic_ms(); /* the last run may be long ago */
    if (server->counts.connections >= server->options.connections_max) {
        (void)close(socket);
        server->counts.refused++;
        return RK_BUSY;
    }
    server->has_added = true;
    http_greeting_begin(server, socket);
    return RK_OK;
}

int http_server_fd(const struct http_server *server)
{
    return http_shards_fd(server->shards);
}

uint64_t http_server_deadline_ms(struct http_server *server, uint64_t now_ms)
{
    const uint64_t reaper_ms = http_reaper_deadline_ms(&server->reaper);

    if (http_shards_are_awake(server->shards) || !TAILQ_EMPTY(&server->backlog)) {
        return now_ms;
    }
    return rk_min_u64(rk_min_u64(reaper_ms, server->hold_due_ms),
                      http_handshake_queue_deadline_ms(server));
}

bool http_server_is_quiet(struct http_server *server)
{
    struct pollfd input = {.fd = http_server_fd(server), .events = POLLIN};
    const bool has_added = server->has_added;

    server->has_added = false;
    return !has_added && !http_shards_are_awake(server->shards) && poll(&input, 1, 0) == 0;
}

uint64_t http_server_queued_since_ms(const struct http_server *server)
{
    const struct http_watch *hello = http_reaper_first(&server->reaper, HTTP_PHASE_QUEUED);
    const struct http_shard *shard = TAILQ_FIRST(&server->backlog);

    return rk_min_u64(hello != NULL ? hello->since_ms : UINT64_MAX,
                      shard != NULL ? shard->in_backlog_since_ms : UINT64_MAX);
}

struct http_server_counts http_server_counts(const struct http_server *server)
{
    struct http_server_counts counts = server->counts;

    counts.body_bytes = server->account.used;
    return counts;
}

/* ---- a turn ---- */

static void reap(struct http_server *server)
{
    struct http_watch *watch = http_reaper_expired(&server->reaper, server->now_ms);

    while (watch != NULL) {
        struct http_connection *connection = (struct http_connection *)watch;
        server->counts.reaped++;
        http_secure_report_late(connection);
        if (connection->mhd == NULL && !connection->is_starting) {
            http_linger_end(connection);
        } else if (!http_refuse_late(connection)) {
            hang_up(watch);
        }
        watch = http_reaper_expired(&server->reaper, server->now_ms);
    }
}

void http_server_run_shards(struct http_server *server)
{
    http_shards_run(server->shards);
    http_greeting_drop_starting(server);
    if (server->options.on_run_end != NULL) {
        server->options.on_run_end(server->options.context);
    }
}

void http_server_run(struct http_server *server, uint64_t now_ms)
{
    server->now_ms = now_ms > server->now_ms ? now_ms : server->now_ms;
    /* Hangups come first, so that a lock is not reported to a client that is known to have gone. */
    (void)http_suspend_hear_hangups(server);
    (void)http_completions_run(server);
    http_handshake_queue_run(server);
    reap(server);
    http_suspend_wake_overdue(server);
    http_server_run_shards(server);
    http_suspend_next_due(server);
    http_sharing_make_room(server);
}

/* ---- the end ---- */

void http_server_drain(struct http_server *server)
{
    server->is_draining = true;
}

/* Whose request has begun to come is waited for. */
static void hang_up_silent(struct http_server *server, enum http_phase phase)
{
    struct http_watch *next = NULL;

    for (struct http_watch *watch = http_reaper_first(&server->reaper, phase); watch != NULL;
         watch = next) {
        next = http_reaper_next(&server->reaper, watch);
        struct http_connection *connection = (struct http_connection *)watch;
        if (connection->exchange != NULL || http_watch_has_input(watch)) {
            continue;
        }
        if (connection->is_greeting) {
            http_linger_end(connection);
        } else {
            http_reaper_enter(&server->reaper, watch, HTTP_PHASE_NONE, server->now_ms);
            hang_up(watch);
        }
    }
}

void http_server_close_idle(struct http_server *server, bool new_ones_too)
{
    hang_up_silent(server, HTTP_PHASE_ANSWERED);
    hang_up_silent(server, HTTP_PHASE_IDLE);
    if (new_ones_too) {
        hang_up_silent(server, HTTP_PHASE_HEADERS);
    }
}

void http_server_set_closed(struct http_server *server)
{
    server->is_closed = true;
}

bool http_server_is_closed(const struct http_server *server)
{
    return server->is_closed;
}
