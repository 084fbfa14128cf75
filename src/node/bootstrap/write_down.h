/* write_down.h -- what a leader writes into the configuration about members that have come up: the
 * incarnation of one that was not seen before, and where clients reach one; its own addresses too.
 * Thread: the node thread. */
#ifndef RK_NODE_BOOTSTRAP_WRITE_DOWN_H
#define RK_NODE_BOOTSTRAP_WRITE_DOWN_H

#include "network/wire.h"
#include "node/common/context.h"

struct node;

/* A member says who it is. On the leader its incarnation, if it was not seen before, and its client address
 * go into the configuration; while another change is under way nothing does, and it asks again. */
void write_down_heard(const struct node_context *context, const struct wire_identity *identity,
                      struct node *node);

/* On a leader whose term is committed: its own addresses, where they changed. */
void write_down_turn(const struct node_context *context, struct node *node);

#endif
