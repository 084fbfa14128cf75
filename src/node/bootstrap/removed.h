/* removed.h -- a member that was removed learns of it (pitfalls 85, 86). Pure. */
#ifndef RK_NODE_BOOTSTRAP_REMOVED_H
#define RK_NODE_BOOTSTRAP_REMOVED_H

#include "network/wire.h"
#include "node/common/context.h"

/* No leader talks to this member, or it is out: it asks the others what they know of it. */
bool removed_asks(const struct node_context *context);

/* What the node is after that word: STANDING_REMOVED, or a member again, or what it was. `before` is the
 * configuration before the latest. */
enum standing removed_standing(const struct node_context *context, const struct membership *before,
                               const struct wire_identity *identity);

#endif
