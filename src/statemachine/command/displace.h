/* displace.h -- a new service instance takes the dead instances at its address and port out of lookups.
 *
 * Otherwise the checks of those instances would reach the new process and pass again. registry/life.h decides which are dead.
 *
 * Thread: the node thread.
 */
#ifndef RK_STATEMACHINE_COMMAND_DISPLACE_H
#define RK_STATEMACHINE_COMMAND_DISPLACE_H

#include "registry/registry.h"
#include "statemachine/sm.h"

/* Call before a registration is applied. Returns true if its instance is new, or changes its name, address or port. */
bool sm_displace_is_new(const struct sm *sm, const struct registry_registration *it);
/* Call afterwards. Deregisters or marks the dead instances at the address and port of `new_id` that sm->caller is allowed to
 * deregister. Appends the node name and the ID of each, both followed by a NUL. */
void sm_displace(struct sm *sm, raft_index index, const struct registry_registration *it,
                 struct rk_bytes new_id, struct rk_buf *ret_displaced);

#endif
