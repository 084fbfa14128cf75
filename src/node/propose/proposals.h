/* proposals.h -- the leader's admission of commands to the log. Admitted commands are batched and passed
 * to the Raft core in one step; outcomes.h reports what becomes of them. Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_PROPOSALS_H
#define RK_NODE_PROPOSE_PROPOSALS_H

#include "node/common/client_request.h"
#include "node/common/context.h"
#include "node/consensus/consensus.h"
#include "node/log/block.h"
#include "node/peer/peers.h"
#include "node/propose/lost_locks.h"
#include "node/propose/outcomes.h"
#include "node/propose/pending.h"
#include "node/propose/quota.h"
#include "node/propose/restore_gate.h"
#include "statemachine/command.h"

struct proposals {
    struct consensus *consensus; /* borrowed, like the next two */
    struct node_context *context;
    const struct node_peers *peers;

    /* The batch for the next flush. */
    struct raft_entry entries[RAFT_WRITE_ENTRIES_MAX];
    struct block *blocks[RAFT_WRITE_ENTRIES_MAX];
    struct origin origins[RAFT_WRITE_ENTRIES_MAX];
    uint32_t count;
    uint64_t growth; /* the sum of origin.growth over the batch */

    struct block *shared_block; /* receives the next small frames; NULL before the first one */

    struct outcomes outcomes;
    struct client_list returned; /* clients' writes that were not appended; writes.h retries them */
    const char *refusal;         /* the static error text of the latest RK_BEHIND */
    struct node_quota quota;
    struct restore_gate restore_gate;
    struct lost_locks lost_locks;
};

void proposals_open(struct proposals *proposals, struct consensus *consensus); /* must be zeroed */
void proposals_close(struct proposals *proposals);

/* Admits the command in `frame` to the next batch and takes over the frame. On error the frame stays
 * the caller's, who passes the status to proposals_reject().
 * A command that lost_locks.h refuses gets its result at once, which counts as RK_OK.
 * Errors: RK_NOT_LEADER (retry later), RK_BEHIND (a missed deadline, or see clock_guard.h),
 * RK_QUOTA, RK_BUSY, RK_FULL, and those of restore_gate_admit(). */
RK_MUST_USE enum rk_status proposals_add(struct proposals *proposals, struct rk_buf *frame,
                                         struct origin origin);

/* Reports that a write was not appended. A client's write that failed with RK_NOT_LEADER goes to
 * `returned` instead, and must have its frame. */
void proposals_reject(struct proposals *proposals, struct origin origin, enum rk_status status);

/* Proposes the batch. If the core does not accept it, its writes are rejected with RK_NOT_LEADER. */
void proposals_flush(struct proposals *proposals);

/* Proposes a command of the leader itself at once; max-state-size does not apply to it. Returns the ID
 * of its entry, whose index is 0 if the command was not admitted. */
struct raft_entry_id proposals_add_own(struct proposals *proposals,
                                       const struct sm_command *command);

/* Whether full disks or a restore keep ordinary commands out of the log. */
bool proposals_are_blocked(const struct proposals *proposals);

/* Proposes a configuration at once. Errors: RK_RESTORING, and those of raft_step(). */
RK_MUST_USE enum rk_status proposals_add_membership(struct proposals *proposals,
                                                    const struct membership *membership);

#endif
