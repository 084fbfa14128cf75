/* suspend.c -- exchanges whose answer, or the rest of it, comes later. */
#include <microhttpd.h>
#include <sys/socket.h>

#include "base/assert.h"
#include "http/answer.h"
#include "http/server_internal.h"

enum {
    HANGUPS_PER_RUN_MAX = 64,
    HOLD_MS_MAX = 20, /* then it is suspended */
};

/* ---- to suspend ---- */

static void wait_begin(struct http_exchange *exchange, enum http_exchange_state state)
{
    struct http_connection *connection = exchange->connection;
    struct http_server *server = connection->server;

    exchange->state = state;
    connection->shard->busy_count--;
    connection->shard->streams_count -= exchange->is_stream;
    server->counts.suspended++;
    http_reaper_enter(&server->reaper, &connection->watch, HTTP_PHASE_SUSPENDED, server->now_ms);
}

static void wait_end(struct http_exchange *exchange)
{
    struct http_connection *connection = exchange->connection;

    connection->shard->busy_count++;
    connection->shard->streams_count += exchange->is_stream;
    connection->server->counts.suspended--;
}

static void wait_suspended(struct http_exchange *exchange, enum http_exchange_state state)
{
    wait_begin(exchange, state);
    if (!exchange->is_resuming) {
        MHD_suspend_connection(exchange->connection->mhd);
    }
}

void http_exchange_suspend(struct http_exchange *exchange)
{
    RK_ASSERT(exchange->state == EXCHANGE_HANDED);
    wait_suspended(exchange, EXCHANGE_SUSPENDED);
}

void http_exchange_pause(struct http_exchange *exchange)
{
    RK_ASSERT(exchange->state == EXCHANGE_SENDING);
    exchange->has_long_wait = true;
    wait_suspended(exchange, EXCHANGE_PAUSED);
}

/* A connection that has waited before will probably wait again. If it is suspended in the run that read its request,
 * libmicrohttpd resumes it with a read that finds nothing and two epoll_ctl() calls. One run later, it needs none. */
bool http_suspend_defer(struct http_exchange *exchange)
{
    if (exchange->was_deferred || !exchange->connection->is_hangup_watched ||
        exchange->request.method != HTTP_GET) {
        return false;
    }
    exchange->was_deferred = true;
    return true;
}

/* ---- to hold ---- */

/* To suspend and resume a connection costs libmicrohttpd two epoll_ctl() and a recv() that finds
 * nothing. An answer that is there in a moment is awaited without its knowing: the handler just has
 * no answer yet, so libmicrohttpd asks again in every run. Not beside a stream, because while one is
 * held nothing tells whether another connection wants the next run at once. */
void http_exchange_hold(struct http_exchange *exchange)
{
    struct http_shard *shard = exchange->connection->shard;

    RK_ASSERT(exchange->state == EXCHANGE_HANDED);
    if (exchange->is_resuming || shard->streams_count > 0) {
        http_exchange_suspend(exchange);
        return;
    }
    wait_begin(exchange, EXCHANGE_SUSPENDED);
    exchange->is_held = true;
    shard->held_count++;
}

static void hold_end(struct http_exchange *exchange)
{
    RK_ASSERT(exchange->is_held && exchange->connection->shard->held_count > 0);
    exchange->is_held = false;
    exchange->connection->shard->held_count--;
}

void http_suspend_look_at_held(struct http_exchange *exchange)
{
    struct http_connection *connection = exchange->connection;

    if (connection->server->now_ms - connection->watch.since_ms >= HOLD_MS_MAX) {
        hold_end(exchange);
        MHD_suspend_connection(connection->mhd);
    }
}

void http_suspend_orphan(struct http_exchange *exchange)
{
    struct http_connection *connection = exchange->connection;

    hold_end(exchange);
    http_suspend_unwatch(connection);
    connection->mhd = NULL;
    connection->watch.socket = -1;
    exchange->request.headers_count = 0;
    exchange->request.method_name = "";
}

void http_suspend_wake_overdue(struct http_server *server)
{
    if (server->now_ms >= server->hold_due_ms) {
        http_shards_wake_held(server->shards);
        server->hold_due_ms = UINT64_MAX;
    }
}

void http_suspend_next_due(struct http_server *server)
{
    if (!http_shards_hold(server->shards)) {
        server->hold_due_ms = UINT64_MAX;
    } else if (server->hold_due_ms == UINT64_MAX) {
        server->hold_due_ms = server->now_ms + HOLD_MS_MAX;
    }
}

void http_exchange_watch_hangup(struct http_exchange *exchange)
{
    struct http_connection *connection = exchange->connection;

    RK_ASSERT(exchange->state == EXCHANGE_SUSPENDED || exchange->state == EXCHANGE_PAUSED);
    RK_ASSERT(!exchange->is_held && connection->mhd != NULL);
    RK_ASSERT(!connection->is_blocking && connection->server->options.on_hangup != NULL);
    http_sharing_reassign(exchange);
    connection->is_blocking = true;
    exchange->has_long_wait = true;
    /* The socket stays registered between waits, which saves two system calls for each. If the registration fails, a
     * client that has gone is noticed when its wait ends. */
    if (!connection->is_hangup_watched) {
        connection->is_hangup_watched =
            http_hangups_add(&connection->server->hangups, connection->watch.socket, connection);
    }
}

void http_suspend_unwatch(struct http_connection *connection)
{
    if (connection->is_hangup_watched) {
        connection->is_hangup_watched = false;
        http_hangups_remove(&connection->server->hangups, connection->watch.socket);
    }
}

