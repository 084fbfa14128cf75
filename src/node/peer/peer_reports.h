/* peer_reports.h -- how a peer does, and what the log says of it: each thing once, until the peer answers
 * again. Thread: the node thread. */
#ifndef RK_NODE_PEER_PEER_REPORTS_H
#define RK_NODE_PEER_PEER_REPORTS_H

#include "network/link.h"
#include "node/peer/peers.h"

/* A request to it failed for that reason: entries wait for a moment, longer each time. */
void node_peer_failed(struct peer *peer, uint64_t now_ms, struct rk_prng *prng, const char *reason);
/* It has answered as this member: all may be sent, and all is said again when it comes to that. */
void node_peer_answered(struct peer *peer, uint64_t now_ms);
/* It would not listen, and said why. */
void node_peer_refused(struct peer *peer, struct rk_bytes reason);

/* Why nothing can be made of what came back from it; static text. */
const char *node_peer_failure(const struct link_result *result);
/* Writes that to the log, and changes nothing else. */
void node_peer_report_down(struct peer *peer, const struct link_result *result);

/* Whether the log is to have that reason why it does not work with the peer. */
bool node_peer_refusal_is_new(struct peer *peer, const char *reason);

/* What was there last has answered as this member. */
bool node_peer_is_itself(const struct peer *peer);

#endif
