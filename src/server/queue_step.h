/* queue_step.h -- decides what an acquire with ?queue does next. gateway_queue.c gathers the facts and takes the step.
 *
 * Thread: any; no state and no I/O. */
#ifndef RK_SERVER_QUEUE_STEP_H
#define RK_SERVER_QUEUE_STEP_H

#include <stdbool.h>

enum queue_step {
    STEP_BEGIN,    /* the request has been validated for the first time */
    STEP_JOIN,     /* proposes a join */
    STEP_LOOK,     /* reads this node's state */
    STEP_WAIT,     /* for the lock, or until the next look is due */
    STEP_PAUSE,    /* the same, but briefly */
    STEP_VALIDATE, /* the session holds the lock, and the request begins again to check its body */
    STEP_WRITE,    /* proposes the acquire that stores the body */
    STEP_LEAVE,    /* proposes a leave */

    /* These end the request, unless an error must wait for a leave. */
    STEP_PASS,      /* the gateway goes on as for an ordinary acquire */
    STEP_REPORT,    /* the last result: the lock, or an error */
    STEP_FALSE,     /* the session has neither the lock nor this request's place */
    STEP_DENY,      /* the token has lost its right */
    STEP_REFUSE,    /* sends the error that has waited for the leave */
    STEP_RETURN,    /* to the proxy, which sends the request again unless it was a late copy */
    STEP_INTERRUPT, /* fails without a leave, and lets the place lapse */
};

enum queue_outcome {
    OUTCOME_DONE,
    OUTCOME_HELD,     /* done, and the request may report the lock */
    OUTCOME_READY,    /* of STEP_VALIDATE: the acquire can be proposed */
    OUTCOME_TAKEN,    /* or delayed; for a body, the request has no confirmed lock */
    OUTCOME_LATE,     /* the session may have sent a newer request */
    OUTCOME_REJECTED, /* by the state machine for another reason, or by the token in a look */
    OUTCOME_UNKNOWN,
    OUTCOME_NO_LEADER,
    OUTCOME_RESTORING,
    OUTCOME_BUSY,
    OUTCOME_FAILED,
};

struct queue_facts {
    bool has_body;
    bool has_hung_up;
    bool is_time_over;
    bool is_stopping;    /* the node */
    bool may_repeat;     /* an entry whose outcome is unknown; each of them is idempotent */
    bool may_have_place; /* or the lock that was granted to it */
    bool has_refusal;

    /* Only after STEP_LOOK. */
    bool is_current; /* the state includes the last join */
    bool has_place;
    bool must_renew; /* the lease is due, or the owner or the token's rights have changed */
};

/* `step` has just ended with `outcome`. It must not be one that ends the request. */
enum queue_step queue_step_next(enum queue_step step, enum queue_outcome outcome,
                                const struct queue_facts *facts);

#endif
