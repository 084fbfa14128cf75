#include "node/peer/appends.h"

#include "base/assert.h"
#include "base/frame.h"
#include "base/min.h"
#include "node/common/context.h"
#include "node/log/disk_job.h"
#include "node/log/log.h"
#include "node/log/tail.h"
#include "node/peer/peers.h"
#include "node/peer/standby.h"
#include "node/peer/transport.h"

enum {
    /* After a read for a lagging peer, the disk is left to writes for this multiple of the read's
     * duration. With back-to-back reads, every batch of writes would wait for one. */
    READ_PAUSE_FACTOR = 2,
    READ_PAUSE_MS_MAX = 50, /* the disk may have stalled for other reasons */

    PROGRESS_PAUSE_MS = 5 * LINK_PROGRESS_MS, /* it outlasts the retransmission of a packet */

    SMALL_BYTES = 128 << 10,
    BYTES_MAX = RK_APPEND_BYTES_TARGET + RK_FRAME_SIZE_MAX, /* total size of entries in an append */
};

void appends_add(struct appends *appends, const struct raft_message *message)
{
    if (!append_queue_add(&appends->queue, message)) {
        appends->is_unreachable_due = true;
    }
}

static const struct raft_append_request *first_request(const struct peer *peer)
{
    return &append_queue_first(&peer->appends.queue)->append_request;
}

/* It is 0 on a local network. */
static uint64_t spacing_ms(const struct peer *peer)
{
    return member_clock_distance_ms(&peer->clock) / APPENDS_PER_ROUND_TRIP;
}

/* Sends `frames`, which are the first queued request's entries up to `last`. */
static void send_frames(struct transport *transport, struct peer *peer, uint64_t previous_chain,
                        struct rk_bytes frames, struct raft_entry_id last)
{
    const struct node_context *context = transport->context;
    struct raft_message message = append_queue_take(&peer->appends.queue, last);
    const struct wire_envelope envelope = transport_envelope(transport, peer->id);
    const struct wire_append_extra extra = {.previous_chain = previous_chain};
    struct rk_buf body;

