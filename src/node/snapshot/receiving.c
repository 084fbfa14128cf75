/* receiving.c -- see receiving.h. */
#include "node/snapshot/receiving.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/crc32c.h"
#include "base/log.h"
#include "node/common/end.h"
#include "node/consensus/step.h"
#include "node/inbound.h"
#include "node/peer/peers.h"
#include "node/snapshot/snapshot_messages.h"
#include "node/snapshot/snapshots.h"
#include "node/status/status.h"

void receiving_open(struct node_receiving *receiving, struct noted_snapshots *noted)
{
    receiving->noted = noted;
}

static void forget(struct node_receiving *receiving)
{
    sm_free(receiving->sm);
    receiving->sm = NULL;
    receiving->state = RECEIVING_NOTHING;
    receiving->offset = 0;
}

void receiving_close(struct node_receiving *receiving)
{
    forget(receiving);
}

static bool is_wanted(const struct node_context *context, struct raft_entry_id id)
{
    return context->view.installing.index == id.index && context->view.installing.term == id.term;
}

static void answer(struct node_receiving *receiving, struct node *node)
{
    owed_more(&receiving->owed, receiving->offset, node);
}

/* -- the file -- */

static void step_failed(const struct node_context *context, struct raft_entry_id id,
                        struct node *node)
{
    const struct raft_event event = {
        .type = RAFT_EVENT_INSTALL_FAILED,
        .now_ms = context->now_ms,
        .boot_ms = rk_boottime_ms(),
        .snapshot = id,
    };
    const enum rk_status status = node_step(node, &event);
    RK_ASSERT(status == RK_OK);
}

/* It cannot be had: the leader hears of it, and may offer again. */
static void give_up(struct node_receiving *receiving, const struct node_context *context,
                    enum rk_status why, struct node *node)
{
    const struct raft_entry_id id = receiving->ref.id;

    rk_log(RK_LOG_ERROR, "snapshot", "not_received", RK_U64("index", id.index),
           RK_TEXT("status", rk_status_text(why)), RK_END);
    forget(receiving);
    step_failed(context, id, node);
    answer(receiving, node); /* if the core had nothing to say any more */
    if (!receiving->noted->is_noting) {
        node_snapshot_retain(node); /* what failed its checks goes */
    }
}

static void submit_build(struct node_receiving *receiving, struct node *node)
{
    struct snap_job *job = snap_job_new(SNAP_BUILD);

    receiving->state = RECEIVING_BUILD;
    job->info.ref = receiving->ref;
    node_snap_submit(node, job);
}

static void submit_piece(struct node_receiving *receiving, uint64_t offset, struct rk_bytes piece,
                         struct node *node)
{
    struct snap_job *job = snap_job_new(SNAP_RECEIVE);

    job->info.ref = receiving->ref;
    job->offset = offset;
    rk_buf_append(&job->bytes, piece.data, piece.size);
    receiving->is_busy = true;
    node_snap_submit(node, job);
}

/* Equal for equal configurations. */
static uint32_t check_of(const struct membership *membership)
{
    struct rk_buf config;

    rk_buf_init(&config, LOG_SNAPSHOT_CONFIG_SIZE_MAX);
    membership_encode(membership, &config);
    RK_ASSERT(rk_buf_status(&config) == RK_OK);
    const uint32_t check = rk_crc32c(0, config.data, config.size);
    rk_buf_done(&config);
    return check;
}

/* A piece of what is wanted. The answer waits for the worker, unless it has something else to do. */
static void take_piece(struct node_receiving *receiving, const struct wire_snapshot *question,
                       const struct membership *membership, struct node *node)
{
    const struct snap_ref ref = {
        .id = question->last, .size = question->size, .digest = question->digest};

    if (receiving->state == RECEIVING_NOTHING ||
        (receiving->state == RECEIVING_PIECES && !snap_ref_equal(&receiving->ref, &ref))) {
        receiving->state = RECEIVING_PIECES;
        receiving->ref = ref;
        receiving->config_index = question->config_index;
        receiving->config_check = check_of(membership);
        receiving->offset = 0;
        receiving->is_said = false;
    }
    if (receiving->state != RECEIVING_PIECES || receiving->is_busy ||
        question->piece.size > SNAP_PIECE_SIZE) {
        answer(receiving, node);
        return;
    }
    submit_piece(receiving, question->offset, question->piece, node);
}

