/* members.h -- membership changes. Routes administrative requests to the leader, and on the leader proposes
 * the automatic steps of a change: promoting learners and leaving a joint configuration.
 * Thread: the node thread. */
#ifndef RK_NODE_MEMBERSHIP_MEMBERS_H
#define RK_NODE_MEMBERSHIP_MEMBERS_H

#include "node/common/client_request.h"
#include "node/common/context.h"
#include "node/membership/admin_forward.h"
#include "node/membership/admin_serve.h"
#include "node/membership/disk_handover.h"
#include "node/peer/transport.h"
#include "node/propose/proposals.h"
#include "node/status/status.h"

struct node_members {
    struct node_context *context; /* borrowed, like the next three */
    struct transport *transport;
    struct proposals *proposals;
    struct node_status *status;

    struct admin_forward forward;
    struct admin_serve serve;
    struct disk_handover handover;
};

void members_open(struct node_members *members, struct proposals *proposals,
                  struct node_status *status);

/* Queues an administrative request from a client of this node. */
void members_ask(struct node_members *members, struct client_request *request);
/* Handles POST /raft/admin from a peer. Responds exactly once, now or later. */
void members_received(struct node_members *members, struct http_exchange *exchange);

void members_turn(struct node_members *members);
uint64_t members_deadline_ms(const struct node_members *members);
bool members_are_idle(const struct node_members *members);
void members_stop(struct node_members *members); /* completes the requests that still wait */

#endif
