/* body.h -- a request's body as JSON: read, and refused, alike for every resource.
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_BODY_H
#define RK_API_BODY_H

#include <stdbool.h>

#include "api/api.h"
#include "base/text/json_read.h"

/* Gives what the body says. False: it is no JSON, and the response is a 400 that says why.
 * Fields that the caller does not look up cause a warning; see api/warning.h. */
RK_MUST_USE bool body_read(const struct api_call *call, struct http_response *response,
                           struct rk_json_value *ret);

/* Appends why a body is no JSON, and where. */
void body_append_fault(const struct rk_json_fault *fault, struct rk_buf *text);

#endif
