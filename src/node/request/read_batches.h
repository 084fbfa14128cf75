/* read_batches.h -- reads on their way to an answer: those that share one read index, in the order in which
 * they were asked for. Thread: the node thread. */
#ifndef RK_NODE_REQUEST_READ_BATCHES_H
#define RK_NODE_REQUEST_READ_BATCHES_H

#include "node/common/client_request.h"
#include "raft/types.h"

/* Another node's question for a read index. */
struct remote_read {
    struct http_exchange *exchange;
    raft_node_id from;
    struct remote_read *next;
};

struct read_batch {
    uint64_t number; /* the core's; 0: the leader has confirmed it */
    bool is_confirmed;
    raft_index read_index;
    struct client_list clients;
    struct remote_read *remotes;
    struct read_batch *next;
};

/* Zeroed: empty. The batches are on the heap, and the list's. */
struct read_batches {
    struct read_batch *first;
    struct read_batch *last;
};

/* A new one behind the others. */
struct read_batch *read_batches_add(struct read_batches *batches);
/* NULL: there is none of that number. */
struct read_batch *read_batches_find(const struct read_batches *batches, uint64_t number);
/* The first, if it may be answered by a state that has applied so much; else NULL. */
struct read_batch *read_batches_due(const struct read_batches *batches, raft_index last_applied);

/* What is in a batch has been taken out of it before. */
void read_batches_drop_first(struct read_batches *batches);
void read_batches_drop_last(struct read_batches *batches);
/* All that are not confirmed, in their order; the others stay. */
struct read_batches read_batches_take_open(struct read_batches *batches);

#endif