static void say_once(struct node_receiving *receiving)
{
    if (!receiving->is_said) {
        receiving->is_said = true;
        rk_log(RK_LOG_INFO, "snapshot", "receiving", RK_U64("index", receiving->ref.id.index),
               RK_U64("bytes", receiving->ref.size), RK_U64("offset", receiving->offset), RK_END);
    }
}

void receiving_written(struct node_receiving *receiving, const struct node_context *context,
                       const struct snap_job *job, struct node *node)
{
    receiving->is_busy = false;
    if (job->status == RK_IO) {
        node_end(node, job->status, "snapshot_failed", job->info.ref.id.index);
    }
    if (receiving->state != RECEIVING_PIECES || !snap_ref_equal(&receiving->ref, &job->info.ref)) {
        answer(receiving, node);
        return;
    }
    if (job->status != RK_OK) {
        give_up(receiving, context, job->status, node);
        return;
    }
    receiving->offset = job->offset;
    say_once(receiving);
    node_status_changed(node);
    answer(receiving, node);
    if (receiving->offset == receiving->ref.size) {
        submit_build(receiving, node);
    }
}

/* What the core was told must be what the file says; entry, size and digest, which covers the chain
 * too, the worker has compared. */
static enum rk_status compare(const struct node_receiving *receiving, const struct snap_job *job)
{
    if (job->status == RK_OK && (job->info.config_index != receiving->config_index ||
                                 check_of(&job->info.membership) != receiving->config_check)) {
        return RK_CORRUPT;
    }
    return job->status;
}

void receiving_built(struct node_receiving *receiving, const struct node_context *context,
                     struct snap_job *job, struct node *node)
{
    RK_ASSERT(receiving->state == RECEIVING_BUILD);
    if (job->status == RK_IO) {
        node_end(node, job->status, "snapshot_failed", job->info.ref.id.index);
    }
    const enum rk_status status = compare(receiving, job);
    if (status != RK_OK) {
        give_up(receiving, context, status, node);
        return;
    }
    receiving->state = RECEIVING_BUILT;
    receiving->info = job->info;
    receiving->sm = job->sm;
    job->sm = NULL;
}

/* -- installing -- */

void receiving_turn(struct node_receiving *receiving, const struct node_context *context,
                    struct node *node)
{
    const struct raft_entry_id id = receiving->ref.id;

    if (receiving->state != RECEIVING_BUILT || receiving->noted->is_noting) {
        return;
    }
    if (!is_wanted(context, id)) {
        forget(receiving);
        node_snapshot_retain(node);
        return;
    }
    if (!noted_has_place(receiving->noted, context, id.index, node)) {
        return; /* what this node sends, as it led until now, ends within a moment */
    }
    receiving->state = RECEIVING_NOTED;
    noted_add(receiving->noted, context, &receiving->info, node);
}

void receiving_noted(struct node_receiving *receiving, const struct node_context *context,
                     struct node *node)
{
    const struct raft_event event = {
        .type = RAFT_EVENT_INSTALLED,
        .now_ms = context->now_ms,
        .boot_ms = rk_boottime_ms(),
        .snapshot = receiving->ref.id,
    };

    if (node_step(node, &event) == RK_OK) {
        struct sm *sm = receiving->sm;
        receiving->sm = NULL;
        node_install(node, &receiving->info, sm);
        rk_log(RK_LOG_INFO, "snapshot", "installed", RK_U64("index", receiving->ref.id.index),
               RK_U64("term", receiving->ref.id.term), RK_END);
    }
    forget(receiving);
}

/* -- the question -- */

void receiving_asked(struct node_receiving *receiving, const struct node_context *context,
                     struct http_exchange *exchange, struct node *node)
{
    struct wire_snapshot question;
    struct membership membership;

    if (!snapshot_question_read(exchange, &question, &membership, node)) {
        return;
    }
    node_note_heard(node, &question.envelope);
    owed_begin(&receiving->owed, exchange, &question, receiving->offset, node);
    if (owed_step(&receiving->owed, context, &question, &membership, receiving->offset, node) &&
        is_wanted(context, question.last)) {
        take_piece(receiving, &question, &membership, node);
    }
}

void receiving_over(struct node_receiving *receiving, const struct raft_message *message,
                    struct node *node)
{
    owed_over(&receiving->owed, message, receiving->offset, node);
}
