/* moved.h -- members whose addresses changed. Pure. */
#ifndef RK_NODE_BOOTSTRAP_MOVED_H
#define RK_NODE_BOOTSTRAP_MOVED_H

#include <stdbool.h>
#include <stddef.h>

#include "node/common/context.h"

/* Whether a node with this place in its log has to wait until the cluster knows its new peer address;
 * NULL: it has none. */
bool moved_waits(const struct node_context *context, const struct member *self);

/* Writes why it waits, with the old address and the command that tells the cluster the new one. */
void moved_say(const struct options *options, const struct member *self, char *ret,
               size_t ret_size);

/* Clients reach this member elsewhere than the configuration says: the leader hears of it by being asked. */
bool moved_asks(const struct node_context *context);

#endif
