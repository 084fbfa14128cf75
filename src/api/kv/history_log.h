/* history_log.h -- GET /v1/kv/{key}?history: the versions of a key or of a prefix, newest first.
 *
 * Thread: the HTTP loop that owns the request.
 */
#ifndef RK_API_KV_HISTORY_LOG_H
#define RK_API_KV_HISTORY_LOG_H

#include "api/api.h"

/* Validates the parameters before the request waits. Returns false, with the error in the response. */
bool history_log_check(const struct api_call *call, struct http_response *response);

/* Renders one page. A large page is streamed from `root`. */
void history_log_finish(const struct api_call *call, const struct sm_root *root,
                        struct http_response *response, bool *ret_streams);

#endif
