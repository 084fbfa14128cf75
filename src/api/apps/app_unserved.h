/* app_unserved.h -- renders the keys whose settings at a log index an app does not serve. `raftkv ... --wait` polls them.
 *
 * The server compares the values, so that a caller can follow an app without reading its documents.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_APPS_APP_UNSERVED_H
#define RK_API_APPS_APP_UNSERVED_H

#include "api/apps/app_response.h"

/* The parameters ?key and ?recurse. */
struct app_key_filter {
    bool has_key;
    bool is_prefix;
    struct rk_bytes key;
};

/* A layer matches a key only if the caller may read a part of it, or its name could be guessed. */
bool app_key_filter_matches(const struct app_key_filter *filter, const struct api_access *access,
                            struct rk_bytes layer);

/* Adds the member Unserved to an open object. `substitute` may be NULL. Otherwise it stands for the keys at `index`, which the
 * key history may lack. Takes up to two merges. */
void app_unserved_render(struct rk_json *json, const struct app_view *view,
                         const struct app_key_filter *filter, raft_index index,
                         const struct sm_app_version *substitute);

#endif
