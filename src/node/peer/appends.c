/* appends.c -- see appends.h. */
#include "node/peer/appends.h"

#include "base/frame.h"
#include "node/consensus/step.h"
#include "node/log/disk_job.h"
#include "node/log/tail.h"
#include "node/peer/messages.h"
#include "node/peer/peers.h"
#include "node/snapshot/snapshots.h"

enum {
    /* So many times as long as a read for a peer that lags took, the disk is the writes' alone: read
     * upon read, each batch of writes waited for one. */
    READ_PAUSE_FACTOR = 2,
    READ_PAUSE_MS_MAX = 50, /* the disk may have stood still for other reasons */

    SMALL_BYTES = 128 << 10,
    BYTES_MAX = RK_APPEND_BYTES_TARGET + RK_FRAME_SIZE_MAX, /* of entries in an append */
};

void appends_add(struct appends *appends, const struct raft_message *message)
{
    if (!append_queue_add(&appends->queue, message)) {
        appends->is_unreachable_due = true;
    }
}

static const struct raft_append_request *first_of(const struct peer *peer)
{
    return &append_queue_first(&peer->appends.queue)->append_request;
}

/* Sends `frames`, the entries up to `last`, as the first of those that wait. */
static void send_frames(struct peer *peer, const struct node_context *context, struct node *node,
                        uint64_t previous_chain, struct rk_bytes frames, struct raft_entry_id last)
{
    struct raft_message message = append_queue_take(&peer->appends.queue, last);
    const struct wire_envelope envelope = node_envelope(node, peer->id);
    const struct wire_append_extra extra = {.previous_chain = previous_chain};
    struct rk_buf body;

    /* Entries that waited may be committed by now: the peer would learn that a heartbeat later. */
    message.append_request.leader_commit = context->view.commit_index;
    rk_buf_init(&body, RK_PEER_BODY_SIZE_MAX);
    wire_encode_message(&envelope, &message, &extra, frames, &body);
    const uint64_t bytes = body.size;
    if (node_post_message(node, peer, &message, &body) != RK_OK) {
        peer->appends.is_unreachable_due = true;
        return;
    }
    peer->appends.bytes_in_flight += bytes;
    rk_meter_add(context->meter, RK_MEASURE_APPEND_ENTRIES, message.append_request.entries_count,
                 1);
    rk_meter_add(context->meter, RK_MEASURE_APPEND_BYTES, bytes, 1);
}

/* -- from the tail -- */

static bool tail_has_next(const struct tail *tail, const struct raft_append_request *append,
                          uint64_t *ret_chain)
{
    return (append->previous.index == 0 && tail->first == 1) ||
           tail_chain(tail, append->previous.index, ret_chain);
}

/* All that the peer lacks: more would gain nothing by waiting. */
static bool is_small(const struct peer *peer, const struct tail *tail)
{
    return peer->appends.queue.count == 1 &&
           tail_bytes_after(tail, first_of(peer)->previous.index) < SMALL_BYTES;
}

/* One copy, into the body. */
static void send_from_tail(struct peer *peer, const struct node_context *context,
                           const struct tail *tail, struct node *node, uint64_t previous_chain)
{
    const raft_index entries_last = first_of(peer)->entries_last;
    struct raft_entry_id last = first_of(peer)->previous;
    struct rk_buf frames;

    rk_buf_init(&frames, BYTES_MAX);
    while (last.index < entries_last && frames.size < RK_APPEND_BYTES_TARGET) {
        const struct tail_entry *entry = tail_get(tail, last.index + 1);
        if (entry == NULL) {
            break;
        }
        rk_buf_append(&frames, entry->frame.data, entry->frame.size);
        last = (struct raft_entry_id){.term = entry->term, .index = last.index + 1};
    }
    send_frames(peer, context, node, previous_chain, rk_buf_bytes(&frames), last);
    rk_buf_done(&frames);
}

/* -- from the disk -- */

static void read_entries(struct peer *peer, const struct node_context *context, struct node *node)
{
    const raft_index previous = first_of(peer)->previous.index;
    struct disk_job *job = disk_job_new(DISK_READ);

    job->cookie = peer->id;
    /* From the entry before, for its chain; that before the log's first is known. */
    job->first = previous > node_log_base(node)->id.index ? previous : previous + 1;
    job->last = first_of(peer)->entries_last;
    /* The entry before may be of any size, and at least one after it must come along. */
    job->bytes_max = BYTES_MAX;
    peer->appends.is_reading = true;
    peer->appends.reading_term = context->view.hard_state.term;
    peer->appends.read_commit = context->view.commit_index;
    node_disk_submit(node, job);
}

