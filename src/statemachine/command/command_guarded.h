/* command_guarded.h -- the command that wraps another command with the ACL token of its caller.
 *
 * Thread: the node thread.
 */
#ifndef RK_STATEMACHINE_COMMAND_COMMAND_GUARDED_H
#define RK_STATEMACHINE_COMMAND_COMMAND_GUARDED_H

#include "statemachine/sm.h"

/* Returns whether the wrapped command would be authorized if it were applied now. If not, initializes *ret with
 * SM_DENIED. */
bool sm_admits(const struct sm *sm, const struct sm_command_guarded *guarded,
               struct sm_result *ret);

#endif
