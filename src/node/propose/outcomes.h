/* outcomes.h -- reports the outcome of each proposed entry to its origin, exactly once: its result when
 * it is applied, or RK_UNKNOWN when this node can no longer tell. Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_OUTCOMES_H
#define RK_NODE_PROPOSE_OUTCOMES_H

#include "node/common/context.h"
#include "node/propose/pending.h"
#include "statemachine/result.h"

struct outcomes {
    const struct node_context *context; /* borrowed */
    struct pending pending;             /* in the log, and not applied yet */
    uint64_t growth;                    /* the sum of origin.growth over `pending` */
    uint64_t expire_ms; /* when entries from a lost leadership are given up; UINT64_MAX: never */
};

void outcomes_open(struct outcomes *outcomes, const struct node_context *context);
void outcomes_close(struct outcomes *outcomes);

/* Completes the client's request or the forwarded write. A client takes over `result`, which may be
 * NULL. */
void origin_done(const struct node_context *context, struct origin origin, enum rk_status status,
                 struct sm_result *result);

/* `origin` waits for the entry `id`. */
void outcomes_add(struct outcomes *outcomes, struct raft_entry_id id, struct origin origin);

/* Must be called for every applied entry. `result` may be taken over. */
void outcomes_applied(struct outcomes *outcomes, struct raft_entry_id id, uint64_t committed_us,
                      struct sm_result *result);

/* The entries from index `from` on were removed from the log. */
void outcomes_truncate(struct outcomes *outcomes, raft_index from);

/* Leadership is lost. Pending entries may still commit, and are given one election timeout. */
void outcomes_await(struct outcomes *outcomes);
void outcomes_expire(struct outcomes *outcomes);

/* Reports RK_UNKNOWN for all pending entries. */
void outcomes_fail(struct outcomes *outcomes);

#endif
