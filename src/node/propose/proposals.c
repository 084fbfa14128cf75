#include "node/propose/proposals.h"

#include "base/clock.h"
#include "base/le.h"
#include "base/net/local_proxy.h"
#include "node/common/command_frame.h"
#include "node/log/log.h"
#include "node/peer/transport.h"
#include "node/propose/clock_guard.h"
#include "node/propose/disk_room.h"
#include "statemachine/image/restore.h"

enum { SHARED_BLOCK_SIZE = 32 << 10, SHARED_FRAME_SIZE_MAX = 2 << 10 };

void proposals_open(struct proposals *proposals, struct consensus *consensus)
{
    proposals->consensus = consensus;
    proposals->context = consensus->context;
    proposals->peers = consensus->transport->peers;
    lost_locks_open(&proposals->lost_locks);
    outcomes_open(&proposals->outcomes, consensus->context);
}

void proposals_close(struct proposals *proposals)
{
    RK_ASSERT(proposals->count == 0);
    block_unref(proposals->shared_block);
    lost_locks_close(&proposals->lost_locks);
    outcomes_close(&proposals->outcomes);
}

void proposals_reject(struct proposals *proposals, struct origin origin, enum rk_status status)
{
    struct sm_result error;

    RK_ASSERT(status != RK_OK);
    if (status == RK_NOT_LEADER && origin.type == ORIGIN_CLIENT) {
        client_list_push(&proposals->returned, origin.client);
        context_retry_later(proposals->context);
        return;
    }
    sm_result_init(&error);
    if (status == RK_BEHIND) {
        rk_buf_append_text(&error.body, proposals->refusal);
    } else if (status == RK_QUOTA) {
        rk_buf_append_text(&error.body, quota_reason(&proposals->quota, proposals->context));
        /* The peer protocol has no RK_QUOTA, and relays a text only with RK_BEHIND. */
        status = origin.type == ORIGIN_FORWARD ? RK_BEHIND : RK_QUOTA;
    }
    origin_done(proposals->context, origin, status, &error);
    sm_result_done(&error);
}

/* -- the batch -- */

/* Rejects the batch because this node has lost, or is transferring, its leadership. */
static void reject_batch(struct proposals *proposals)
{
    context_retry_later(proposals->context);
    for (uint32_t i = 0; i < proposals->count; i++) {
        const struct origin origin = proposals->origins[i];
        const struct rk_bytes frame = proposals->entries[i].frame;
        if (origin.type == ORIGIN_CLIENT) {
            rk_buf_append(&origin.client->frame, frame.data, frame.size);
        }
        proposals_reject(proposals, origin, RK_NOT_LEADER);
    }
}

static void await_batch(struct proposals *proposals)
{
    struct rk_meter *meter = proposals->context->meter;
    const uint64_t now_us = rk_monotonic_us();

    for (uint32_t i = 0; i < proposals->count; i++) {
        struct origin origin = proposals->origins[i];
        origin.proposed_us = now_us;
        if (origin.type == ORIGIN_CLIENT && origin.client->passed_us != 0) {
            rk_meter_since(meter, RK_MEASURE_PROPOSE, origin.client->passed_us, now_us, 1);
        }
        outcomes_add(&proposals->outcomes, proposals->entries[i].id, origin);
    }
    rk_meter_add(meter, RK_MEASURE_BATCH_ENTRIES, proposals->count, 1);
    rk_meter_add(meter, RK_MEASURE_PENDING_WRITES, pending_count(&proposals->outcomes.pending), 1);
}

void proposals_flush(struct proposals *proposals)
{
    if (proposals->count == 0) {
        return;
    }
    const enum rk_status status = consensus_propose(proposals->consensus, proposals->entries,
                                                    proposals->blocks, proposals->count);
    if (status == RK_OK) {
        await_batch(proposals);
    } else {
        RK_ASSERT(status == RK_NOT_LEADER || status == RK_BUSY);
        reject_batch(proposals);
    }
    for (uint32_t i = 0; i < proposals->count; i++) {
        block_unref(proposals->blocks[i]);
    }
    proposals->count = 0;
    proposals->growth = 0;
}

/* Moves the frame to a block, and returns a reference to that block. *ret is the frame inside the block.
 * Small frames are copied to a shared block. With a block each, the log cache would free them long after they have
 * left the CPU's cache, which costs more than the copy. */
static struct block *take_frame(struct proposals *proposals, struct rk_buf *frame,
                                struct rk_bytes *ret)
{
    struct block *shared = proposals->shared_block;

