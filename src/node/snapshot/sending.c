/* sending.c -- see sending.h. */
#include "node/snapshot/sending.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/consensus/step.h"
#include "node/peer/peers.h"
#include "node/snapshot/snapshot_messages.h"
#include "node/snapshot/snapshots.h"
#include "node/status/status.h"

bool sending_uses(const struct node_peers *peers, struct raft_entry_id id)
{
    for (uint32_t i = 0; i < peers->count; i++) {
        const struct node_sending *sending = &peers->items[i].sending;
        if (sending->is_active && sending->ref.id.index == id.index &&
            sending->ref.id.term == id.term) {
            return true;
        }
    }
    return false;
}

static void fail(struct node_sending *sending)
{
    sending->is_active = false;
    sending->is_failed_due = true;
}

/* -- pieces -- */

static void post(struct peer *peer, const struct node_context *context, struct rk_bytes piece,
                 struct node *node)
{
    struct node_sending *sending = &peer->sending;
    const struct snap_info *info = node_snapshot_find(node, sending->ref.id);
    struct rk_buf body;

    if (info == NULL) {
        fail(sending);
        return;
    }
    snapshot_question_make(sending, info, peer->id, piece, &body, node);
    struct outgoing *outgoing = node_outgoing_new(node, OUTGOING_SNAPSHOT, peer->id);
    outgoing->term = sending->term;
    outgoing->sequence = sending->sequence;
    sending->is_busy = true;
    /* The rate is that of pieces leaving; what the answer takes longer is not made up for. */
    sending->due_ms =
        context->now_ms + (uint64_t)piece.size * 1000 / context->options->snapshot_rate;
    if (node_post(node, LINK_SNAPSHOT, "/raft/snapshot", &body, SENDING_TIMEOUT_MS, outgoing) !=
        RK_OK) {
        node_outgoing_free(node, outgoing);
        sending->is_busy = false;
        fail(sending);
    }
}

static bool is_current(const struct node_sending *sending, const struct node_context *context)
{
    return context->view.role == RAFT_LEADER && context->view.hard_state.term == sending->term;
}

static void read_next(struct peer *peer, struct node *node)
{
    struct snap_job *job = snap_job_new(SNAP_PIECE);

    job->peer = peer->id;
    job->info.ref = peer->sending.ref;
    job->offset = peer->sending.offset;
    peer->sending.is_busy = true;
    node_snap_submit(node, job);
}

/* Sends what is next, if it may leave now. */
static void pump(struct peer *peer, const struct node_context *context, struct node *node)
{
    struct node_sending *sending = &peer->sending;

    if (!sending->is_active || sending->is_busy || context->now_ms < sending->due_ms) {
        return;
    }
    if (!is_current(sending, context)) {
        sending->is_active = false;
    } else if (!sending->is_asked || sending->offset >= sending->ref.size) {
        post(peer, context, (struct rk_bytes){0}, node);
    } else {
        read_next(peer, node);
    }
}

void sending_begin(struct peer *peer, const struct node_context *context,
                   const struct raft_message *offer, struct node *node)
{
    const struct raft_entry_id id = offer->snapshot_request.snapshot->id;
    const struct snap_info *info = node_snapshot_find(node, id);

    if (info == NULL) { /* one from a leader took its place here, and then was not wanted */
        fail(&peer->sending);
        return;
    }
    const bool waits = peer->snapshot_retry_ms > context->now_ms;
    const bool is_busy = peer->sending.is_busy; /* what is under way is of the offer before */
    peer->sending = (struct node_sending){
        .is_active = true,
        .term = offer->term,
        .sequence = offer->snapshot_request.sequence,
        .ref = info->ref,
        .is_busy = is_busy,
        .due_ms = waits ? peer->snapshot_retry_ms : context->now_ms,
    };
    if (!waits) {
        rk_log(RK_LOG_INFO, "snapshot", "sending", RK_TEXT("peer", peer->name),
               RK_U64("index", id.index), RK_U64("bytes", info->ref.size), RK_END);
    }
    pump(peer, context, node);
}

void sending_read(const struct node_context *context, const struct snap_job *job, struct node *node)
{
    struct peer *peer = node_peer(node, job->peer);

    if (peer == NULL) {
        return;
    }
    struct node_sending *sending = &peer->sending;
    sending->is_busy = false;
    if (!sending->is_active || sending->ref.id.index != job->info.ref.id.index ||
        sending->offset != job->offset) {
        pump(peer, context, node);
        return;
    }
    /* A transfer can begin just after a newer snapshot has been chosen to replace this one. */
    if (node_snapshot_find(node, sending->ref.id) == NULL) {
        fail(sending);
        return;
    }
    if (job->status != RK_OK || job->bytes.size == 0) {
        rk_log(RK_LOG_ERROR, "snapshot", "unreadable", RK_U64("index", job->info.ref.id.index),
               RK_TEXT("status", rk_status_text(job->status)), RK_END);
        fail(sending);
        return;
    }
    post(peer, context, rk_buf_bytes(&job->bytes), node);
}

/* -- answers -- */

