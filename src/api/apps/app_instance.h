/* app_instance.h -- the health and the reported versions of an app's instances.
 *
 * Thread: the HTTP loop that owns the request. Results borrow from the root. */
#ifndef RK_API_APPS_APP_INSTANCE_H
#define RK_API_APPS_APP_INSTANCE_H

#include "api/apps/app_response.h"
#include "api/catalog/catalog_view.h"

struct app_instance {
    const struct catalog_instance *listed;
    uint64_t status;        /* the enum registry_status of its worst check */
    struct rk_bytes output; /* of that check */
    bool is_in_maintenance;
    bool is_reporting;
    struct sm_app_report report; /* zeroed unless it is reporting */
};

/* Describes an instance of the app's service. Returns false if it reports to another app of that service. */
bool app_instance_read(const struct app_view *view, const struct catalog_instance *listed,
                       struct app_instance *ret);

/* Whether the catalog would show the caller an instance of the app on this node. */
bool app_instance_is_shown(const struct app_view *view, struct rk_bytes node);
/* Writes an object. */
void app_instance_render(struct rk_json *json, const struct app_view *view,
                         const struct app_instance *instance);

struct app_counts {
    uint64_t instances;
    uint64_t healthy;
    uint64_t critical;
    uint64_t rejecting;
    uint64_t outdated;
};
void app_counts_add(struct app_counts *counts, const struct app_instance *instance,
                    const struct rk_uuid *stable_id);
/* Adds the member Counts to an open object. */
void app_counts_render(struct rk_json *json, const struct app_counts *counts);

#endif
