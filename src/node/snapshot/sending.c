#include "node/snapshot/sending.h"

#include "base/log.h"
#include "base/min.h"
#include "node/snapshot/compaction.h"

enum { REQUEST_SIZE_MAX = SNAP_PIECE_SIZE + WIRE_SNAPSHOT_CONFIG_SIZE_MAX + 8192 };

_Static_assert((int)REQUEST_SIZE_MAX <= (int)RK_PEER_BODY_SIZE_MAX,
               "a chunk fits the receiver's limit");

/* sending_turn() notifies the core. */
static void fail(struct node_sending *sending)
{
    sending->is_active = false;
    sending->is_failed_due = true;
}

/* With a corrupt file or a full disk at the peer, the transfer would otherwise restart at every heartbeat. */
static void back_off(struct peer *peer, uint64_t now_ms)
{
    uint64_t wait_ms = SENDING_REFUSED_MS;

    for (uint32_t i = 0; i < peer->snapshots_refused && wait_ms < SENDING_REFUSED_MAX_MS; i++) {
        wait_ms *= 2;
    }
    peer->snapshots_refused++;
    peer->snapshot_retry_ms = now_ms + rk_min_u64(wait_ms, SENDING_REFUSED_MAX_MS);
}

/* -- requests -- */

static void encode_request(const struct snapshot_env *env, const struct peer *peer,
                           const struct snap_info *info, struct rk_bytes chunk, struct rk_buf *ret)
{
    const struct node_sending *sending = &peer->sending;
    struct rk_buf config;

    rk_buf_init(&config, WIRE_SNAPSHOT_CONFIG_SIZE_MAX);
    membership_encode(&info->membership, &config);
    const struct wire_snapshot request = {
        .envelope = transport_envelope(env->transport, peer->id),
        .term = sending->term,
        .last = sending->ref.id,
        .config_index = info->config_index,
        .sequence = sending->sequence,
        .size = sending->ref.size,
        .digest = sending->ref.digest,
        .offset = sending->offset,
        .config = rk_buf_bytes(&config),
        .piece = chunk,
    };
    rk_buf_init(ret, REQUEST_SIZE_MAX);
    wire_encode_snapshot(&request, ret);
    RK_ASSERT(rk_buf_status(ret) == RK_OK && rk_buf_status(&config) == RK_OK);
    rk_buf_done(&config);
}

static void send_chunk(const struct snapshot_env *env, struct peer *peer, struct rk_bytes chunk)
{
    struct node_sending *sending = &peer->sending;
    const struct snap_info *info = snapshot_list_find(env->list, sending->ref.id);
    struct outgoing request = {.type = OUTGOING_SNAPSHOT,
                               .peer = peer->id,
                               .term = sending->term,
                               .sequence = sending->sequence};
    struct rk_buf body;

    if (info == NULL) {
        fail(sending);
        return;
    }
    encode_request(env, peer, info, chunk, &body);
    /* The rate limit spaces the requests out. Time lost to a slow response is not made up for. */
    sending->due_ms =
        env->context->now_ms + (uint64_t)chunk.size * 1000 / env->context->options->snapshot_rate;
    const uint32_t timeout_ms = transport_timeout_ms(env->context, body.size, SENDING_TIMEOUT_MS);
    sending->is_busy = transport_post(env->transport, &request, LINK_SNAPSHOT, "/raft/snapshot",
                                      &body, timeout_ms) == RK_OK;
    if (!sending->is_busy) {
        fail(sending);
    }
}

