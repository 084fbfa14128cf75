/* quota.h -- max-state-size: the leader refuses writes that would grow a state that has reached it.
 *
 * A full state still accepts an exchange: a command that adds some rows and frees at least as much in
 * others. Locks, services and the key history each have a reserve beyond the limit. The quotas of folders
 * are a different mechanism: see statemachine/quotas.h.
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
    raft_index measured_index; /* the entry at which the context's data_size was measured */
    uint64_t history_size;
    struct raft_entry_id exchange; /* the latest exchange; set by quota_admit()'s caller */
    bool is_reported;              /* state_full has been logged */
    char reason[160];
};

/* Updates the state's size and limit in the context. */
void quota_turn(struct node_quota *quota, struct node_context *context,
                const struct node_peers *peers);

/* The bytes left under max-state-size, not counting the key history. */
uint64_t quota_room(const struct node_context *context);
/* The size that the key history may keep when the data leaves no room. */
uint64_t quota_history_reserve(const struct node_context *context);

struct quota_charge {
    uint64_t growth; /* the bytes that the command counts for until it is applied */
    bool is_exchange;
};

/* Decides on the leader whether a valid command may be proposed. `pending_growth` is that of the commands that are not
 * applied yet. Errors: RK_QUOTA; RK_NOT_LEADER, retry: an exchange or the entries of earlier leaders are not applied yet. */
RK_MUST_USE enum rk_status quota_admit(struct node_quota *quota, struct node_context *context,
                                       uint64_t pending_growth, struct rk_bytes command,
                                       struct quota_charge *ret);
/* The error text for a write that was refused with RK_QUOTA. Valid until the next call. */
const char *quota_reason(struct node_quota *quota, const struct node_context *context);

/* Returns NULL if a backup with a state of `size` bytes may be restored; else the error text, which
 * is valid until the next call. */
const char *quota_restore_refusal(struct node_quota *quota, const struct node_context *context,
                                  uint64_t size);

#endif
