/* apply.h -- applies committed entries to the state machine, in order, and publishes the resulting
 * state to other threads.
 *
 * The event loop fetches each entry with apply_next(), applies it with apply_entry(), and passes the
 * result to the modules that wait for it. Thread: the node thread. */
#ifndef RK_NODE_CONSENSUS_APPLY_H
#define RK_NODE_CONSENSUS_APPLY_H

#include "base/frame.h"
#include "node/common/context.h"
#include "node/consensus/consensus.h"
#include "node/log/disk_job.h"
#include "statemachine/sm.h"

enum { NODE_APPLY_TURN_US = 5000 }; /* time limit for applying a run of cached entries */

struct node_applier {
    struct consensus *consensus; /* borrowed, like the next */
    struct root_board *board;
    bool is_reading;     /* the disk thread is reading entries that are not in memory */
    bool is_due;         /* the last run reached its time limit */
    bool is_reclaim_due; /* old versions of the state remain to be freed */
};

/* The state of one pass that applies consecutive committed entries. */
struct apply_run {
    uint64_t began_us;
    bool is_from_disk;
    struct rk_bytes frames;      /* from disk: the frames that are not applied yet */
    uint32_t unclocked_size;     /* from memory: the work since the clock was last read */
    raft_index prefetched_index; /* from memory: the last entry that has been prefetched */
};

struct apply_run apply_begin(struct node_applier *applier);

/* Begins a run over the result of a DISK_READ that apply_next() submitted. */
struct apply_run apply_begin_read(struct node_applier *applier, const struct disk_job *job,
                                  uint64_t now_us);

/* Returns the entry after last_applied, or false if the run is over. */
RK_MUST_USE bool apply_next(struct node_applier *applier, struct apply_run *run,
                            struct rk_frame *ret);

/* `ret` is initialized by the caller. */
void apply_entry(struct node_applier *applier, const struct rk_frame *frame, struct sm_result *ret);

/* Records `id` as the last applied entry, with its chain hash. */
void apply_set(struct node_context *context, struct raft_entry_id id, uint64_t chain);

/* Publishes the state if it has changed, and then returns true and the new root. */
RK_MUST_USE bool apply_publish(struct node_applier *applier, struct sm_root *ret);

/* Frees some versions of the state that no reader uses. A snapshot that is being written holds
 * `pinned_version`, which is UINT64_MAX otherwise. */
void apply_reclaim(struct node_applier *applier, uint64_t pinned_version);

/* Reports last_applied to the core, and drops entries from memory that are no longer needed. */
void apply_report(struct node_applier *applier);

bool apply_is_due(const struct node_applier *applier); /* work remains for the next iteration */

#endif