    /* Queued entries may have committed by now. The peer would otherwise learn that a heartbeat later. */
    message.append_request.leader_commit = context->view.commit_index;
    rk_buf_init(&body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_message(&envelope, &message, &extra, frames, &body);
    const uint64_t bytes = body.size;
    if (transport_post_message(transport, (struct outgoing){.peer = peer->id}, &message, &body) !=
        RK_OK) {
        peer->appends.is_unreachable_due = true;
        return;
    }
    peer->appends.bytes_in_flight += bytes;
    peer->appends.requests_in_flight++;
    const uint64_t pause_ms = bytes < SMALL_BYTES ? spacing_ms(peer) : 0;
    peer->appends.send_due_ms = pause_ms > 0 ? context->now_ms + pause_ms : 0;
    peer_note_commit_sent(peer, rk_min_u64(context->view.commit_index, last.index),
                          context->now_ms);
    rk_meter_add(context->meter, RK_MEASURE_APPEND_ENTRIES, message.append_request.entries_count,
                 1);
    rk_meter_add(context->meter, RK_MEASURE_APPEND_BYTES, bytes, 1);
}

/* -- from the log cache -- */

static bool tail_has_next(const struct tail *tail, const struct raft_append_request *append,
                          uint64_t *ret_chain)
{
    return (append->previous.index == 0 && tail->first == 1) ||
           tail_chain(tail, append->previous.index, ret_chain);
}

/* Whether the peer lacks only a few bytes of the log. Only such small appends are worth delaying. */
static bool is_small(const struct peer *peer, const struct tail *tail)
{
    return peer->appends.queue.count == 1 &&
           tail_bytes_after(tail, first_request(peer)->previous.index) < SMALL_BYTES;
}

static void send_from_tail(struct transport *transport, struct peer *peer, uint64_t previous_chain)
{
    const raft_index entries_last = first_request(peer)->entries_last;
    struct raft_entry_id last = first_request(peer)->previous;
    struct rk_buf frames;

    rk_buf_init(&frames, BYTES_MAX);
    rk_buf_reserve(&frames,
                   rk_min_u64(tail_bytes_after(&transport->log->tail, last.index), SMALL_BYTES));
    while (last.index < entries_last && frames.size < RK_APPEND_BYTES_TARGET) {
        const struct tail_entry *entry = tail_get(&transport->log->tail, last.index + 1);
        if (entry == NULL) {
            break;
        }
        rk_buf_append(&frames, entry->frame.data, entry->frame.size);
        last = (struct raft_entry_id){.term = entry->term, .index = last.index + 1};
    }
    send_frames(transport, peer, previous_chain, rk_buf_bytes(&frames), last);
    rk_buf_done(&frames);
}

/* -- from the disk -- */

static void read_entries(struct transport *transport, struct peer *peer)
{
    const struct node_context *context = transport->context;
    const raft_index previous = first_request(peer)->previous.index;
    struct disk_job *job = disk_job_new(DISK_READ);

    RK_ASSERT(!peer->appends.is_reading);
    job->cookie = peer->id;
    /* The previous entry is read for its chain hash, unless it is the log's base, whose hash is known. */
    job->first = previous > transport->log->base.id.index ? previous : previous + 1;
    job->last = first_request(peer)->entries_last;
    /* The previous entry may have any size, and at least one more entry must fit. */
    job->bytes_max = BYTES_MAX;
    peer->appends.is_reading = true;
    peer->appends.reading_term = context->view.hard_state.term;
    peer->appends.read_commit = context->view.commit_index;
    node_log_submit(transport->log, job);
}

/* Returns false if nothing more can be sent now. */
static bool send_from_disk(struct transport *transport, struct peer *peer)
{
    const struct raft_append_request *append = first_request(peer);
    const struct log_base *base = &transport->log->base;

    if (append->previous.index < base->id.index) { /* compacted: the core will send a snapshot */
        peer->appends.is_unreachable_due = true;
        return false;
    }
    if (append->previous.index == base->id.index && append->entries_last == base->id.index) {
        send_frames(transport, peer, base->chain, (struct rk_bytes){0}, append->previous);
        return true;
    }
    if (transport->context->now_ms >= peer->appends.read_due_ms) {
        read_entries(transport, peer);
    }
    return false;
}

/* Delays the next disk read, unless nothing committed during this one: commits may then need this peer. */
static void pause_reading(struct appends *appends, const struct node_context *context,
                          uint64_t took_us)
{
    const uint64_t pause_ms = 1 + READ_PAUSE_FACTOR * took_us / 1000;

    if (context->view.commit_index > appends->read_commit) {
        appends->read_due_ms =
            context->now_ms + (pause_ms < READ_PAUSE_MS_MAX ? pause_ms : READ_PAUSE_MS_MAX);
    }
}

/* Removes the entry `previous` from the front of `frames` and returns its chain hash. The log's base is
 * not among the frames. Returns false if the frames start elsewhere. */
static bool strip_previous(const struct log_base *base, struct rk_bytes *frames,
                           raft_index previous, uint64_t *ret_chain)
{
    struct rk_frame frame;
    uint32_t size = 0;

    if (rk_frame_read(*frames, &frame, &size) != RK_OK) {
        return false;
    }
    if (frame.index == previous + 1 && previous == base->id.index) {
        *ret_chain = base->chain;
        return true;
    }
    if (frame.index != previous) {
        return false;
    }
    *ret_chain = frame.chain;
    frames->data += size;
    frames->size -= size;
    return true;
}

static struct raft_entry_id last_entry_id(struct rk_bytes frames, struct raft_entry_id previous)
{
    struct rk_frame frame;
    uint32_t size = 0;

