/* methods.h -- the Allow header, OPTIONS, and the responses to a request with a wrong method or path.
 *
 * Paths are percent-encoded. Thread: the HTTP loop that owns the request. */
#ifndef RK_API_METHODS_H
#define RK_API_METHODS_H

#include "api/api.h"
#include "api/request.h"

/* Whether the request is a GET, HEAD or OPTIONS (RFC 9110 9.2.1). */
static inline bool methods_is_safe(enum http_method method)
{
    return method == HTTP_GET || method == HTTP_HEAD || method == HTTP_OPTIONS;
}

/* Whether the request is an OPTIONS for /healthz or /readyz. It is served like a GET, because HAProxy's default
 * check uses that method. `route` is a row of the request's path. */
bool methods_is_probe(const struct api_call *call, const struct api_route *route);

/* Adds Allow, with exactly the methods that do not get status 405 for this path. */
void methods_add_allow(const struct api_call *call, struct rk_bytes path,
                       struct http_response *response);

/* Responds to a method that the path has no route for: with 200 for OPTIONS, and otherwise with 405. */
enum api_action methods_respond_other(const struct api_call *call, struct rk_bytes path,
                                      struct http_response *response);

/* Responds to a path that has no route, with 404 or a redirect. */
enum api_action methods_respond_unknown(const struct api_call *call,
                                        const struct request_target *target,
                                        struct http_response *response);

#endif
