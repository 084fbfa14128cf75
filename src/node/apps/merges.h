/* merges.h -- on the leader: merges the apps whose layers or definitions have changed, and proposes the results.
 *
 * One batch is merged or in the log at a time. The replicated state says which apps are stale, so a new leader continues
 * the work of the previous one. It also lifts the freezes whose time is up.
 * docs/internals/apps.md has the design.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_APPS_MERGES_H
#define RK_NODE_APPS_MERGES_H

#include "node/apps/merge_thread.h"
#include "node/common/root.h"
#include "node/propose/proposals.h"

enum {
    MERGES_REJECTED_MS = 200, /* the pause after the log has rejected a batch */
    MERGES_PARKED_MS = 1000,  /* the interval at which apps without space are reconsidered */
};

enum merge_phase {
    MERGE_IDLE,
    MERGE_ON_THREAD,
    MERGE_INLINE, /* there is no thread, so the next iteration runs the job */
};

struct app_merges {
    struct proposals *proposals; /* borrowed, like the next two */
    struct root_board *board;
    struct merge_thread *thread; /* NULL in the simulator and in unit tests */

    enum merge_phase phase;
    struct merge_job job;
    raft_term term;   /* in which the latest job began */
    uint64_t lineage; /* of its root */
    struct raft_entry_id proposed;
    uint64_t pause_until_ms;
    uint64_t retry_parked_ms;
    uint64_t due_ms;
};

void app_merges_open(struct app_merges *merges, struct proposals *proposals,
                     struct root_board *board);   /* `merges` must be zeroed */
void app_merges_close(struct app_merges *merges); /* the thread must have stopped */

/* Call it after the applied state has been published. */
void app_merges_turn(struct app_merges *merges);
uint64_t app_merges_deadline_ms(const struct app_merges *merges); /* UINT64_MAX: none */

#endif
