/* handshake.h -- the exchange on /raft/identity, in which two nodes tell each other who they are and what
 * they know about the cluster and its leader.
 *
 * A new node sends handshakes until it is a member, a member while it has no leader or its client address is
 * outdated, and a leader to the members that it is waiting for.
 *
 * Handshakes are sent in rounds. A round lasts until each of its requests has been answered or has failed, so
 * that a distant peer counts like a near one.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_BOOTSTRAP_HANDSHAKE_H
#define RK_NODE_BOOTSTRAP_HANDSHAKE_H

#include "node/bootstrap/bootstrap.h"

enum {
    HANDSHAKE_INTERVAL_MS = 200,         /* the shortest time between two rounds */
    HANDSHAKE_MEMBER_INTERVAL_MS = 1000, /* the same, once the node has been a member */
};

/* Describes this node, as every handshake does. */
void handshake_fill(const struct bootstrap *bootstrap, struct wire_identity *identity);

/* Sends one request. Returns false if no response will follow. */
RK_MUST_USE bool handshake_post(struct bootstrap *bootstrap, struct outgoing *outgoing,
                                const char *address, const struct wire_identity *request);

/* Starts a round of handshakes if one is due. */
void handshake_turn(struct bootstrap *bootstrap);
uint64_t handshake_deadline_ms(const struct bootstrap *bootstrap); /* UINT64_MAX: none */

/* Handles the response to an OUTGOING_IDENTITY, or its failure. */
void handshake_response(struct bootstrap *bootstrap, const struct outgoing *outgoing,
                        const struct link_result *result);

void handshake_request(struct bootstrap *bootstrap, struct http_exchange *exchange,
                       struct rk_bytes body);

#endif
