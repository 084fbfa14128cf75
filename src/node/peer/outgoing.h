/* outgoing.h -- HTTP requests to peers that are under way, each with what its answer is for. Thread: the node
 * thread. */
#ifndef RK_NODE_PEER_OUTGOING_H
#define RK_NODE_PEER_OUTGOING_H

#include "network/link.h"
#include "node/common/client_request.h"
#include "raft/message.h"

struct node;

enum outgoing_type {
    OUTGOING_MESSAGE,
    OUTGOING_IDENTITY,
    OUTGOING_READ_INDEX,
    OUTGOING_FORWARD,
    OUTGOING_ADMIN,
    OUTGOING_SNAPSHOT,
};

/* One request; the link's cookie points to it. */
struct outgoing {
    enum outgoing_type type;
    raft_node_id peer;
    enum raft_message_type message_type; /* OUTGOING_MESSAGE */
    raft_term term;
    uint64_t bytes;            /* of an append's body */
    uint64_t sent_us;          /* of an append */
    uint32_t round;            /* OUTGOING_IDENTITY: of asking */
    uint64_t sequence;         /* OUTGOING_SNAPSHOT: of the offer */
    bool is_large;             /* OUTGOING_FORWARD: of large writes */
    struct client_list items;  /* forwarded writes, or reads that wait for a read index */
    struct outgoing *previous; /* all that are under way */
    struct outgoing *next;
};

/* In the list whose first one that is; NULL: it is empty. */
struct outgoing *outgoing_new(struct outgoing **first, enum outgoing_type type, raft_node_id peer);
void outgoing_free(struct outgoing **first, struct outgoing *outgoing);

/* Clients whose requests are on their way are answered, through node_complete(); what comes back then is
 * nobody's. */
void outgoing_stop(struct outgoing *first, struct node *node);

/* The node's own list. */
struct outgoing *node_outgoing_new(struct node *node, enum outgoing_type type, raft_node_id peer);
void node_outgoing_free(struct node *node, struct outgoing *outgoing);

/* Sends it, to outgoing->peer; `body` is taken over. On RK_OK the outgoing comes back through
 * node_link_result(), which frees it. Errors: those of link_post(); RK_INVALID, too: the peer is unknown. */
RK_MUST_USE enum rk_status node_post(struct node *node, enum link_class class, const char *path,
                                     struct rk_buf *body, uint32_t timeout_ms,
                                     struct outgoing *outgoing);

#endif
