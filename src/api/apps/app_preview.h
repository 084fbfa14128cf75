/* app_preview.h -- renders what a change of keys or of its definition would do to one app.
 *
 * The result never depends on a layer that the caller may not read, or a caller could test guesses about its values. It
 * contains no secret value, so it is not audited as a read of secrets.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_PREVIEW_H
#define RK_API_APPS_APP_PREVIEW_H

#include "api/app_access.h"
#include "api/apps/app_unreported.h"
#include "apps/changes.h"
#include "base/text/json_write.h"

/* Counts the same instances as the app's status. */
uint64_t app_preview_count(const struct api_access *access, const struct sm_root *root,
                           const struct sm_app_definition *definition,
                           struct app_unreported *services);
/* Writes an AppPreview object of at most about 2 MiB. The app need not exist, and `changes` may be NULL. */
void app_preview_render(struct rk_json *json, const struct api_access *access,
                        const struct sm_root *root, const struct sm_app_definition *definition,
                        struct app_changes *changes, uint64_t instances_count);
/* Adds the members Settings and Omitted, which compare the stable version with the change that waits. Call it only if
 * app_held_is_shown(). */
void app_preview_deferred_render(struct rk_json *json, const struct sm_root *root,
                                 const struct sm_app *app);

#endif
