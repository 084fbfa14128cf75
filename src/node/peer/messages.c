/* messages.c -- see messages.h. */
#include "node/peer/messages.h"

#include "base/assert.h"
#include "base/clock.h"
#include "node/internal.h"

enum {
    APPEND_TIMEOUTS = 4, /* election timeouts until an append counts as lost, and more for */
    APPEND_RATE = 1024,  /* its size: bytes that even a slow line takes in a millisecond */
};

struct wire_envelope node_envelope(const struct node *node, raft_node_id to)
{
    const struct cluster_id cluster = node_identity_cluster(node);

    return (struct wire_envelope){
        .cluster_high = cluster.high,
        .cluster_low = cluster.low,
        .from = node->context.id,
        .to = to,
        .from_incarnation = node->context.incarnation,
        .feature_level = node->context.options->feature_level_max,
        .protocol = RK_PROTOCOL_VERSION,
        .election_timeout_ms = node->context.options->election_timeout_ms,
    };
}

uint32_t node_append_timeout_ms(const struct node *node, uint64_t bytes)
{
    return APPEND_TIMEOUTS * node->context.options->election_timeout_ms +
           (uint32_t)(bytes / APPEND_RATE);
}

enum rk_status node_post_message(struct node *node, const struct peer *peer,
                                 const struct raft_message *message, struct rk_buf *body)
{
    const bool is_append = message->type == RAFT_APPEND_REQUEST;
    struct outgoing *outgoing = node_outgoing_new(node, OUTGOING_MESSAGE, peer->id);

    outgoing->message_type = message->type;
    outgoing->term = message->term;
    outgoing->bytes = body->size;
    outgoing->sent_us = is_append ? rk_monotonic_us() : 0;
    const enum rk_status status =
        node_post(node, is_append ? LINK_BULK : LINK_CONTROL, wire_path(message->type), body,
                  is_append ? node_append_timeout_ms(node, outgoing->bytes)
                            : node->context.options->election_timeout_ms,
                  outgoing);
    if (status != RK_OK) {
        node_outgoing_free(node, outgoing);
    }
    return status;
}

/* -- out -- */

static enum rk_status post_control(struct node *node, const struct peer *peer,
                                   const struct wire_envelope *envelope,
                                   const struct raft_message *message)
{
    struct rk_buf body;

    rk_buf_init(&body, 4096);
    wire_encode_message(envelope, message, NULL, (struct rk_bytes){0}, &body);
    return node_post_message(node, peer, message, &body);
}

static void send_heartbeat(struct node *node, struct peer *peer, const struct raft_message *message)
{
    if (!standby_lets_pass(&peer->standby, STANDBY_HEARTBEATS, node->context.now_ms)) {
        heartbeats_keep(&peer->heartbeats, message);
        return;
    }
    struct wire_envelope envelope = node_envelope(node, peer->id);
    replica_check_ask(&node->check, peer, &envelope.check);
    envelope.quota = (struct wire_quota){.limit = node->context.state_limit,
                                         .member = node->context.state_limit_member};
    if (heartbeats_begin(&peer->heartbeats, message) &&
        post_control(node, peer, &envelope, message) != RK_OK) {
        heartbeats_ended(&peer->heartbeats);
    }
}

static void send_append(struct node *node, struct peer *peer, const struct raft_message *message)
{
    appends_add(&peer->appends, message);
    appends_pump(peer, &node->context, &node->tail, node);
}

static void send_to_peer(struct node *node, struct peer *peer, const struct raft_message *message)
{
    if (message->type == RAFT_APPEND_REQUEST) {
        send_append(node, peer, message);
    } else if (message->type == RAFT_HEARTBEAT_REQUEST) {
        send_heartbeat(node, peer, message);
    } else if (message->type == RAFT_SNAPSHOT_REQUEST) {
        node_sending_begin(node, peer, message);
    } else {
        const struct wire_envelope envelope = node_envelope(node, peer->id);
        const enum rk_status status = post_control(node, peer, &envelope, message);
        RK_MAYBE(status != RK_OK); /* the core asks again */
    }
}

/* One whose state differs may lead nobody; the questions of one that was removed are nobody's business any
 * more (pitfall 85). */
static bool is_silent(const struct node *node, const struct raft_message *message)
{
    return (node_differs(node) > 0 && message->type == RAFT_VOTE_REQUEST) ||
           node->context.standing == STANDING_REMOVED;
}

void node_send(struct node *node, const struct raft_message *message)
{
    if (message->type == RAFT_SNAPSHOT_RESPONSE) {
        node_receiving_answer(node, message);
    } else if (message->request != 0) {
        node_answer(node, message);
    } else if (!is_silent(node, message)) {
        struct peer *peer = node_peer(node, message->to);
        if (peer != NULL) { /* else it left the configuration meanwhile */
            send_to_peer(node, peer, message);
        }
    }
}

