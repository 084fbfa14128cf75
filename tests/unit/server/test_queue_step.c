/* The decisions of an acquire with ?queue. */
#include <check.h>

#include "base/array.h"
#include "server/queue_step.h"
#include "support/quick.h"
#include "support/run.h"

enum {
    BODY = 1 << 0,
    HUNG_UP = 1 << 1,
    TIME_OVER = 1 << 2,
    STOPPING = 1 << 3,
    REPEAT = 1 << 4,
    JOINED = 1 << 5,
    REFUSAL = 1 << 6,
    CURRENT = 1 << 7,
    PLACE = 1 << 8,
    RENEW = 1 << 9,
    FACTS_END = 1 << 10,
    WAITING = JOINED | CURRENT | PLACE,
};

static enum queue_step next_of(unsigned step, unsigned outcome, unsigned facts)
{
    return queue_step_next((enum queue_step)step, (enum queue_outcome)outcome,
                           &(struct queue_facts){.has_body = (facts & BODY) != 0,
                                                 .has_hung_up = (facts & HUNG_UP) != 0,
                                                 .is_time_over = (facts & TIME_OVER) != 0,
                                                 .is_stopping = (facts & STOPPING) != 0,
                                                 .may_repeat = (facts & REPEAT) != 0,
                                                 .may_have_place = (facts & JOINED) != 0,
                                                 .has_refusal = (facts & REFUSAL) != 0,
                                                 .is_current = (facts & CURRENT) != 0,
                                                 .has_place = (facts & PLACE) != 0,
                                                 .must_renew = (facts & RENEW) != 0});
}

