/* app_mask.h -- masks the values of secret settings in text that an instance reports.
 *
 * Thread: any that holds the root. */
#ifndef RK_API_APPS_APP_MASK_H
#define RK_API_APPS_APP_MASK_H

#include "api/api.h"
#include "statemachine/apps/apps.h"

/* Appends at most `size_max` bytes of `text` to `out`, without the secrets of the versions that the report names, of the stable
 * version and of the candidate. Parses those documents if they have secret layers. A NULL `access` masks every secret. */
void app_mask_append(const struct sm_root *root, const struct api_access *access,
                     const struct sm_app_report *report, struct rk_bytes text, uint32_t size_max,
                     struct rk_buf *out);

/* Whether the report rejects a version that may have had secrets, and that this node does not have. */
bool app_mask_is_impossible(const struct api_call *call, const struct sm_app_report *report);

#endif
