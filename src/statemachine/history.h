/* history.h -- the event buffer: recent key changes for watch streams. The key history is in versions/.
 *
 * The buffer holds at most SM_HISTORY_SIZE_MAX bytes and evicts the oldest events; `floor` is the last
 * evicted index. It is saved in snapshots (history_image.h), so that streams can resume after one is
 * loaded. It is not part of the state digest, because older snapshots lack it and yield an empty buffer.
 *
 * Events are stored in append-only segments. A root records how far they extended when it was published,
 * and that part never changes, so readers need no lock. Like a map node, an evicted segment is freed once
 * no held root can reach it.
 *
 * Thread: the node thread writes; any thread may read a held root. */
#ifndef RK_STATEMACHINE_HISTORY_H
#define RK_STATEMACHINE_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

#include "omap/omap.h"
#include "statemachine/query.h"

enum {
    SM_HISTORY_SIZE_MAX = 4 << 20,
    SM_HISTORY_SEGMENT_SIZE = 64 * 1024, /* larger only if a single event needs it */
};

/* A recovery continues at this index or above, which a cluster hardly reaches by itself. */
#define SM_RECOVERY_INDEX_MIN UINT64_C(10000000000)

struct sm_history {
    struct omap_heap *heap; /* borrowed; provides the version and memory accounting */
    struct sm_history_segment *first;
    struct sm_history_segment *last;
    struct sm_history_segment *retired; /* evicted but not yet freed, newest first */
    uint64_t size;                      /* bytes of the segments in use */
    raft_index floor;                   /* index of the last evicted event */
    raft_index last_index;
    uint32_t last_sequence;
};

void sm_history_init(struct sm_history *history, struct omap_heap *heap);
void sm_history_done(struct sm_history *history);
/* Starts the buffer after `index`. Earlier events are unavailable. */
void sm_history_begin_after(struct sm_history *history, raft_index index);

/* Appends an event, copies its key and value, and assigns its sequence number. Indexes must not decrease. */
void sm_history_add(struct sm_history *history, const struct sm_event *event);

/* Evicts the oldest segments, up to the last one that has a value of the key or prefix. A watch stream
 * that is behind that point is reset. */
void sm_history_forget(struct sm_history *history, struct rk_bytes key, bool is_prefix);

/* Returns the buffer's current extent, for a root that is being published. */
struct sm_history_view sm_history_view(const struct sm_history *history);

/* Whether `index` may be that of an entry that a recovery has lost. The index of the recovery is not stored, but it is the buffer's
 * first floor. The result is therefore also true for a later index once the buffer has evicted it. */
bool sm_history_may_have_lost(const struct sm_root *root, raft_index index);

/* Frees what only roots older than `oldest_version` could reach. */
void sm_history_reclaim(struct sm_history *history, uint64_t oldest_version);

#endif
