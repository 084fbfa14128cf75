/* admin_forward.h -- the queue of this node's administrative requests, and their forwarding to the leader.
 * A follower sends the whole HTTP request and relays the leader's response. On the leader, members.c takes
 * the requests from the queue instead. Thread: the node thread. */
#ifndef RK_NODE_MEMBERSHIP_ADMIN_FORWARD_H
#define RK_NODE_MEMBERSHIP_ADMIN_FORWARD_H

#include "node/common/client_request.h"
#include "node/peer/transport.h"

enum { ADMINS_IN_FLIGHT_MAX = 4 };

struct admin_forward {
    struct transport *transport; /* borrowed */
    struct client_list queue;    /* ordered by give_up_ms */
    uint32_t in_flight;
};

/* Completes the queued requests that have timed out with RK_NO_LEADER. */
void admin_forward_expire(struct admin_forward *forward);
/* Sends queued requests if another node is the leader. */
void admin_forward_send(struct admin_forward *forward);
/* Handles the result of the one request in `sent`: relays the response, queues the request again, or
 * completes it with RK_UNKNOWN if it may have taken effect. `sent` is empty after transport_stop(). */
void admin_forward_response(struct admin_forward *forward, struct client_list *sent,
                            const struct link_result *result);
uint64_t admin_forward_deadline_ms(const struct admin_forward *forward);

#endif
