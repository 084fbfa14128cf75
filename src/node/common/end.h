/* end.h -- the end of the process, for every part that finds that it may not go on. Thread: the node thread. */
#ifndef RK_NODE_COMMON_END_H
#define RK_NODE_COMMON_END_H

#include "base/status.h"
#include "raft/types.h"

struct node;

/* Logs and ends the process at once: nothing may be done after a storage error or on damage. */
_Noreturn void node_end(struct node *node, enum rk_status status, const char *event,
                        raft_index index);

#endif
