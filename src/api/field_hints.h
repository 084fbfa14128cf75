/* field_hints.h -- names the field that the author of a rejected request probably meant.
 *
 * Thread: the one that has the request. */
#ifndef RK_API_FIELD_HINTS_H
#define RK_API_FIELD_HINTS_H

#include "api/api.h"
#include "base/text/json_usage.h"

/* Appends a hint to the error text if the body has an unknown field that resembles a known one. */
void field_hints_explain(const struct api_call *call, const struct rk_json_usage *usage,
                         struct http_response *response);

#endif
