/* pending.h -- the queue of proposed entries that are not applied yet, each with the request that waits
 * for it.
 *
 * A request is matched by index and term, because another leader's entry can have the same index.
 * outcomes.h completes each request exactly once.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_PENDING_H
#define RK_NODE_PROPOSE_PENDING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/ring.h"
#include "raft/types.h"

struct client_request;
struct forward_in;

enum origin_type { ORIGIN_NOBODY, ORIGIN_CLIENT, ORIGIN_FORWARD };

/* The source of a proposal, which receives its outcome. */
struct origin {
    enum origin_type type;
    struct client_request *client; /* ORIGIN_CLIENT */
    struct forward_in *forward;    /* ORIGIN_FORWARD: item `item` of a forwarded batch */
    uint32_t item;
    uint64_t proposed_us; /* rk_monotonic_us(); 0: not yet */
    uint64_t growth;      /* the bytes that it adds to the state (quota.h) */
};

struct pending_item {
    struct raft_entry_id id;
    struct origin origin;
};

/* A FIFO by index. */
struct pending {
    struct rk_ring items; /* holds struct pending_item */
};

void pending_init(struct pending *pending);
void pending_done(struct pending *pending);
uint32_t pending_count(const struct pending *pending);

/* id.index must be higher than that of the previous item. */
void pending_add(struct pending *pending, struct raft_entry_id id, struct origin origin);

/* Return the oldest and the newest item, or NULL. The result is valid until the next call. */
const struct pending_item *pending_first(const struct pending *pending);
const struct pending_item *pending_last(const struct pending *pending);
void pending_drop_first(struct pending *pending);
void pending_drop_last(struct pending *pending);

#endif
