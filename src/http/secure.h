/* secure.h -- TLS state of libmicrohttpd connections. Private to the HTTP server.
 *
 * The library creates the GnuTLS session and drives it. Credentials, verification and callbacks are set on
 * the session before the handshake (tls/session.h). Thread: the server's event loop. */
#ifndef RK_HTTP_SECURE_H
#define RK_HTTP_SECURE_H

#include "http/exchange.h"

enum {
    HTTP_HANDSHAKES_MAX = 512,        /* concurrent, per loop; the oldest is evicted */
    HTTP_HANDSHAKES_PER_TURN_MAX = 8, /* started per loop iteration; each takes about 0.5 ms */
};

struct http_handshakes {
    struct http_secure *open[HTTP_HANDSHAKES_MAX]; /* the oldest first */
    uint32_t count;
};

void http_secure_begin(struct http_connection *connection); /* after a TLS daemon accepts it */
void http_secure_end(
    struct http_connection *connection); /* after the daemon closes any connection */

/* Returns a static reason if the current TLS settings forbid requests on this connection, or NULL. Also
 * applies to plaintext connections. */
const char *http_secure_refusal(struct http_connection *connection);

/* Sends without the library and without waiting. Returns false if the socket did not take everything, or if a
 * TLS connection has lost its session. */
bool http_secure_send(struct http_connection *connection, struct rk_bytes bytes);

/* Logs the timeout of a connection if it occurred during the handshake. */
void http_secure_report_late(const struct http_connection *connection);

#endif
