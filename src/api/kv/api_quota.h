/* api_quota.h -- the quotas of folders, for other parts of the API and for the metrics. Thread: any, on a held root. */
#ifndef RK_API_KV_API_QUOTA_H
#define RK_API_KV_API_QUOTA_H

#include "api/api.h"

/* Whether a put or patch declares itself a hotfix. For a route's `begin` function. */
bool api_quota_is_hotfix(const struct api_call *call);

/* Whether the caller may learn the size and the number of keys of a folder that has a quota. */
bool api_quota_shows_use(const struct api_access *access, struct rk_bytes prefix);

#endif
