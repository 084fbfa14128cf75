/* decide.h -- turns the survey of all instances of an app into a plan. */
#ifndef RK_ROLLOUTS_DECIDE_H
#define RK_ROLLOUTS_DECIDE_H

#include "rollouts/survey.h"
#include "rollouts/wait.h"

/* Fills in *ret except for seen_index. Its moves are stored in the empty buffer `moves`. Returns their number.
 * *ret_wait is what the app waits for once the plan is applied. It has no effect on the plan. */
uint32_t decide_plan(const struct survey *survey, const struct survey_subject *subject,
                     struct rk_buf *moves, struct sm_plan *ret, struct rollout_wait *ret_wait);

#endif
