/* api_session.h -- the /v1/session routes. Sessions own locks.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_KV_API_SESSION_H
#define RK_API_KV_API_SESSION_H

#include "base/text/json_write.h"
#include "statemachine/query.h"

/* Renders one session in Consul's format. */
void session_render(struct rk_json *json, const struct sm_session *session);

#endif
