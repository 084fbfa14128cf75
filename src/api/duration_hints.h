/* duration_hints.h -- tells a client that a duration has no unit.
 *
 * The hint follows the handler's own error text, because Consul clients compare the beginning of that text.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_DURATION_HINTS_H
#define RK_API_DURATION_HINTS_H

#include "api/api.h"
#include "base/text/json_read.h"

/* Appends a hint to an error text if `value`, the text of a duration, is a number without a unit. Returns whether it is. */
bool duration_hints_append(struct rk_bytes value, struct rk_buf *text);

/* For a request that its handler has rejected: appends a hint if the error names a duration that lacks a unit in `body`. */
void duration_hints_explain(const struct rk_json_value *body, struct http_response *response);

/* For an accepted request: warns about a JSON number that is too small to be meant as nanoseconds. */
void duration_hints_warn(struct api_call *call, const struct rk_json_value *body);

#endif