/* Continues the transfer if it is due. An empty chunk asks the peer for its progress. */
static void advance(const struct snapshot_env *env, struct peer *peer)
{
    const struct node_context *context = env->context;
    struct node_sending *sending = &peer->sending;

    if (!sending->is_active || sending->is_busy || context->now_ms < sending->due_ms) {
        return;
    }
    if (context->view.role != RAFT_LEADER || context->view.hard_state.term != sending->term) {
        sending->is_active = false;
    } else if (!sending->is_asked || sending->offset >= sending->ref.size) {
        send_chunk(env, peer, (struct rk_bytes){0});
    } else {
        struct snap_job *job = snap_job_new(SNAP_PIECE);
        job->peer = peer->id;
        job->info.ref = sending->ref;
        job->offset = sending->offset;
        sending->is_busy = true;
        snap_submit(env->thread, job);
    }
}

void sending_begin(const struct snapshot_env *env, struct peer *peer,
                   const struct snapshot_offer *offer)
{
    const struct snap_info *info = snapshot_list_find(env->list, offer->id);

    if (info == NULL) { /* it was replaced by a received snapshot that was not installed */
        fail(&peer->sending);
        return;
    }
    const bool is_backing_off = peer->snapshot_retry_ms > env->context->now_ms;
    const bool is_busy = peer->sending.is_busy; /* with a chunk for the previous offer */
    peer->sending = (struct node_sending){
        .is_active = true,
        .term = offer->term,
        .sequence = offer->sequence,
        .ref = info->ref,
        .is_busy = is_busy,
        .due_ms = is_backing_off ? peer->snapshot_retry_ms : env->context->now_ms,
    };
    if (!is_backing_off) {
        rk_log(RK_LOG_INFO, "snapshot", "sending", RK_TEXT("peer", peer->name),
               RK_U64("index", offer->id.index), RK_U64("bytes", info->ref.size), RK_END);
    }
    advance(env, peer);
}

void sending_read(const struct snapshot_env *env, const struct snap_job *job)
{
    struct peer *peer = peers_find(env->transport->peers, job->peer);

    if (peer == NULL) {
        return;
    }
    struct node_sending *sending = &peer->sending;
    sending->is_busy = false;
    if (!sending->is_active || sending->ref.id.index != job->info.ref.id.index ||
        sending->offset != job->offset) {
        advance(env, peer);
    } else if (snapshot_list_find(env->list, sending->ref.id) == NULL) {
        /* A transfer can begin just after a newer snapshot has been chosen to replace this one. */
        fail(sending);
    } else if (job->status != RK_OK || job->bytes.size == 0) {
        rk_log(RK_LOG_ERROR, "snapshot", "unreadable", RK_U64("index", job->info.ref.id.index),
               RK_TEXT("status", rk_status_text(job->status)), RK_END);
        if (job->status == RK_CORRUPT) { /* in a plaintext file, it is the peer that notices */
            back_off(peer, env->context->now_ms);
        }
        fail(sending);
    } else {
        send_chunk(env, peer, rk_buf_bytes(&job->bytes));
    }
}

/* -- responses -- */

static void take_final(const struct snapshot_env *env, struct peer *peer,
                       const struct wire_snapshot_answer *response)
{
    const struct raft_message message = {
        .type = RAFT_SNAPSHOT_RESPONSE,
        .from = peer->id,
        .to = env->context->id,
        .term = response->term,
        .snapshot_response = {.accepted = response->accepted,
                              .match = response->match,
                              .sequence = response->sequence},
    };

    rk_log(RK_LOG_INFO, "snapshot", response->accepted ? "sent" : "not_taken",
           RK_TEXT("peer", peer->name), RK_U64("match", response->match), RK_END);
    peer->sending.is_active = false;
    if (response->accepted) {
        peer->snapshots_refused = 0;
        peer->snapshot_retry_ms = 0;
    } else {
        back_off(peer, env->context->now_ms);
    }
    snapshot_notify(env, (struct raft_event){.type = RAFT_EVENT_RECEIVED, .message = &message});
}

