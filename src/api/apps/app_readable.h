/* app_readable.h -- computes parts of an app's status from the layers that the caller may read.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_READABLE_H
#define RK_API_APPS_APP_READABLE_H

#include "api/apps/app_response.h"
#include "apps/partial.h"

/* The result borrows `version`. */
struct app_partial app_readable_part(const struct api_access *access,
                                     const struct sm_app_version *version);

/* Whether to tell the caller that the versions differ only in secrets, which needs no permission to read them. */
bool app_readable_is_of_secrets(const struct app_view *view, const struct sm_app_version *a,
                                const struct sm_app_version *b);

/* Reduces the held settings to those in which the readable layers differ from the stable version. May merge the app. */
void app_readable_filter_held(const struct app_view *view, struct app_paths *held);

/* Adds FaultDetail. If a layer is hidden, that needs `may_merge` and a readable layer that is broken by itself. */
void app_readable_fault_render(struct rk_json *json, const struct app_view *view, bool may_merge);

#endif
