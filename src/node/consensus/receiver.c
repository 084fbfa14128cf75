#include "node/consensus/receiver.h"

#include "base/clock.h"
#include "base/frame.h"
#include "base/heap.h"
#include "base/min.h"
#include "node/common/context.h"
#include "node/log/block.h"
#include "node/peer/appends.h"
#include "node/peer/messages.h"
#include "node/peer/peer_reports.h"
#include "node/peer/peers.h"
#include "node/peer/replica_check.h"
#include "node/peer/standby.h"

void receiver_open(struct receiver *receiver, struct consensus *consensus)
{
    receiver->consensus = consensus;
    receiver->decoded = rk_heap_zalloc(1, sizeof(*receiver->decoded));
}

void receiver_close(struct receiver *receiver)
{
    rk_heap_free(receiver->decoded);
}

/* -- requests -- */

/* The core does not read payloads, so configuration entries are decoded for it. The caller frees
 * *ret, which is NULL if there are none. */
static enum rk_status decode_configs(struct wire_message *decoded, struct raft_config **ret)
{
    const uint32_t entries_count = decoded->message.append_request.entries_count;
    uint32_t count = 0;

    for (uint32_t i = 0; i < entries_count; i++) {
        count += decoded->entries[i].type == RAFT_ENTRY_CONFIG;
    }
    *ret = count > 0 ? rk_heap_zalloc(count, sizeof(**ret)) : NULL;
    for (uint32_t i = 0, done = 0; done < count; i++) {
        struct raft_entry *entry = &decoded->entries[i];
        struct membership membership;
        if (entry->type != RAFT_ENTRY_CONFIG) {
            continue;
        }
        if (membership_decode(rk_frame_body(entry->frame), &membership) != RK_OK) {
            return RK_CORRUPT;
        }
        membership_to_raft(&membership, &(*ret)[done]);
        entry->config = &(*ret)[done++];
    }
    return RK_OK;
}

/* A follower remembers the smallest max-state-size, so that the limit still holds if this node is
 * elected while that member is down. What it knew of other members may be out of date. */
static void learn_quota(struct node_peers *peers, const struct wire_quota *smallest)
{
    for (uint32_t i = 0; smallest->limit > 0 && i < peers->count; i++) {
        struct peer *peer = &peers->items[i];
        peer->max_state_size = peer->id == smallest->member ? smallest->limit : 0;
    }
}

static bool contradicts_commit(const struct node_context *context, struct raft_entry_id id)
{
    raft_term term = 0;

    return id.index <= context->view.commit_index &&
           raft_term_at(context->raft, id.index, &term) == RK_OK && term != id.term;
}

/* The core refuses such an append for ever. Only a member that has lost durable writes can cause it. */
static void note_dispute(struct node_context *context, const struct raft_append_request *request)
{
    bool is_disputed = contradicts_commit(context, request->previous);

    for (uint32_t i = 0;
         i < request->entries_count && request->entries[i].id.index <= context->view.commit_index;
         i++) {
        is_disputed |= contradicts_commit(context, request->entries[i].id);
    }
    if (is_disputed) {
        context->disputed_commit = context->view.commit_index;
    }
}

static void step_request(struct receiver *receiver, struct http_exchange *exchange,
                         struct block *block)
{
    struct transport *transport = receiver->consensus->transport;
    struct node_context *context = transport->context;
    const struct wire_envelope *envelope = &receiver->decoded->envelope;
    struct raft_message *message = &receiver->decoded->message;

    /* Refreshed because the lease is safe only if this follower's election timeout starts no earlier than
     * the arrival of the message. */
    context->now_ms = rk_monotonic_ms();
    message->request = (uint64_t)(uintptr_t)exchange;
    if (message->type == RAFT_HEARTBEAT_REQUEST) {
        transport->check->requested = envelope->check.index;
    }
    consensus_receive(receiver->consensus, receiver->decoded, block);

