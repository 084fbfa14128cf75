/* standing.h -- what a node says of itself, from where it stands towards the cluster. Thread: the node thread. */
#ifndef RK_NODE_STATUS_STANDING_H
#define RK_NODE_STATUS_STANDING_H

#include "node/common/context.h"

/* What is shown as its role. `is_differing`: its state was found to differ from the others'. */
const char *standing_role(const struct node_context *context, bool is_differing);
/* Why it cannot serve; "": nothing is in the way here. `is_joining`: it asks the address of join; `refusal`:
 * why it was refused, if it was. */
const char *standing_reason(const struct node_context *context, bool is_joining,
                            const char *refusal);

#endif