static const struct {
    enum queue_step step;
    enum queue_outcome outcome;
    unsigned facts;
    enum queue_step next;
} rows[] = {
    {STEP_BEGIN, OUTCOME_READY, TIME_OVER, STEP_JOIN},
    {STEP_BEGIN, OUTCOME_READY, HUNG_UP, STEP_FALSE},

    {STEP_JOIN, OUTCOME_DONE, JOINED, STEP_LOOK},
    {STEP_JOIN, OUTCOME_HELD, JOINED | TIME_OVER, STEP_REPORT},
    {STEP_JOIN, OUTCOME_HELD, JOINED | BODY, STEP_VALIDATE},
    {STEP_JOIN, OUTCOME_HELD, JOINED | HUNG_UP, STEP_LEAVE},
    {STEP_JOIN, OUTCOME_UNKNOWN, JOINED | REPEAT, STEP_JOIN},
    {STEP_JOIN, OUTCOME_UNKNOWN, JOINED | REPEAT | TIME_OVER, STEP_LEAVE},
    {STEP_JOIN, OUTCOME_UNKNOWN, JOINED, STEP_INTERRUPT},
    {STEP_JOIN, OUTCOME_NO_LEADER, REPEAT, STEP_INTERRUPT},
    {STEP_JOIN, OUTCOME_TAKEN, 0, STEP_PAUSE},
    {STEP_JOIN, OUTCOME_RESTORING, 0, STEP_PAUSE},
    {STEP_JOIN, OUTCOME_BUSY, JOINED, STEP_PAUSE},
    {STEP_JOIN, OUTCOME_BUSY, 0, STEP_REPORT},
    {STEP_JOIN, OUTCOME_LATE, JOINED, STEP_RETURN},
    {STEP_JOIN, OUTCOME_REJECTED, JOINED, STEP_REPORT},

    {STEP_WAIT, OUTCOME_DONE, JOINED | HUNG_UP, STEP_LOOK},
    {STEP_WAIT, OUTCOME_NO_LEADER, JOINED, STEP_INTERRUPT},
    {STEP_PAUSE, OUTCOME_DONE, 0, STEP_LOOK},

    {STEP_LOOK, OUTCOME_DONE, WAITING, STEP_WAIT},
    {STEP_LOOK, OUTCOME_DONE, WAITING | RENEW, STEP_JOIN},
    {STEP_LOOK, OUTCOME_DONE, JOINED | CURRENT, STEP_JOIN},
    {STEP_LOOK, OUTCOME_DONE, JOINED | RENEW, STEP_PAUSE},
    {STEP_LOOK, OUTCOME_DONE, WAITING | TIME_OVER | STOPPING, STEP_LEAVE},
    {STEP_LOOK, OUTCOME_DONE, WAITING | HUNG_UP, STEP_LEAVE},
    {STEP_LOOK, OUTCOME_DONE, CURRENT | TIME_OVER, STEP_FALSE},
    {STEP_LOOK, OUTCOME_DONE, WAITING | STOPPING, STEP_INTERRUPT},
    {STEP_LOOK, OUTCOME_HELD, JOINED | TIME_OVER, STEP_REPORT},
    {STEP_LOOK, OUTCOME_HELD, JOINED | BODY, STEP_VALIDATE},
    {STEP_LOOK, OUTCOME_HELD, JOINED | BODY | HUNG_UP, STEP_LEAVE},
    {STEP_LOOK, OUTCOME_REJECTED, WAITING, STEP_DENY},

    {STEP_VALIDATE, OUTCOME_DONE, JOINED, STEP_PASS},
    {STEP_VALIDATE, OUTCOME_DONE, JOINED | HUNG_UP, STEP_LEAVE},
    {STEP_VALIDATE, OUTCOME_TAKEN, JOINED, STEP_JOIN},
    {STEP_VALIDATE, OUTCOME_NO_LEADER, JOINED, STEP_INTERRUPT},
    {STEP_VALIDATE, OUTCOME_READY, JOINED | TIME_OVER, STEP_WRITE},
    {STEP_VALIDATE, OUTCOME_READY, JOINED | HUNG_UP, STEP_LEAVE},

    {STEP_WRITE, OUTCOME_HELD, JOINED, STEP_PASS},
    {STEP_WRITE, OUTCOME_HELD, JOINED | HUNG_UP, STEP_LEAVE},
    {STEP_WRITE, OUTCOME_REJECTED, JOINED, STEP_PASS},
    {STEP_WRITE, OUTCOME_UNKNOWN, JOINED | REPEAT, STEP_VALIDATE},
    {STEP_WRITE, OUTCOME_UNKNOWN, JOINED, STEP_INTERRUPT},
    {STEP_WRITE, OUTCOME_TAKEN, JOINED, STEP_JOIN},
    {STEP_WRITE, OUTCOME_TAKEN, JOINED | TIME_OVER, STEP_LEAVE},

    {STEP_LEAVE, OUTCOME_DONE, JOINED, STEP_FALSE},
    {STEP_LEAVE, OUTCOME_DONE, JOINED | REFUSAL, STEP_REFUSE},
    {STEP_LEAVE, OUTCOME_HELD, JOINED | TIME_OVER, STEP_REPORT},
    {STEP_LEAVE, OUTCOME_HELD, JOINED | HUNG_UP, STEP_LEAVE},
    {STEP_LEAVE, OUTCOME_UNKNOWN, JOINED | REPEAT, STEP_LEAVE},
    {STEP_LEAVE, OUTCOME_LATE, JOINED | TIME_OVER, STEP_RETURN},
    {STEP_LEAVE, OUTCOME_BUSY, JOINED | REFUSAL, STEP_INTERRUPT},
};

START_TEST(each_outcome_leads_to_its_step)
{
    ck_assert_int_eq(next_of(rows[_i].step, rows[_i].outcome, rows[_i].facts), rows[_i].next);
}
END_TEST

/* This also runs the assertion of the allowed transitions on all inputs. */
START_TEST(false_is_reported_only_after_a_leave_or_without_a_place)
{
    const unsigned step = (unsigned)_i;

    for (unsigned outcome = OUTCOME_DONE; outcome <= OUTCOME_FAILED; outcome++) {
        for (unsigned facts = 0; facts < FACTS_END; facts++) {
            quick_assert(next_of(step, outcome, facts) != STEP_FALSE || (facts & JOINED) == 0 ||
                         (step == STEP_LEAVE && outcome == OUTCOME_DONE));
        }
    }
}
END_TEST

TEST_SUITE(queue_step)
{
    tcase_add_loop_test(tcase, each_outcome_leads_to_its_step, 0, RK_COUNT_OF(rows));
    tcase_add_loop_test(tcase, false_is_reported_only_after_a_leave_or_without_a_place, STEP_BEGIN,
                        STEP_LEAVE + 1);
}