/* Outside a wait, libmicrohttpd notices the hangup. If the client has sent another blocking query before it, that
 * registers the socket again and gets a new report. */
static void hangup_report(struct http_connection *connection)
{
    const struct http_server_options *options = &connection->server->options;

    http_suspend_unwatch(connection);
    if (connection->is_blocking) {
        options->on_hangup(options->context, connection->exchange);
    }
}

bool http_suspend_hear_hangups(struct http_server *server)
{
    void *tags[HANGUPS_PER_RUN_MAX];
    /* On the peer port, each event may start a handshake. The client port queues them. */
    const uint32_t max = server->options.tls_port == TLS_PEER_PORT &&
                                 tls_is_accepted(server->options.tls, TLS_PEER_PORT)
                             ? HTTP_HANDSHAKES_PER_TURN_MAX
                             : HANGUPS_PER_RUN_MAX;
    const uint32_t count = http_hangups_next(&server->hangups, tags, max);

    for (uint32_t i = 0; i < count; i++) {
        struct http_connection *connection = tags[i];
        if (connection->is_greeting) {
            http_greeting_go_on(connection);
        } else if (connection->is_hangup_watched) {
            hangup_report(connection);
        } else {
            http_linger_go_on(connection);
        }
    }
    return count == max;
}

void http_server_report_hangups(struct http_server *server)
{
    uint32_t rounds_count = server->hangups.count / HANGUPS_PER_RUN_MAX;

    while (http_suspend_hear_hangups(server) && rounds_count > 0) {
        rounds_count--;
    }
}

int http_exchange_socket(const struct http_exchange *exchange)
{
    return exchange->connection->watch.socket;
}

/* ---- to complete ---- */

/* Its answer is for nobody. */
static void orphan_end(struct http_connection *connection)
{
    http_server_end_exchange(connection->exchange);
    http_server_end_connection(connection);
}

/* Only the access handler may queue a response for a connection that is not suspended. */
static void held_answer(struct http_exchange *exchange)
{
    struct http_connection *connection = exchange->connection;
    struct http_server *server = connection->server;

    hold_end(exchange);
    http_reaper_enter(&server->reaper, &connection->watch, HTTP_PHASE_NONE, server->now_ms);
    http_shard_wake(connection->shard);
}

static void connection_resume(struct http_connection *connection, enum http_phase phase)
{
    struct http_server *server = connection->server;

    http_reaper_enter(&server->reaper, &connection->watch, phase, server->now_ms);
    MHD_resume_connection(connection->mhd);
    http_shard_wake(connection->shard);
}

size_t http_suspend_complete(struct http_server *server, const struct http_completion *one)
{
    struct http_exchange *exchange = one->exchange;
    struct http_connection *connection = exchange->connection;
    const bool is_paused = exchange->state == EXCHANGE_PAUSED;
    const enum http_exchange_state goes_on = is_paused ? EXCHANGE_SENDING : EXCHANGE_ANSWERED;

    RK_ASSERT(is_paused || exchange->state == EXCHANGE_SUSPENDED);
    RK_ASSERT(connection->server == server);
    connection->is_blocking = false;
    wait_end(exchange);
    exchange->state = is_paused ? EXCHANGE_SENDING : EXCHANGE_HANDED;
    exchange->is_resuming = true;
    server->options.on_complete(server->options.context, exchange, one->completion);
    exchange->is_resuming = false;
    if (exchange->state == EXCHANGE_SUSPENDED || exchange->state == EXCHANGE_PAUSED) {
        return 0;
    }
    RK_ASSERT(exchange->state == goes_on);
    if (connection->mhd == NULL) {
        orphan_end(connection);
        return 0;
    }
    connection->shard->has_responses_to_queue = true;
    if (exchange->is_held) {
        held_answer(exchange);
    } else {
        connection_resume(connection, is_paused ? HTTP_PHASE_ANSWER : HTTP_PHASE_NONE);
    }
    return exchange->answer->body.size;
}

/* ---- the end ---- */

/* What is paused asks its stream once more, which then ends. */
static void abandon_one(struct http_server *server, struct http_watch *watch)
{
    struct http_connection *connection = (struct http_connection *)watch;
    struct http_exchange *exchange = connection->exchange;

    connection->is_blocking = false;
    wait_end(exchange);
    exchange->state = exchange->state == EXCHANGE_PAUSED ? EXCHANGE_SENDING : EXCHANGE_CUT_OFF;
    /* The handler must learn of it now, because it could otherwise still complete the exchange. */
    if (exchange->state == EXCHANGE_CUT_OFF && server->options.on_end != NULL) {
        exchange->was_handed = false;
        server->options.on_end(server->options.context, exchange);
    }
    if (connection->mhd == NULL) {
        orphan_end(connection);
        return;
    }
    (void)shutdown(watch->socket, SHUT_RDWR);
    if (exchange->is_held) {
        hold_end(exchange);
        http_reaper_enter(&server->reaper, watch, HTTP_PHASE_NONE, server->now_ms);
        http_shard_wake(connection->shard);
        return;
    }
    connection_resume(connection, HTTP_PHASE_NONE);
}

void http_server_abandon(struct http_server *server)
{
    do { /* again, if a request that had come in was handed over, and suspended, meanwhile */
        while (http_completions_run(server) > 0) {
            /* What was completed in time is answered. */
        }
        for (struct http_watch *watch = http_reaper_first(&server->reaper, HTTP_PHASE_SUSPENDED);
             watch != NULL; watch = http_reaper_first(&server->reaper, HTTP_PHASE_SUSPENDED)) {
            abandon_one(server, watch);
        }
        http_server_run_shards(server);
    } while (server->counts.suspended > 0);
}
