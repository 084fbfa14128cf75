/* arrivals.h -- the queue of new connections of a loop that is behind.
 *
 * Without it, a node works on each request just after its client has given up, and a fleet that retries never gets a
 * response. The queue orders connections by http/queue_order.h, and drops a request whose client has given up, which costs
 * a fraction of serving it. Probes, renewals and heartbeats never wait in it. Nor do TLS handshakes, which have their own
 * queue.
 *
 * Thread: the server's event loop. */
#ifndef RK_HTTP_ARRIVALS_H
#define RK_HTTP_ARRIVALS_H

#include "base/ring.h"
#include "http/queue_order.h"
#include "http/server.h"

enum { HTTP_ARRIVALS_PER_TURN_MAX = 256 }; /* to enter, and to be dropped */

struct http_arrivals {
    struct http_server *server;
    struct rk_ring waiting; /* the caller bounds it by the limit of connections */
    struct http_queue_order order;
};

void http_arrivals_init(struct http_arrivals *arrivals, struct http_server *server);
void http_arrivals_done(struct http_arrivals *arrivals); /* closes the waiting sockets */

/* Takes ownership of an accepted socket, and queues it or adds it to the server. `since_ms` includes its time in the
 * kernel's queue. */
void http_arrivals_enter(struct http_arrivals *arrivals, int socket, uint64_t since_ms);

/* Adds at most `count` connections to the server. Call it in each iteration while some wait. */
void http_arrivals_admit(struct http_arrivals *arrivals, uint32_t count, uint64_t now_ms);

/* Returns the `since_ms` of the oldest waiting connection, or UINT64_MAX. */
uint64_t http_arrivals_since_ms(const struct http_arrivals *arrivals);

#endif
