/* app_traffic.h -- renders the verdict on a candidate's traffic, and serves the leader's measurements.
 *
 * Thread: the HTTP loop that owns the request, or the leader's node thread for a forwarded request. */
#ifndef RK_API_APPS_APP_TRAFFIC_H
#define RK_API_APPS_APP_TRAFFIC_H

#include "api/api.h"
#include "base/text/json_write.h"
#include "rollouts/timeline.h"

/* These add the member Message or Traffic to an open object. The state must not be SM_TRAFFIC_NONE. */
void app_traffic_message_render(struct rk_json *json, const struct sm_app_policy *policy,
                                const struct sm_rollout *rollout);
void app_traffic_render(struct rk_json *json, const struct sm_app_policy *policy,
                        const struct sm_rollout *rollout);

/* The member that receives a request for the leader's notes authorizes it, and then sets *ret. The leader handles a forwarded
 * request again, without call->access or a state. Returns false if the request must not go on. */
bool app_leader_authorize(struct api_call *call, struct http_response *response,
                          struct sm_app *ret);
/* Has the leader fill in call->memo, which is a struct leader_notes. */
enum api_action app_leader_look(struct api_call *call, struct http_response *response);

#endif
