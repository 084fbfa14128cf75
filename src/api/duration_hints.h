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

/* Marks a duration as invalid (base/text/json_usage.h) if it is a number that is too small to be meant as nanoseconds. */
void duration_hints_mark_value(const struct rk_json_value *value);

/* Does the same for each duration in an accepted ACL object. */
void duration_hints_mark(const struct api_call *call, const struct rk_json_value *body);

#endif
