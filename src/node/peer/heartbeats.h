/* heartbeats.h -- heartbeats to one peer: a slow one is not asked again and again, and hears the newest when
 * it has answered. Thread: the owner's. */
#ifndef RK_NODE_PEER_HEARTBEATS_H
#define RK_NODE_PEER_HEARTBEATS_H

#include "base/status.h"
#include "raft/message.h"

/* Zeroed: none is under way. */
struct heartbeats {
    uint32_t in_flight;
    bool is_waiting; /* the newest one covers those before it */
    struct raft_message waiting;
};

/* True: the heartbeat leaves now, and heartbeats_ended() follows. False: it waits, in the place of the one
 * that did. */
RK_MUST_USE bool heartbeats_begin(struct heartbeats *heartbeats,
                                  const struct raft_message *message);
/* It waits for another reason. */
void heartbeats_keep(struct heartbeats *heartbeats, const struct raft_message *message);
/* One was answered, is lost, or never left. */
void heartbeats_ended(struct heartbeats *heartbeats);
/* The one that waits, once: to be begun again. NULL: none. Lent until the next call. */
const struct raft_message *heartbeats_take(struct heartbeats *heartbeats);

#endif
