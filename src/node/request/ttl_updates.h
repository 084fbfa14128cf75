/* ttl_updates.h -- the leader's handling of TTL check updates (SM_COMMAND_CHECK_SET), and of heartbeats (heartbeats.h).
 *
 * An update is proposed only if it changes the check, has a new sequence number, or is the check's first in this term
 * (check_silence.h). All others restart the TTL in memory and are answered once the leadership is
 * confirmed. Any later leader restarts the TTL after that point, so it cannot cut an acknowledged TTL short.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_REQUEST_TTL_UPDATES_H
#define RK_NODE_REQUEST_TTL_UPDATES_H

#include "node/leader/check_expiry.h"
#include "node/propose/pending.h"
#include "node/request/confirmed_writes.h"

struct ttl_updates {
    struct check_expiry *expiry;   /* borrowed */
    struct app_rollouts *rollouts; /* borrowed */
    struct confirmed_writes queue;
    /* Some of the first CONFIRMED_WRITES_TURN_MAX have not restarted their TTL yet. */
    bool has_deferred;
};

/* Takes over the frame. Errors: those of confirmed_writes_add(). */
RK_MUST_USE enum rk_status ttl_updates_add(struct ttl_updates *updates, struct rk_buf *frame,
                                           struct origin origin);

/* Answers or proposes the updates whose heartbeat round has completed. Must precede check_expiry_turn(). */
void ttl_updates_turn(struct ttl_updates *updates);

#endif