static void step_for(const struct peer *peer, const struct node_context *context,
                     enum raft_event_type type, struct node *node)
{
    const struct raft_event event = {
        .type = type,
        .now_ms = context->now_ms,
        .boot_ms = rk_boottime_ms(),
        .peer = peer->id,
    };
    const enum rk_status status = node_step(node, &event);
    RK_ASSERT(status == RK_OK);
}

/* A full disk over there does not get emptier by being asked at every heartbeat. */
static void note_outcome(struct peer *peer, const struct node_context *context, bool is_accepted)
{
    uint64_t wait_ms = SENDING_REFUSED_MS;

    if (is_accepted) {
        peer->snapshots_refused = 0;
        peer->snapshot_retry_ms = 0;
        return;
    }
    for (uint32_t i = 0; i < peer->snapshots_refused && wait_ms < SENDING_REFUSED_MAX_MS; i++) {
        wait_ms *= 2;
    }
    wait_ms = wait_ms < SENDING_REFUSED_MAX_MS ? wait_ms : SENDING_REFUSED_MAX_MS;
    peer->snapshots_refused++;
    peer->snapshot_retry_ms = context->now_ms + wait_ms;
}

static void step_over(struct peer *peer, const struct node_context *context,
                      const struct wire_snapshot_answer *answer, struct node *node)
{
    const struct raft_message message = {
        .type = RAFT_SNAPSHOT_RESPONSE,
        .from = peer->id,
        .to = context->id,
        .term = answer->term,
        .snapshot_response = {.accepted = answer->accepted,
                              .match = answer->match,
                              .sequence = answer->sequence},
    };
    const struct raft_event event = {
        .type = RAFT_EVENT_RECEIVED,
        .now_ms = context->now_ms,
        .boot_ms = rk_boottime_ms(),
        .message = &message,
    };

    rk_log(RK_LOG_INFO, "snapshot", answer->accepted ? "sent" : "not_taken",
           RK_TEXT("peer", peer->name), RK_U64("match", answer->match), RK_END);
    peer->sending.is_active = false;
    note_outcome(peer, context, answer->accepted);
    const enum rk_status status = node_step(node, &event);
    RK_ASSERT(status == RK_OK);
}

/* Pitfall 71: what a receiver needs afterwards is kept in the log, but not without bound. */
static bool takes_too_long(const struct node_sending *sending, const struct node_context *context)
{
    return context->view.last.index - sending->ref.id.index > log_cut_lag_max(context);
}

static void progressed(struct peer *peer, const struct node_context *context,
                       const struct wire_snapshot_answer *answer, struct node *node)
{
    struct node_sending *sending = &peer->sending;

    if (answer->offset > sending->ref.size || takes_too_long(sending, context)) {
        fail(sending);
        return;
    }
    if (answer->offset == sending->offset && sending->is_asked) {
        sending->due_ms = context->now_ms + SENDING_POLL_MS; /* it is busy */
    }
    if (!sending->is_asked && answer->offset > 0) {
        rk_log(RK_LOG_INFO, "snapshot", "going_on", RK_TEXT("peer", peer->name),
               RK_U64("offset", answer->offset), RK_END);
    }
    sending->is_asked = true;
    sending->offset = answer->offset;
    node_status_changed(node);
    step_for(peer, context, RAFT_EVENT_SNAPSHOT_PROGRESS, node);
}

static void take_answer(struct peer *peer, const struct node_context *context,
                        const struct link_result *result, struct node *node)
{
    struct wire_snapshot_answer answer;

    if (!snapshot_answer_read(result, peer->id, &answer, node)) {
        fail(&peer->sending);
    } else if (answer.is_over) {
        step_over(peer, context, &answer, node);
    } else {
        progressed(peer, context, &answer, node);
    }
}

void sending_answered(const struct node_context *context, const struct outgoing *outgoing,
                      const struct link_result *result, struct node *node)
{
    struct peer *peer = node_peer(node, outgoing->peer);

    if (peer == NULL) {
        return;
    }
    peer->sending.is_busy = false;
    if (peer->sending.is_active && peer->sending.sequence == outgoing->sequence &&
        peer->sending.term == outgoing->term) {
        take_answer(peer, context, result, node);
    }
    pump(peer, context, node);
}

/* -- a turn -- */

/* The core is told outside of any step: a step may not be entered from inside another. */
void sending_turn(struct node_peers *peers, const struct node_context *context, struct node *node)
{
    for (uint32_t i = 0; i < peers->count; i++) {
        struct peer *peer = &peers->items[i];
        if (peer->sending.is_failed_due) {
            peer->sending.is_failed_due = false;
            step_for(peer, context, RAFT_EVENT_SNAPSHOT_FAILED, node);
        }
        pump(peer, context, node);
    }
}

uint64_t sending_deadline_ms(const struct node_peers *peers, const struct node_context *context)
{
    uint64_t deadline_ms = UINT64_MAX;

    for (uint32_t i = 0; i < peers->count; i++) {
        const struct node_sending *sending = &peers->items[i].sending;
        if (sending->is_failed_due) {
            return context->now_ms;
        }
        if (sending->is_active && !sending->is_busy && sending->due_ms < deadline_ms) {
            deadline_ms = sending->due_ms;
        }
    }
    return deadline_ms;
}
