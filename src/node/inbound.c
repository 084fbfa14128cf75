/* inbound.c -- the peer listener: who may speak, what was said, and the answer, perhaps later.
 *
 * A request to the core carries its exchange as `request`; the core copies it into the one response
 * it makes. Appends that overtook the one before them (several connections carry them) are held
 * for a moment; nothing depends on that but speed. */
#include <string.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/frame.h"
#include "base/heap.h"
#include "base/log.h"
#include "node/internal.h"
#include "node/peer/peer_trust.h"
#include "node/request/forwarded.h"

/* What a completion of the peer server carries. */
struct peer_answer {
    uint32_t http_status;
    struct rk_buf body;
};

static void respond(struct http_exchange *exchange, uint32_t http_status, struct rk_buf *body)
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

static void answer(struct node *node, struct http_exchange *exchange, uint32_t http_status,
                   struct rk_buf *body)
{
    if (exchange == node->inbound.in_hand) {
        node->inbound.in_hand = NULL;
        respond(exchange, http_status, body);
        return;
    }
    struct peer_answer *made = rk_heap_alloc(sizeof(*made));
    *made = (struct peer_answer){.http_status = http_status, .body = *body};
    rk_buf_init(body, body->size_max);
    node->sockets.has_answered = true;
    http_server_complete(node->sockets.server, exchange, made);
}

void node_refuse(struct node *node, struct http_exchange *exchange, uint32_t http_status,
                 const char *reason)
{
    struct rk_buf body;

    rk_log(RK_LOG_DEBUG, "peer", "refused", RK_TEXT("reason", reason), RK_END);
    rk_buf_init(&body, 4096);
    rk_buf_append_text(&body, reason);
    answer(node, exchange, http_status, &body);
}

void node_answer_buf(struct node *node, struct http_exchange *exchange, struct rk_buf *body)
{
    answer(node, exchange, 200, body);
}

void node_peer_complete(void *context, struct http_exchange *exchange, void *completion)
{
    struct peer_answer *made = completion;

    (void)context;
    respond(exchange, made->http_status, &made->body);
    rk_heap_free(made);
}

void node_peer_end(void *context, struct http_exchange *exchange)
{
    (void)context;
    (void)exchange; /* nothing hangs on it */
}

/* The core's answer to a request, on the exchange the request came by. */
void node_answer(struct node *node, const struct raft_message *message)
{
    struct http_exchange *exchange = (struct http_exchange *)(uintptr_t)message->request;
    struct wire_envelope envelope = node_envelope(node, message->to);
    struct rk_buf body;

    if (message->type == RAFT_HEARTBEAT_RESPONSE) {
        replica_check_answer(&node->check, node->core.decoded->envelope.check.index,
                             &envelope.check);
        envelope.quota = (struct wire_quota){.limit = node->context.options->max_state_size,
                                             .member = node->context.id};
    }
    rk_buf_init(&body, 4096);
    wire_encode_message(&envelope, message, NULL, (struct rk_bytes){0}, &body);
    RK_ASSERT(!body.overflowed);
    node_answer_buf(node, exchange, &body);
}

static const char *refusal(struct node *node, const struct wire_envelope *envelope,
                           bool may_be_unwritten)
{
    const struct peer *peer = node_peer(node, envelope->from);
    const struct peer_trust sender = {
        .is_known = peer != NULL,
        .incarnation = peer != NULL ? peer->incarnation : 0,
        .heard_incarnation = peer != NULL ? peer->heard_incarnation : 0,
        .expected = node_identity_cluster(node),
    };
    const char *reason = peer_trust_refusal(&node->context, &sender, envelope, may_be_unwritten);

    if (reason == NULL) {
        node_feature_heard(node, envelope);
    }
    return reason;
}

const char *node_envelope_refusal(struct node *node, const struct wire_envelope *envelope)
{
    return refusal(node, envelope, false);
}

const char *node_leader_refusal(struct node *node, const struct wire_envelope *envelope,
                                raft_term term)
{
    return refusal(node, envelope, peer_trust_may_lead(&node->context, envelope, term));
}

/* -- messages for the core -- */

/* The core never looks into payloads: configurations are decoded for it. Returns NULL and the
 * count 0 when there are none; the caller frees. */
static enum rk_status decode_configs(struct wire_message *decoded, struct raft_config **ret)
{
    uint32_t count = 0;

