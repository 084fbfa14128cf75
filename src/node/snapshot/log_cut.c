/* log_cut.c -- see log_cut.h. */
#include "node/snapshot/log_cut.h"

#include "base/assert.h"
#include "base/clock.h"
#include "node/common/end.h"
#include "node/consensus/step.h"
#include "node/snapshot/noted.h"

enum {
    LAG_FACTOR = 8, /* in snapshots' worth of log */
    /* Where snapshots are taken often, eight of them are written in the time that one needs to get to a
     * peer: given up and begun anew, a transfer would never end. */
    LAG_ENTRIES_MIN = 200000,

    /* So many times as long as a slice took, the disk is the writes' alone: slice upon slice, each of
     * them waited for one, and there were 2,000 a second instead of 16,000. */
    PAUSE_FACTOR = 2,
    SLICE_ENTRIES_MIN = 8,
};

uint64_t log_cut_lag_max(const struct node_context *context)
{
    const uint64_t max = (uint64_t)LAG_FACTOR * context->options->snapshot_entries +
                         context->options->trailing_entries;

    return max > LAG_ENTRIES_MIN ? max : LAG_ENTRIES_MIN;
}

void log_cut_open(struct log_cut *cut, const struct log_bounds *bounds)
{
    cut->base = (struct log_base){.id = bounds->base, .chain = bounds->base_chain};
    cut->wanted = bounds->base.index;
    cut->slice_entries = LOG_CUT_ENTRIES_MAX / 4;
}

void log_cut_replaced(struct log_cut *cut, const struct log_base *base)
{
    cut->base = *base;
    cut->wanted = base->id.index;
}

/* -- up to where -- */

/* Tells the core how far the log may be cut; what it says then depends on the transfers. */
static void ask(struct log_cut *cut, const struct node_context *context,
                const struct snap_info *newest, struct node *node)
{
    struct raft_snapshot snapshot;

    noted_to_raft(newest, &snapshot);
    const struct raft_event event = {
        .type = RAFT_EVENT_COMPACTED,
        .now_ms = context->now_ms,
        .boot_ms = rk_boottime_ms(),
        .compacted = {.snapshot = &snapshot,
                      .base_index = cut->wanted,
                      .lag_max = log_cut_lag_max(context)},
    };
    const enum rk_status status = node_step(node, &event);
    RK_ASSERT(status == RK_OK);
    cut->ask_ms = context->now_ms + LOG_CUT_ASK_MS;
}

void log_cut_begin(struct log_cut *cut, const struct node_context *context,
                   const struct snap_info *newest, struct node *node)
{
    const raft_index index = newest->ref.id.index;
    const uint64_t trailing = context->options->trailing_entries;

    cut->wanted = index > trailing ? index - trailing : 0;
    ask(cut, context, newest, node);
}

/* A transfer that kept the log longer may be over; and a snapshot from a leader that came too late to be
 * installed is the newest here all the same, once all of it has been applied. */
static bool is_worth_asking(const struct log_cut *cut, const struct node_context *context,
                            raft_index newest)
{
    const bool is_due =
        context->view.base.index < cut->wanted || context->view.snapshot.index < newest;

    return is_due && context->now_ms >= cut->ask_ms && newest <= context->view.last_applied;
}

/* -- slice by slice -- */

static bool is_slice_wanted(const struct log_cut *cut, const struct node_context *context)
{
    return !cut->is_cutting && cut->base.id.index < context->view.base.index;
}

void log_cut_turn(struct log_cut *cut, const struct node_context *context,
                  const struct snap_info *newest, struct node *node)
{
    if (newest != NULL && is_worth_asking(cut, context, newest->ref.id.index)) {
        ask(cut, context, newest, node);
    }
    if (!is_slice_wanted(cut, context) || context->now_ms < cut->slice_due_ms) {
        return;
    }
    struct disk_job *job = disk_job_new(DISK_COMPACT);
    job->last = context->view.base.index;
    job->entries_max = cut->slice_entries;
    cut->is_cutting = true;
    node_disk_submit(node, job);
}

/* Slices of the disk's own measure: entries may be of any size. */
static uint32_t next_slice(uint32_t entries, uint64_t took_us)
{
    if (took_us > LOG_CUT_SLICE_US) {
        return entries > SLICE_ENTRIES_MIN ? entries / 2 : entries;
    }
    return entries < LOG_CUT_ENTRIES_MAX ? entries * 2 : entries;
}

void log_cut_done(struct log_cut *cut, const struct node_context *context,
                  const struct disk_job *job, struct node *node)
{
    if (job->status != RK_OK) {
        node_end(node, job->status, "storage_failed", job->last);
    }
    cut->is_cutting = false;
    cut->slice_entries = next_slice(cut->slice_entries, job->took_us);
    cut->slice_due_ms = context->now_ms + 1 + PAUSE_FACTOR * job->took_us / 1000;
    if (job->base.index > cut->base.id.index) {
        cut->base = (struct log_base){.id = job->base, .chain = job->base_chain};
    }
}

uint64_t log_cut_deadline_ms(const struct log_cut *cut, const struct node_context *context)
{
    uint64_t deadline_ms = UINT64_MAX;

    if (is_slice_wanted(cut, context)) {
        deadline_ms = cut->slice_due_ms;
    }
    if (context->view.base.index < cut->wanted) {
        deadline_ms = sooner_ms(deadline_ms, cut->ask_ms);
    }
    return deadline_ms;
}
