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
#include "node/common/context.h"
#include "node/peer/peers.h"

struct node_quota {
    raft_index measured_index; /* the entry at which the context's state_size was measured */
    bool is_reported;          /* state_full has been logged */
    char reason[160];
};

/* Updates the state's size and limit in the context. */
void quota_turn(struct node_quota *quota, struct node_context *context,
                const struct node_peers *peers);

/* On the leader. `pending_growth` is that of the commands that are not applied yet. Sets
 * *ret_growth to the bytes that the valid command counts for until it is applied.
 * Errors: RK_QUOTA; RK_NOT_LEADER, retry: entries of earlier leaders are not applied yet. */
RK_MUST_USE enum rk_status quota_admit(struct node_quota *quota, struct node_context *context,
                                       uint64_t pending_growth, struct rk_bytes command,
                                       uint64_t *ret_growth);
/* The error text for a write that was refused with RK_QUOTA. Valid until the next call. */
const char *quota_reason(struct node_quota *quota, const struct node_context *context);

/* Returns NULL if a backup with a state of `size` bytes may be restored; else the error text, which
 * is valid until the next call. */
const char *quota_restore_refusal(struct node_quota *quota, const struct node_context *context,
                                  uint64_t size);

#endif
