/* inbound.h -- what other nodes ask: who may speak, what was said, and the answer, perhaps later. A part of
 * internal.h, for this folder alone. Thread: the node thread. */
#ifndef RK_NODE_INBOUND_H
#define RK_NODE_INBOUND_H

#include "http/server.h"
#include "network/wire.h"
#include "node/consensus/early.h"
#include "raft/raft.h"

struct node;

struct node_inbound {
    struct early_appends early;
    raft_term reached_term;        /* its leader has sent what follows an entry of this log */
    struct http_exchange *in_hand; /* a request being looked at, not answered yet; or NULL */
    bool is_over;                  /* the loop has ended: nobody may be listened to any more */
};

/* Appends that were held, and whose turn has come. */
void node_inbound_turn(struct node *node);
uint64_t node_inbound_deadline_ms(const struct node *node);

void node_peer_request(void *context, struct http_exchange *exchange,
                       const struct http_request *request);
void node_peer_complete(void *context, struct http_exchange *exchange, void *completion);
void node_peer_end(void *context, struct http_exchange *exchange);
void node_answer(struct node *node, const struct raft_message *message);
void node_answer_buf(struct node *node, struct http_exchange *exchange, struct rk_buf *body);
void node_refuse(struct node *node, struct http_exchange *exchange, uint32_t http_status,
                 const char *reason);
/* While forming, what a peer says of itself goes into the first configuration. */
void node_note_heard(struct node *node, const struct wire_envelope *envelope);
void node_release_early(struct node *node, bool is_due);
uint64_t node_early_due_ms(const struct node *node); /* of the oldest that is held */
/* NULL: the sender may be listened to; else why not. */
const char *node_envelope_refusal(struct node *node, const struct wire_envelope *envelope);
/* The same for what only a leader says: this node's log may be older than the leader's incarnation. */
const char *node_leader_refusal(struct node *node, const struct wire_envelope *envelope,
                                raft_term term);
/* The same for a whole message: a term that one more election would carry past what the wire holds
 * is refused before the core sees it. */
const char *node_message_refusal(struct node *node, const struct wire_message *decoded);

#endif
