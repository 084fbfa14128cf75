/* admin_waiting.h -- what an administrator asked this node for, until a leader takes it: this node, or another
 * one, which gets the whole request and sends the whole answer back. Thread: the node thread. */
#ifndef RK_NODE_MEMBERSHIP_ADMIN_WAITING_H
#define RK_NODE_MEMBERSHIP_ADMIN_WAITING_H

#include "network/link.h"
#include "node/common/client_request.h"
#include "node/common/context.h"

struct node;

enum { ADMINS_IN_FLIGHT_MAX = 4 };

/* Zeroed: nobody waits. */
struct admin_waiting {
    struct client_list clients; /* who gives up first is first */
    uint32_t in_flight;         /* passed on to the leader */
};

/* Ends those whose time is up with RK_NO_LEADER, then passes on to the leader what it may, if another node
 * leads. Where this one does, it takes `clients` itself. */
void admin_waiting_expire(struct admin_waiting *waiting, const struct node_context *context,
                          struct node *node);
void admin_waiting_forward(struct admin_waiting *waiting, const struct node_context *context,
                           struct node *node);
/* What came back for the one request in `asked`, which is taken out: the leader's answer, or it waits again;
 * RK_UNKNOWN where a change may have been done. Empty: it was answered when this node was told to stop. */
void admin_waiting_answered(struct admin_waiting *waiting, struct client_list *asked,
                            const struct link_result *result, struct node *node);

uint64_t admin_waiting_deadline_ms(const struct admin_waiting *waiting, const struct node *node);

#endif
