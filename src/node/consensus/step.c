/* step.c -- one event through the core, and its outputs performed in field order. There is
 * no second place that does this. */
#include "base/assert.h"
#include "base/clock.h"
#include "base/frame.h"
#include "base/heap.h"
#include "base/log.h"
#include "node/internal.h"
#include "node/log/chain.h"

/* The core made this entry itself (the first of its term): the node makes its frame. */
static struct block *make_frame(struct node *node, struct raft_entry *entry)
{
    struct rk_buf frame;

    rk_buf_init(&frame, RK_FRAME_SIZE_MAX);
    node_first_entry(node, entry->id.index, &frame);
    entry->frame = rk_buf_bytes(&frame);
    return block_take(&frame);
}

/* What holds the frame of the write's entry `i`, referred to once more. */
static struct block *block_of(struct node *node, struct raft_entry *entry, uint32_t i, bool is_own)
{
    if (entry->frame.data == NULL) {
        return make_frame(node, entry);
    }
    return block_ref(is_own ? proposals_block(&node->writes.proposals, i) : node->core.received);
}

static enum raft_entry_type frame_type(const struct raft_entry *entry)
{
    return (enum raft_entry_type)entry->frame.data[RK_FRAME_HEADER_SIZE];
}

static void note_membership(struct node *node, const struct raft_entry *entry)
{
    struct rk_frame frame;
    uint32_t size = 0;
    struct membership membership;

    if (rk_frame_read(entry->frame, &frame, &size) != RK_OK ||
        membership_decode(frame.body, &membership) != RK_OK) {
        node_end(node, RK_CORRUPT, "configuration_unreadable", entry->id.index);
        return;
    }
    node_membership_entered(node, &membership, entry->id.index);
}

/* Returns the entry's chain. */
static uint64_t join_log(struct node *node, const struct raft_entry *entry, bool is_own)
{
    uint64_t chain = 0;

    if (is_own) {
        return chain_seal(&node->tail, &node->time, node->context.now_ms, entry);
    }
    if (!chain_follows(&node->tail, &node->time, node->context.now_ms, entry, &chain)) {
        node_end(node, RK_CORRUPT, "log_chain_differs_from_leader", entry->id.index);
    }
    return chain;
}

/* Takes one entry of the write, whose frame is in `block`, into the tail. */
static void write_entry(struct node *node, struct raft_entry *entry, struct block *block,
                        bool is_own)
{
    entry->type = frame_type(entry);
    const struct tail_entry held = {
        .term = entry->id.term,
        .chain = join_log(node, entry, is_own),
        .type = entry->type,
        .frame = entry->frame,
        .block = block,
    };
    RK_ASSERT(entry->id.index == node->tail.last + 1);
    tail_append(&node->tail, &held);
    if (entry->type == RAFT_ENTRY_CONFIG) {
        note_membership(node, entry);
    }
}

void node_disk_submit(struct node *node, struct disk_job *job)
{
    node->disk_jobs++;
    job->submitted_us = rk_monotonic_us();
    disk_submit(node->disk, job);
}

/* What the write takes away, before its entries come. */
static void make_room(struct node *node, const struct raft_write *write)
{
    if (write->snapshot != NULL) {
        node_install_log(node, write->snapshot);
    }
    if (write->truncate_from != 0) {
        chain_cut(&node->tail, write->truncate_from, node->core.decoded);
        proposals_truncate(&node->writes.proposals, write->truncate_from, node);
        node_membership_truncated(node, write->truncate_from);
    }
}

static void perform_write(struct node *node, bool is_own)
{
    const struct raft_write *write = &node->core.outputs->write;
    struct disk_job *job = disk_job_of_write(write, node->core.outputs->write_number);

    make_room(node, write);
    for (uint32_t i = 0; i < job->blocks_count; i++) {
        job->blocks[i] = block_of(node, &job->entries[i], i, is_own);
        write_entry(node, &job->entries[i], job->blocks[i], is_own);
    }
    node_disk_submit(node, job);
}

