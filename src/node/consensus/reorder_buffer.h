/* reorder_buffer.h -- holds appends that arrive before their predecessor, which happens because they
 * travel on several connections. This only saves retransmissions; correctness does not depend on it.
 * Thread: the node thread. */
#ifndef RK_NODE_CONSENSUS_REORDER_BUFFER_H
#define RK_NODE_CONSENSUS_REORDER_BUFFER_H

#include <stdbool.h>

#include "base/status.h"
#include "raft/types.h"

struct http_exchange;

enum { REORDER_BUFFER_MAX = 64 };

/* A zeroed buffer is empty. */
struct reorder_buffer {
    struct {
        struct http_exchange *exchange;
        raft_index previous; /* the index before the append's first entry */
    } items[REORDER_BUFFER_MAX];
    uint32_t count;
    uint64_t since_ms; /* when an append was last added to the empty buffer */
};

/* Returns false if the buffer is full. */
RK_MUST_USE bool reorder_buffer_hold(struct reorder_buffer *buffer, struct http_exchange *exchange,
                                     raft_index previous, uint64_t now_ms);
/* Removes the appends whose `previous` is at most `last`, in order of arrival. Returns their number. */
uint32_t reorder_buffer_take(struct reorder_buffer *buffer, raft_index last,
                             struct http_exchange *ret[REORDER_BUFFER_MAX]);

#endif