/* False: nothing more can be sent for now. */
static bool send_from_disk(struct peer *peer, const struct node_context *context, struct node *node)
{
    const struct raft_append_request *append = first_of(peer);
    const struct log_base *base = node_log_base(node);

    if (append->previous.index < base->id.index) { /* cut off: the core knows what it gets */
        peer->appends.is_unreachable_due = true;
        return false;
    }
    if (append->previous.index == base->id.index && append->entries_last == base->id.index) {
        send_frames(peer, context, node, base->chain, (struct rk_bytes){0}, append->previous);
        return true;
    }
    if (context->now_ms >= peer->appends.read_due_ms) {
        read_entries(peer, context, node);
    }
    return false;
}

/* A peer without which nothing commits is waited for, and keeps nobody waiting. */
static void pause_reading(struct appends *appends, const struct node_context *context,
                          uint64_t took_us)
{
    const uint64_t pause_ms = 1 + READ_PAUSE_FACTOR * took_us / 1000;

    if (context->view.commit_index > appends->read_commit) {
        appends->read_due_ms =
            context->now_ms + (pause_ms < READ_PAUSE_MS_MAX ? pause_ms : READ_PAUSE_MS_MAX);
    }
}

/* Cuts the entry `previous` itself off the front of what was read, keeping its chain; the one before
 * the log's first was not read. */
static bool cut_previous(const struct log_base *base, struct rk_bytes *frames, raft_index previous,
                         uint64_t *ret_chain)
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

static struct raft_entry_id last_of(struct rk_bytes frames, struct raft_entry_id previous)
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

void appends_read(struct peer *peer, const struct node_context *context, struct node *node,
                  const struct disk_job *job)
{
    struct appends *appends = &peer->appends;
    struct rk_bytes frames = rk_buf_bytes(&job->frames);
    uint64_t chain = 0;

    appends->is_reading = false;
    pause_reading(appends, context, job->took_us);
    if (job->status == RK_COMPACTED) { /* meanwhile; the core knows what it gets instead */
        appends->is_unreachable_due = true;
        return;
    }
    if (appends->queue.count == 0 ||
        !context_leads_in(context, append_queue_first(&appends->queue)->term) ||
        appends->reading_term != context->view.hard_state.term) {
        return;
    }
    const struct raft_entry_id previous = first_of(peer)->previous;
    if (cut_previous(node_log_base(node), &frames, previous.index, &chain)) {
        send_frames(peer, context, node, chain, frames, last_of(frames, previous));
    } /* else the queue has moved on since */
}

/* -- all of them -- */

/* False: nothing more can be sent for now. */
static bool send_next(struct peer *peer, const struct node_context *context,
                      const struct tail *tail, struct node *node)
{
    uint64_t chain = 0;

    if (!context_leads_in(context, append_queue_first(&peer->appends.queue)->term)) {
        append_queue_drop(&peer->appends.queue);
        return true;
    }
    if (tail_has_next(tail, first_of(peer), &chain)) {
        append_queue_join(&peer->appends.queue);
        if (is_small(peer, tail) &&
            !standby_lets_pass(&peer->standby, STANDBY_APPENDS, context->now_ms)) {
            return false;
        }
        send_from_tail(peer, context, tail, node, chain);
        return true;
    }
    return send_from_disk(peer, context, node);
}

void appends_pump(struct peer *peer, const struct node_context *context, const struct tail *tail,
                  struct node *node)
{
    struct appends *appends = &peer->appends;
    bool may_go_on = true;

    if (appends->queue.count > 0 && !peer_health_may_send_bulk(&peer->health, context->now_ms)) {
        appends->is_unreachable_due = true; /* an answered heartbeat ends the back-off */
    }
    while (may_go_on && appends->queue.count > 0 && !appends->is_reading &&
           !appends->is_unreachable_due && appends->bytes_in_flight < NODE_PEER_BYTES_MAX) {
        may_go_on = send_next(peer, context, tail, node);
    }
}

/* A peer that left and came back began to count anew. */
void appends_returned(struct appends *appends, uint64_t bytes)
{
    appends->bytes_in_flight -= bytes < appends->bytes_in_flight ? bytes : appends->bytes_in_flight;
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

void appends_turn(struct node_peers *peers, const struct node_context *context,
                  const struct tail *tail, struct node *node)
{
    for (uint32_t i = 0; i < peers->count; i++) {
        struct peer *peer = &peers->items[i];
        if (peer->appends.read_due_ms != 0 && context->now_ms >= peer->appends.read_due_ms) {
            peer->appends.read_due_ms = 0;
            appends_pump(peer, context, tail, node);
        }
    }
}

uint64_t appends_deadline_ms(const struct node_peers *peers)
{
    uint64_t deadline_ms = UINT64_MAX;

    for (uint32_t i = 0; i < peers->count; i++) {
        const uint64_t due_ms = peers->items[i].appends.read_due_ms;
        if (due_ms != 0 && due_ms < deadline_ms) {
            deadline_ms = due_ms;
        }
    }
    return deadline_ms;
}
