/* input_hints.h -- words the errors for unknown parameters and fields, and suggests what their author meant.
 *
 * Nothing here decides whether a request is refused. Thread: the one that has the request. */
#ifndef RK_API_INPUT_HINTS_H
#define RK_API_INPUT_HINTS_H

#include "api/api.h"
#include "base/text/json_usage.h"

/* These append the whole text of an error. */
void input_hints_explain_parameter(const struct api_route *route, const char *name,
                                   struct rk_buf *text);
void input_hints_explain_field(const struct api_route *route, const struct rk_json_unused *field,
                               struct rk_buf *text);

/* Appends the parameters that are particular to the route, if it has any. */
void input_hints_list_parameters(const struct api_route *route, struct rk_buf *text);

/* For a request that its handler has rejected: appends a hint for each unknown field that resembles a known one. */
void input_hints_explain_rejection(const struct api_route *route, const struct rk_json_usage *usage,
                                   struct http_response *response);

#endif