static void perform_messages(struct node *node)
{
    for (uint32_t i = 0; i < node->core.outputs->messages_count; i++) {
        const struct raft_message *message = &node->core.outputs->messages[i];
        if (message->after_write > node->core.durable_write) {
            outbox_hold(&node->core.outbox, message);
        } else {
            node_send(node, message);
        }
    }
}

static void log_role(const struct node *node, const struct raft_view *view)
{
    const struct member *leader = membership_by_id(&node->context.membership, view->leader);

    rk_log(RK_LOG_INFO, "raft", "role", RK_TEXT("role", raft_role_name(view->role)),
           RK_U64("term", view->hard_state.term),
           RK_TEXT("leader", leader != NULL ? leader->name : ""),
           RK_U64("last_index", view->last.index), RK_U64("last_term", view->last.term),
           RK_U64("commit_index", view->commit_index), RK_END);
}

/* Leadership lost: what was proposed may still commit. Reads changed nothing and are asked again. */
static void role_changed(struct node *node, const struct raft_view *before)
{
    const struct raft_view *view = &node->context.view;

    node_status_changed(node);
    if (before->is_recovering && !view->is_recovering) {
        rk_log(RK_LOG_INFO, "node", "log_refilled", RK_U64("last_index", view->last.index), RK_END);
    }
    if (view->role != before->role || view->leader != before->leader ||
        (view->leader != 0 && view->hard_state.term != before->hard_state.term)) {
        log_role(node, view);
    }
    if (view->role == RAFT_LEADER && before->role != RAFT_LEADER) {
        node->context.led_since_ms = node->context.now_ms;
    }
    if (before->role == RAFT_LEADER &&
        (view->role != RAFT_LEADER || view->hard_state.term != before->hard_state.term)) {
        proposals_await(&node->writes.proposals, &node->context);
        reads_retry(&node->reads, &node->context, node);
    }
}

enum rk_status node_step(struct node *node, const struct raft_event *event)
{
    const struct raft_view before = node->context.view;
    struct raft_event timed = *event;

    timed.boot_ms = rk_boottime_ms();
    const enum rk_status status = raft_step(node->core.raft, &timed, node->core.outputs);
    const bool is_own =
        event->type != RAFT_EVENT_RECEIVED || event->message->type != RAFT_APPEND_REQUEST;

    RK_ASSERT_DEEP((raft_check(node->core.raft), true));
    node->context.view = raft_view(node->core.raft);
    lease_publish(&node->lease, node->context.view.lease_end_ms, node->context.view.commit_index);
    if (node->core.outputs->write_number != 0) {
        perform_write(node, is_own);
    }
    perform_messages(node);
    reads_confirmed(&node->reads, &node->context, node->core.outputs, node);
    if (node->context.view.role != before.role || node->context.view.leader != before.leader ||
        node->context.view.hard_state.term != before.hard_state.term ||
        node->context.view.is_term_committed != before.is_term_committed ||
        node->context.view.is_recovering != before.is_recovering) {
        role_changed(node, &before);
    }
    return status;
}

void node_persisted(struct node *node, struct disk_job *job)
{
    if (job->status != RK_OK) {
        node_end(node, job->status, "storage_failed", node->context.view.last.index);
        return;
    }
    node->core.durable_write = job->write_number;
    rk_meter_since(node->context.meter, RK_MEASURE_DISK_RESULT, job->done_us, node->turned_us, 1);
    const struct raft_event event = {
        .type = RAFT_EVENT_PERSISTED,
        .now_ms = node->context.now_ms,
        .write_number = job->write_number,
    };
    const enum rk_status status = node_step(node, &event);
    RK_ASSERT(status == RK_OK);
    for (const struct raft_message *held =
             outbox_take(&node->core.outbox, node->core.durable_write);
         held != NULL; held = outbox_take(&node->core.outbox, node->core.durable_write)) {
        node_send(node, held);
    }
}
