/* redirect.h -- redirects a path such as //v1/kv/a, which clients send if their base URL ends with a slash.
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_REDIRECT_H
#define RK_API_REDIRECT_H

#include "api/api.h"
#include "api/request.h"

/* For a target that matches no route. If it matches one without its redundant slashes and dot segments, fills
 * in `response` and returns true. A key or name at the end of the path stays as it is, because keys are bytes. */
bool redirect_to_clean_path(enum http_method method, const struct request_target *target,
                            struct http_response *response);

#endif
