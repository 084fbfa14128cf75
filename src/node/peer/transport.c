#include "node/peer/transport.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/min.h"
#include "node/common/completions.h"
#include "node/peer/member_health.h"
#include "node/peer/peer_level.h"
#include "node/peer/peer_trust.h"
#include "node/peer/peers.h"
#include "node/peer/replica_check.h"

enum {
    APPEND_TIMEOUTS = 3,         /* election timeouts, plus the time to transmit and store it */
    APPEND_BYTES_PER_MS = 1024,  /* for links on which a proxy hides the progress */
    VOTE_TIMEOUTS = 12,          /* election timeouts; a vote takes several syncs */
    BODY_MS_MIN = 2 * 60 * 1000, /* a dead connection also stays for up to this long */
    REASON_SIZE_MAX = 4096,
};

struct wire_envelope transport_envelope(const struct transport *transport, raft_node_id to)
{
    const struct node_context *context = transport->context;
    const struct cluster_id cluster = identity_cluster(transport->identity, context);

    return (struct wire_envelope){
        .cluster_high = cluster.high,
        .cluster_low = cluster.low,
        .from = context->id,
        .to = to,
        .from_incarnation = context->incarnation,
        .process = context->process,
        .feature_level = context->options->feature_level_max,
        .protocol = RK_PROTOCOL_VERSION,
        .election_timeout_ms = context->options->election_timeout_ms,
    };
}

/* -- requests to peers -- */

struct destination {
    const char *address;
    enum link_class class;
    const char *path;
};

static enum rk_status post(struct transport *transport, struct outgoing *request,
                           struct destination to, struct rk_buf *body, uint32_t timeout_ms)
{
    struct outgoing *outgoing = rk_heap_alloc(sizeof(*outgoing));

    *outgoing = *request;
    outgoing->posted_ms = transport->context->now_ms;
    outgoing->previous = NULL;
    outgoing->next = transport->outgoings;
    if (outgoing->next != NULL) {
        outgoing->next->previous = outgoing;
    }
    transport->outgoings = outgoing;

    const enum rk_status status = link_post(transport->link, to.class, to.address, to.path, body,
                                            timeout_ms, (uint64_t)(uintptr_t)outgoing);
    if (status == RK_OK) {
        request->items = (struct client_list){0};
        if (request->is_repeated) {
            link_expire(transport->link, (uint64_t)(uintptr_t)outgoing,
                        outgoing->posted_ms + timeout_ms);
        }
    } else {
        transport_finish(transport, outgoing);
    }
    return status;
}

enum rk_status transport_post(struct transport *transport, struct outgoing *request,
                              enum link_class class, const char *path, struct rk_buf *body,
                              uint32_t timeout_ms)
{
    const struct peer *peer = peers_find(transport->peers, request->peer);

    if (peer == NULL || peer_level_is_too_low(transport->context, peer) ||
        (class != LINK_CONTROL &&
         member_needs_key(transport->context, transport->peers, peer->id))) {
        rk_buf_done(body);
        return RK_INVALID;
    }
    return post(transport, request, (struct destination){peer->address, class, path}, body,
                timeout_ms);
}

enum rk_status transport_post_to(struct transport *transport, struct outgoing *request,
                                 const char *address, const char *path, struct rk_buf *body,
                                 uint32_t timeout_ms)
{
    return post(transport, request, (struct destination){address, LINK_CONTROL, path}, body,
                timeout_ms);
}

uint32_t transport_append_timeout_ms(const struct node_context *context, uint64_t bytes)
{
    const uint64_t timeout_ms = context->options->election_timeout_ms;
    /* The view is empty until the core has started. */
    const uint64_t sync_ms = rk_max_u64(context->view.sync_timeout_ms, timeout_ms);

    return (uint32_t)(APPEND_TIMEOUTS * timeout_ms + sync_ms + bytes / APPEND_BYTES_PER_MS);
}

uint32_t transport_timeout_ms(const struct node_context *context, uint64_t bytes, uint32_t min_ms)
{
    const uint32_t timeout_ms = transport_append_timeout_ms(context, bytes);

    return timeout_ms > min_ms ? timeout_ms : min_ms;
}

