/* input.h -- refuses or reports the input of a request that has no effect.
 *
 * A write gets status 400 for input that neither RaftKV nor Consul defines for it, and for known input that appears to
 * guard or narrow it. Other ineffective input causes a warning (api/warning.h). So does all such input of a read, or of a
 * request that keeps something alive. Most cases need no code in a handler:
 *
 * - A query parameter has no effect if the route does not declare it, or lists it in `ignored`.
 * - A body has no effect if the route neither reads it as JSON nor sets `has_raw_body`.
 * - A field of a body from body_read() is unknown if the route's `begin` function succeeds without having looked it up
 *   with rk_json_pick(), record_pick() or record_take(). See base/text/json_usage.h for the exemptions.
 *
 * To accept a field silently, look it up. To warn about it, pass it to rk_json_mark_ignored(), or list it in
 * api/consul_fields.c. To refuse it, pass it to rk_json_mark_invalid().
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_INPUT_H
#define RK_API_INPUT_H

#include "api/api.h"
#include "base/text/json_usage.h"

/* Call these before and after the route's `begin` function, which has returned `action`. They return false, with a 400 response,
 * if the request is refused. If the handler has rejected the request, the second one adds hints to its error. */
bool input_check_before(struct api_call *call, struct http_response *response);
bool input_check_after(struct api_call *call, const struct rk_json_usage *usage,
                       enum api_action action, struct http_response *response);

#endif
