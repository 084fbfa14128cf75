/* body_limit.h -- the size of the request body that each route accepts.
 *
 * The server asks before a large body arrives, so that it need not buffer one that the handler would reject or ignore.
 * Handlers still check their own limits, because the server does not ask about small bodies.
 *
 * Thread: any. */
#ifndef RK_API_BODY_LIMIT_H
#define RK_API_BODY_LIMIT_H

#include "api/router.h"

/* Returns the limit in bytes, or 0 if the request has no route, or one that does not use the body. */
uint32_t body_limit_of_request(const struct http_request *request,
                               const struct api_options *options);

#endif
