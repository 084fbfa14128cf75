/* proposals.h -- what this node proposes as leader: gathered for one step of the core, and who waits for
 * which entry. Everybody who waits is told once, what became of it or that nobody knows.
 * Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_PROPOSALS_H
#define RK_NODE_PROPOSE_PROPOSALS_H

#include "node/common/context.h"
#include "node/log/block.h"
#include "node/propose/pending.h"
#include "raft/raft.h"
#include "statemachine/command.h"
#include "statemachine/membership.h"
#include "statemachine/result.h"

struct node;

struct proposals {
    struct raft_entry entries[RAFT_WRITE_ENTRIES_MAX];
    struct block *blocks[RAFT_WRITE_ENTRIES_MAX];
    struct origin origins[RAFT_WRITE_ENTRIES_MAX];
    struct raft_config configs[1]; /* of a configuration entry: it travels alone */
    uint32_t count;
    struct pending pending; /* with the core, and not applied yet */
    uint64_t growth;        /* the sum over the batch and all that is pending */
    uint64_t expire_ms; /* those left from a lost leadership are given up; UINT64_MAX: none is */
};

void proposals_open(struct proposals *proposals); /* zeroed */
void proposals_close(struct proposals *proposals);

/* Takes the frame, which is proposed with the next flush. Errors: the frame is the caller's; RK_BUSY, also
 * where as many writes are pending as may be; those of node_admit(). */
RK_MUST_USE enum rk_status proposals_add(struct proposals *proposals,
                                         const struct node_context *context, struct rk_buf *frame,
                                         struct origin origin, struct node *node);
/* One step for all that was gathered. If the core takes nothing, clients' writes wait again and all others
 * hear RK_NOT_LEADER: nothing of it was appended. */
void proposals_flush(struct proposals *proposals, const struct node_context *context,
                     struct node *node);
/* The memory of that entry of the batch, while it is being stepped. */
struct block *proposals_block(const struct proposals *proposals, uint32_t i);

/* A command that is this leader's own, alone: the entry that it became; index 0: it was not taken. */
struct raft_entry_id proposals_own(struct proposals *proposals, const struct node_context *context,
                                   const struct sm_command *command, struct node *node);
/* A configuration, alone, which a member of `feature_level` can read (asserted). Errors: the core's. */
RK_MUST_USE enum rk_status proposals_membership(struct proposals *proposals,
                                                const struct node_context *context,
                                                const struct membership *membership,
                                                uint32_t feature_level, struct node *node);

/* Tells who asked what became of it. A client takes the result over; NULL: there is none. */
void origin_done(struct origin origin, enum rk_status status, struct sm_result *result,
                 struct node *node);

/* The entry, committed by `committed_us`, is applied: who waits for it hears RK_OK and takes `result` over,
 * or RK_UNKNOWN if it is another leader's. */
void proposals_applied(struct proposals *proposals, const struct node_context *context,
                       struct raft_entry_id id, uint64_t committed_us, struct sm_result *result,
                       struct node *node);
/* Entries from there on gave way to another leader's: RK_UNKNOWN. */
void proposals_truncate(struct proposals *proposals, raft_index truncate_from, struct node *node);
/* Leadership is lost: what is pending may still commit, and is waited for a while. */
void proposals_await(struct proposals *proposals, const struct node_context *context);
void proposals_expire(struct proposals *proposals, const struct node_context *context,
                      struct node *node);
void proposals_fail(struct proposals *proposals, struct node *node); /* all: RK_UNKNOWN */

#endif