static void take_progress(const struct snapshot_env *env, struct peer *peer, uint64_t offset)
{
    struct node_context *context = env->context;
    struct node_sending *sending = &peer->sending;
    /* The entries after the snapshot are kept for the peer, but not without bound. */
    const bool is_too_slow =
        context->view.last.index - sending->ref.id.index > compaction_lag_max(env);

    if (offset > sending->ref.size || is_too_slow) {
        fail(sending);
        return;
    }
    if (offset == sending->offset && sending->is_asked) {
        sending->due_ms = context->now_ms + SENDING_POLL_MS; /* the peer is busy */
    }
    if (!sending->is_asked && offset > 0) {
        rk_log(RK_LOG_INFO, "snapshot", "going_on", RK_TEXT("peer", peer->name),
               RK_U64("offset", offset), RK_END);
    }
    sending->is_asked = true;
    sending->offset = offset;
    context->is_status_stale = true;
    snapshot_notify(env,
                    (struct raft_event){.type = RAFT_EVENT_SNAPSHOT_PROGRESS, .peer = peer->id});
}

static bool decode_response(struct transport *transport, const struct link_result *result,
                            raft_node_id from, struct wire_snapshot_answer *ret)
{
    const char *reason = NULL;

    return result->status == RK_OK && result->http_status == 200 &&
           wire_decode_snapshot_answer(result->body, ret, &reason) == RK_OK &&
           ret->term <= NODE_TERM_MAX && transport_refusal(transport, &ret->envelope) == NULL &&
           ret->envelope.from == from;
}

void sending_response(const struct snapshot_env *env, const struct outgoing *outgoing,
                      const struct link_result *result)
{
    struct peer *peer = peers_find(env->transport->peers, outgoing->peer);
    struct wire_snapshot_answer response;

    if (peer == NULL) {
        return;
    }
    peer->sending.is_busy = false;
    if (peer->sending.is_active && peer->sending.sequence == outgoing->sequence &&
        peer->sending.term == outgoing->term) {
        if (!decode_response(env->transport, result, peer->id, &response)) {
            fail(&peer->sending);
        } else if (response.is_over) {
            take_final(env, peer, &response);
        } else {
            take_progress(env, peer, response.offset);
        }
    }
    advance(env, peer);
}

/* -- the event loop -- */

/* The core abandons a transfer that is silent for two election timeouts. A chunk can take longer on a distant
 * link or at a low snapshot-rate, and has a timeout of its own. */
static void keep_offer_alive(const struct snapshot_env *env, struct peer *peer)
{
    const struct node_context *context = env->context;
    struct node_sending *sending = &peer->sending;

    if (sending->is_active && (sending->is_busy || sending->is_asked) &&
        context->now_ms - sending->reported_ms >= context->options->election_timeout_ms / 2) {
        sending->reported_ms = context->now_ms;
        snapshot_notify(
            env, (struct raft_event){.type = RAFT_EVENT_SNAPSHOT_PROGRESS, .peer = peer->id});
    }
}

void sending_turn(const struct snapshot_env *env)
{
    struct node_peers *peers = env->transport->peers;

    for (uint32_t i = 0; i < peers->count; i++) {
        struct peer *peer = &peers->items[i];
        if (peer->sending.is_failed_due) {
            peer->sending.is_failed_due = false;
            snapshot_notify(
                env, (struct raft_event){.type = RAFT_EVENT_SNAPSHOT_FAILED, .peer = peer->id});
        }
        advance(env, peer);
        keep_offer_alive(env, peer);
    }
}

uint64_t sending_deadline_ms(const struct snapshot_env *env)
{
    const struct node_peers *peers = env->transport->peers;
    uint64_t deadline_ms = UINT64_MAX;

    for (uint32_t i = 0; i < peers->count; i++) {
        const struct node_sending *sending = &peers->items[i].sending;
        if (sending->is_failed_due) {
            return env->context->now_ms;
        }
        if (sending->is_active && !sending->is_busy) {
            deadline_ms = rk_min_u64(deadline_ms, sending->due_ms);
        }
    }
    return deadline_ms;
}
