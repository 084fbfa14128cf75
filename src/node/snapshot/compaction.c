#include "node/snapshot/compaction.h"

#include "base/min.h"
#include "node/common/fatal.h"
#include "node/snapshot/create.h"

enum {
    LAG_FACTOR = 8, /* in snapshot intervals */
    /* With a short snapshot interval, eight intervals pass during one transfer. The transfer would
     * then be abandoned and restarted forever. */
    LAG_ENTRIES_MIN = 200000,

    /* The pause after a slice, as a multiple of the slice's duration. Without pauses every write
     * waited for a slice, and throughput fell from 16,000 to 2,000 writes per second. */
    PAUSE_FACTOR = 2,
    SLICE_ENTRIES_MIN = 8,
    SLICE_ENTRIES_FIRST = 256,
    URGENT_SLICES_PER_TIMEOUT = 10, /* an urgent slice takes 1/10 of the election timeout */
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
    compaction->slice_entries = SLICE_ENTRIES_FIRST;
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
        /* Overwriting entries is much slower than deleting them, so the last slice is no guide. */
        compaction->slice_entries = SLICE_ENTRIES_MIN;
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

void compaction_turn(struct compaction *compaction)
{
    const struct snapshot_env *env = compaction->env;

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
    job->entries_max = compaction->slice_entries;
    compaction->is_busy = true;
    node_log_submit(env->log, job);
}

/* Entries may be of any size, so the size of a slice adapts to how long the last one took. */
static uint32_t next_slice(const struct compaction *compaction, uint64_t took_us)
{
    const uint32_t entries = compaction->slice_entries;
    const uint64_t timeout_us =
        (uint64_t)compaction->env->context->options->election_timeout_ms * 1000;
    const uint64_t target_us = compaction->urgency == COMPACTION_ROUTINE
                                   ? COMPACTION_SLICE_US
                                   : timeout_us / URGENT_SLICES_PER_TIMEOUT;

    if (took_us > target_us) {
        return entries > SLICE_ENTRIES_MIN ? entries / 2 : entries;
    }
    return entries < COMPACTION_ENTRIES_MAX ? entries * 2 : entries;
}

void compaction_done(struct compaction *compaction, const struct disk_job *job)
{
    const struct snapshot_env *env = compaction->env;

    RK_ASSERT(compaction->is_busy);
    if (job->status != RK_OK) {
        node_fatal(env->context, job->status, "storage_failed", job->last);
    }
    compaction->is_busy = false;
    compaction->slice_entries = next_slice(compaction, job->took_us);
    compaction->slice_due_ms = env->context->now_ms + 1 + PAUSE_FACTOR * job->took_us / 1000;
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
