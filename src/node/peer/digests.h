/* digests.h -- the history of this node's state digests, and the comparison of the digests that the members
 * report for one log index. Thread: the node thread. */
#ifndef RK_NODE_PEER_DIGESTS_H
#define RK_NODE_PEER_DIGESTS_H

#include "raft/types.h"
#include "statemachine/sm.h"

enum {
    NODE_CHECK_EVERY = 64,   /* a digest is recorded at every multiple of this index */
    NODE_CHECK_MARKS = 1024, /* length of the history */
};

/* The digest of the state at an entry; index 0: none. */
struct check_mark {
    raft_index index;
    uint64_t digest;
};

/* Empty when zeroed. */
struct digests {
    struct check_mark marks[NODE_CHECK_MARKS];
    raft_index newest; /* index of the newest digest */
};

/* Call this after applying the entry at `index`. */
void digests_applied(struct digests *digests, const struct sm *sm, raft_index index);
/* Returns NULL if the history has no digest for `index`. */
const struct check_mark *digests_find(const struct digests *digests, raft_index index);

enum verdict {
    VERDICT_NONE,      /* no evidence of divergence */
    VERDICT_DIVERGED,  /* a quorum has another digest */
    VERDICT_UNDECIDED, /* differs from this node, but no quorum agrees on a digest */
};

/* A member's digest at the index being compared. */
struct digest_report {
    raft_node_id id;
    bool is_known; /* false: not reported, or the member already knows that it has diverged */
    uint64_t digest;
    enum verdict verdict; /* output */
};

/* Sets the verdict of each report. `own` is this node's ID. A missing digest is never a difference. */
void digests_compare(const struct raft_config *config, raft_node_id own,
                     struct digest_report *reports, uint32_t count);

#endif
