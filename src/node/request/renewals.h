/* renewals.h -- heartbeats of TTL checks (SM_COMMAND_CHECK_SET), which mostly are answered without an entry.
 *
 * They travel to the leader as writes do. There each waits for a round of leadership that begins after it
 * came, as a read does: whoever leads later begins the TTL anew after that, so a deposed leader acknowledges
 * nothing that its successor would cut short. An update is then proposed only if it changes the check, or is
 * the check's first in this term (check_silence.h).
 *
 * Thread: the node thread.
 */
#ifndef RK_NODE_REQUEST_RENEWALS_H
#define RK_NODE_REQUEST_RENEWALS_H

#include "base/frame.h"
#include "node/leader/check_expiry.h"
#include "node/propose/proposals.h"
#include "node/request/reads.h"

enum {
    RENEWALS_GATHER_MS_MAX =
        10, /* for so long clients' heartbeats wait for others, where many come */
    RENEWALS_TURN_MAX = 1024,
    RENEWALS_MAX = 1 << 15, /* that wait for a round */
};

struct renewal;

/* Zeroed, and given what it borrows. */
struct renewals {
    struct check_expiry *expiry;
    struct node_reads *reads;
    struct proposals *proposals;

    struct client_list gathered; /* of this node's clients */
    uint64_t gather_until_ms;
    struct renewal *first; /* at the leader, waiting for their round */
    struct renewal *last;
    uint32_t count;
};

/* Whether an unsealed frame holds a heartbeat; or a bootstrap of tokens, which anybody may ask for, and which
 * takes the same way so that its refusal costs no entry. */
static inline bool renewal_is(const struct rk_buf *frame)
{
    const uint8_t type = *sm_command_unguarded(rk_frame_body(rk_buf_bytes(frame))).data;

    return type == SM_COMMAND_CHECK_SET || type == SM_COMMAND_ACL_BOOTSTRAP;
}

/* A client's heartbeat comes in; renewals_send() hands it on to node_writes_add(). */
void renewals_gather(struct renewals *renewals, struct client_request *request);
void renewals_send(struct renewals *renewals, const struct node_context *context,
                   struct node *node);

/* This node leads: takes the frame, and tells `origin` later. Errors: RK_BUSY; the frame is the caller's. */
RK_MUST_USE enum rk_status renewals_add(struct renewals *renewals,
                                        const struct node_context *context, const struct sm *sm,
                                        struct rk_buf *frame, struct origin origin);
/* Answers or proposes those whose round is over. With the leadership lost, they wait for the next leader. */
void renewals_turn(struct renewals *renewals, const struct node_context *context,
                   const struct sm *sm, struct node *node);

uint64_t renewals_deadline_ms(const struct renewals *renewals, const struct node_context *context);
bool renewals_are_idle(const struct renewals *renewals);
/* All go back to the writes, which are stopped afterwards. */
void renewals_stop(struct renewals *renewals, struct node *node);

#endif
