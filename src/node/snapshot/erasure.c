#include "node/snapshot/erasure.h"

#include "base/log.h"
#include "base/min.h"
#include "encryption/keyring.h"
#include "node/common/command_frame.h"
#include "node/common/fatal.h"
#include "statemachine/apps/apps.h"
#include "statemachine/command.h"

/* -- requests -- */

/* The disk thread runs its jobs in order, so the mark is durable before any later snapshot is recorded. Until then,
 * a restart applies the `kv forget` again. */
static void set_mark(struct erasure *erasure, bool is_erasing)
{
    struct disk_job *job = disk_job_new(DISK_MARK_ERASING);

    erasure->env->list->keeps_only_newest = is_erasing;
    job->is_erasing = is_erasing;
    node_log_submit(erasure->env->log, job);
}

void erasure_open(struct erasure *erasure, const struct log_store *store)
{
    if (store->is_erasing) {
        erasure->env->list->keeps_only_newest = true;
        erasure->is_requested = true;
        erasure->requested_ms = erasure->env->context->now_ms;
        erasure->index = store->bounds.last.index; /* the `kv forget` may not be applied yet */
    }
}

void erasure_request(struct erasure *erasure)
{
    if (erasure->is_requested) {
        return;
    }
    if (erasure->phase == ERASURE_IDLE) {
        set_mark(erasure, true);
    }
    erasure->is_requested = true;
    erasure->requested_ms = erasure->env->context->now_ms;
}

/* The state machine ignores a merge that a `kv forget` has overtaken, but its entry may hold the erased value. */
static bool has_overtaken_merge(const struct erasure *erasure, struct rk_bytes body)
{
    const struct sm_root root = sm_view(erasure->env->context->sm);
    struct sm_command command;
    struct sm_app_merged item;
    struct sm_app app;

    if (sm_command_decode(body, &command) != RK_OK || command.type != SM_COMMAND_APP_MERGED) {
        return false;
    }
    while (sm_app_merged_next(&command.app_merged, &item)) {
        if (item.merged_index < erasure->forget_index &&
            !(sm_app_get(&root, item.name, &app) && app.merged_index == item.merged_index)) {
            return true;
        }
    }
    return false;
}

void erasure_applied(struct erasure *erasure, const struct rk_frame *frame)
{
    const uint8_t type = frame->type == RAFT_ENTRY_COMMAND ? command_inner_type(frame->body) : 0;

    if (type == SM_COMMAND_KV_FORGET || frame->index != erasure->applied_index + 1) {
        erasure->forget_index = frame->index;
    }
    erasure->applied_index = frame->index;
    if (type == SM_COMMAND_KV_FORGET ||
        (type == SM_COMMAND_APP_MERGED && has_overtaken_merge(erasure, frame->body))) {
        erasure_request(erasure);
    }
}

/* -- rounds -- */

static void begin_round(struct erasure *erasure)
{
    const struct node_context *context = erasure->env->context;

    erasure->is_requested = false;
    erasure->next_round_ms = context->now_ms + ERASURE_INTERVAL_MS;
    erasure->phase = ERASURE_PREPARING;
    erasure->peer_wait_until_ms = erasure->requested_ms + ERASURE_PEER_WAIT_MS;
    if (erasure->index < context->last_applied) {
        erasure->index = context->last_applied;
    }
}

static void end_round(struct erasure *erasure)
{
    rk_log(RK_LOG_INFO, "snapshot", "erased", RK_U64("index", erasure->index), RK_END);
    erasure->phase = ERASURE_IDLE;
    /* Rounds can follow each other indefinitely, so a change of the key cannot wait for the last one. */
    if (!erasure->is_requested || erasure->changes_key || keyring_is_change_due()) {
        set_mark(erasure, erasure->is_requested);
    }
}

/* Scrubbing writes several megabytes. On a full disk that would end the process, and again after each restart. */
static bool is_scrub_wanted(const struct erasure *erasure)
{
    const struct node_log *log = erasure->env->log;

    return !erasure->is_busy && log->is_space_known && !log->is_nearly_full &&
           (erasure->phase == ERASURE_PREPARING || erasure->phase == ERASURE_FINISHING);
}