uint32_t transport_body_timeout_ms(const struct node_context *context)
{
    return transport_timeout_ms(context, 0, BODY_MS_MIN);
}

static uint32_t message_timeout_ms(const struct node_context *context,
                                   const struct raft_message *message, uint64_t bytes)
{
    if (message->type == RAFT_APPEND_REQUEST) {
        return transport_append_timeout_ms(context, bytes);
    }
    const bool is_vote = message->type == RAFT_VOTE_REQUEST && !message->vote_request.pre_vote;
    return (is_vote ? VOTE_TIMEOUTS : 1) * context->options->election_timeout_ms;
}

enum rk_status transport_post_message(struct transport *transport, struct outgoing request,
                                      const struct raft_message *message, struct rk_buf *body)
{
    const bool is_append = message->type == RAFT_APPEND_REQUEST;
    const uint32_t timeout_ms = message_timeout_ms(transport->context, message, body->size);

    request.type = OUTGOING_MESSAGE;
    request.message_type = message->type;
    request.term = message->term;
    request.bytes = body->size;
    request.sent_us = is_append ? rk_monotonic_us() : 0;
    return transport_post(transport, &request, is_append ? LINK_BULK : LINK_CONTROL,
                          wire_path(message->type), body, timeout_ms);
}

void transport_leave_former_leaders(struct transport *transport, uint64_t at_ms)
{
    for (struct outgoing *sent = transport->outgoings; sent != NULL; sent = sent->next) {
        const bool is_for_leader = sent->type == OUTGOING_FORWARD || sent->type == OUTGOING_ADMIN ||
                                   sent->type == OUTGOING_READ_INDEX;
        if (is_for_leader && sent->peer != transport->context->view.leader) {
            link_expire(transport->link, (uint64_t)(uintptr_t)sent, at_ms);
        }
    }
}

void transport_finish(struct transport *transport, struct outgoing *outgoing)
{
    RK_ASSERT((outgoing == transport->outgoings) == (outgoing->previous == NULL));
    if (outgoing->next != NULL) {
        outgoing->next->previous = outgoing->previous;
    }
    if (outgoing == transport->outgoings) {
        transport->outgoings = outgoing->next;
    } else {
        outgoing->previous->next = outgoing->next;
    }
    rk_heap_free(outgoing);
}

/* A write that was sent may have been applied; a read has changed nothing. */
void transport_stop(struct transport *transport)
{
    for (struct outgoing *sent = transport->outgoings; sent != NULL; sent = sent->next) {
        const bool is_write = sent->type == OUTGOING_FORWARD || sent->type == OUTGOING_ADMIN;
        while (sent->items.first != NULL) {
            completions_add(transport->context->completions, client_list_pop(&sent->items),
                            is_write ? RK_UNKNOWN : RK_NO_LEADER);
        }
    }
}

void transport_close(struct transport *transport)
{
    while (transport->outgoings != NULL) {
        transport_finish(transport, transport->outgoings);
    }
}

/* -- requests from peers -- */

struct deferred_response {
    uint32_t http_status;
    struct rk_buf body;
};

static void send_response(struct http_exchange *exchange, uint32_t http_status, struct rk_buf *body)
{
    struct http_response response;

    http_response_init(&response, body->size_max);
    response.status = http_status;
    response.body = *body;
    rk_buf_init(body, body->size_max);
    http_response_header_static(&response, "Content-Type",
                                http_status == 200 ? "application/json"
                                                   : "text/plain; charset=utf-8");
    http_exchange_respond(exchange, &response);
}

/* Responding during the dispatch costs a third of suspending the request and resuming it. */
static void respond(struct transport *transport, struct http_exchange *exchange,
                    uint32_t http_status, struct rk_buf *body)
{
    if (exchange == transport->current) {
        transport->current = NULL;
        send_response(exchange, http_status, body);
        return;
    }
    struct deferred_response *deferred = rk_heap_alloc(sizeof(*deferred));
    *deferred = (struct deferred_response){.http_status = http_status, .body = *body};
    rk_buf_init(body, body->size_max);
    transport->has_responses = true;
    http_server_complete(transport->server, exchange, deferred);
}

