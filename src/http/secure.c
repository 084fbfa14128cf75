#include "http/secure.h"

#include <string.h>
#include <sys/socket.h>

#include "base/heap.h"
#include "base/min.h"
#include "http/server_internal.h"
#include "tls/first_bytes.h"
#include "tls/report.h"
#include "tls/session.h"

enum {
    STALL_MS_MAX = 4000,
    STALL_HALVINGS_MAX = 4,
    EVICTIONS_PER_HALVING = HTTP_HANDSHAKES_MAX, /* one network pause can stall that many */
    EVICTION_SERIES_END_MS = 10 * 1000,
};

struct http_secure {
    struct tls_session session; /* first, so that on_established() can cast it */
    struct http_connection *connection;
    uint64_t started_at_ms;
    bool is_in_handshake;
};

static void report(const struct http_connection *connection, const char *cause)
{
    tls_report_refusal(connection->server->options.tls_port, connection->peer, cause);
}

/* ---- handshakes ---- */

static void handshake_end(struct http_secure *secure)
{
    struct http_handshakes *all = &secure->connection->server->handshakes;
    uint32_t at = 0;

    if (!secure->is_in_handshake) {
        return;
    }
    while (all->open[at] != secure) {
        at++;
    }
    for (all->count--; at < all->count; at++) {
        all->open[at] = all->open[at + 1];
    }
    secure->is_in_handshake = false;
    secure->connection->shard->handshakes_count--;
}

static void on_established(struct tls_session *session)
{
    struct http_secure *secure = (struct http_secure *)session;
    struct http_handshakes *all = &secure->connection->server->handshakes;

    all->evictions_count -= secure->is_in_handshake && all->evictions_count > 0;
    handshake_end(secure);
}

static uint32_t recent_evictions(const struct http_server *server)
{
    const struct http_handshakes *all = &server->handshakes;

    return server->now_ms - all->evicted_at_ms < EVICTION_SERIES_END_MS ? all->evictions_count : 0;
}

/* An overloaded client needs seconds to respond. If every stalled handshake had that long, a flood of them would
 * hold up the queue for minutes, so the time shrinks as handshakes turn out to be stalled. */
static uint64_t stall_ms(const struct http_server *server)
{
    return STALL_MS_MAX >>
           rk_min_u64(recent_evictions(server) / EVICTIONS_PER_HALVING, STALL_HALVINGS_MAX);
}

/* Returns the handshake that one more would evict, or NULL. */
static const struct http_secure *next_to_evict(const struct http_server *server)
{
    uint32_t count = server->handshakes.count;

    for (const struct http_connection *at = server->starting; at != NULL; at = at->next_starting) {
        count += at->shard->is_tls;
    }
    return count < HTTP_HANDSHAKES_MAX ? NULL
                                       : server->handshakes.open[count - HTTP_HANDSHAKES_MAX];
}

uint64_t http_secure_room_at_ms(const struct http_server *server)
{
    const struct http_secure *oldest = next_to_evict(server);

    return oldest == NULL ? 0 : oldest->started_at_ms + stall_ms(server);
}

/* Unread input means that this thread is late, not the client. That excuse ends with the last halving, so
 * that it does not protect a flood of handshakes that trickle. */
bool http_secure_has_room(const struct http_server *server)
{
    const struct http_secure *oldest = next_to_evict(server);

    return oldest == NULL || (server->now_ms >= oldest->started_at_ms + stall_ms(server) &&
                              (stall_ms(server) == STALL_MS_MAX >> STALL_HALVINGS_MAX ||
                               !http_watch_has_input(&oldest->connection->watch)));
}

static void handshake_begin(struct http_secure *secure)
{
    struct http_server *server = secure->connection->server;
    struct http_handshakes *all = &server->handshakes;

    if (all->count == HTTP_HANDSHAKES_MAX) {
        report(all->open[0]->connection,
               "too many TLS handshakes are in progress: the oldest was closed");
        (void)shutdown(all->open[0]->session.socket, SHUT_RDWR);
        handshake_end(all->open[0]);
        all->evictions_count = recent_evictions(server) + 1;
        all->evicted_at_ms = server->now_ms;
    }
    secure->started_at_ms = server->now_ms;
    all->open[all->count++] = secure;
    secure->is_in_handshake = true;
    secure->connection->shard->handshakes_count++;
}

void http_secure_report_late(const struct http_connection *connection)
{
    const bool is_partial = connection->is_greeting &&
                            tls_first_bytes_peek(connection->watch.socket) >= TLS_FIRST_PARTIAL;

    if (is_partial || (connection->secure != NULL && connection->secure->is_in_handshake)) {
        report(connection, "the TLS handshake timed out");
    }
    if (connection->secure != NULL) {
        handshake_end(connection->secure);
    }
}

/* ---- connections ---- */

void http_secure_begin(struct http_connection *connection)
{
    struct http_secure *secure = rk_heap_zalloc(1, sizeof *secure);

    secure->connection = connection;
    secure->session = (struct tls_session){
        .gnutls = MHD_get_connection_info(connection->mhd, MHD_CONNECTION_INFO_GNUTLS_SESSION)
                      ->tls_session,
        .state = connection->server->options.tls,
        .port = connection->server->options.tls_port,
        .socket = connection->watch.socket,
        .on_established = on_established,
        .has_moved = &connection->shard->is_stirred,
    };
    memcpy(secure->session.from, connection->peer, sizeof connection->peer);
    tls_session_begin(&secure->session);
    connection->secure = secure;
    handshake_begin(secure);
}

void http_secure_end(struct http_connection *connection)
{
    if (connection->secure != NULL) {
        if (connection->secure->is_in_handshake && !connection->server->is_draining) {
            tls_session_report_incomplete(&connection->secure->session);
        }
        handshake_end(connection->secure);
        tls_session_end(&connection->secure->session);
        rk_heap_free(connection->secure);
        connection->secure = NULL;
    }
}

const char *http_secure_refusal(struct http_connection *connection)
{
    const struct http_server_options *options = &connection->server->options;

    if (connection->secure != NULL) {
        return tls_session_refusal(&connection->secure->session);
    }
    if (!tls_is_required(options->tls, options->tls_port)) {
        return NULL;
    }
    return options->tls_port == TLS_PEER_PORT ? "plain HTTP to a node with peer-tls = require"
                                              : "Client sent an HTTP request to an HTTPS server: "
                                                "use https:// (client-tls = require)";
}

bool http_secure_send(struct http_connection *connection, struct rk_bytes bytes)
{
    if (connection->shard->is_tls && connection->secure == NULL) {
        return false;
    }
    for (size_t at = 0; at < bytes.size;) {
        const ssize_t sent = connection->secure != NULL
                                 ? gnutls_record_send(connection->secure->session.gnutls,
                                                      bytes.data + at, bytes.size - at)
                                 : send(connection->watch.socket, bytes.data + at, bytes.size - at,
                                        MSG_NOSIGNAL | MSG_DONTWAIT);
        if (sent <= 0) {
            return false;
        }
        at += (size_t)sent;
    }
    return true;
}