    if (message->type == RAFT_APPEND_REQUEST && message->term == context->view.hard_state.term) {
        note_dispute(context, &message->append_request);
        if (message->append_request.previous.index <= context->view.last.index) {
            receiver->matched_term = message->term;
        }
    } else if (message->type == RAFT_HEARTBEAT_REQUEST) {
        learn_quota(transport->peers, &envelope->quota);
        replica_check_on_request(transport->check, context, envelope);
    } else if (message->type == RAFT_TIMEOUT_NOW) { /* the core makes no response to this */
        struct rk_buf empty;
        rk_buf_init(&empty, 0);
        transport_respond(transport, exchange, &empty);
    }
}

/* Appends travel on several connections, so one can overtake its predecessor. A new leader, however,
 * only guesses where this log ends. Until one of its appends has matched, it sends one at a time and waits
 * for the rejection. */
static bool hold_if_early(struct receiver *receiver, struct http_exchange *exchange)
{
    const struct node_context *context = receiver->consensus->context;
    const struct raft_message *message = &receiver->decoded->message;

    return message->type == RAFT_APPEND_REQUEST && message->from == context->view.leader &&
           message->term == context->view.hard_state.term &&
           message->term == receiver->matched_term && message->append_request.entries_count > 0 &&
           message->append_request.previous.index > context->view.last.index &&
           reorder_buffer_hold(&receiver->early, exchange, message->append_request.previous.index,
                               context->now_ms);
}

/* The entries outlive the exchange: the tail and the disk job refer to them. */
static struct block *copy_body(struct rk_bytes body)
{
    struct rk_buf copy;

    rk_buf_init(&copy, RK_PEER_BODY_SIZE_MAX);
    rk_buf_append(&copy, body.data, body.size);
    RK_ASSERT(!copy.overflowed);
    return block_take(&copy);
}

static void handle_request(struct receiver *receiver, struct http_exchange *exchange, bool may_hold)
{
    struct transport *transport = receiver->consensus->transport;
    struct wire_message *decoded = receiver->decoded;
    const struct http_request *request = http_exchange_request(exchange);
    struct block *block = copy_body(request->body);
    const struct rk_bytes body = {.data = block->data, .size = (uint32_t)block->size};
    struct raft_config *configs = NULL;
    const char *reason = NULL;

    const bool is_valid =
        wire_decode_message(body, request->target, true, decoded, &reason) == RK_OK;
    if (is_valid) {
        reason = transport_message_refusal(transport, decoded);
    }
    if (!is_valid || reason != NULL) {
        transport_refuse(transport, exchange, is_valid ? 403 : 400, reason);
    } else if (!may_hold || !hold_if_early(receiver, exchange)) {
        transport_note_sender(transport, &decoded->envelope);
        if (decoded->message.type == RAFT_APPEND_REQUEST &&
            decode_configs(decoded, &configs) != RK_OK) {
            transport_refuse(transport, exchange, 400, "a configuration entry cannot be read");
        } else {
            step_request(receiver, exchange, block);
        }
    }
    rk_heap_free(configs);
    block_unref(block);
}

void receiver_request(struct receiver *receiver, struct http_exchange *exchange)
{
    handle_request(receiver, exchange, true);
}

/* A predecessor may be large and still in transit; if it was lost, the leader resends it. */
uint64_t receiver_deadline_ms(const struct receiver *receiver)
{
    const struct node_context *context = receiver->consensus->context;

    if (receiver->early.count == 0) {
        return UINT64_MAX;
    }
    if (receiver->matched_term != context->view.hard_state.term) {
        return context->now_ms; /* release a former leader's appends at once */
    }
    return receiver->early.since_ms + transport_body_timeout_ms(context);
}

void receiver_turn(struct receiver *receiver)
{
    const struct node_context *context = receiver->consensus->context;
    const bool is_overdue = context->now_ms >= receiver_deadline_ms(receiver);
    struct http_exchange *released[REORDER_BUFFER_MAX];
    uint32_t count = 0;

    do { /* each append may be the predecessor of another */
        count = reorder_buffer_take(&receiver->early,
                                    is_overdue ? UINT64_MAX : context->view.last.index, released);
        for (uint32_t i = 0; i < count; i++) {
            handle_request(receiver, released[i], false);
        }
    } while (count > 0);
}

