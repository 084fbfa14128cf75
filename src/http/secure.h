/* secure.h -- connections under libmicrohttpd's TLS: inside http_server only.
 *
 * The library creates the GnuTLS session and drives it. Credentials, verification and callbacks are set on
 * the session before the handshake (tls/session.h). Thread: the loop's.
 */
#ifndef RK_HTTP_SECURE_H
#define RK_HTTP_SECURE_H

#include "http/exchange.h"

enum {
    HTTP_HANDSHAKES_MAX = 512,        /* open at once on a loop; the oldest makes room */
    HTTP_HANDSHAKES_PER_TURN_MAX = 8, /* begun: each takes about half a millisecond */
};

struct http_handshakes {
    struct http_secure *open[HTTP_HANDSHAKES_MAX]; /* the oldest first */
    uint32_t count;
};

void http_secure_begin(struct http_connection *connection); /* a TLS daemon has taken it */
void http_secure_end(
    struct http_connection *connection); /* the daemon has closed it; plain ones too */

/* Why this connection, plain or not, may make no request under the settings in force (static), or NULL. */
const char *http_secure_refusal(struct http_connection *connection);

/* Sends without the library and without waiting. Returns false if the socket did not take everything, or if a
 * TLS connection has lost its session. */
bool http_secure_send(struct http_connection *connection, struct rk_bytes bytes);

/* Its time is up: the log says so if that was in a handshake. */
void http_secure_report_late(const struct http_connection *connection);

#endif
