/* handshake_queue.h -- paces the TLS handshakes of the client port.
 *
 * A connection whose ClientHello has arrived waits in HTTP_PHASE_QUEUED, where it has no TLS state and no
 * deadline. connections_max bounds the queue. Each iteration of the event loop starts a few handshakes in order
 * of arrival, as far as HTTP_HANDSHAKES_MAX allows, so established connections are served in between.
 * Clients that have disconnected are skipped, and while there are such clients, the newest ones are preferred.
 *
 * The peer port has no queue, so that stalled handshakes cannot delay a member's connection at all.
 *
 * Thread: the server's event loop. */
#ifndef RK_HTTP_HANDSHAKE_QUEUE_H
#define RK_HTTP_HANDSHAKE_QUEUE_H

#include "http/server.h"

struct http_connection;

/* Starts some handshakes, and extends overdue deadlines where that is justified. Call it before reaping. */
void http_handshake_queue_run(struct http_server *server);

/* Ends a queued connection if its client has disconnected, and returns whether it did. */
bool http_handshake_queue_drop_if_gone(struct http_connection *connection);

/* Returns when the next handshake can start, or UINT64_MAX if the queue is empty. */
uint64_t http_handshake_queue_deadline_ms(const struct http_server *server);

#endif
