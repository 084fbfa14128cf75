/* machine_rights.h -- keeps the policies of invited machines from covering members.
 *
 * Such a policy has rules for a name or a prefix, which a member may take later. A member is the node of the sessions of all
 * clients without a named proxy. The policy's session rules therefore do not apply to it, and the rule for a single name applies
 * to proxy/NAME instead. A group's policy applies to neither, nor to the member's catalog node. Other policies are not affected.
 *
 * Only the node that receives a request enforces this, because the state machine's rules cannot change.
 *
 * Thread: the HTTP loop that owns the request. */
#ifndef RK_API_MACHINE_RIGHTS_H
#define RK_API_MACHINE_RIGHTS_H

#include "api/access.h"
#include "statemachine/access/authorize.h"

/* Whether the caller may read the session. `access` may be NULL. */
bool machine_rights_show(const struct api_access *access, const struct sm_root *root,
                         const struct sm_session *session);

/* Whether the caller may see the name of a session that holds or waits for `key`. An explicit rule `session "/holders"`, which
 * `cluster invite` grants, allows that for the keys that the caller may lock, unless another rule denies the session's node. */
bool machine_rights_show_name(const struct api_access *access, const struct sm_root *root,
                              const struct sm_session *session, struct rk_bytes key);

/* Replaces sm_authorize_command() for rights with has_machine_policy. */
bool machine_rights_authorize(const struct sm_authorizer *auth, const struct sm_command *command);

/* Whether the command is allowed on proxy/NAME only by the rule for NAME, so that the state machine would deny it. */
bool machine_rights_exceed_policy(const struct api_access *access,
                                  const struct sm_command *command);

#endif