    while (frames.size > 0 && rk_frame_read(frames, &frame, &size) == RK_OK) {
        previous = (struct raft_entry_id){.term = frame.term, .index = frame.index};
        frames.data += size;
        frames.size -= size;
    }
    return previous;
}

void appends_read(struct transport *transport, struct peer *peer, const struct disk_job *job)
{
    const struct node_context *context = transport->context;
    struct appends *appends = &peer->appends;
    struct rk_bytes frames = rk_buf_bytes(&job->frames);
    uint64_t chain = 0;

    appends->is_reading = false;
    pause_reading(appends, context, job->took_us);
    if (job->status == RK_COMPACTED) { /* the core will send a snapshot */
        appends->is_unreachable_due = true;
        return;
    }
    if (appends->queue.count == 0 ||
        !context_leads_in(context, append_queue_first(&appends->queue)->term) ||
        appends->reading_term != context->view.hard_state.term) {
        return;
    }
    const struct raft_entry_id previous = first_request(peer)->previous;
    if (strip_previous(&transport->log->base, &frames, previous.index, &chain)) {
        send_frames(transport, peer, chain, frames, last_entry_id(frames, previous));
    } /* otherwise the queue has changed during the read */
}

/* -- flow control -- */

/* After a failure, the core also resends the requests that are still in flight. On a thin link, those
 * usually arrive before their copies can leave. Returns true if entries were removed from the queue. */
static bool skip_acknowledged(const struct node_context *context, struct peer *peer)
{
    struct raft_peer_view progress;

    if (raft_peer_view(context->raft, peer->id, &progress) != RK_OK) {
        return false;
    }
    struct raft_entry_id last = {
        .index = rk_min_u64(progress.match_index, first_request(peer)->entries_last)};
    if (last.index <= first_request(peer)->previous.index ||
        raft_term_at(context->raft, last.index, &last.term) != RK_OK) {
        return false;
    }
    (void)append_queue_take(&peer->appends.queue, last);
    return true;
}

/* Returns false if nothing more can be sent now. */
static bool send_next(struct transport *transport, struct peer *peer)
{
    const struct node_context *context = transport->context;
    const struct tail *tail = &transport->log->tail;
    uint64_t chain = 0;

    if (!context_leads_in(context, append_queue_first(&peer->appends.queue)->term)) {
        append_queue_drop(&peer->appends.queue);
        return true;
    }
    if (skip_acknowledged(context, peer)) {
        return true;
    }
    if (tail_has_next(tail, first_request(peer), &chain)) {
        append_queue_join(&peer->appends.queue);
        if (is_small(peer, tail) &&
            !standby_may_send(&peer->standby, STANDBY_APPENDS, context->now_ms)) {
            return false;
        }
        send_from_tail(transport, peer, chain);
        return true;
    }
    return send_from_disk(transport, peer);
}

static bool has_room(const struct peer *peer, uint64_t now_ms)
{
    const struct appends *appends = &peer->appends;

    return appends->bytes_in_flight < NODE_PEER_BYTES_MAX &&
           (appends->requests_in_flight == 0 || now_ms >= appends->send_due_ms) &&
           (spacing_ms(peer) == 0 || appends->requests_in_flight < APPENDS_DISTANT_MAX);
}

void appends_pump(struct transport *transport, struct peer *peer)
{
    const struct node_context *context = transport->context;
    struct appends *appends = &peer->appends;
    /* Entries wait for the first response of the peer, which shows whether it is too old for them. */
    bool may_continue = peer->feature_level != 0;

    if (appends->queue.count > 0 && !peer_health_may_send_bulk(&peer->health, context->now_ms)) {
        appends->is_unreachable_due = true; /* a heartbeat response ends the backoff */
    }
    while (may_continue && appends->queue.count > 0 && !appends->is_reading &&
           !appends->is_unreachable_due && has_room(peer, context->now_ms)) {
        may_continue = send_next(transport, peer);
    }
}

void appends_note_progress(struct appends *appends, uint64_t now_ms)
{
    appends->send_due_ms = now_ms + PROGRESS_PAUSE_MS;
}

/* The counts restart at zero when a peer is removed and added again. */
void appends_returned(struct appends *appends, uint64_t bytes)
{
    appends->bytes_in_flight -= bytes < appends->bytes_in_flight ? bytes : appends->bytes_in_flight;
    appends->requests_in_flight -= appends->requests_in_flight > 0;
}

bool appends_give_up(struct appends *appends)
{
    if (!appends->is_unreachable_due) {
        return false;
    }
    appends->is_unreachable_due = false;
    appends->queue.count = 0;
    return true;
}

static uint64_t pause_end_ms(uint64_t due_ms)
{
    return due_ms != 0 ? due_ms : UINT64_MAX;
}

static bool end_pause(uint64_t *due_ms, uint64_t now_ms)
{
    if (now_ms < pause_end_ms(*due_ms)) {
        return false;
    }
    *due_ms = 0;
    return true;
}

void appends_turn(struct transport *transport)
{
    const struct node_context *context = transport->context;
    struct node_peers *peers = transport->peers;

    for (uint32_t i = 0; i < peers->count; i++) {
        struct peer *peer = &peers->items[i];
        if (end_pause(&peer->appends.read_due_ms, context->now_ms) ||
            end_pause(&peer->appends.send_due_ms, context->now_ms)) {
            appends_pump(transport, peer);
        }
    }
}

uint64_t appends_deadline_ms(const struct node_peers *peers)
{
    uint64_t deadline_ms = UINT64_MAX;

    for (uint32_t i = 0; i < peers->count; i++) {
        const struct appends *appends = &peers->items[i].appends;
        deadline_ms = rk_min_u64(deadline_ms, pause_end_ms(appends->read_due_ms));
        deadline_ms = rk_min_u64(deadline_ms, pause_end_ms(appends->send_due_ms));
    }
    return deadline_ms;
}
