/* loops.h -- the HTTP threads of the client port. Each runs an event loop with one http_server.
 *
 * The first loop also accepts connections and assigns each permanently to the loop that has the fewest.
 * Connections beyond the limit go to the overflow pool (overflow.h).
 *
 * Lifecycle: new -> start -> drain -> stop -> free. Nothing is served before start, so the caller can
 * first store the servers in the callback contexts.
 *
 * Thread: the owner's, unless a function says otherwise. */
#ifndef RK_HTTP_LOOPS_H
#define RK_HTTP_LOOPS_H

#include <stdint.h>

#include "base/meter.h"
#include "base/status.h"
#include "http/listener.h"
#include "http/overflow.h"
#include "http/server.h"

enum { HTTP_LOOPS_MAX = 64 };

struct http_loops;

struct http_loops_options {
    /* Options for each loop's server. connections_max is the total for all loops. */
    struct http_server_options server;
    /* One for each loop, used in place of server.context; NULL: server.context for all. */
    void *const *contexts;
    /* Serves health requests beyond connections_max, on the first loop and with its context. May be NULL. */
    http_overflow_answer on_health;
    uint32_t client_connections_max; /* per client address; 0: no limit */
    uint32_t client_requests_max;    /* per second and client address; 0: no limit */
    uint32_t loops_count;            /* 1 .. HTTP_LOOPS_MAX */
    struct rk_meters *meters;        /* receives the loops' metrics; may be NULL */
};

/* Takes ownership of *listener, even on failure, and sets it to NULL. Returns NULL if out of descriptors. */
struct http_loops *http_loops_new(const struct http_loops_options *options,
                                  struct http_listener **listener);

/* Starts the threads. Errors: RK_BUSY (cannot create a thread); none is then left running. */
RK_MUST_USE enum rk_status http_loops_start(struct http_loops *loops);

/* Makes every later response close its connection. Closes the listener once requests pause, or after half a second, and
 * later the idle connections. Does not block. */
void http_loops_drain(struct http_loops *loops);

/* The progress of a drain: the port refuses connections, and then all clients have left. */
bool http_loops_are_closed(const struct http_loops *loops);
bool http_loops_are_drained(const struct http_loops *loops);

/* Drains, waits for the remaining clients and joins the threads. Requests still suspended at the timeout are aborted (on_end
 * runs), so no thread may complete them after that. Errors: RK_BUSY (requests were aborted). */
RK_MUST_USE enum rk_status http_loops_stop(struct http_loops *loops, uint32_t timeout_ms);

void http_loops_free(struct http_loops *loops); /* must not be running; NULL is allowed */

uint32_t http_loops_count(const struct http_loops *loops);
struct http_server *http_loops_server(struct http_loops *loops, uint32_t loop);
uint16_t http_loops_port(const struct http_loops *loops);

/* Returns when the loop began its last iteration (rk_monotonic_ms). Even an idle loop iterates once per
 * second, so a time that is seconds old means that it is stuck. Thread: any. */
uint64_t http_loops_turned_at_ms(const struct http_loops *loops, uint32_t loop);

/* Returns the totals of all loops as of their last iterations. Thread: any. */
struct http_server_counts http_loops_counts(const struct http_loops *loops);

#endif
