/* api_session.h -- the sessions below /v1/session: what locks are held by (contract 2.4).
 *
 * Thread: the HTTP loop that has the request.
 */
#ifndef RK_API_KV_API_SESSION_H
#define RK_API_KV_API_SESSION_H

#include "base/text/json_write.h"
#include "statemachine/query.h"

/* One element of an answer, as the contract spells it. */
void session_render(struct rk_json *json, const struct sm_session *session);

#endif
