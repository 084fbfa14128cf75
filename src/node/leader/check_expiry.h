/* check_expiry.h -- the leader makes checks critical whose TTL is over, and removes instances that have been
 * critical for long.
 *
 * The time of a check's last update is in the leader's memory alone, so an update costs no entry. A new leader
 * restarts each TTL, less the silence that the log proves (check_silence.h): a TTL may end late, but never early.
 *
 * Thread: the node thread.
 */
#ifndef RK_NODE_LEADER_CHECK_EXPIRY_H
#define RK_NODE_LEADER_CHECK_EXPIRY_H

#include "node/common/context.h"
#include "node/leader/check_rules.h"
#include "node/leader/check_silence.h"
#include "node/propose/leader.h"
#include "registry/changes.h"
#include "statemachine/sm.h"

enum {
    CHECK_EXPIRY_TURN_MAX = 1024, /* checks that a turn takes note of, and that it looks at */
    CHECK_EXPIRY_GATHER_MS = 10,  /* between two entries, unless the first was full */
};

struct check_expiry {
    struct check_timers timers;
    struct check_clock clock;
    raft_term term; /* in which `changes` began */
    struct registry_changes changes;
    bool has_more;                 /* the last turn left work */
    struct raft_entry_id proposed; /* its last entry */
    uint64_t gather_until_ms;

    struct check_silence silence;
    uint64_t term_began_ms;  /* on `clock` */
    uint64_t clock_entry_ms; /* on `clock`: when the next SM_COMMAND_TTL_CLOCK is due */
};

void check_expiry_open(struct check_expiry *expiry); /* zeroed */
void check_expiry_close(struct check_expiry *expiry);

/* A heartbeat at the leader: the check's TTL begins anew. True: it has to go into the log as well. Else
 * *ret_reason is its answer by the state as it is: SM_DONE, SM_CHECK_UNKNOWN, SM_CHECK_HAS_NO_TTL. */
bool check_expiry_renew(struct check_expiry *expiry, const struct node_context *context,
                        const struct sm *sm, const struct sm_command_check *heartbeat,
                        enum sm_reason *ret_reason);

/* The leader has applied this registration: the times of its checks begin anew, also if nothing changed. */
void check_expiry_registered(struct check_expiry *expiry, const struct node_context *context,
                             const struct sm *sm, const struct registry_registration *registration);

/* Must be called on every member for every applied entry. `command` is empty unless the entry is a command that
 * succeeded. */
void check_expiry_applied(struct check_expiry *expiry, const struct node_context *context,
                          const struct sm *sm, struct raft_entry_id id, struct rk_bytes command);

/* At the leader: appends to `kept` those of a member's report items that may be proposed (host_liveness.h). */
void check_expiry_filter(struct check_expiry *expiry, const struct node_context *context,
                         const struct sm *sm, struct rk_bytes items, struct rk_buf *kept);

/* Proposes what is over, one entry at a time; a node that leads no more forgets its timers. */
void check_expiry_turn(struct check_expiry *expiry, const struct node_context *context,
                       const struct sm *sm, struct node *node);
/* UINT64_MAX: not before something else has happened. */
uint64_t check_expiry_deadline_ms(const struct check_expiry *expiry,
                                  const struct node_context *context);

#endif
