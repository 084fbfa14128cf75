#include "node/snapshot/snapshots.h"

#include "base/min.h"
#include "node/common/fatal.h"
#include "node/peer/peers.h"
#include "node/peer/replica_check.h"
#include "node/snapshot/sending.h"
#include "statemachine/image/restore.h"

void snapshots_open(struct node_snapshots *snaps, struct node_applier *applier,
                    struct node_writes *writes)
{
    struct consensus *consensus = applier->consensus;

    snaps->env = (struct snapshot_env){
        .context = consensus->context,
        .consensus = consensus,
        .transport = consensus->transport,
        .log = consensus->log,
        .list = &snaps->list,
    };
    snaps->applier = applier;
    snaps->restore = (struct node_restore){.env = &snaps->env, .writes = writes};
    snaps->list.log = consensus->log;
    snaps->list.peers = consensus->transport->peers;
    snaps->create.env = &snaps->env;
    snaps->compaction.env = &snaps->env;
    snaps->erasure = (struct erasure){
        .env = &snaps->env, .create = &snaps->create, .compaction = &snaps->compaction};
    snaps->receiving.env = &snaps->env;
}

void snapshots_close(struct node_snapshots *snaps)
{
    restore_close(&snaps->restore);
    receiving_close(&snaps->receiving);
    replaced_free_all(&snaps->replaced);
}

/* -- files -- */

/* Deletes the files that are neither recorded in the log store nor about to be. */
static void delete_unused_files(struct node_snapshots *snaps, enum snap_job_type type)
{
    struct snap_job *job = snap_job_new(type);

    job->ids_count = snapshot_list_ids(&snaps->list, job->ids);
    if (snaps->create.is_busy) {
        job->ids[job->ids_count++] = snaps->create.id;
    }
    if (snaps->list.is_recording) {
        job->ids[job->ids_count++] = snaps->list.recording;
    }
    if (snaps->receiving.state >= RECEIVING_BUILDING) {
        job->ids[job->ids_count++] = snaps->receiving.ref.id;
    }
    job->drops_received = receiving_drop_outdated(&snaps->receiving);
    snaps->receiving.has_unused_file = false;
    snap_submit(snaps->env.thread, job);
}

void snapshots_files_checked(struct node_snapshots *snaps, const struct disk_job *job)
{
    if (snapshot_list_drop_missing(&snaps->list, job)) {
        snapshot_create_request(&snaps->create);
    }
    /* An old snapshot may take the room of the next one. Removing its record needs a little room too. */
    if (job->space.is_tight && !snaps->create.is_busy &&
        node_log_disk(snaps->env.log) != WIRE_DISK_NEARLY_FULL) {
        snapshot_list_prune(&snaps->list);
    }
}

static void record_created(struct node_snapshots *snaps, const struct snap_job *job)
{
    struct snapshot_list *list = &snaps->list;
    const raft_index index = job->info.ref.id.index;

    snaps->applier->is_reclaim_due = true;
    if (!snapshot_create_done(&snaps->create, job)) {
        return;
    }
    /* A snapshot from the leader may have come first, or all slots may be in use for transfers. */
    if (index <= snapshot_list_newest_index(list) || list->is_recording ||
        !snapshot_list_has_slot(list, index)) {
        delete_unused_files(snaps, SNAP_RETAIN);
        return;
    }
    snapshot_list_add(list, &job->info);
}

/* -- replacing the state -- */

/* Readers keep their roots of the old state. Root version numbers continue in the new state. */
static void replace_state(struct node_snapshots *snaps, struct sm *sm)
{
    struct node_context *context = snaps->env.context;
    const uint64_t version = sm_publish(context->sm).version;

    sm_continue(sm, version);
    replaced_add(&snaps->replaced, context->sm, version + 1);
    context->sm = sm;
}

void snapshots_applied(struct node_snapshots *snaps, const struct rk_frame *frame)
{
    const struct node_context *context = snaps->env.context;
    struct sm *discarded = sm_take_discarded(context->sm);
    struct sm *restored = sm_take_successor(context->sm);

    if (discarded != NULL) {
        replaced_add(&snaps->replaced, discarded, 0);
    }
    if (restored != NULL) {
        lost_locks_note(&snaps->restore.writes->proposals->lost_locks, context->sm, restored);
        replace_state(snaps, restored);
        rk_log(RK_LOG_WARN, "restore", "restored", RK_U64("index", context->last_applied), RK_END);
    }
    snaps->create.applied_bytes += RK_FRAME_HEADER_SIZE + frame->payload.size;
    node_log_applied(snaps->env.log, RK_FRAME_HEADER_SIZE + frame->payload.size);
    erasure_applied(&snaps->erasure, frame);
}

