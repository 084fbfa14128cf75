/* digests.h -- the digests of the members' states: those that this one keeps, and who is wrong, of what all
 * said that they had at one entry. Thread: the node thread. */
#ifndef RK_NODE_PEER_DIGESTS_H
#define RK_NODE_PEER_DIGESTS_H

#include "raft/types.h"
#include "statemachine/sm.h"

enum {
    NODE_CHECK_EVERY = 64,   /* entries between two digests that are kept */
    NODE_CHECK_MARKS = 1024, /* so many of them */
};

/* The digest of the state at an entry; index 0: none. */
struct check_mark {
    raft_index index;
    uint64_t digest;
};

/* Zeroed: none is kept. */
struct digests {
    struct check_mark marks[NODE_CHECK_MARKS];
    raft_index newest; /* of them */
};

/* The state is that after the entry at `index`. */
void digests_applied(struct digests *digests, const struct sm *sm, raft_index index);
/* NULL: none is kept of that entry. */
const struct check_mark *digests_find(const struct digests *digests, raft_index index);

enum verdict {
    VERDICT_NONE,  /* nothing speaks against it */
    VERDICT_WRONG, /* a quorum has another digest */
    VERDICT_OPEN,  /* it differs from this member, and no quorum says which of them is right */
};

/* What a member had at the entry that is judged. */
struct digest_said {
    raft_node_id id;
    bool is_known; /* false: it has not said, or says itself that it differs */
    uint64_t digest;
    enum verdict verdict; /* filled in */
};

/* `own` is this member's id. */
void digests_judge(const struct raft_config *config, raft_node_id own, struct digest_said *said,
                   uint32_t count);

#endif
