/* members.h -- changes of the members: what is due by itself, and what an administrator asks for, which is done
 * on the leader and elsewhere passed on whole. Thread: the node thread. */
#ifndef RK_NODE_MEMBERSHIP_MEMBERS_H
#define RK_NODE_MEMBERSHIP_MEMBERS_H

#include "node/membership/admin_serve.h"
#include "node/membership/admin_waiting.h"

struct http_exchange;
struct node_peers;

/* Zeroed: nobody asks. */
struct node_members {
    struct admin_waiting waiting;
    struct admin_serve serve;
};

/* A client's request: it comes back when it is done, or why it is not. */
void members_ask(struct node_members *members, struct client_request *request);
/* Another node's: answered now or later, once. */
void members_received(struct node_members *members, const struct node_context *context,
                      struct http_exchange *exchange, struct node *node);

void members_turn(struct node_members *members, const struct node_context *context,
                  struct node_peers *peers, struct node *node);
uint64_t members_deadline_ms(const struct node_members *members, const struct node *node);
bool members_are_idle(const struct node_members *members);
void members_stop(struct node_members *members,
                  struct node *node); /* what still waits is answered */

#endif
