/* admin_serve.h -- the leader's execution of administrative requests: membership changes, leadership
 * transfers and repairs. A job finishes when its outcome is known. All state that must survive a change of
 * leader is in the replicated configuration. Thread: the node thread. */
#ifndef RK_NODE_MEMBERSHIP_ADMIN_SERVE_H
#define RK_NODE_MEMBERSHIP_ADMIN_SERVE_H

#include "node/membership/admin_job.h"
#include "node/propose/proposals.h"

/* One change and one transfer may be in progress. A second is refused with ADMIN_IN_FLIGHT. */
struct admin_serve {
    struct proposals *proposals;         /* borrowed */
    const struct app_rollouts *rollouts; /* borrowed */

    struct admin_job *change; /* NULL: none */
    raft_index change_index;  /* log index of the proposed configuration */
    raft_term change_term;

    struct admin_job *transfer;   /* NULL: none */
    raft_node_id transfer_target; /* 0: the Raft core chooses */
    uint64_t transfer_deadline_ms;
};

/* Takes ownership of the job. */
void admin_serve_begin(struct admin_serve *serve, struct admin_job *job);
/* Call this in every iteration of the event loop, even after this node has lost leadership. */
void admin_serve_turn(struct admin_serve *serve);
uint64_t admin_serve_deadline_ms(const struct admin_serve *serve);
bool admin_serve_is_idle(const struct admin_serve *serve);
void admin_serve_stop(struct admin_serve *serve); /* finishes the jobs with RK_UNKNOWN */

#endif