    *ret = NULL;
    for (uint32_t i = 0; i < decoded->message.append_request.entries_count; i++) {
        count += decoded->entries[i].type == RAFT_ENTRY_CONFIG;
    }
    if (count == 0) {
        return RK_OK;
    }
    struct raft_config *configs = rk_heap_zalloc(count, sizeof(*configs));
    count = 0;
    for (uint32_t i = 0; i < decoded->message.append_request.entries_count; i++) {
        struct rk_frame frame;
        struct membership membership;
        uint32_t size = 0;
        if (decoded->entries[i].type != RAFT_ENTRY_CONFIG) {
            continue;
        }
        if (rk_frame_read(decoded->entries[i].frame, &frame, &size) != RK_OK ||
            membership_decode(frame.body, &membership) != RK_OK) {
            rk_heap_free(configs);
            return RK_CORRUPT;
        }
        membership_to_raft(&membership, &configs[count]);
        decoded->entries[i].config = &configs[count];
        count++;
    }
    *ret = configs;
    return RK_OK;
}

/* The body of an append with entries outlives its exchange: the tail and the disk hold it. */
static struct block *keep_body(struct rk_bytes body)
{
    struct rk_buf copy;

    rk_buf_init(&copy, RK_PEER_BODY_SIZE_MAX);
    rk_buf_append(&copy, body.data, body.size);
    RK_ASSERT(!copy.overflowed);
    return block_take(&copy);
}

/* The time is read again, since what the core counts a promise to the leader from may not be before
 * the message came; a lease relies on that. */
static void step_received(struct node *node, struct http_exchange *exchange)
{
    struct raft_message *message = &node->core.decoded->message;
    struct raft_config *configs = NULL;

    if (message->type == RAFT_APPEND_REQUEST &&
        decode_configs(node->core.decoded, &configs) != RK_OK) {
        node_refuse(node, exchange, 400, "a configuration entry cannot be read");
        return;
    }
    node->context.now_ms = rk_monotonic_ms();
    const struct raft_event event = {
        .type = RAFT_EVENT_RECEIVED,
        .now_ms = node->context.now_ms,
        .message = message,
    };
    message->request = (uint64_t)(uintptr_t)exchange;
    const enum rk_status status = node_step(node, &event);
    RK_ASSERT(status == RK_OK);
    rk_heap_free(configs);
    if (message->type == RAFT_APPEND_REQUEST &&
        message->term == node->context.view.hard_state.term) {
        if (message->append_request.previous.index <= node->context.view.last.index) {
            node->inbound.reached_term = message->term;
        }
        node_lag_heard(node, message->append_request.leader_commit);
    }
    if (message->type == RAFT_HEARTBEAT_REQUEST) {
        node_quota_learn(node, &node->core.decoded->envelope.quota);
        replica_check_question(&node->check, &node->context, &node->core.decoded->envelope, node);
    }
    if (message->type ==
        RAFT_TIMEOUT_NOW) { /* the core has nothing to say, the exchange must end */
        struct rk_buf nothing;
        rk_buf_init(&nothing, 0);
        node_answer_buf(node, exchange, &nothing);
    }
}

static bool may_be_unwritten(const struct node *node, const struct wire_message *decoded)
{
    const struct raft_message *message = &decoded->message;

    if (message->type == RAFT_APPEND_REQUEST || message->type == RAFT_HEARTBEAT_REQUEST) {
        return peer_trust_may_lead(&node->context, &decoded->envelope, message->term);
    }
    return message->type == RAFT_VOTE_REQUEST && peer_trust_may_stand(&node->context, message);
}

const char *node_message_refusal(struct node *node, const struct wire_message *decoded)
{
    if (decoded->message.term > NODE_TERM_MAX) {
        return "the term is beyond any that elections come to";
    }
    if (node_differs(node) > 0 &&
        (decoded->message.type == RAFT_VOTE_REQUEST || decoded->message.type == RAFT_TIMEOUT_NOW)) {
        return "this node's state differs from the others': it neither votes nor leads";
    }
    return refusal(node, &decoded->envelope, may_be_unwritten(node, decoded));
}

void node_note_heard(struct node *node, const struct wire_envelope *envelope)
{
    struct peer *peer = node_peer(node, envelope->from);

    if (node->context.standing == STANDING_FORMING && peer != NULL) {
        peer->heard_incarnation = envelope->from_incarnation;
    }
}

/* Has the append overtaken the one before it? */
static bool is_early(const struct node *node, const struct raft_message *message)
{
    return message->type == RAFT_APPEND_REQUEST && message->from == node->context.view.leader &&
           message->term == node->context.view.hard_state.term &&
           message->append_request.entries_count > 0 &&
           message->append_request.previous.index > node->context.view.last.index;
}

/* Decodes and steps one request, or holds it as early. `may_hold` false: the core says what is
 * missing. */
