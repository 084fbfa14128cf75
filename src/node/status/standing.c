/* standing.c -- see standing.h. */
#include "node/status/standing.h"

/* Its membership may be part of what it lost. */
static bool is_refilled(const struct node_context *context)
{
    return context->view.is_recovering &&
           (context->standing == STANDING_ASKING || context->standing == STANDING_CLAIMING ||
            context->standing == STANDING_MEMBER);
}

const char *standing_role(const struct node_context *context, bool is_differing)
{
    if (is_refilled(context)) {
        return "recovering";
    }
    switch (context->standing) {
    case STANDING_ASKING:
    case STANDING_FORMING:
        return "forming";
    case STANDING_CLAIMING:
    case STANDING_REFUSED:
        return "waiting";
    case STANDING_REMOVED:
        return "removed";
    case STANDING_MEMBER:
        break;
    }
    return is_differing ? "differing" : raft_role_name(context->view.role);
}

const char *standing_reason(const struct node_context *context, bool is_joining,
                            const char *refusal)
{
    if (is_refilled(context)) {
        return "recovering: the log lost its end or was damaged, a leader has to refill it";
    }
    switch (context->standing) {
    case STANDING_ASKING:
        return is_joining ? "asking the address of join for its cluster"
                          : "asking the members of initial-cluster whether there is a cluster";
    case STANDING_FORMING:
        return "forming the cluster";
    case STANDING_CLAIMING:
        return "waiting for the leader to write this member down";
    case STANDING_REFUSED:
        return refusal;
    case STANDING_REMOVED:
        return "removed: the cluster has no member with this node's id any more";
    case STANDING_MEMBER:
        break;
    }
    return context->view.leader == 0 ? "no leader is known" : "";
}
