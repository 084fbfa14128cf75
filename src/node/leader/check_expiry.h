/* check_expiry.h -- on the leader: makes checks critical when their TTL expires, and removes instances that have
 * been critical for too long.
 *
 * The time of a check's last update is in the leader's memory alone, so an update costs no entry. A new leader
 * restarts each TTL, less the silence that the log proves (check_silence.h): a TTL may end late, but never early.
 * It continues the time to an instance's removal in the same way.
 *
 * Thread: the node thread.
 */
#ifndef RK_NODE_LEADER_CHECK_EXPIRY_H
#define RK_NODE_LEADER_CHECK_EXPIRY_H

#include "node/leader/check_silence.h"
#include "node/leader/check_timers.h"
#include "node/leader/dead_machines.h"
#include "node/propose/proposals.h"
#include "registry/changes.h"
#include "statemachine/cluster_time.h"
#include "statemachine/sm.h"

enum {
    CHECK_EXPIRY_TURN_MAX = 1024, /* changed checks or due timers handled per iteration */
    CHECK_EXPIRY_BATCH_MS = 10,   /* the interval between entries, unless there is a backlog */
};

struct check_expiry {
    const struct node_context *context; /* borrowed, like the next two */
    struct proposals *proposals;
    const struct cluster_time *time;

    struct check_timers timers;
    struct check_clock clock;
    raft_term term; /* the term in which `changes` was reset */
    struct registry_changes changes;
    bool has_more;                 /* the latest iteration left work undone */
    struct raft_entry_id proposed; /* the latest entry */
    uint64_t batch_until_ms;

    struct dead_machines machines; /* it gets the changed checks from here */

    struct check_silence silence;
    uint64_t term_began_ms;  /* start of the term, measured on `clock` */
    uint64_t clock_entry_ms; /* when the clocks are next written to the log, on `clock` */
};

void check_expiry_open(struct check_expiry *expiry, struct proposals *proposals,
                       const struct cluster_time *time); /* `expiry` must be zeroed */
void check_expiry_close(struct check_expiry *expiry);

/* On the leader: restarts the check's TTL. Returns true if the TTL update also needs a log entry. Otherwise
 * *ret_reason is its result: SM_DONE, SM_CHECK_UNKNOWN or SM_CHECK_HAS_NO_TTL. */
bool check_expiry_renew(struct check_expiry *expiry, const struct sm_command_check *update,
                        enum sm_reason *ret_reason);

/* On the leader: false if the next check_expiry_turn() of this iteration cannot expire or remove anything. */
bool check_expiry_may_be_due(struct check_expiry *expiry);

/* On the leader: appends to `kept` those of a member's report items that may be proposed (host_liveness.h). */
void check_expiry_filter(struct check_expiry *expiry, struct rk_bytes items, struct rk_buf *kept);

/* Must be called on every member for every applied entry. `command` is empty unless the entry is a command that
 * succeeded. */
void check_expiry_applied(struct check_expiry *expiry, struct raft_entry_id id,
                          struct rk_bytes command);

/* Proposes the expiries and removals that are due, one entry at a time. A former leader drops its timers. */
void check_expiry_turn(struct check_expiry *expiry);
uint64_t check_expiry_deadline_ms(const struct check_expiry *expiry); /* UINT64_MAX: none */

#endif
