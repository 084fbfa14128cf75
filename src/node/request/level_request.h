/* level_request.h -- asks a leader of 0.9.0 to raise the cluster to the feature level at which this version serves.
 *
 * That leader raises the level only for a command that needs it. The request is therefore the forwarded command to leave the queue
 * of a lock, with a ticket that nobody has. Delete this module when upgrades from 0.9.0 are no longer supported.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_REQUEST_LEVEL_REQUEST_H
#define RK_NODE_REQUEST_LEVEL_REQUEST_H

#include "node/peer/transport.h"

/* Zeroed, except for the borrowed transport. */
struct level_request {
    struct transport *transport;
    bool is_in_flight;
    uint64_t due_ms;
};

/* It needs no deadline, because each of the leader's heartbeats causes an iteration. */
void level_request_turn(struct level_request *request);

/* Takes the result of an OUTGOING_LEVEL, and stores a refusal in context->level_obstacle. */
void level_request_answered(struct level_request *request, const struct link_result *result);

#endif
