/* taking.h -- when a snapshot of the own state is taken: a root is held for the worker, which writes it to a
 * file. Thread: the node thread, except where it says otherwise. */
#ifndef RK_NODE_SNAPSHOT_TAKING_H
#define RK_NODE_SNAPSHOT_TAKING_H

#include <stdatomic.h>

#include "node/common/context.h"
#include "node/snapshot/noted.h"
#include "snapshots/work.h"
#include "statemachine/sm.h"

struct node;

enum {
    TAKING_BYTES = 256 << 20,    /* applied since the last snapshot: time for another */
    TAKING_RETRY_MS = 30 * 1000, /* after one for which there was no room */
};

struct taking {
    _Atomic bool is_asked;   /* for one, now */
    bool is_busy;            /* the worker writes one */
    struct raft_entry_id id; /* which */
    uint64_t root_version;   /* of the root that is held for it */
    uint64_t retry_ms;       /* none is taken before */
    uint64_t applied_bytes;  /* since the newest */
};

/* One is taken as soon as there is something new. Thread: any. */
void taking_ask(struct taking *taking);
void taking_applied(struct taking *taking, uint32_t size); /* an entry of so many bytes */

/* Begins one, if it is time for it. */
void taking_turn(struct taking *taking, const struct node_context *context,
                 const struct noted_snapshots *noted, struct sm *sm, struct node *node);
/* A SNAP_TAKE has come back. False: there was no room. */
RK_MUST_USE bool taking_done(struct taking *taking, const struct node_context *context,
                             const struct snap_job *job, struct node *node);

#endif
