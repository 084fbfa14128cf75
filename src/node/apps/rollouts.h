/* rollouts.h -- on the leader: runs the rollout planner (rollouts/planner.h), proposes its plans, and logs the events
 * and waits of each rollout.
 *
 * It also decides when the cluster cannot judge health. docs/internals/apps.md lists the causes.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_APPS_ROLLOUTS_H
#define RK_NODE_APPS_ROLLOUTS_H

#include "node/apps/silent_count.h"
#include "node/leader/check_expiry.h"
#include "node/leader/health.h"
#include "rollouts/timeline.h"

/* After a stall or a blocked log, check results get this long to arrive. */
enum { ROLLOUTS_RECOVERY_MS = 1000 };

struct app_rollouts {
    struct proposals *proposals; /* borrowed, like the next two */
    const struct check_expiry *checks;
    const struct node_health *health;

    struct app_planner *planner; /* for `term` and `lineage`; NULL before this node first leads */
    raft_term term;
    uint64_t lineage;
    struct raft_entry_id proposed;
    uint64_t blocked_until_ms;    /* the end of the recovery from a blocked log */
    uint64_t overloaded_until_ms; /* and from an overload */
    uint64_t due_ms;              /* 0: none */
    struct silent_count silent;
    raft_index logged_index; /* the events up to this entry and its cluster time are logged */
    uint64_t logged_ms;
    bool is_suspended;
};

void app_rollouts_close(struct app_rollouts *rollouts);

/* `root` is the applied state. Call it after health_turn() and check_expiry_turn(). */
void app_rollouts_turn(struct app_rollouts *rollouts, const struct sm_root *root);
uint64_t app_rollouts_deadline_ms(const struct app_rollouts *rollouts); /* UINT64_MAX: none */

/* Takes the request counts of an accepted heartbeat. A second call for the same heartbeat is harmless. */
void app_rollouts_count(struct app_rollouts *rollouts, const struct sm_command_heartbeat *beat);
/* Fills in *notes, with wall-clock times. Returns false if the app does not
 * exist. */
bool app_rollouts_notes(const struct app_rollouts *rollouts, struct rk_bytes name,
                        struct leader_notes *notes);

#endif
