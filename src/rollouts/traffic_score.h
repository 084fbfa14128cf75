/* traffic_score.h -- the sequential test of whether a candidate's responses are worse than the stable version's.
 *
 * docs/reference/traffic.md explains the test, and tests/unit/apps/test_traffic_accuracy.c measures how often it is wrong.
 *
 * An interval is worse once the candidate's errors exceed the expected ones by half of the margin. Besides the failing score, a failure
 * needs the totals of the run to exceed the whole margin, and four standard deviations more errors than expected.
 *
 * Thread: any; no state.
 */
#ifndef RK_ROLLOUTS_TRAFFIC_SCORE_H
#define RK_ROLLOUTS_TRAFFIC_SCORE_H

#include "rollouts/traffic_series.h"

enum { TRAFFIC_FAILING_SCORE = 8 }; /* in a short step */

/* Whether an interval says nothing about the candidate, because its trouble may have another cause. */
bool traffic_is_outage(const struct traffic_series *series, const struct traffic_interval *it);

/* Tests every run of intervals that ends with the latest one, so earlier good intervals earn no credit. Returns the highest
 * score. *ret gets the state and the numbers of a run that fails, or else the numbers of the longest. */
double traffic_score(const struct traffic_series *series, const struct sm_app_policy *policy,
                     struct sm_traffic *ret);

#endif
