/* kv_patch.h -- reads the body of PATCH /v1/kv/{key}, which is a JSON merge patch (RFC 7396).
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_KV_KV_PATCH_H
#define RK_API_KV_KV_PATCH_H

#include "api/api.h"

#define KV_PATCH_TYPE "application/merge-patch+json"

/* The route's `begin` function, for a body within the size limit. */
enum api_action kv_patch_begin(struct api_call *call, const struct node_view *node,
                               struct http_response *response);

#endif