void erasure_job_done(struct erasure *erasure, const struct disk_job *job)
{
    struct node_context *context = erasure->env->context;

    if (job->status != RK_OK) {
        node_fatal(context, job->status, "storage_failed", erasure->index);
    }
    if (job->type != DISK_SCRUB) {
        return;
    }
    erasure->is_busy = false;
    erasure->scrub_due_ms = context->now_ms + job->took_us / 1000; /* leaves time for writes */
    if (job->scrub == LOG_SCRUB_MORE) {
        return;
    }
    if (erasure->phase == ERASURE_FINISHING) {
        end_round(erasure);
        return;
    }
    /* The key changes only when the mark is set, which preceded this scrub. */
    erasure->changes_key = keyring_stored().count > 1;
    if (job->scrub != LOG_SCRUB_REWRITTEN || erasure->changes_key) {
        /* Any entry so far may be on a reused page, or have the previous key. */
        erasure->index = context->view.last.index;
    }
    erasure->phase = ERASURE_SNAPSHOTTING;
}

static bool is_sending_snapshot(const struct node_peers *peers)
{
    for (uint32_t i = 0; i < peers->count; i++) {
        if (peers->items[i].sending.is_active && peers->items[i].sending.is_asked) {
            return true;
        }
    }
    return false;
}

/* The new snapshot ends the transfers of older ones, so they get some time to finish. */
static void snapshot_turn(struct erasure *erasure, bool waits_for_peers)
{
    const struct snapshot_env *env = erasure->env;

    if (snapshot_list_newest_index(env->list) >= erasure->index) {
        erasure->phase = ERASURE_COMPACTING;
    } else if (env->context->last_applied >= erasure->index && !erasure->create->is_busy &&
               !env->list->is_recording &&
               !(waits_for_peers && is_sending_snapshot(env->transport->peers))) {
        snapshot_create_request(erasure->create);
    }
}

static void compaction_phase_turn(struct erasure *erasure, bool waits_for_peers)
{
    if (erasure->env->log->base.id.index >= erasure->index) {
        compaction_set_urgency(erasure->compaction, COMPACTION_ROUTINE, 0);
        erasure->phase = erasure->changes_key ? ERASURE_REKEYING : ERASURE_FINISHING;
    } else {
        compaction_set_urgency(erasure->compaction,
                               waits_for_peers ? COMPACTION_URGENT : COMPACTION_OVERDUE,
                               erasure->index);
    }
}

bool erasure_begins_rekey(struct erasure *erasure)
{
    if (erasure->phase != ERASURE_REKEYING || erasure->is_busy || erasure->create->is_busy ||
        erasure->env->log->is_nearly_full ||
        erasure->env->context->now_ms < erasure->rekey_due_ms) {
        return false;
    }
    erasure->is_busy = true;
    return true;
}

void erasure_rekey_done(struct erasure *erasure, enum rk_status status)
{
    erasure->is_busy = false;
    if (status == RK_OK) {
        erasure->phase = ERASURE_FINISHING;
        return;
    }
    if (status != RK_BUSY) {
        rk_log(RK_LOG_WARN, "snapshot", "rekey_failed", RK_TEXT("status", rk_status_text(status)),
               RK_END);
    }
    /* A newer snapshot supersedes an unreadable file or an abandoned transfer. */
    snapshot_create_request(erasure->create);
    erasure->rekey_due_ms = erasure->env->context->now_ms + ERASURE_INTERVAL_MS;
}

void erasure_turn(struct erasure *erasure)
{
    const struct snapshot_env *env = erasure->env;
    const struct node_context *context = env->context;

    if (context->standing != STANDING_MEMBER) {
        return;
    }
    if (erasure->phase == ERASURE_IDLE && keyring_is_change_due()) {
        erasure_request(erasure);
    }
    /* A received snapshot that is being recorded has yet to replace the log. */
    if (erasure->phase == ERASURE_IDLE && erasure->is_requested && !env->list->is_recording &&
        context->now_ms >= erasure->next_round_ms) {
        begin_round(erasure);
    }
    /* A new leader may have truncated the log. */
    erasure->index = rk_min_u64(erasure->index, context->view.last.index);
    const bool waits_for_peers = context->now_ms < erasure->peer_wait_until_ms;
    if (erasure->phase == ERASURE_SNAPSHOTTING) {
        snapshot_turn(erasure, waits_for_peers);
    }
    if (erasure->phase == ERASURE_COMPACTING) {
        compaction_phase_turn(erasure, waits_for_peers);
    }
    if (is_scrub_wanted(erasure) && context->now_ms >= erasure->scrub_due_ms) {
        erasure->is_busy = true;
        node_log_submit(env->log, disk_job_new(DISK_SCRUB));
    }
}

/* Only scrubbing needs a deadline. The free-space check wakes the node often enough for the other phases. */
uint64_t erasure_deadline_ms(const struct erasure *erasure)
{
    return is_scrub_wanted(erasure) && erasure->env->context->standing == STANDING_MEMBER
               ? erasure->scrub_due_ms
               : UINT64_MAX;
}
