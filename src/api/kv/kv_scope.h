/* kv_scope.h -- the key or prefix that a request selects. Thread: the HTTP loop that owns the request. */
#ifndef RK_API_KV_KV_SCOPE_H
#define RK_API_KV_KV_SCOPE_H

#include "api/api.h"
#include "statemachine/versions/versions.h"

/* The key in the path, which is a prefix if the request has `recurse` or `keys`. */
struct sm_versions_scope kv_scope(const struct api_call *call);
/* Validates the scope of a recursive delete, a revert or a purge. Returns false, with a response, for a missing key, and
 * for slashes in place of the empty prefix. */
bool kv_scope_check(const struct api_call *call, struct http_response *response);

/* Like validator_propose(), for a command that deletes every key. Without ?all, it is refused if an enabled history could not
 * undo it. */
enum api_action kv_scope_propose_delete_all(struct api_call *call, const struct sm_command *command,
                                            size_t bytes_size, struct http_response *response);

#endif
