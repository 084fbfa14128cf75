/* forward.h -- write forwarding (/raft/forward). A follower sends its clients' writes to the leader in
 * batches. The leader handles each like a write of a local client, and responds with one result per write.
 *
 * A write is sent again only if it certainly was not appended, or if it has an idempotency key.
 * Thread: the node thread. */
#ifndef RK_NODE_REQUEST_FORWARD_H
#define RK_NODE_REQUEST_FORWARD_H

#include "node/peer/transport.h"
#include "node/propose/proposals.h"
#include "node/request/large_writes.h"
#include "node/request/write_router.h"

enum {
    FORWARDS_MAX = 8,            /* batches of small writes in flight */
    FORWARDS_LARGE_MAX = 2,      /* batches of large writes in flight */
    FORWARD_BYTES_MAX = 1 << 20, /* the last write of a batch may exceed this size */
};

/* Zeroed, except for the four borrowed pointers. */
struct forwards {
    struct proposals *proposals;
    struct write_router *router;
    struct client_list *small; /* the queue of small writes */
    struct large_writes *large;
    uint32_t in_flight[2]; /* batches of small writes, and of large writes */
};

/* -- on a follower -- */

/* Sends queued writes to the leader, up to the limits on batches in flight. See also context_is_below_serving_level(). */
void forwards_turn(struct forwards *forwards);

/* Takes the result of a batch. Each write is completed, or returns to the front of its queue. */
void forwards_answered(struct forwards *forwards, struct outgoing *outgoing,
                       const struct link_result *result);

bool forwards_are_idle(const struct forwards *forwards);

/* -- on the leader -- */

/* Handles a request. A batch with large writes may be held in `large`. */
void forwards_received(struct forwards *forwards, struct http_exchange *exchange);

/* Resumes a batch that was held. With a `status` other than RK_OK, all its writes fail with it. */
void forwards_resume(struct forwards *forwards, struct http_exchange *exchange,
                     enum rk_status status);

#endif