static void take_message(struct node *node, struct http_exchange *exchange, bool may_hold)
{
    const struct http_request *request = http_exchange_request(exchange);
    struct block *block = keep_body(request->body);
    const struct rk_bytes body = {.data = block->data, .size = (uint32_t)block->size};
    const char *reason = NULL;

    if (wire_decode_message(body, request->target, true, node->core.decoded, &reason) != RK_OK) {
        node_refuse(node, exchange, 400, reason);
    } else if ((reason = node_message_refusal(node, node->core.decoded)) != NULL) {
        node_refuse(node, exchange, 403, reason);
    } else if (!may_hold || !is_early(node, &node->core.decoded->message) ||
               !early_hold(&node->inbound.early, exchange,
                           node->core.decoded->message.append_request.previous.index,
                           node->context.now_ms)) {
        node_note_heard(node, &node->core.decoded->envelope);
        node->core.received = block;
        step_received(node, exchange);
        node->core.received = NULL;
    }
    block_unref(block);
}

/* The one before it may be large and still on its way; if it was lost, the leader knows, and sends again
 * what it held. But a new leader only supposes what this log has: until it has sent something that follows
 * an entry of this log, most likely nothing is on its way before, and it waits to hear where the logs meet. */
uint64_t node_early_due_ms(const struct node *node)
{
    const bool is_supposed = node->inbound.reached_term != node->context.view.hard_state.term;

    return node->inbound.early.since_ms +
           (is_supposed ? node->context.options->heartbeat_interval_ms
                        : node_append_timeout_ms(node, RK_APPEND_BYTES_TARGET));
}

void node_release_early(struct node *node, bool is_due)
{
    struct early_appends *early = &node->inbound.early;
    struct http_exchange *taken[EARLY_MAX];
    uint32_t count = 0;

    do { /* each may bring the entry that the next one follows */
        count = early_take(early, is_due ? UINT64_MAX : node->context.view.last.index, taken);
        for (uint32_t i = 0; i < count; i++) {
            take_message(node, taken[i], false);
        }
    } while (count > 0);
}

void node_inbound_turn(struct node *node)
{
    if (node->inbound.early.count > 0) {
        node_release_early(node, node->context.now_ms >= node_early_due_ms(node));
    }
}

uint64_t node_inbound_deadline_ms(const struct node *node)
{
    return node->inbound.early.count > 0 ? node_early_due_ms(node) : UINT64_MAX;
}

/* A request that the server still takes in while it is being closed. */
static void respond_over(struct http_exchange *exchange)
{
    struct http_response response;

    http_response_init(&response, 4096);
    http_response_text(&response, 503, "this node is stopping");
    http_exchange_respond(exchange, &response);
}

static void dispatch(struct node *node, struct http_exchange *exchange,
                     const struct http_request *request)
{
    const char *path = request->target;

    if (request->method != HTTP_POST) {
        node_refuse(node, exchange, 405, "only POST is spoken here");
    } else if (http_request_is_from_browser(request)) {
        node_refuse(node, exchange, 403, "the peer port does not accept requests from browsers");
    } else if (strcmp(path, "/raft/vote") == 0 || strcmp(path, "/raft/append") == 0 ||
               strcmp(path, "/raft/timeout-now") == 0) {
        take_message(node, exchange, true);
    } else if (strcmp(path, "/raft/read-index") == 0) {
        reads_received(&node->reads, exchange, node);
    } else if (strcmp(path, "/raft/forward") == 0) {
        forwarded_received(&node->writes.large, &node->context, exchange, node);
    } else if (strcmp(path, "/raft/snapshot") == 0) {
        receiving_asked(&node->snaps.receiving, &node->context, exchange, node);
    } else if (strcmp(path, "/raft/admin") == 0) {
        members_received(&node->members, &node->context, exchange, node);
    } else if (strcmp(path, "/raft/identity") == 0) {
        node_identity_received(node, exchange, request->body);
    } else {
        node_refuse(node, exchange, 404, "no such peer endpoint");
    }
}

/* What can be answered at once (a heartbeat, a refusal) is: to suspend a request and take it up again
 * is three times the work. */
void node_peer_request(void *context, struct http_exchange *exchange,
                       const struct http_request *request)
{
    struct node *node = context;

    if (node->inbound.is_over) {
        respond_over(exchange);
        return;
    }
    node->is_turn_due = true;
    node->inbound.in_hand = exchange;
    dispatch(node, exchange, request);
    if (node->inbound.in_hand != NULL) {
        node->inbound.in_hand = NULL;
        http_exchange_hold(exchange);
    }
}