    if (frame->size > SHARED_FRAME_SIZE_MAX) {
        *ret = rk_buf_bytes(frame);
        return block_take(frame);
    }
    if (shared == NULL || frame->size > shared->capacity - shared->size) {
        block_unref(shared);
        shared = proposals->shared_block = block_new(SHARED_BLOCK_SIZE);
    }
    *ret = block_append(shared, rk_buf_bytes(frame));
    rk_buf_done(frame);
    return block_ref(shared);
}

static enum rk_status admit_to_disks(const struct proposals *proposals, const struct rk_buf *frame)
{
    const struct node_log *log = proposals->consensus->log;
    const enum disk_room room = disk_room_available(log, proposals->peers);

    if (room != DISK_ROOM_ALL &&
        room < disk_room_needed(proposals->context->sm, rk_frame_body(rk_buf_bytes(frame)))) {
        return RK_FULL;
    }
    return log->jobs_count < NODE_DISK_JOBS_MAX ? RK_OK : RK_BUSY;
}

/* The restore gate comes last, because it assumes that what it admits is appended. */
static enum rk_status enqueue(struct proposals *proposals, struct rk_buf *frame,
                              struct origin origin)
{
    enum rk_status status = admit_to_disks(proposals, frame);

    if (status == RK_OK) {
        status = restore_gate_admit(&proposals->restore_gate, proposals->context,
                                    rk_frame_body(rk_buf_bytes(frame)));
    }
    if (status != RK_OK) {
        return status;
    }
    if (proposals->count == RAFT_WRITE_ENTRIES_MAX) {
        proposals_flush(proposals);
    }
    struct raft_entry *entry = &proposals->entries[proposals->count];
    *entry = (struct raft_entry){.type = RAFT_ENTRY_COMMAND};
    proposals->blocks[proposals->count] = take_frame(proposals, frame, &entry->frame);
    proposals->origins[proposals->count] = origin;
    proposals->growth += origin.growth;
    proposals->count++;
    return RK_OK;
}

/* Proposes `frame` in a batch of its own. Returns the ID of its entry, or index 0. */
static struct raft_entry_id propose_alone(struct proposals *proposals, struct rk_buf *frame)
{
    const struct raft_view *view = &proposals->context->view;

    proposals_flush(proposals);
    const raft_index before = view->last.index;
    if (enqueue(proposals, frame, (struct origin){.type = ORIGIN_NOBODY}) == RK_OK) {
        proposals_flush(proposals);
    }
    return view->last.index > before ? view->last : (struct raft_entry_id){.index = 0};
}

/* -- admission -- */

/* Sets the write's timestamp from the leader, so that the key history uses one clock. Small differences
 * are ignored, to avoid recomputing the checksum. */
static void correct_write_time(const struct proposals *proposals, struct rk_buf *frame)
{
    enum { SKEW_MAX_MS = 100 };
    const struct rk_bytes command = rk_frame_body(rk_buf_bytes(frame));

    if (*command.data == SM_COMMAND_ANNOTATED &&
        sm_annotation_correct_time(frame->data + (command.data - frame->data),
                                   member_clocks_wall_ms(proposals->peers, proposals->context),
                                   SKEW_MAX_MS)) {
        frame->size -= RK_FRAME_CHECK_SIZE;
        rk_frame_end(frame, 0);
    }
}

/* The entry gets this same time, so an admitted copy always finds the result of an earlier one. */
static bool has_missed_deadline(const struct proposals *proposals, const struct rk_buf *frame)
{
    enum { MARK_SIZE = sizeof(PROXY_KEY_MARK) - 1 };
    const struct rk_bytes bytes = sm_command_unguarded(rk_frame_body(rk_buf_bytes(frame)));
    struct sm_command command;

    return *bytes.data == SM_COMMAND_ONCE && sm_command_decode(bytes, &command) == RK_OK &&
           memcmp(command.once.fingerprint, PROXY_KEY_MARK, MARK_SIZE) == 0 &&
           !proxy_deadline_admits(
               rk_le_u64(command.once.fingerprint + MARK_SIZE),
               cluster_time_ms(&proposals->consensus->log->time, proposals->context->now_ms));
}

/* RK_BEHIND is the only status whose text a follower relays to the client. */
static enum rk_status admit_time(struct proposals *proposals, const struct rk_buf *frame)
{
    proposals->refusal = has_missed_deadline(proposals, frame)
                             ? "the write has missed its deadline"
                             : clock_guard_refusal(proposals->context, proposals->peers,
                                                   rk_frame_body(rk_buf_bytes(frame)));
    return proposals->refusal == NULL ? RK_OK : RK_BEHIND;
}

