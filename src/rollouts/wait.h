/* wait.h -- the causes for which a rollout waits, and what a person can do about each.
 *
 * The planner derives the cause in every round. It is not replicated, so causes can be added and reordered freely. A new cause
 * needs a value here, its texts in wait.c, and a row in docs/reference/rollouts.md.
 *
 * Thread: any; no state.
 */
#ifndef RK_ROLLOUTS_WAIT_H
#define RK_ROLLOUTS_WAIT_H

#include "base/buf.h"

enum wait_cause {
    WAIT_NONE,
    WAIT_LEADER,
    WAIT_NO_INSTANCES,
    WAIT_OTHER_APP,
    WAIT_SLOT,
    WAIT_STALLED,
    WAIT_READINESS,
    WAIT_BAKE,
    WAIT_HARM,
    WAIT_STEP_BACK,
    WAIT_INCONCLUSIVE,
    WAIT_FROZEN,
    WAIT_PROMOTION,
    WAIT_UNCHANGED, /* never shown: the next cause is known only when the plan has been applied */
};

struct rollout_wait {
    enum wait_cause cause;
    uint64_t until_ms;   /* when it ends if nothing happens; 0 if time alone does not end it */
    const char *message; /* a constant that replaces the message of the cause, or NULL */
};

/* The fields Cause and Message of the API. */
const char *wait_cause_text(enum wait_cause cause);
const char *wait_message(const struct rollout_wait *wait);
/* Whether the wait is unlikely to end until somebody acts. */
bool wait_needs_person(enum wait_cause cause);
/* Appends what a person can do. */
void wait_advice_append(enum wait_cause cause, struct rk_bytes app, struct rk_buf *out);

#endif
