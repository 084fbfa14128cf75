/* consul_fields.h -- the fields that Consul defines for a request, and that have no effect in RaftKV.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_CONSUL_FIELDS_H
#define RK_API_CONSUL_FIELDS_H

#include "api/api.h"
#include "base/text/json_usage.h"

/* Whether Consul's clients may send this field, which the request's handler has not looked up. */
bool consul_fields_define(const struct api_call *call, const struct rk_json_unused *field);

#endif
