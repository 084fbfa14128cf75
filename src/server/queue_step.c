#include "server/queue_step.h"

#include <stdint.h>

#include "base/assert.h"

#define TO(step) (1U << STEP_##step)

static const uint32_t successors[] = {
    [STEP_BEGIN] = TO(JOIN) | TO(LEAVE) | TO(FALSE),
    [STEP_JOIN] = TO(JOIN) | TO(LOOK) | TO(PAUSE) | TO(VALIDATE) | TO(LEAVE) | TO(REPORT) |
                  TO(RETURN) | TO(INTERRUPT),
    [STEP_LOOK] = TO(JOIN) | TO(WAIT) | TO(PAUSE) | TO(VALIDATE) | TO(LEAVE) | TO(REPORT) |
                  TO(FALSE) | TO(DENY) | TO(INTERRUPT),
    [STEP_WAIT] = TO(LOOK) | TO(INTERRUPT),
    [STEP_PAUSE] = TO(LOOK) | TO(INTERRUPT),
    [STEP_VALIDATE] = TO(JOIN) | TO(VALIDATE) | TO(WRITE) | TO(LEAVE) | TO(PASS) | TO(INTERRUPT),
    [STEP_WRITE] = TO(JOIN) | TO(VALIDATE) | TO(WRITE) | TO(LEAVE) | TO(PASS) | TO(INTERRUPT),
    [STEP_LEAVE] =
        TO(VALIDATE) | TO(LEAVE) | TO(REPORT) | TO(FALSE) | TO(REFUSE) | TO(RETURN) | TO(INTERRUPT),
};

static bool is_over(const struct queue_facts *facts)
{
    return facts->has_hung_up || facts->is_time_over;
}

static bool is_cut_off(enum queue_outcome outcome)
{
    return outcome == OUTCOME_UNKNOWN || outcome == OUTCOME_NO_LEADER;
}

static enum queue_step give_up(const struct queue_facts *facts)
{
    return facts->may_have_place ? STEP_LEAVE : STEP_FALSE;
}

static enum queue_step acquired(const struct queue_facts *facts)
{
    if (facts->has_hung_up) {
        return STEP_LEAVE;
    }
    return facts->has_body ? STEP_VALIDATE : STEP_REPORT;
}

static enum queue_step after_join(enum queue_outcome outcome, const struct queue_facts *facts)
{
    if (outcome == OUTCOME_UNKNOWN && facts->may_repeat) {
        return is_over(facts) ? STEP_LEAVE : STEP_JOIN;
    }
    if (is_cut_off(outcome)) {
        return STEP_INTERRUPT;
    }
    if (outcome == OUTCOME_LATE) {
        return STEP_RETURN;
    }
    if (outcome == OUTCOME_TAKEN || outcome == OUTCOME_RESTORING ||
        (outcome == OUTCOME_BUSY && facts->may_have_place)) {
        return STEP_PAUSE;
    }
    if (outcome == OUTCOME_HELD) {
        return acquired(facts);
    }
    return outcome == OUTCOME_DONE ? STEP_LOOK : STEP_REPORT;
}

static enum queue_step after_look(enum queue_outcome outcome, const struct queue_facts *facts)
{
    if (outcome == OUTCOME_REJECTED) {
        return STEP_DENY;
    }
    if (outcome == OUTCOME_HELD) {
        return acquired(facts);
    }
    if (is_over(facts)) {
        return give_up(facts);
    }
    if (facts->is_stopping) {
        return STEP_INTERRUPT;
    }
    if (!facts->is_current) {
        return STEP_PAUSE;
    }
    return !facts->has_place || facts->must_renew ? STEP_JOIN : STEP_WAIT;
}

/* For the validation of a body and for its write. A hang-up gives the lock back even after the write. */
static enum queue_step after_body(enum queue_outcome outcome, const struct queue_facts *facts)
{
    if (facts->has_hung_up || (outcome == OUTCOME_TAKEN && facts->is_time_over)) {
        return STEP_LEAVE;
    }
    if (outcome == OUTCOME_UNKNOWN && facts->may_repeat) {
        return STEP_VALIDATE;
    }
    if (is_cut_off(outcome)) {
        return STEP_INTERRUPT;
    }
    if (outcome == OUTCOME_TAKEN) {
        return STEP_JOIN;
    }
    return outcome == OUTCOME_READY ? STEP_WRITE : STEP_PASS;
}

static enum queue_step after_leave(enum queue_outcome outcome, const struct queue_facts *facts)
{
    if (outcome == OUTCOME_UNKNOWN && facts->may_repeat) {
        return STEP_LEAVE;
    }
    if (outcome == OUTCOME_LATE) {
        return STEP_RETURN;
    }
    if (outcome != OUTCOME_DONE && outcome != OUTCOME_HELD) {
        return STEP_INTERRUPT; /* a refusal would claim that the request has had no effect */
    }
    if (facts->has_refusal) {
        return STEP_REFUSE;
    }
    return outcome == OUTCOME_HELD ? acquired(facts)
                                   : STEP_FALSE; /* its turn may have come first */
}

static enum queue_step decide(enum queue_step step, enum queue_outcome outcome,
                              const struct queue_facts *facts)
{
    switch ((int)step) {
    case STEP_BEGIN: /* a node that was stopped can find a request whose client left long ago */
        return facts->has_hung_up ? give_up(facts) : STEP_JOIN;
    case STEP_JOIN:
        return after_join(outcome, facts);
    case STEP_LOOK:
        return after_look(outcome, facts);
    case STEP_VALIDATE:
    case STEP_WRITE:
        return after_body(outcome, facts);
    case STEP_LEAVE:
        return after_leave(outcome, facts);
    default:
        return outcome == OUTCOME_DONE ? STEP_LOOK : STEP_INTERRUPT;
    }
}

enum queue_step queue_step_next(enum queue_step step, enum queue_outcome outcome,
                                const struct queue_facts *facts)
{
    RK_ASSERT(step <= STEP_LEAVE);
    const enum queue_step next = decide(step, outcome, facts);

    RK_ASSERT((successors[step] >> next & 1) != 0);
    return next;
}
