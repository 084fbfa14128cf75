/* read_batches.h -- the queue of read batches, oldest first. The reads of a batch share one read index.
 * Thread: the node thread. */
#ifndef RK_NODE_REQUEST_READ_BATCHES_H
#define RK_NODE_REQUEST_READ_BATCHES_H

#include "node/common/client_request.h"
#include "raft/types.h"

/* A follower's read-index request. */
struct remote_read {
    struct http_exchange *exchange;
    raft_node_id from;
    struct remote_read *next;
};

struct read_batch {
    uint64_t number;   /* identifies it to the core; 0: the read index came from another node */
    uint64_t asked_ms; /* when the read index was requested */
    bool is_confirmed;
    raft_index read_index;
    struct client_list clients;
    struct remote_read *remotes;
    struct read_batch *next;
};

/* Empty when zeroed. It owns its batches. */
struct read_batches {
    struct read_batch *first;
    struct read_batch *last;
};

/* Appends an empty batch. */
struct read_batch *read_batches_add(struct read_batches *batches);
/* Returns NULL if no batch has that number. */
struct read_batch *read_batches_find(const struct read_batches *batches, uint64_t number);
/* Returns the first batch if its read index is confirmed and applied, otherwise NULL. */
struct read_batch *read_batches_due(const struct read_batches *batches, raft_index last_applied);

/* These free a batch, which must be empty. */
void read_batches_drop_first(struct read_batches *batches);
void read_batches_drop_last(struct read_batches *batches);
/* Removes the unconfirmed batches and returns them in order. */
struct read_batches read_batches_take_unconfirmed(struct read_batches *batches);

#endif
