/* traffic_stall.h -- lets a step back show whether a candidate that has stopped completing requests is to blame.
 *
 * Counts alone often cannot tell requests that hang from requests that have moved or ended. Such a silence is reported as harm to
 * the app, so that harm_judge.h steps back. The harm ends if the instances complete requests again with the stable version.
 *
 * Thread: any; no state.
 */
#ifndef RK_ROLLOUTS_TRAFFIC_STALL_H
#define RK_ROLLOUTS_TRAFFIC_STALL_H

#include "rollouts/traffic_meter.h"

/* Whether the app has requests, so that their absence means something. */
bool traffic_is_expected(const struct traffic_series *series, const struct sm_app_policy *policy,
                         uint64_t now_ms);

/* Advances series->stall by the logged state of the rollout, and updates series->harm. Called once in each interval. */
void traffic_stall_follow(struct traffic_series *series, const struct traffic_subject *subject);

#endif
