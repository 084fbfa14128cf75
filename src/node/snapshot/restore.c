/* restore.c -- PUT /v1/snapshot: a backup replaces the whole state, through the log.
 *
 * Whichever node was sent the backup drives it: it checks it whole, and then sends its parts as
 * writes of its own, a piece at a time, each piece once the one before is applied. On a follower they go
 * to the leader like any other write. So nothing new moves bytes between nodes, and a backup may be of
 * any size.
 *
 * The parts count only one behind the other (statemachine/image/restore.h). For that the leader, from the
 * beginning that it proposes to the end, takes no other write: the gate. It opens by itself when
 * nobody has gone on for a while. A new leader's first entry ends the restore everywhere. */
#include "node/snapshot/restore.h"

#include "base/assert.h"
#include "base/frame.h"
#include "base/heap.h"
#include "base/log.h"
#include "node/internal.h"
#include "statemachine/image/restore.h"

/* ---- the state that is replaced ---- */

void node_restore_applied(struct node *node)
{
    struct sm *discarded = sm_take_discarded(node->sm);
    struct sm *successor = sm_take_successor(node->sm);

    if (discarded != NULL) {
        node_snapshot_free_later(node, discarded, 0);
    }
    if (successor != NULL) {
        node_snapshot_succeed(node, successor);
        rk_log(RK_LOG_WARN, "restore", "restored", RK_U64("index", node->context.last_applied),
               RK_END);
    }
}

/* ---- who drives it ---- */

void node_restore_work(struct node *node, enum snap_job_type type, struct restore_source *source)
{
    struct snap_job *job = snap_job_new(type);

    job->restore = source;
    snap_submit(node->snap_thread, job);
}

void node_restore_send(struct node *node, const struct sm_command *part)
{
    struct client_request *request = rk_heap_zalloc(1, sizeof(*request));

    request->kind = CLIENT_WRITE;
    request->is_restore_part = true;
    request->give_up_ms = node->context.now_ms + context_patience_ms(&node->context);
    sm_result_init(&request->result);
    rk_buf_init(&request->frame, RK_FRAME_SIZE_MAX);
    const size_t begin = rk_frame_begin(&request->frame, RAFT_ENTRY_COMMAND);
    sm_command_encode(part, &request->frame);
    rk_frame_end(&request->frame, begin);
    RK_ASSERT(!request->frame.overflowed);
    node_writes_add(node, request);
    node->is_turn_due = true;
}

void node_restore_begin(struct node *node, struct client_request *request)
{
    restore_drive_begin(&node->restore.drive, request, node->context.options->max_restore_size,
                        node);
}

void node_restore_checked(struct node *node, const struct snap_job *job)
{
    struct restore_source *source = job->restore;
    enum rk_status status = job->status;

    if (status == RK_OK) {
        source->why = node_quota_restore_refusal(node, source->summary.state_size);
        status = source->why != NULL ? RK_TOO_LARGE : RK_OK;
    }
    restore_drive_checked(&node->restore.drive, status, &node->prng, node);
}

void node_restore_read(struct node *node, const struct snap_job *job)
{
    restore_drive_read(&node->restore.drive, job, node);
}

void node_restore_part_done(struct node *node, struct client_request *part, enum rk_status status)
{
    const bool is_refused = status == RK_OK && !part->result.accepted;

    restore_drive_answered(&node->restore.drive, is_refused ? RK_CONFLICT : status,
                           part->result.index);
    sm_result_done(&part->result);
    rk_buf_done(&part->frame);
    rk_heap_free(part);
    node->is_turn_due = true;
}

void node_restore_turn(struct node *node)
{
    restore_gate_turn(&node->restore.gate, &node->context, node);
    restore_drive_turn(&node->restore.drive, node);
}

uint64_t node_restore_deadline_ms(const struct node *node)
{
    return restore_gate_deadline_ms(&node->restore.gate, &node->context);
}

bool node_restore_holds_log(const struct node *node)
{
    return restore_gate_is_closed(&node->restore.gate, &node->context);
}

bool node_restore_is_idle(const struct node *node)
{
    return node->restore.drive.request == NULL;
}

void node_restore_stop(struct node *node)
{
    restore_drive_stop(&node->restore.drive, node);
}

void node_restore_free(struct node *node)
{
    restore_source_free(node->restore.drive.source);
}