/* -- responses -- */

/* Returns false if the response is invalid or its sender is not accepted. */
static bool step_response(struct receiver *receiver, struct peer *peer,
                          const struct outgoing *outgoing, struct rk_bytes body)
{
    struct transport *transport = receiver->consensus->transport;
    struct node_context *context = transport->context;
    struct wire_message *decoded = receiver->decoded;
    const char *reason = NULL;

    if (wire_decode_message(body, wire_path(outgoing->message_type), false, decoded, &reason) !=
        RK_OK) {
        peer_failed(peer, context->now_ms, receiver->consensus->prng, reason);
        return false;
    }
    if (decoded->message.from != peer->id) {
        return false;
    }
    peer_note_encryption(peer, &decoded->envelope); /* also of a member that is not recorded yet */
    if (transport_message_refusal(transport, decoded) != NULL) {
        return false;
    }
    peer_answered(peer, context->now_ms);
    transport_note_sender(transport, &decoded->envelope);
    if (decoded->message.type == RAFT_HEARTBEAT_RESPONSE) {
        replica_check_on_response(peer, &decoded->envelope.check, context);
        peer->service.stall = decoded->envelope.stall;
        peer->max_state_size = decoded->envelope.quota.limit;
        member_clocks_on_response(transport->peers, context, peer, outgoing->posted_ms,
                                  decoded->envelope.wall_ms);
        peer->disk = decoded->envelope.disk;
        peer->disk_reported_ms = context->now_ms;
        peer->findings = decoded->envelope.findings;
        peer->delay_faded_at_ms =
            context->now_ms + rk_min_u64(decoded->envelope.delay_ms, NODE_DELAY_MS_MAX);
    } else if (decoded->envelope.disk != WIRE_DISK_UNKNOWN) {
        peer->disk = decoded->envelope.disk; /* the reserve may not last until the next heartbeat */
    }
    standby_on_response(&peer->standby, &decoded->message);
    standby_choose(transport->peers, context);
    decoded->message.request = 0;
    consensus_receive(receiver->consensus, decoded, NULL);
    return true;
}

/* Returns false if the request failed. */
static bool handle_response(struct receiver *receiver, struct peer *peer,
                            const struct outgoing *outgoing, const struct link_result *result)
{
    const struct node_context *context = receiver->consensus->context;

    if (result->status != RK_OK) {
        peer_failed(peer, context->now_ms, receiver->consensus->prng, peer_failure(result));
        return false;
    }
    if (result->http_status != 200) {
        peer_refused(peer, result->body);
        return false;
    }
    if (outgoing->sent_us != 0) {
        rk_meter_since(context->meter, RK_MEASURE_APPEND, outgoing->sent_us, rk_monotonic_us(), 1);
    }
    if (outgoing->message_type == RAFT_TIMEOUT_NOW) { /* its response is empty */
        peer_answered(peer, context->now_ms);
        return true;
    }
    return step_response(receiver, peer, outgoing, result->body);
}

void receiver_response(struct receiver *receiver, const struct outgoing *outgoing,
                       const struct link_result *result)
{
    struct transport *transport = receiver->consensus->transport;
    const bool is_append = outgoing->message_type == RAFT_APPEND_REQUEST;
    struct peer *peer = peers_find(transport->peers, outgoing->peer);

    if (peer == NULL) {
        return;
    }
    if (outgoing->message_type == RAFT_HEARTBEAT_REQUEST) {
        heartbeats_ended(&peer->heartbeats, outgoing);
    }
    if (is_append) {
        appends_returned(&peer->appends, outgoing->bytes);
    }
    /* Report the failure now, or the core would wait for the full timeout of a large append. */
    if (!handle_response(receiver, peer, outgoing, result) && is_append) {
        peer->appends.is_unreachable_due = true;
    }
    messages_resume(transport, peer);
}
