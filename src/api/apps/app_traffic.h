/* app_traffic.h -- renders the verdict on a candidate's traffic, and serves the leader's measurements.
 *
 * Thread: the HTTP loop that owns the request, or the leader's node thread for a forwarded request. */
#ifndef RK_API_APPS_APP_TRAFFIC_H
#define RK_API_APPS_APP_TRAFFIC_H

#include "base/text/json_write.h"
#include "statemachine/apps/rollout.h"

/* These add the member Message or Traffic to an open object. The state must not be SM_TRAFFIC_NONE. */
void app_traffic_message_render(struct rk_json *json, const struct sm_app_policy *policy,
                                const struct sm_rollout *rollout);
void app_traffic_render(struct rk_json *json, const struct sm_app_policy *policy,
                        const struct sm_rollout *rollout);

#endif
