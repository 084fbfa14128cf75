/* messages.h -- the core's messages to the others: votes and heartbeats at once, on connections of their own,
 * entries on others; and what is answered. Thread: the node thread. */
#ifndef RK_NODE_PEER_MESSAGES_H
#define RK_NODE_PEER_MESSAGES_H

#include "base/buf.h"
#include "network/wire.h"
#include "raft/message.h"

struct disk_job;
struct link_result;
struct node;
struct outgoing;
struct peer;

/* What stands in front of all that this node says; `to` 0: to whoever is there. */
struct wire_envelope node_envelope(const struct node *node, raft_node_id to);

/* To its peer, or as the answer to that peer's request. What nobody is to hear any more is dropped. */
void node_send(struct node *node, const struct raft_message *message);

/* Posts a message that is encoded in `body`, which is taken over. Errors: those of node_post(). */
RK_MUST_USE enum rk_status node_post_message(struct node *node, const struct peer *peer,
                                             const struct raft_message *message,
                                             struct rk_buf *body);
void node_message_result(struct node *node, const struct outgoing *outgoing,
                         const struct link_result *result);
/* How long an append of that size may take before it counts as lost. */
uint32_t node_append_timeout_ms(const struct node *node, uint64_t bytes);

/* Entries for a peer, cookie of the job, were read. */
void node_append_read(struct node *node, struct disk_job *job);

/* At the end of the turn: the core hears which peers cannot be reached. */
void node_report_unreachable(struct node *node);

/* Sends what was kept for followers that stand by, and is due. */
void node_standby_turn(struct node *node);
/* That peer, if it is one, asks for a read index. */
void node_peer_serves(struct node *node, raft_node_id id);

#endif
