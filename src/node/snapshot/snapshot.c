/* snapshot.c -- snapshots of the own state, from part to part:
 *
 *   a root is held -> the worker writes it, syncs, renames, reads back (taking.h) -> the disk thread notes it
 *   down (noted.h) -> the core hears of it (COMPACTED) and says up to where the log may go -> it goes
 *   (log_cut.h)
 *
 * Older ones are kept as long as the log reaches back to them, and while peers are being sent them. */
#include "base/log.h"
#include "node/internal.h"

const struct log_base *node_log_base(const struct node *node)
{
    return &node->snaps.cut.base;
}

const struct snap_info *node_snapshot_find(const struct node *node, struct raft_entry_id id)
{
    return noted_find(&node->snaps.noted, id);
}

uint64_t node_snapshot_oldest_version(const struct node *node)
{
    return node->snaps.taking.is_busy ? node->snaps.taking.root_version : UINT64_MAX;
}

void node_take_snapshot(struct node *node)
{
    taking_ask(&node->snaps.taking);
}

void node_snap_submit(struct node *node, struct snap_job *job)
{
    snap_submit(node->snap_thread, job);
}

void node_check_damaged(struct node *node, raft_index modify_index)
{
    replica_check_damaged(&node->check, &node->context, modify_index, node);
}

bool node_sending_uses(const struct node *node, struct raft_entry_id id)
{
    return sending_uses(&node->peers, id);
}

void node_sending_begin(struct node *node, struct peer *peer, const struct raft_message *offer)
{
    sending_begin(peer, &node->context, offer, node);
}

void node_receiving_answer(struct node *node, const struct raft_message *message)
{
    receiving_over(&node->snaps.receiving, message, node);
}

/* -- files -- */

static void retain_one(struct snap_job *job, struct raft_entry_id id)
{
    job->ids[job->ids_count] = id;
    job->ids_count++;
}

void node_snapshot_retain(struct node *node)
{
    const struct node_snapshots *snaps = &node->snaps;
    struct snap_job *job = snap_job_new(SNAP_RETAIN);

    job->ids_count = noted_ids(&snaps->noted, job->ids);
    if (snaps->taking.is_busy) {
        retain_one(job, snaps->taking.id);
    }
    if (snaps->noted.is_noting) {
        retain_one(job, snaps->noted.noting);
    }
    if (snaps->receiving.state >= RECEIVING_BUILD) {
        retain_one(job, snaps->receiving.ref.id);
    }
    node_snap_submit(node, job);
}

void node_snapshot_missed(struct node *node, const struct disk_job *job)
{
    if (noted_miss(&node->snaps.noted, job)) {
        taking_ask(&node->snaps.taking);
    }
}

/* -- one comes to count -- */

static void taken(struct node *node, const struct snap_job *job)
{
    struct noted_snapshots *noted = &node->snaps.noted;
    const raft_index index = job->info.ref.id.index;

    node_reclaim_later(node);
    if (!taking_done(&node->snaps.taking, &node->context, job, node)) {
        return;
    }
    if (index <= noted_newest_index(noted) || noted->is_noting ||
        !noted_has_place(noted, &node->context, index, node)) {
        node_snapshot_retain(node); /* the leader's came first, or meanwhile all are being sent */
        return;
    }
    noted_add(noted, &node->context, &job->info, node);
}

void node_snapshot_noted(struct node *node, const struct disk_job *job)
{
    struct node_snapshots *snaps = &node->snaps;

    if (job->status != RK_OK) {
        node_end(node, job->status, "storage_failed", job->noted.id.index);
    }
    noted_added(&snaps->noted, job);
    node_snapshot_retain(node);
    node_status_changed(node);
    if (snaps->receiving.state == RECEIVING_NOTED) {
        receiving_noted(&snaps->receiving, &node->context, node);
        return;
    }
    log_cut_begin(&snaps->cut, &node->context, noted_newest(&snaps->noted), node);
}

/* -- states that were replaced -- */

void node_snapshot_free_later(struct node *node, struct sm *sm, uint64_t version)
{
    replaced_add(&node->snaps.former, sm, version);
}

void node_snapshot_succeed(struct node *node, struct sm *sm)
{
    const uint64_t version = sm_publish(node->sm).version;

    sm_continue(sm, version);
    replaced_add(&node->snaps.former, node->sm, version + 1);
    node->sm = sm;
}

/* -- a turn -- */

static void take_result(struct node *node, struct snap_job *job)
{
    switch (job->type) {
    case SNAP_TAKE:
        taken(node, job);
        break;
    case SNAP_PIECE:
        sending_read(&node->context, job, node);
        break;
    case SNAP_RECEIVE:
        receiving_written(&node->snaps.receiving, &node->context, job, node);
        break;
    case SNAP_BUILD:
        receiving_built(&node->snaps.receiving, &node->context, job, node);
        break;
    case SNAP_RETAIN:
        if (job->status != RK_OK) {
            rk_log(RK_LOG_WARN, "snapshot", "old_one_stays", RK_END);
        }
        break;
    case SNAP_CHECK:
        node_restore_checked(node, job);
        break;
    case SNAP_RECORDS:
        node_restore_read(node, job);
        break;
    case SNAP_FREE:
        break;
    }
}

static void take_results(struct node *node)
{
    struct snap_job *job = NULL;

    while (rk_queue_pop(snap_results(node->snap_thread), &job, 1) == 1) {
        take_result(node, job);
        snap_job_free(job);
    }
}

void node_snapshot_turn(struct node *node)
{
    struct node_snapshots *snaps = &node->snaps;

    take_results(node);
    if (!snaps->taking.is_busy) { /* else the root that is held for it may be theirs */
        replaced_turn(&snaps->former, node->board, node);
    }
    taking_turn(&snaps->taking, &node->context, &snaps->noted, node->sm, node);
    receiving_turn(&snaps->receiving, &node->context, node);
    sending_turn(&node->peers, &node->context, node);
    log_cut_turn(&snaps->cut, &node->context, noted_newest(&snaps->noted), node);
}

uint64_t node_snapshot_deadline_ms(const struct node *node)
{
    const struct node_snapshots *snaps = &node->snaps;
    const uint64_t deadline_ms = sooner_ms(sending_deadline_ms(&node->peers, &node->context),
                                           log_cut_deadline_ms(&snaps->cut, &node->context));

    return snaps->former == NULL ? deadline_ms
                                 : sooner_ms(deadline_ms, node->context.now_ms + REPLACED_LOOK_MS);
}

void node_snapshot_done(struct node *node)
{
    receiving_close(&node->snaps.receiving);
    replaced_free_all(&node->snaps.former);
}
