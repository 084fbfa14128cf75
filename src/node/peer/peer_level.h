/* peer_level.h -- the feature levels that peers support, and which peers are too old to take part.
 *
 * Every message states the highest level that its sender supports. A peer is too old if that is below the cluster's level, or
 * below the lowest level at which this version serves. Its messages are refused, so a leader of this version is elected by a
 * majority that supports RK_FEATURE_LEVEL_MIN. It is sent nothing either, because it would report that it is ready. Handshakes
 * and copy checks go on, and show when it has been upgraded.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_PEER_PEER_LEVEL_H
#define RK_NODE_PEER_PEER_LEVEL_H

#include "network/wire.h"
#include "node/peer/peers.h"

/* Records the level in a message that is known to come from `peer`, and logs it if the peer is too old. */
void peer_level_note(struct node_context *context, struct peer *peer,
                     const struct wire_envelope *envelope);

/* Returns why the sender is too old, or NULL. */
const char *peer_level_refusal(const struct node_context *context,
                               const struct wire_envelope *envelope);

/* False for a peer that has not reported its level. */
bool peer_level_is_too_low(const struct node_context *context, const struct peer *peer);

/* Writes why the peer is too old, and the remedy. */
void peer_level_explain(const struct node_context *context, const struct peer *peer, char *text,
                        size_t size);

#endif
