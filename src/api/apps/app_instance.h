/* app_instance.h -- renders and counts the instances of an app.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_INSTANCE_H
#define RK_API_APPS_APP_INSTANCE_H

#include "api/apps/app_response.h"
#include "statemachine/apps/rollout.h"

/* Whether the catalog would show the caller an instance of the app on this node. */
bool app_instance_is_shown(const struct app_view *view, struct rk_bytes node);
/* Writes an object. */
void app_instance_render(struct rk_json *json, const struct app_view *view,
                         const struct sm_app_instance *instance);

struct app_counts {
    uint64_t instances;
    uint64_t healthy;
    uint64_t critical;
    uint64_t restarting; /* among the critical ones */
    uint64_t rejecting;
    uint64_t outdated;
};
void app_counts_add(struct app_counts *counts, const struct sm_app_instance *instance,
                    uint64_t stable_number);
/* Adds the member Counts to an open object. */
void app_counts_render(struct rk_json *json, const struct app_counts *counts);

#endif
