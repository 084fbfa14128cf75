/* place.h -- a node's own place in a configuration, and what its data directory makes of it at a start. Pure. */
#ifndef RK_NODE_BOOTSTRAP_PLACE_H
#define RK_NODE_BOOTSTRAP_PLACE_H

#include "node/common/context.h"

/* The member that this node's data directory is; NULL: none. Who replaces a member has its name: the
 * directory tells them apart. */
const struct member *place_in(const struct membership *membership,
                              const struct node_context *context);

/* Where a node stands when it starts. */
struct place {
    const char *refusal; /* static text: why this directory is not this node's; else NULL */
    raft_node_id id;
    enum standing standing;
    const struct member
        *moved; /* it has to wait until the cluster knows its new address; else NULL */
};

/* By what the log says, whose last configuration but one is `before`; `lacks_entries`: the log once held more
 * than it does. Of the context, options, incarnation, membership and term are read. Members are lent. */
struct place place_at_start(const struct node_context *context, const struct membership *before,
                            bool lacks_entries);

#endif
