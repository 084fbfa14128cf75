/* lost_locks.h -- enforces the lock delay of the locks that a restore took from their holders.
 *
 * The restored state has no trace of them. Every node therefore notes them when it applies the restore, and the leader
 * keeps acquisitions out of the log. All times are cluster times. Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_LOST_LOCKS_H
#define RK_NODE_PROPOSE_LOST_LOCKS_H

#include "omap/omap.h"
#include "statemachine/sm.h"

struct lost_locks {
    struct omap_heap heap;
    /* The value is the session that is exempt, and the flags are the delay's end. */
    struct omap keys;
    uint64_t until_ms;     /* the end of the last delay */
    uint64_t all_until_ms; /* there were too many locks to note, so all are delayed */
};

void lost_locks_open(struct lost_locks *lost); /* must be zeroed */
void lost_locks_close(struct lost_locks *lost);

void lost_locks_note(struct lost_locks *lost, const struct sm *replaced, const struct sm *restored);

/* Whether the encoded command acquires a lock that is delayed; without `lost`, any lock. If so, fills in the
 * initialized *ret as the state machine would. */
bool lost_locks_refuse(const struct lost_locks *lost, const struct sm *sm, uint64_t now_ms,
                       struct rk_bytes command, struct sm_result *ret);

#endif
