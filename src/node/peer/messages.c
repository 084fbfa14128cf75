#include "node/peer/messages.h"

#include "base/clock.h"
#include "base/min.h"
#include "encryption/keyring.h"
#include "node/common/context.h"
#include "node/common/fatal.h"
#include "node/log/log.h"
#include "node/peer/appends.h"
#include "node/peer/replica_check.h"
#include "node/peer/standby.h"

enum {
    CONTROL_BODY_SIZE_MAX = 4096,
    HEARTBEATS_IN_FLIGHT_MAX = 2, /* a slow peer gets only the newest heartbeat once it responds */
    /* Under load, appends carry a new commit index more often than this, so no notice is sent. */
    NOTICE_PAUSE_MS = 10,
};

static struct rk_buf encode_control(const struct wire_envelope *envelope,
                                    const struct raft_message *message)
{
    struct rk_buf body;

    rk_buf_init(&body, CONTROL_BODY_SIZE_MAX);
    wire_encode_message(envelope, message, NULL, (struct rk_bytes){0}, &body);
    RK_ASSERT(!body.overflowed);
    return body;
}

/* The core copies `request`, which holds the exchange, from a request into its response. */
static void send_response(struct transport *transport, const struct raft_message *message)
{
    const struct node_context *context = transport->context;
    struct wire_envelope envelope = transport_envelope(transport, message->to);

    envelope.disk = (uint8_t)node_log_disk(transport->log);
    if (message->type == RAFT_HEARTBEAT_RESPONSE) {
        replica_check_answer(transport->check, transport->check->requested, &envelope.check);
        envelope.quota =
            (struct wire_quota){.limit = context->options->max_state_size, .member = context->id};
        envelope.wall_ms = rk_wall_ms();
        envelope.stall = transport->peers->own_stall;
        envelope.delay_ms = context->delay_ms;
        envelope.encryption = (uint8_t)keyring_state();
        envelope.findings = transport->peers->own_findings;
    }
    struct rk_buf body = encode_control(&envelope, message);
    transport_respond(transport, (struct http_exchange *)(uintptr_t)message->request, &body);
}

static bool post_heartbeat(struct transport *transport, struct peer *peer, bool is_notice)
{
    const struct node_context *context = transport->context;
    const struct raft_message *message = &peer->heartbeats.newest;
    struct wire_envelope envelope = transport_envelope(transport, peer->id);
    struct outgoing request = {.peer = peer->id, .is_notice = is_notice};

    replica_check_request(transport->check, peer, &envelope.check);
    envelope.quota =
        (struct wire_quota){.limit = context->state_limit, .member = context->state_limit_member};
    struct rk_buf body = encode_control(&envelope, message);
    peer_note_commit_sent(peer, message->heartbeat_request.commit, context->now_ms);
    return transport_post_message(transport, request, message, &body) == RK_OK;
}

static void send_heartbeat(struct transport *transport, struct peer *peer)
{
    struct heartbeats *heartbeats = &peer->heartbeats;

    heartbeats->is_waiting =
        !standby_may_send(&peer->standby, STANDBY_HEARTBEATS, transport->context->now_ms) ||
        heartbeats->in_flight >= HEARTBEATS_IN_FLIGHT_MAX;
    if (!heartbeats->is_waiting && post_heartbeat(transport, peer, false)) {
        heartbeats->in_flight++;
    }
}

/* The count restarts at zero when a peer is removed and added again. */
void heartbeats_ended(struct heartbeats *heartbeats, const struct outgoing *sent)
{
    if (sent->is_notice) {
        heartbeats->is_notice_in_flight = false;
    } else {
        heartbeats->in_flight -= heartbeats->in_flight > 0;
    }
}

/* Returns the commit index that the peer should be notified of, or 0. As in every heartbeat, it covers
 * only entries that the peer has acknowledged in this term. */
static raft_index notice_index(const struct node_context *context, const struct peer *peer)
{
    struct raft_peer_view progress;

    if (peer->commit_sent >= context->view.commit_index || peer->heartbeats.is_notice_in_flight ||
        !context_leads_in(context, peer->heartbeats.newest.term) || context_is_excluded(context) ||
        raft_peer_view(context->raft, peer->id, &progress) != RK_OK) {
        return 0;
    }
    const raft_index index = rk_min_u64(progress.match_index, context->view.commit_index);
    return index > peer->commit_sent ? index : 0;
}

