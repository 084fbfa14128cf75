/* receiver.h -- decodes and validates Raft messages from peers, and passes them to the core.
 * Thread: the node thread. */
#ifndef RK_NODE_CONSENSUS_RECEIVER_H
#define RK_NODE_CONSENSUS_RECEIVER_H

#include "node/consensus/consensus.h"
#include "node/consensus/reorder_buffer.h"
#include "node/peer/transport.h"

struct receiver {
    struct consensus *consensus;  /* borrowed */
    struct wire_message *decoded; /* the current message; too large for the stack */
    struct reorder_buffer early;
    raft_term matched_term; /* latest term with an append that left no gap after this log */
};

void receiver_open(struct receiver *receiver, struct consensus *consensus); /* must be zeroed */
void receiver_close(struct receiver *receiver);

/* Handles a request to /raft/vote, /raft/append or /raft/timeout-now. */
void receiver_request(struct receiver *receiver, struct http_exchange *exchange);

/* Handles the response to an OUTGOING_MESSAGE, or its failure. */
void receiver_response(struct receiver *receiver, const struct outgoing *outgoing,
                       const struct link_result *result);

/* Releases reordered appends whose predecessor has arrived, or that have waited long enough. */
void receiver_turn(struct receiver *receiver);
uint64_t receiver_deadline_ms(const struct receiver *receiver);

#endif