static void install_received(struct node_snapshots *snaps)
{
    const struct snapshot_env *env = &snaps->env;
    const struct snap_info *info = &snaps->receiving.info;
    struct sm *sm = receiving_install(&snaps->receiving);

    if (sm == NULL) {
        return;
    }
    replace_state(snaps, sm);
    apply_set(env->context, info->ref.id, info->chain);
    snaps->compaction.wanted = info->ref.id.index;
    snaps->create.applied_bytes = 0;
    cluster_time_note(&env->log->time, sm_publish(sm).time_ms, env->context->now_ms);
    replica_check_replaced(env->transport->check, env->context);
    rk_log(RK_LOG_INFO, "snapshot", "installed", RK_U64("index", info->ref.id.index),
           RK_U64("term", info->ref.id.term), RK_END);
}

void snapshots_recorded(struct node_snapshots *snaps, const struct disk_job *job)
{
    const struct snapshot_env *env = &snaps->env;

    if (job->status != RK_OK) {
        node_fatal(env->context, job->status, "storage_failed", job->noted.id.index);
    }
    snapshot_list_added(&snaps->list, job);
    delete_unused_files(snaps, SNAP_RETAIN);
    env->context->is_status_stale = true;
    if (snaps->receiving.state == RECEIVING_RECORDING) {
        install_received(snaps);
    } else {
        compaction_begin(&snaps->compaction);
    }
}

/* -- the event loop -- */

void snapshots_deliver(struct node_snapshots *snaps)
{
    const struct snapshot_env *env = &snaps->env;
    struct consensus_results *results = &env->consensus->results;

    for (uint32_t i = 0; i < results->offers_count; i++) {
        struct peer *peer = peers_find(env->transport->peers, results->offers[i].to);
        if (peer != NULL) {
            sending_begin(env, peer, &results->offers[i]);
        }
    }
    results->offers_count = 0;
    receiving_deliver(&snaps->receiving);
}

static void finish_job(struct node_snapshots *snaps, struct snap_job *job)
{
    switch (job->type) {
    case SNAP_TAKE:
        record_created(snaps, job);
        break;
    case SNAP_PIECE:
        sending_read(&snaps->env, job);
        break;
    case SNAP_RECEIVE:
        receiving_written(&snaps->receiving, job);
        break;
    case SNAP_BUILD:
        receiving_built(&snaps->receiving, job);
        break;
    case SNAP_RETAIN:
        if (job->status != RK_OK) {
            rk_log(RK_LOG_WARN, "snapshot", "old_one_stays", RK_END);
        }
        break;
    case SNAP_REKEY:
        erasure_rekey_done(&snaps->erasure, job->status);
        break;
    case SNAP_CHECK:
        restore_checked(&snaps->restore, job);
        break;
    case SNAP_RECORDS:
        restore_read(&snaps->restore, job);
        break;
    case SNAP_FREE:
        break;
    }
}

void snapshots_turn(struct node_snapshots *snaps)
{
    const struct snapshot_env *env = &snaps->env;
    struct snap_job *job = NULL;

    while (rk_queue_pop(snap_results(env->thread), &job, 1) == 1) {
        finish_job(snaps, job);
        snap_job_free(job);
    }
    if (!snaps->create.is_busy) { /* the pinned root may belong to a replaced state */
        replaced_turn(&snaps->replaced, snaps->applier->board, env->thread);
    }
    erasure_turn(&snaps->erasure);
    if (erasure_begins_rekey(&snaps->erasure)) {
        delete_unused_files(snaps, SNAP_REKEY);
    }
    snapshot_create_turn(&snaps->create);
    /* The entries that a received snapshot skips may include a `kv forget`. */
    if (snaps->receiving.state == RECEIVING_BUILT &&
        (sm_view(snaps->receiving.sm).versions.state.is_configured ||
         sm_view(snaps->receiving.sm).apps.rows != NULL)) {
        erasure_request(&snaps->erasure);
    }
    receiving_turn(&snaps->receiving);
    if (snaps->receiving.has_unused_file) {
        delete_unused_files(snaps, SNAP_RETAIN);
    }
    sending_turn(env);
    compaction_turn(&snaps->compaction);
}

uint64_t snapshots_deadline_ms(const struct node_snapshots *snaps)
{
    const struct snapshot_env *env = &snaps->env;
    const uint64_t deadline_ms =
        rk_min_u64(rk_min_u64(sending_deadline_ms(env), erasure_deadline_ms(&snaps->erasure)),
                   compaction_deadline_ms(&snaps->compaction));

    return snaps->replaced == NULL
               ? deadline_ms
               : rk_min_u64(deadline_ms, env->context->now_ms + REPLACED_POLL_MS);
}
