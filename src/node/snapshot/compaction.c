#include "node/snapshot/compaction.h"

#include "base/min.h"
#include "node/common/fatal.h"
#include "node/snapshot/create.h"

enum {
    LAG_FACTOR = 8, /* in snapshot intervals */
    /* With a short snapshot interval, eight intervals pass during one transfer. The transfer would
     * then be abandoned and restarted forever. */
    LAG_ENTRIES_MIN = 200000,
};

uint64_t compaction_lag_max(const struct snapshot_env *env)
{
    const struct node_context *context = env->context;
    const raft_index floor =
        node_log_index_before(env->log, 2 * snapshot_create_interval_bytes(env));
    const uint64_t max = (uint64_t)LAG_FACTOR * snapshot_create_interval(context->options).min +
                         context->options->trailing_entries;

    return rk_min_u64(rk_max_u64(max, LAG_ENTRIES_MIN),
                      floor > 0 ? context->view.last.index - floor : UINT64_MAX);
}

void compaction_open(struct compaction *compaction, const struct log_bounds *bounds)
{
    compaction->wanted = bounds->base.index;
}

/* -- the new base of the log -- */

/* The core moves view.base towards `wanted`, as far as lagging peers and transfers allow. */
static void notify_core(struct compaction *compaction)
{
    const struct snapshot_env *env = compaction->env;
    const struct snap_info *newest = snapshot_list_newest(env->list);
    const uint64_t lag_max = compaction->urgency == COMPACTION_OVERDUE || env->log->is_nearly_full
                                 ? 0
                                 : compaction_lag_max(env);
    struct raft_snapshot snapshot;

    RK_ASSERT(newest != NULL);
    compaction->wanted = rk_min_u64(compaction->wanted, newest->ref.id.index);
    snapshot_list_to_raft(newest, &snapshot);
    snapshot_notify(env, (struct raft_event){
                             .type = RAFT_EVENT_COMPACTED,
                             .compacted = {.snapshot = &snapshot,
                                           .base_index = compaction->wanted,
                                           .lag_max = lag_max},
                         });
    compaction->notify_ms = env->context->now_ms + COMPACTION_NOTIFY_MS;
}

void compaction_begin(struct compaction *compaction)
{
    const raft_index index = snapshot_list_newest_index(compaction->env->list);
    const uint64_t trailing = compaction->env->context->options->trailing_entries;

    compaction->wanted = rk_max_u64(index > trailing ? index - trailing : 0,
                                    node_log_trailing_floor(compaction->env->log));
    notify_core(compaction);
}

void compaction_set_urgency(struct compaction *compaction, enum compaction_urgency urgency,
                            raft_index index)
{
    if (compaction->urgency == COMPACTION_ROUTINE) {
        compaction->notify_ms = 0;
    }
    compaction->urgency = urgency;
    if (compaction->wanted < index) {
        compaction->wanted = index;
    }
}

/* Whether to notify the core again. A snapshot transfer that blocked compaction may have ended, or a
 * received snapshot that was never installed may have become usable now that its entries are applied. */
static bool should_notify(const struct compaction *compaction)
{
    const struct node_context *context = compaction->env->context;
    const raft_index newest = snapshot_list_newest_index(compaction->env->list);
    const bool is_due =
        context->view.base.index < compaction->wanted || context->view.snapshot.index < newest;

    return newest > 0 && is_due && context->now_ms >= compaction->notify_ms &&
           newest <= context->view.last_applied;
}

/* -- slices -- */

static bool is_slice_wanted(const struct compaction *compaction)
{
    const struct snapshot_env *env = compaction->env;

    return !compaction->is_busy && env->log->base.id.index < env->context->view.base.index;
}

/* On a tight disk, a step of shrinking the database follows each slice, and takes several syncs. */
static uint64_t scale(const struct compaction *compaction)
{
    return compaction->urgency != COMPACTION_ROUTINE || compaction->env->log->space.is_tight
               ? COMPACTION_URGENT_FACTOR
               : 1;
}

/* A slice deletes more than the log has gained since the previous one, however long that took. The freed pages may pass
 * through the WAL, so they must fit on the disk. */
static uint64_t slice_bytes(const struct compaction *compaction)
{
    const struct node_log *log = compaction->env->log;
    const uint64_t gained = log->applied_bytes - compaction->applied_bytes;
    const uint64_t bytes = (scale(compaction) * COMPACTION_SLICE_BYTES) + (2 * gained);

    return log->is_space_known ? rk_min_u64(bytes, log->space.free_bytes / 4) : bytes;
}

void compaction_turn(struct compaction *compaction)
{
    const struct snapshot_env *env = compaction->env;

    if (env->log->base.id.index >= env->context->view.base.index) {
        compaction->applied_bytes = env->log->applied_bytes;
    }
    /* Deleting entries needs a little room itself. */
    if (env->log->space.is_tight && node_log_disk(env->log) != WIRE_DISK_NEARLY_FULL) {
        compaction->wanted = snapshot_list_newest_index(env->list);
    }
    if (should_notify(compaction)) {
        notify_core(compaction);
    }
    if (!is_slice_wanted(compaction) || env->context->now_ms < compaction->slice_due_ms) {
        return;
    }
    struct disk_job *job = disk_job_new(DISK_COMPACT);
    job->last = env->context->view.base.index;
    job->bytes_max = (size_t)slice_bytes(compaction);
    compaction->applied_bytes = env->log->applied_bytes;
    compaction->is_busy = true;
    node_log_submit(env->log, job);
}

void compaction_done(struct compaction *compaction, const struct disk_job *job)
{
    const struct snapshot_env *env = compaction->env;

    RK_ASSERT(compaction->is_busy);
    if (job->status != RK_OK) {
        node_fatal(env->context, job->status, "storage_failed", job->last);
    }
    compaction->is_busy = false;
    compaction->slice_due_ms = env->context->now_ms + (scale(compaction) * COMPACTION_PAUSE_MS);
    if (job->base.index > env->log->base.id.index) { /* unless a snapshot has replaced the log */
        env->log->base = (struct log_base){.id = job->base, .chain = job->base_chain};
    }
}

uint64_t compaction_deadline_ms(const struct compaction *compaction)
{
    const uint64_t slice_ms = is_slice_wanted(compaction) ? compaction->slice_due_ms : UINT64_MAX;
    const bool is_held_back = compaction->env->context->view.base.index < compaction->wanted;

    return is_held_back ? rk_min_u64(slice_ms, compaction->notify_ms) : slice_ms;
}
