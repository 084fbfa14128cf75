/* session_share.h -- applies the rule of base/share.h to the cluster's sessions.
 *
 * A session's record does not name its client. Instead, the first two bytes of its ID are a hash of the client, so that every
 * member can count a client's sessions in the ordered table. One pair of clients in 65,536 is counted together.
 *
 * Thread: the HTTP loop that owns the request, in a route's `begin` function. */
#ifndef RK_API_KV_SESSION_SHARE_H
#define RK_API_KV_SESSION_SHARE_H

#include "api/api.h"
#include "api/findings/findings.h"

/* Returns the ID for a new session of the caller. */
struct rk_uuid session_share_new_id(const struct api_call *call);
/* Whether the caller may have another session. */
bool session_share_admits(const struct api_call *call);

/* Adds a finding if sessions run short. It names the largest holder that has asked this node for one. */
void session_share_check(const struct sm_root *root, struct findings *findings);

#endif
