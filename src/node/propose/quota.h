/* quota.h -- max-state-size: the leader refuses writes that would grow a state that has reached it.
 *
 * The leader decides before it proposes, so replicas apply every entry alike, whatever their own
 * limits, and a state above the limit still loads. Heartbeats exchange the members' limits; the
 * smallest of all voters is in force. Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_QUOTA_H
#define RK_NODE_PROPOSE_QUOTA_H

#include "base/bytes.h"
#include "base/status.h"
#include "network/wire.h"

struct node;
struct peer;

struct node_quota {
    raft_index measured_index; /* the entry at which the context's state_size was measured */
    bool is_reported;          /* the log says that the limit is reached */
    char reason[160];
};

/* Updates the state's size and limit in the context. */
void node_quota_turn(struct node *node);

/* On the leader. Sets *ret_growth to the bytes that the valid command counts for until it is applied.
 * Errors: RK_QUOTA; RK_NOT_LEADER, retry: entries of earlier leaders are not applied yet. */
RK_MUST_USE enum rk_status node_quota_admit(struct node *node, struct rk_bytes command,
                                            uint64_t *ret_growth);
/* The error text for a write that was refused with RK_QUOTA. Valid until the next call. */
const char *node_quota_reason(struct node *node);

/* Returns NULL if a backup with a state of `size` bytes may be restored; else the error text, which
 * is valid until the next call. */
const char *node_quota_restore_refusal(struct node *node, uint64_t size);

/* Records the limit in a heartbeat from the leader. */
void node_quota_learn(struct node *node, const struct wire_quota *smallest);

#endif
