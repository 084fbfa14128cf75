/* large_writes.h -- flow control for large writes.
 *
 * A write that queues behind tens of megabytes is delayed by seconds. The leader therefore keeps only a few
 * megabytes in flight. Further large writes, from local clients or in forwarded batches, wait in a bounded
 * queue while small writes overtake them. Thread: the node thread. */
#ifndef RK_NODE_REQUEST_LARGE_WRITES_H
#define RK_NODE_REQUEST_LARGE_WRITES_H

#include "node/common/client_request.h"
#include "node/common/context.h"
#include "node/log/tail.h"
#include "node/peer/peers.h"

enum {
    LARGE_SIZE = 64 << 10,        /* the size from which a write is large */
    LARGE_BYTES_MAX = 8 << 20,    /* bytes in flight at which large writes begin to wait */
    LARGE_TURN_BYTES = 1 << 20,   /* proposed in one iteration of the event loop */
    LARGE_WAITING_MAX = 16 << 20, /* bytes of one local client's writes that may wait */
    LARGE_HELD_MAX = 16,          /* forwarded batches that may wait */
};

/* A forwarded batch of which no write has been submitted yet. */
struct large_held {
    struct http_exchange *exchange;
    uint64_t give_up_ms;
};

/* Zeroed, except for the three borrowed pointers. */
struct large_writes {
    const struct node_context *context;
    const struct tail *tail;
    struct node_peers *peers;
    struct client_list own;                 /* the writes of local clients */
    struct large_held held[LARGE_HELD_MAX]; /* oldest first */
    uint32_t held_count;
};

/* Exactly one of the two is set. */
struct large_next {
    struct client_request *request;
    struct http_exchange *exchange;
};

/* The parts of a restore never count as large, because a restore submits them one at a time. */
bool write_is_large(const struct client_request *request);

/* Whether `own` has no room for this client. Its first write always fits; the budget for bodies bounds those. */
bool large_is_full(const struct large_writes *large, uint64_t sender);

/* Whether this node is the leader and must hold a forwarded batch that contains a large write. */
bool large_must_wait(const struct large_writes *large);

/* Holds a batch for the request timeout. Returns false if LARGE_HELD_MAX batches are held already. */
RK_MUST_USE bool large_hold(struct large_writes *large, struct http_exchange *exchange);

/* Removes and returns the oldest batch if its deadline is at or before `until_ms`, otherwise NULL. */
struct http_exchange *large_release(struct large_writes *large, uint64_t until_ms);

/* Whether this node is the leader and may now propose a waiting write or batch. */
bool large_is_due(const struct large_writes *large);

/* Removes the write or batch that has waited longest. The queue must not be empty. */
struct large_next large_take(struct large_writes *large);

#endif