void transport_respond(struct transport *transport, struct http_exchange *exchange,
                       struct rk_buf *body)
{
    respond(transport, exchange, 200, body);
}

void transport_refuse(struct transport *transport, struct http_exchange *exchange,
                      uint32_t http_status, const char *reason)
{
    struct rk_buf body;

    rk_log(RK_LOG_DEBUG, "peer", "refused", RK_TEXT("reason", reason), RK_END);
    rk_buf_init(&body, REASON_SIZE_MAX);
    rk_buf_append_text(&body, reason);
    respond(transport, exchange, http_status, &body);
}

void transport_complete(void *context, struct http_exchange *exchange, void *completion)
{
    struct deferred_response *deferred = completion;

    (void)context;
    send_response(exchange, deferred->http_status, &deferred->body);
    rk_heap_free(deferred);
}

/* -- validation -- */

static const char *refusal(struct transport *transport, const struct wire_envelope *envelope,
                           bool may_be_unrecorded)
{
    struct node_context *context = transport->context;
    struct peer *peer = peers_find(transport->peers, envelope->from);
    const struct peer_trust sender = {
        .is_known = peer != NULL,
        .incarnation = peer != NULL ? peer->incarnation : 0,
        .reported_incarnation = peer != NULL ? peer->reported_incarnation : 0,
        .expected = identity_cluster(transport->identity, context),
    };
    const char *reason = peer_trust_refusal(context, &sender, envelope, may_be_unrecorded);

    if (reason != NULL) {
        return reason;
    }
    if (peer != NULL) {
        peer_level_note(context, peer, envelope);
    }
    return peer_level_refusal(context, envelope);
}

const char *transport_refusal(struct transport *transport, const struct wire_envelope *envelope)
{
    return refusal(transport, envelope, false);
}

const char *transport_leader_refusal(struct transport *transport,
                                     const struct wire_envelope *envelope, raft_term term)
{
    return refusal(transport, envelope, peer_trust_may_lead(transport->context, envelope, term));
}

/* Requests go to the member's address, so a copy can gain a part only by campaigning, and is never the target of a
 * transfer. One that was elected while the member was down steps aside by itself. Its appends are not refused here, because
 * a leader that has moved looks the same to a follower whose log still has the old address. */
static const char *candidate_refusal(struct transport *transport,
                                     const struct wire_message *decoded)
{
    const struct node_context *context = transport->context;
    const struct raft_vote_request *request = &decoded->message.vote_request;
    struct peer *peer = peers_find(transport->peers, decoded->envelope.from);
    const char *reason =
        refusal(transport, &decoded->envelope, peer_trust_may_campaign(context, &decoded->message));

    if (reason != NULL) {
        return reason;
    }
    if (context->knows_cluster && request->last.index == 0) {
        return "the cluster already exists, so a node without its log cannot lead";
    }
    if (context->standing != STANDING_MEMBER || peer == NULL || peer->incarnation == 0 ||
        request->transfer) {
        return NULL;
    }
    return occupant_vote_refusal(&peer->occupant, context, decoded->envelope.process);
}

const char *transport_message_refusal(struct transport *transport,
                                      const struct wire_message *decoded)
{
    const struct raft_message *message = &decoded->message;

    /* Further elections would take such a term beyond what the wire format can hold. */
    if (message->term > NODE_TERM_MAX) {
        return "the term is too large";
    }
    if (transport->check->differs > 0 &&
        (message->type == RAFT_VOTE_REQUEST || message->type == RAFT_TIMEOUT_NOW)) {
        return "this node's state has diverged, so it neither votes nor leads";
    }
    if (message->type == RAFT_APPEND_REQUEST || message->type == RAFT_HEARTBEAT_REQUEST) {
        return transport_leader_refusal(transport, &decoded->envelope, message->term);
    }
    return message->type == RAFT_VOTE_REQUEST ? candidate_refusal(transport, decoded)
                                              : transport_refusal(transport, &decoded->envelope);
}

void transport_note_sender(struct transport *transport, const struct wire_envelope *envelope)
{
    struct peer *peer = peers_find(transport->peers, envelope->from);

    if (transport->context->standing == STANDING_FORMING && peer != NULL) {
        peer->reported_incarnation = envelope->from_incarnation;
    }
}
