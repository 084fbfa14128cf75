/* decide.h -- turns the survey of all instances of an app into a plan. */
#ifndef RK_APPS_DECIDE_H
#define RK_APPS_DECIDE_H

#include "apps/survey.h"

/* Fills in *ret except for seen_index. Its moves are stored in the empty buffer `moves`. Returns their number. */
uint32_t decide_plan(const struct survey *survey, const struct survey_subject *subject,
                     struct rk_buf *moves, struct sm_plan *ret);

#endif
