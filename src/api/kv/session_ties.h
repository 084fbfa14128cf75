/* session_ties.h -- decides on which node and checks a new session depends. Thread: the HTTP loop that owns the request. */
#ifndef RK_API_KV_SESSION_TIES_H
#define RK_API_KV_SESSION_TIES_H

#include "api/catalog/host.h"
#include "statemachine/command.h"

/* Storage into which the command points. */
struct session_names {
    struct caller caller;
    char apart[RK_NODE_NAME_SIZE_MAX + 1];
};

/* Completes an SM_COMMAND_SESSION_CREATE that has its ID, and may give the call a fallback. `names_node`: its node is from the request. */
void session_ties_settle(struct api_call *call, const struct node_view *node,
                         struct sm_command *command, bool names_node, struct session_names *names);

#endif