static uint64_t notice_due_ms(const struct node_context *context, const struct peer *peer)
{
    return notice_index(context, peer) != 0 ? peer->commit_sent_ms + NOTICE_PAUSE_MS : UINT64_MAX;
}

/* Repeating a round is safe: it confirms only the reads, and the lease, from when it was first sent. */
static void send_notice(struct transport *transport, struct peer *peer)
{
    peer->heartbeats.newest.heartbeat_request.commit = notice_index(transport->context, peer);
    peer->heartbeats.is_notice_in_flight = post_heartbeat(transport, peer, true);
}

static void send_request(struct transport *transport, struct peer *peer,
                         const struct raft_message *message)
{
    if (message->type == RAFT_APPEND_REQUEST) {
        appends_add(&peer->appends, message);
        appends_pump(transport, peer);
    } else if (message->type == RAFT_HEARTBEAT_REQUEST) {
        peer->heartbeats.newest = *message;
        send_heartbeat(transport, peer);
    } else {
        const struct wire_envelope envelope = transport_envelope(transport, peer->id);
        struct rk_buf body = encode_control(&envelope, message);
        const enum rk_status status =
            transport_post_message(transport, (struct outgoing){.peer = peer->id}, message, &body);
        RK_MAYBE(status != RK_OK); /* the core retries */
    }
}

/* A diverged node must not be elected, and a removed one or a copy must not disturb the cluster. */
static bool is_suppressed(const struct transport *transport, const struct raft_message *message)
{
    const bool may_campaign =
        transport->check->differs == 0 && context_may_campaign(transport->context);

    return (message->type == RAFT_VOTE_REQUEST && !may_campaign) ||
           context_is_excluded(transport->context);
}

void messages_send(struct transport *transport, const struct raft_message *message)
{
    RK_ASSERT(message->type != RAFT_SNAPSHOT_REQUEST && message->type != RAFT_SNAPSHOT_RESPONSE);
    if (message->request != 0) {
        send_response(transport, message);
        return;
    }
    struct peer *peer = peers_find(transport->peers, message->to); /* it may have been removed */
    if (peer != NULL && !is_suppressed(transport, message)) {
        send_request(transport, peer, message);
    }
}

static void send_waiting_heartbeat(struct transport *transport, struct peer *peer)
{
    struct heartbeats *heartbeats = &peer->heartbeats;

    if (heartbeats->is_waiting && context_leads_in(transport->context, heartbeats->newest.term)) {
        send_heartbeat(transport, peer);
    } else {
        heartbeats->is_waiting = false;
    }
}

void messages_resume(struct transport *transport, struct peer *peer)
{
    send_waiting_heartbeat(transport, peer);
    appends_pump(transport, peer);
}

void messages_entries_read(struct transport *transport, const struct disk_job *job)
{
    struct peer *peer = peers_find(transport->peers, job->cookie);

    if (job->status != RK_OK && job->status != RK_COMPACTED) {
        node_fatal(transport->context, job->status, "log_read_failed", job->first);
    }
    if (peer != NULL) {
        appends_read(transport, peer, job);
        appends_pump(transport, peer);
    }
}

void messages_turn(struct transport *transport)
{
    const uint64_t now_ms = transport->context->now_ms;

    appends_turn(transport);
    for (uint32_t i = 0; i < transport->peers->count; i++) {
        struct peer *peer = &transport->peers->items[i];
        if (standby_release(&peer->standby, STANDBY_APPENDS, now_ms)) {
            appends_pump(transport, peer);
        }
        if (standby_release(&peer->standby, STANDBY_HEARTBEATS, now_ms)) {
            send_waiting_heartbeat(transport, peer);
        }
        if (now_ms >= notice_due_ms(transport->context, peer)) {
            send_notice(transport, peer);
        }
    }
}

uint64_t messages_deadline_ms(const struct transport *transport)
{
    const struct node_peers *peers = transport->peers;
    uint64_t deadline_ms = rk_min_u64(appends_deadline_ms(peers), standby_deadline_ms(peers));

    for (uint32_t i = 0; i < peers->count; i++) {
        deadline_ms = rk_min_u64(deadline_ms, notice_due_ms(transport->context, &peers->items[i]));
    }
    return deadline_ms;
}