void node_append_read(struct node *node, struct disk_job *job)
{
    struct peer *peer = node_peer(node, job->cookie);

    if (job->status != RK_OK && job->status != RK_COMPACTED) {
        node_end(node, job->status, "log_read_failed", job->first);
    }
    if (peer != NULL) {
        appends_read(peer, &node->context, node, job);
        appends_pump(peer, &node->context, &node->tail, node);
    }
}

/* Asked of the core outside of any step: a step may not be entered from inside another. */
void node_report_unreachable(struct node *node)
{
    for (uint32_t i = 0; i < node->peers.count; i++) {
        struct peer *peer = &node->peers.items[i];
        if (appends_give_up(&peer->appends)) {
            const struct raft_event event = {
                .type = RAFT_EVENT_UNREACHABLE,
                .now_ms = node->context.now_ms,
                .peer = peer->id,
            };
            const enum rk_status status = node_step(node, &event);
            RK_ASSERT(status == RK_OK);
        }
    }
}

/* -- answers -- */

/* False: it is not counted, and the core has not heard of it. */
static bool step_answer(struct node *node, const struct link_result *result,
                        const struct outgoing *outgoing, struct peer *peer)
{
    struct wire_message *decoded = node->core.decoded;
    const char *reason = NULL;

    if (wire_decode_message(result->body, wire_path(outgoing->message_type), false, decoded,
                            &reason) != RK_OK) {
        node_peer_failed(peer, node->context.now_ms, &node->prng, reason);
        return false;
    }
    if (node_message_refusal(node, decoded) != NULL || decoded->message.from != peer->id) {
        return false; /* of somebody else, or of one who is not written down yet */
    }
    node_peer_answered(peer, node->context.now_ms);
    node_note_heard(node, &decoded->envelope);
    if (decoded->message.type == RAFT_HEARTBEAT_RESPONSE) {
        replica_check_heard(peer, &decoded->envelope.check, node);
        peer->max_state_size = decoded->envelope.quota.limit;
    }
    standby_heard(&peer->standby, &decoded->message);
    standby_choose(&node->peers, &node->context);
    decoded->message.request = 0;
    const struct raft_event event = {
        .type = RAFT_EVENT_RECEIVED,
        .now_ms = node->context.now_ms,
        .message = &decoded->message,
    };
    const enum rk_status status = node_step(node, &event);
    RK_ASSERT(status == RK_OK);
    return true;
}

static void measure_answered(struct node *node, const struct outgoing *outgoing)
{
    if (outgoing->sent_us != 0) {
        rk_meter_since(node->context.meter, RK_MEASURE_APPEND, outgoing->sent_us, rk_monotonic_us(),
                       1);
    }
}

/* False: it says nothing of what was sent. */
static bool take_answer(struct node *node, struct peer *peer, const struct outgoing *outgoing,
                        const struct link_result *result)
{
    if (result->status != RK_OK) {
        node_peer_failed(peer, node->context.now_ms, &node->prng, node_peer_failure(result));
        return false;
    }
    if (result->http_status != 200) {
        node_peer_refused(peer, result->body);
        return false;
    }
    measure_answered(node, outgoing);
    if (outgoing->message_type == RAFT_TIMEOUT_NOW) {
        node_peer_answered(peer, node->context.now_ms); /* it says nothing but that it came */
        return true;
    }
    return step_answer(node, result, outgoing, peer);
}

static void send_waiting_heartbeat(struct node *node, struct peer *peer)
{
    const struct raft_message *waiting = heartbeats_take(&peer->heartbeats);

    if (waiting != NULL && context_leads_in(&node->context, waiting->term)) {
        send_heartbeat(node, peer, waiting);
    }
}

void node_standby_turn(struct node *node)
{
    for (uint32_t i = 0; i < node->peers.count; i++) {
        struct peer *peer = &node->peers.items[i];
        if (standby_release(&peer->standby, STANDBY_APPENDS, node->context.now_ms)) {
            appends_pump(peer, &node->context, &node->tail, node);
        }
        if (standby_release(&peer->standby, STANDBY_HEARTBEATS, node->context.now_ms)) {
            send_waiting_heartbeat(node, peer);
        }
    }
}

void node_peer_serves(struct node *node, raft_node_id id)
{
    struct peer *peer = node_peer(node, id);

    if (peer != NULL) {
        standby_serves(&peer->standby, node->context.now_ms);
    }
}

void node_message_result(struct node *node, const struct outgoing *outgoing,
                         const struct link_result *result)
{
    const bool is_append = outgoing->message_type == RAFT_APPEND_REQUEST;
    struct peer *peer = node_peer(node, outgoing->peer);

    if (peer == NULL) {
        return;
    }
    if (outgoing->message_type == RAFT_HEARTBEAT_REQUEST) {
        heartbeats_ended(&peer->heartbeats);
    }
    if (is_append) {
        appends_returned(&peer->appends, outgoing->bytes);
    }
    /* The core would wait for an answer for as long as a large append may take. */
    if (!take_answer(node, peer, outgoing, result) && is_append) {
        peer->appends.is_unreachable_due = true;
    }
    send_waiting_heartbeat(node, peer);
    appends_pump(peer, &node->context, &node->tail, node);
}
