/* catch_up.h -- on the leader: whether a member has caught up, in rounds (dissertation 4.2.1). Each round is
 * the log as it was when the round began; a learner whose last one was shorter than an election timeout
 * would hold commits up no longer than an election does. Thread: the node thread. */
#ifndef RK_NODE_PEER_CATCH_UP_H
#define RK_NODE_PEER_CATCH_UP_H

#include "node/common/context.h"

/* Zeroed: nothing is known. */
struct catch_up {
    raft_term term; /* the rounds are of this term */
    raft_index target;
    uint64_t began_ms;
    bool is_done;    /* the last round was short enough */
    uint32_t rounds; /* one after the other that were not */
};

/* The member has the log up to `match_index`; `is_alive` false: it does not answer, and begins anew. */
void catch_up_turn(struct catch_up *catch_up, const struct node_context *context, bool is_alive,
                   raft_index match_index);

#endif
