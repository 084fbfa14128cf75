/* secure.h -- TLS state of libmicrohttpd connections. Private to the HTTP server.
 *
 * The library creates the GnuTLS session and drives it. Credentials, verification and callbacks are set on
 * the session before the handshake (tls/session.h). Thread: the server's event loop. */
#ifndef RK_HTTP_SECURE_H
#define RK_HTTP_SECURE_H

#include "http/exchange.h"
#include "http/queue_order.h"

enum {
    HTTP_HANDSHAKES_MAX = 512,        /* concurrent, per loop; the oldest is evicted */
    HTTP_HANDSHAKES_PER_TURN_MAX = 8, /* started per loop iteration; each takes about 0.5 ms */
};

struct http_handshakes {
    struct http_secure *open[HTTP_HANDSHAKES_MAX]; /* the oldest first */
    uint32_t count;
    uint32_t evictions_count; /* in the current series, less the handshakes that succeeded */
    uint64_t evicted_at_ms;
    /* For handshake_queue.c. */
    uint64_t burst_until_ms;
    struct http_queue_order order;
};

/* Returns true if another handshake can start without an eviction, or would evict one that has stalled. */
bool http_secure_has_room(const struct http_server *server);
/* Returns the earliest time at which there may be room, unless a handshake ends before that. */
uint64_t http_secure_room_at_ms(const struct http_server *server);

void http_secure_begin(struct http_connection *connection); /* after a TLS daemon accepts it */
/* After the daemon closes any connection. */
void http_secure_end(struct http_connection *connection);

/* Returns a static reason if the current TLS settings forbid requests on this connection, or NULL. Also
 * applies to plaintext connections. */
const char *http_secure_refusal(struct http_connection *connection);

/* Sends without the library and without waiting. Returns false if the socket did not take everything, or if a
 * TLS connection has lost its session. */
bool http_secure_send(struct http_connection *connection, struct rk_bytes bytes);

/* Logs the timeout of a connection if it occurred during the handshake. */
void http_secure_report_late(const struct http_connection *connection);

#endif
