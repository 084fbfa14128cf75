#include "http/handshake_queue.h"

#include "http/server_internal.h"
#include "tls/first_bytes.h"

enum {
    VISITS_PER_TURN_MAX = 64,
    BURST_END_MS = 5000, /* a burst is over when nobody has had to wait for this long */
    EXTENSIONS_MAX = 3,  /* of a new connection's header timeout */
};

static struct http_connection *first_in(const struct http_server *server, enum http_phase phase)
{
    return (struct http_connection *)http_reaper_first(&server->reaper, phase);
}

/* During a burst, the clients' hosts and the network are overloaded too. Unread input means that this thread
 * is late, not the client. */
static bool deserves_more_time(const struct http_connection *connection)
{
    const struct http_server *server = connection->server;

    return connection->exchange == NULL && connection->watch.stalls_count < EXTENSIONS_MAX &&
           (server->now_ms < server->handshakes.burst_until_ms ||
            (connection->secure != NULL && http_watch_has_input(&connection->watch)));
}

static void review_overdue(struct http_server *server)
{
    struct http_watch *next = http_reaper_first(&server->reaper, HTTP_PHASE_HEADERS);

    while (next != NULL && next->deadline_ms <= server->now_ms) {
        struct http_connection *connection = (struct http_connection *)next;
        const uint32_t extensions_count = next->stalls_count;
        next = http_reaper_next(&server->reaper, next);
        if (deserves_more_time(connection)) {
            http_reaper_enter(&server->reaper, &connection->watch, HTTP_PHASE_HEADERS,
                              server->now_ms);
            connection->watch.stalls_count = extensions_count + 1;
        } else if (connection->is_greeting) {
            http_greeting_go_on(connection); /* the event for its first bytes may be pending */
        }
    }
}

static struct http_connection *next_in_queue(const struct http_server *server)
{
    return http_queue_order_takes_newest(&server->handshakes.order, server->now_ms)
               ? (struct http_connection *)http_reaper_last(&server->reaper, HTTP_PHASE_QUEUED)
               : first_in(server, HTTP_PHASE_QUEUED);
}

bool http_handshake_queue_drop_if_gone(struct http_connection *connection)
{
    struct http_server *server = connection->server;

    if (!tls_first_bytes_have_ended(connection->watch.socket)) {
        return false;
    }
    http_queue_order_note_gone(&server->handshakes.order, server->now_ms);
    http_linger_end(connection);
    return true;
}

static void start_some(struct http_server *server)
{
    uint32_t started = 0;

    for (uint32_t i = 0; i < VISITS_PER_TURN_MAX && started < HTTP_HANDSHAKES_PER_TURN_MAX; i++) {
        struct http_connection *connection = next_in_queue(server);
        if (connection == NULL || !http_secure_has_room(server)) {
            return;
        }
        if (!http_handshake_queue_drop_if_gone(connection)) {
            server->handshakes.order.served_count++;
            started++;
            http_greeting_start_handshake(connection);
        }
    }
}

void http_handshake_queue_run(struct http_server *server)
{
    if (server->options.tls_port == TLS_PEER_PORT) {
        return;
    }
    start_some(server);
    if (first_in(server, HTTP_PHASE_QUEUED) != NULL) {
        server->handshakes.burst_until_ms = server->now_ms + BURST_END_MS;
    }
    review_overdue(server);
}

uint64_t http_handshake_queue_deadline_ms(const struct http_server *server)
{
    return first_in(server, HTTP_PHASE_QUEUED) == NULL ? UINT64_MAX
                                                       : http_secure_room_at_ms(server);
}
