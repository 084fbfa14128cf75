/* transport.h -- HTTP requests to peers, responses to their requests, and validation of the sender.
 *
 * The event loop (inbound.c) receives requests and responses and passes each to the module that
 * handles it. Thread: the node thread. */
#ifndef RK_NODE_PEER_TRANSPORT_H
#define RK_NODE_PEER_TRANSPORT_H

#include "http/server.h"
#include "network/link.h"
#include "network/wire.h"
#include "node/common/client_request.h"
#include "node/common/context.h"
#include "node/common/identity.h"

struct node_check;
struct node_log;
struct node_peers;

enum outgoing_type {
    OUTGOING_MESSAGE,
    OUTGOING_IDENTITY,
    OUTGOING_READ_INDEX,
    OUTGOING_FORWARD,
    OUTGOING_ADMIN,
    OUTGOING_SNAPSHOT,
    OUTGOING_MONITOR,
    OUTGOING_COPY_CHECK,
};

/* A request in flight, with what is needed to handle its response. It is the link's cookie. */
struct outgoing {
    enum outgoing_type type;
    raft_node_id peer;
    enum raft_message_type message_type; /* OUTGOING_MESSAGE */
    raft_term term;
    uint64_t bytes;           /* size of the body of an append */
    uint64_t sent_us;         /* send time of an append */
    uint64_t posted_ms;       /* the start of the iteration in which the request was made */
    uint32_t round;           /* OUTGOING_IDENTITY: the handshake round */
    uint64_t sequence;        /* OUTGOING_SNAPSHOT: the sequence number of the offer */
    bool is_notice;           /* a heartbeat that is a commit notice (messages.h) */
    bool is_large;            /* OUTGOING_FORWARD: a batch of large writes */
    struct client_list items; /* the client requests that wait for the response */
    /* It repeats an idempotent write, which must arrive while the cluster remembers the first attempt.
     * Progress therefore does not extend its timeout. */
    bool is_repeated;
    struct outgoing *previous;
    struct outgoing *next;
};

/* All pointers except `outgoings` are borrowed. */
struct transport {
    struct node_context *context;
    struct node_identity *identity;
    struct node_log *log;
    struct node_peers *peers;
    struct node_check *check;
    struct link *link;
    struct http_server *server;

    struct outgoing *outgoings;    /* all requests in flight */
    struct http_exchange *current; /* the request being dispatched, until it has a response */
    bool has_responses;            /* deferred responses wait for the HTTP server to run */
};

/* The envelope for a message from this node. `to` is 0 if the recipient's ID is unknown. */
struct wire_envelope transport_envelope(const struct transport *transport, raft_node_id to);

/* -- requests to peers -- */

/* Sends `body`, which is consumed, to request->peer. On success the transport keeps a copy of *request
 * and takes over request->items. Errors: RK_INVALID (unknown peer), and those of link_post(). */
RK_MUST_USE enum rk_status transport_post(struct transport *transport, struct outgoing *request,
                                          enum link_class class, const char *path,
                                          struct rk_buf *body, uint32_t timeout_ms);

/* transport_post() with LINK_CONTROL, to an address that need not be a peer's. */
RK_MUST_USE enum rk_status transport_post_to(struct transport *transport, struct outgoing *request,
                                             const char *address, const char *path,
                                             struct rk_buf *body, uint32_t timeout_ms);

/* transport_post() for a Raft message that is encoded in `body`. `request` needs only `peer` and
 * `is_notice`. */
RK_MUST_USE enum rk_status transport_post_message(struct transport *transport,
                                                  struct outgoing request,
                                                  const struct raft_message *message,
                                                  struct rk_buf *body);

/* How long an append of that size may go without progress before it counts as lost. */
uint32_t transport_append_timeout_ms(const struct node_context *context, uint64_t bytes);

/* The timeout of another request that waits for a disk or for a commit: that of an append of the same size,
 * but at least `min_ms`. */
uint32_t transport_timeout_ms(const struct node_context *context, uint64_t bytes, uint32_t min_ms);

/* How long the body of a peer's request may take to arrive. The sender notices a stall much sooner. */
uint32_t transport_body_timeout_ms(const struct node_context *context);

/* Makes the requests that were made for clients time out at `at_ms`, except those to the current leader. */
void transport_leave_former_leaders(struct transport *transport, uint64_t at_ms);

/* Frees a request whose response has been handled. */
void transport_finish(struct transport *transport, struct outgoing *outgoing);

/* Completes the client requests that wait for a response from a peer. */
void transport_stop(struct transport *transport);
void transport_close(struct transport *transport);

/* -- requests from peers: each gets exactly one response, during its dispatch or later -- */

void transport_respond(struct transport *transport, struct http_exchange *exchange,
                       struct rk_buf *body); /* consumes `body` */
void transport_refuse(struct transport *transport, struct http_exchange *exchange,
                      uint32_t http_status, const char *reason);

/* The HTTP server's on_complete callback, which sends a deferred response. */
void transport_complete(void *context, struct http_exchange *exchange, void *completion);

/* -- validation (peer_trust.h) -- */

/* These return why a message must be rejected, or NULL. An accepted sender's feature level is
 * recorded. The second is for messages that only a leader sends: this node's log may end before the
 * entry that records the leader's incarnation. */
const char *transport_refusal(struct transport *transport, const struct wire_envelope *envelope);
const char *transport_leader_refusal(struct transport *transport,
                                     const struct wire_envelope *envelope, raft_term term);
const char *transport_message_refusal(struct transport *transport,
                                      const struct wire_message *decoded);

/* During bootstrap, records the sender's incarnation for the first configuration. */
void transport_note_sender(struct transport *transport, const struct wire_envelope *envelope);

#endif
