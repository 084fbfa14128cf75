/* body.h -- parses JSON request bodies, with the same error responses for every route.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_BODY_H
#define RK_API_BODY_H

#include <stdbool.h>

#include "api/api.h"
#include "base/text/json_read.h"

/* Parses the body. If it is not valid JSON, responds with 400 and returns false. Fields that the caller
 * does not look up are unknown; see api/input.h. */
RK_MUST_USE bool body_read(const struct api_call *call, struct http_response *response,
                           struct rk_json_value *ret);

/* The same for the catalog and agent routes. Also responds with 413 to a larger body, and with 400 to one that is not an object. */
enum { BODY_OBJECT_SIZE_MAX = 512 * 1024 };
RK_MUST_USE bool body_read_object(const struct api_call *call, struct http_response *response,
                                  struct rk_json_value *ret);

/* Appends the cause and position of a JSON syntax error. */
void body_append_fault(const struct rk_json_fault *fault, struct rk_buf *text);

#define BODY_FORM_TYPE \
    "application/x-www-form-urlencoded" /* what curl -d sends unless it is told otherwise */

/* Whether the request's Content-Type is `type`, in any case and with any parameters. */
bool body_has_type(const struct http_request *request, const char *type);

/* Whether the body has curl's default content type and no line break, as after `curl -d @FILE`. */
bool body_may_be_joined(const struct http_request *request);

#endif
