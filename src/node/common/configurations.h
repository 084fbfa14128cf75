/* configurations.h -- the configurations that the log holds: the latest, which counts from the moment that it is
 * there, and the one before, for when the latest is cut off. Thread: the node thread. */
#ifndef RK_NODE_COMMON_CONFIGURATIONS_H
#define RK_NODE_COMMON_CONFIGURATIONS_H

#include "node/bootstrap/identity.h"
#include "node/common/context.h"

/* The one at `index` is the latest. */
void configurations_add(struct node_identity *identity, struct node_context *context,
                        const struct membership *membership, raft_index index);

/* The log that held the one before is gone. */
void configurations_forget(struct node_identity *identity);

/* The entries from `from` on go. True: the latest was among them, and the one before is the latest again; if
 * that went too, there is none (members_count 0). */
RK_MUST_USE bool configurations_cut(struct node_identity *identity, struct node_context *context,
                                    raft_index from);

/* The one in force at the last applied entry, and where it stands; a node that is behind may have two later ones
 * in its log, and then no longer knows it. NULL: not known here. */
const struct membership *configurations_applied(const struct node_identity *identity,
                                                const struct node_context *context,
                                                raft_index *ret_index);

#endif
