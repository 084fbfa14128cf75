/* fatal.h -- exits the process after an error that the node must not outlive, such as a failed
 * write or corruption. Thread: the node thread. */
#ifndef RK_NODE_COMMON_FATAL_H
#define RK_NODE_COMMON_FATAL_H

#include "node/common/context.h"

/* Logs `event` and exits with the code for `status`. RK_DIFFERS restarts the process instead. */
_Noreturn void node_fatal(const struct node_context *context, enum rk_status status,
                          const char *event, raft_index index);

#endif
