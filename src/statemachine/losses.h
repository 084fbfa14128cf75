/* losses.h -- what the last command has removed, for the node's log. It is not part of the replicated state.
 *
 * Thread: the node thread. */
#ifndef RK_STATEMACHINE_LOSSES_H
#define RK_STATEMACHINE_LOSSES_H

#include "statemachine/sm.h"

/* A session that held locks, and that ended without being destroyed. */
struct sm_lost_session {
    struct rk_uuid id;
    const char *cause; /* a constant */
    uint64_t locks_count;
    char host[SESSION_HOST_SIZE_MAX + 1]; /* its creator's host, or else its node */
};

enum { SM_LOSSES_SIZE_MAX = 1 << 20 }; /* of each buffer, which may overflow */

struct sm_losses {
    struct rk_buf services;  /* the service of each instance that has left, with a NUL */
    struct rk_buf sessions;  /* an array of struct sm_lost_session */
    uint64_t sessions_count; /* including those that did not fit */
};

/* The result is valid until the next command. */
const struct sm_losses *sm_losses(const struct sm *sm);

#endif