/* Renewals have a reserve. It is large, because after an election every instance of a fleet needs an entry. */
static bool is_backlog_full(const struct proposals *proposals, const struct rk_buf *frame)
{
    enum { TTL_UPDATES_FACTOR = 4 };
    const uint32_t count = pending_count(&proposals->outcomes.pending);
    const uint32_t limit = proposals->context->options->max_pending_writes;

    return count >= limit &&
           (count >= limit * TTL_UPDATES_FACTOR || !command_frame_is_renewal(frame));
}

/* Returns true and sets *ret if the command must not acquire its locks now. While the unapplied entries may end a
 * restore, the lost locks are not known yet. */
static bool withhold_locks(struct proposals *proposals, struct rk_buf *frame, struct origin origin,
                           enum rk_status *ret)
{
    const struct node_context *context = proposals->context;
    const uint64_t now_ms = cluster_time_ms(&proposals->consensus->log->time, context->now_ms);
    const bool is_known = context_has_applied_earlier_terms(context) &&
                          (!sm_is_restoring(context->sm) ||
                           restore_gate_is_closed(&proposals->restore_gate, context));
    struct sm_result result;

    if (is_known && now_ms >= proposals->lost_locks.until_ms) {
        return false;
    }
    sm_result_init(&result);
    const bool is_refused = lost_locks_refuse(is_known ? &proposals->lost_locks : NULL, context->sm,
                                              now_ms, rk_frame_body(rk_buf_bytes(frame)), &result);
    if (is_refused && is_known) {
        result.index = context->last_applied;
        rk_buf_done(frame);
        origin_done(context, origin, RK_OK, &result);
    }
    sm_result_done(&result);
    *ret = is_known ? RK_OK : RK_NOT_LEADER;
    return is_refused;
}

enum rk_status proposals_add(struct proposals *proposals, struct rk_buf *frame,
                             struct origin origin)
{
    struct node_context *context = proposals->context;
    struct quota_charge charge;
    enum rk_status status =
        quota_admit(&proposals->quota, context, proposals->growth + proposals->outcomes.growth,
                    rk_frame_body(rk_buf_bytes(frame)), &charge);

    if (status != RK_OK || withhold_locks(proposals, frame, origin, &status)) {
        return status;
    }
    if (context_is_below_serving_level(context) || context->awaits_history) {
        return RK_NOT_LEADER;
    }
    correct_write_time(proposals, frame);
    if (is_backlog_full(proposals, frame)) {
        return RK_BUSY;
    }
    status = admit_time(proposals, frame);
    origin.growth = charge.growth;
    status = status == RK_OK ? enqueue(proposals, frame, origin) : status;
    if (status == RK_OK && charge.is_exchange) {
        proposals->quota.exchange =
            (struct raft_entry_id){.term = context->view.hard_state.term,
                                   .index = context->view.last.index + proposals->count};
    }
    return status;
}

struct raft_entry_id proposals_add_own(struct proposals *proposals,
                                       const struct sm_command *command)
{
    struct rk_buf frame = command_frame(command);
    const struct raft_entry_id id = propose_alone(proposals, &frame);

    rk_buf_done(&frame);
    return id;
}

bool proposals_are_blocked(const struct proposals *proposals)
{
    return disk_room_available(proposals->consensus->log, proposals->peers) != DISK_ROOM_ALL ||
           restore_gate_is_closed(&proposals->restore_gate, proposals->context);
}

enum rk_status proposals_add_membership(struct proposals *proposals,
                                        const struct membership *membership)
{
    struct raft_config config;
    struct rk_buf frame;

    if (restore_gate_is_closed(&proposals->restore_gate, proposals->context)) {
        return RK_RESTORING;
    }
    proposals_flush(proposals);
    rk_buf_init(&frame, RK_FRAME_SIZE_MAX);
    const size_t begin = rk_frame_begin(&frame, RAFT_ENTRY_CONFIG);
    membership_encode(membership, &frame);
    rk_frame_end(&frame, begin);
    RK_ASSERT(!frame.overflowed);
    membership_to_raft(membership, &config);

    struct raft_entry entry = {
        .type = RAFT_ENTRY_CONFIG, .frame = rk_buf_bytes(&frame), .config = &config};
    struct block *block = block_take(&frame);
    const enum rk_status status = consensus_propose(proposals->consensus, &entry, &block, 1);
    block_unref(block);
    return status;
}
