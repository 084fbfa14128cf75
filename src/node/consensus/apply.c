#include "node/consensus/apply.h"

#include "base/clock.h"
#include "base/min.h"
#include "node/common/command_frame.h"
#include "node/common/fatal.h"
#include "node/common/root.h"
#include "node/log/log.h"
#include "node/log/tail.h"
#include "node/peer/peers.h"
#include "node/peer/transport.h"
#include "statemachine/image/restore.h"

enum {
    APPLY_READ_BYTES = 1 << 20,
    RECLAIM_BUDGET = 2 * 4096,     /* once per event-loop iteration, which applies two runs */
    APPLY_CLOCK_BYTES = 64 * 1024, /* applied between two readings of the clock */
    APPLY_ENTRY_BYTES = 1024,      /* the fixed cost of an entry, in the same unit */
};

/* -- fetching entries -- */

struct apply_run apply_begin(struct node_applier *applier)
{
    applier->is_due = false;
    return (struct apply_run){.began_us = rk_monotonic_us()};
}

struct apply_run apply_begin_read(struct node_applier *applier, const struct disk_job *job,
                                  uint64_t now_us)
{
    const struct node_context *context = applier->consensus->context;
    struct apply_run run = {.began_us = now_us, .is_from_disk = true};

    applier->is_reading = false;
    if (job->first != context->last_applied + 1) {
        return run; /* a snapshot was installed meanwhile */
    }
    if (job->status != RK_OK) {
        node_fatal(context, job->status, "log_read_failed", job->first);
    }
    run.frames = rk_buf_bytes(&job->frames);
    return run;
}

static void read_from_disk(struct node_applier *applier)
{
    const struct node_context *context = applier->consensus->context;
    struct node_log *log = applier->consensus->log;

    if (applier->is_reading) {
        return;
    }
    struct disk_job *job = disk_job_new(DISK_READ);
    job->first = context->last_applied + 1;
    job->last = context->view.commit_index;
    if (job->last >= log->tail.first) {
        job->last = log->tail.first - 1;
    }
    job->bytes_max = APPLY_READ_BYTES;
    applier->is_reading = true;
    node_log_submit(log, job);
}

/* Returns the size of the frame. */
static uint32_t decode(const struct node_context *context, struct rk_bytes bytes,
                       struct rk_frame *ret)
{
    uint32_t size = 0;

    if (rk_frame_read(bytes, ret, &size) != RK_OK || ret->index != context->last_applied + 1) {
        node_fatal(context, RK_CORRUPT, "entry_unreadable", context->last_applied + 1);
    }
    return size;
}

/* Passes the next committed commands to sm_prefetch(). Returns the index of the last entry that it examined. */
static raft_index prefetch(const struct node_context *context, const struct tail *tail)
{
    const raft_index last =
        rk_min_u64(context->view.commit_index, context->last_applied + SM_PREFETCH_MAX);
    struct rk_bytes commands[SM_PREFETCH_MAX];
    uint32_t count = 0;

    for (raft_index index = context->last_applied + 1; index <= last; index++) {
        const struct tail_entry *entry = tail_get(tail, index);
        if (entry != NULL && entry->type == RAFT_ENTRY_COMMAND) {
            commands[count++] = rk_frame_body(entry->frame);
        }
    }
    if (count > 1) {
        sm_prefetch(context->sm, commands, count);
    }
    return last;
}

static bool next_from_memory(struct node_applier *applier, struct apply_run *run,
                             struct rk_frame *ret)
{
    const struct node_context *context = applier->consensus->context;

    if (context->last_applied >= context->view.commit_index) {
        return false;
    }
    if (run->unclocked_size >= APPLY_CLOCK_BYTES) {
        run->unclocked_size = 0;
        if (rk_monotonic_us() > run->began_us + NODE_APPLY_TURN_US) {
            applier->is_due = true;
            return false;
        }
    }
    const struct tail_entry *entry =
        tail_get(&applier->consensus->log->tail, context->last_applied + 1);
    if (entry == NULL) {
        read_from_disk(applier);
        return false;
    }
    if (context->last_applied >= run->prefetched_index) {
        run->prefetched_index = prefetch(context, &applier->consensus->log->tail);
    }
    run->unclocked_size += APPLY_ENTRY_BYTES + decode(context, entry->frame, ret);
    return true;
}

static bool next_from_disk(const struct node_context *context, struct apply_run *run,
                           struct rk_frame *ret)
{
    if (run->frames.size == 0) {
        return false;
    }
    const uint32_t size = decode(context, run->frames, ret);
    run->frames.data += size;
    run->frames.size -= size;
    return true;
}

static struct sm_place place_of(const struct rk_frame *frame)
{
    return (struct sm_place){.term = frame->term, .index = frame->index, .time_ms = frame->time_ms};
}

bool apply_next(struct node_applier *applier, struct apply_run *run, struct rk_frame *ret)
{
    const struct node_context *context = applier->consensus->context;

    /* Truncations must be delivered first, or a pending write could be matched to the wrong entry. */
    RK_ASSERT(applier->consensus->results.truncated_from == 0);
    if (sm_restore_prepare(context->sm)) {
        applier->is_due = true; /* a later run fetches the remaining entries again */
        return false;
    }
    if (!(run->is_from_disk ? next_from_disk(context, run, ret)
                            : next_from_memory(applier, run, ret))) {
        return false;
    }
    const uint8_t type = ret->type == RAFT_ENTRY_COMMAND ? command_inner_type(ret->body) : 0;
    const struct sm_place place = place_of(ret);
    if (type == SM_COMMAND_KV_REVERT && sm_apply_slice(context->sm, &place, ret->body)) {
        applier->is_due = true;
        return false;
    }
    /* Only a put takes time in proportion to its size. A recursive delete, for example, is small and slow. */
    if (ret->type == RAFT_ENTRY_COMMAND && type != SM_COMMAND_KV_PUT) {
        run->unclocked_size = APPLY_CLOCK_BYTES;
    }
    return true;
}

/* -- applying -- */

void apply_set(struct node_context *context, struct raft_entry_id id, uint64_t chain)
{
    context->last_applied = id.index;
    context->applied_term = id.term;
    context->applied_chain = chain;
}

void apply_entry(struct node_applier *applier, const struct rk_frame *frame, struct sm_result *ret)
{
    struct node_context *context = applier->consensus->context;
    const struct sm_place place = place_of(frame);

    ret->index = frame->index;
    if (frame->type != RAFT_ENTRY_COMMAND) {
        sm_skip(context->sm, &place);
        context->is_firm = true;
        context->is_status_stale = true;
    } else if (sm_apply(context->sm, &place, frame->body, ret) != RK_OK) {
        /* Skipping an entry that other members apply would make this one diverge. */
        node_fatal(context, RK_CORRUPT, "command_unknown", frame->index);
    }
    apply_set(context, (struct raft_entry_id){.term = frame->term, .index = frame->index},
              frame->chain);
}

/* -- publishing and cleanup -- */

bool apply_publish(struct node_applier *applier, struct sm_root *ret)
{
    struct node_context *context = applier->consensus->context;

    if (context->last_applied == context->published_index) {
        return false;
    }
    /* This version could not apply later entries, and skipping them would make it diverge. */
    if (sm_feature_level(context->sm) > context->options->feature_level_max) {
        rk_log(RK_LOG_ERROR, "feature", "this_version_is_too_old",
               RK_U64("cluster_level", sm_feature_level(context->sm)),
               RK_U64("level", context->options->feature_level_max), RK_END);
        node_fatal(context, RK_BEHIND, "version_too_old", context->last_applied);
    }
    *ret = sm_publish(context->sm);
    ret->last_term = context->applied_term;
    root_publish(applier->board, ret);
    context->published_index = context->last_applied;
    applier->is_reclaim_due = true;
    return true;
}

void apply_reclaim(struct node_applier *applier, uint64_t pinned_version)
{
    struct sm *sm = applier->consensus->context->sm;

    if (!applier->is_reclaim_due) {
        return;
    }
    const uint64_t oldest = root_oldest(applier->board);
    const bool is_pinned = pinned_version < oldest;
    applier->is_reclaim_due = sm_reclaim(sm, is_pinned ? pinned_version : oldest, RECLAIM_BUDGET);
    if (is_pinned && sm_reclaim_unpinned(sm, oldest, RECLAIM_BUDGET)) {
        applier->is_reclaim_due = true;
    }
}

/* The index up to which all peers have the log. Only a leader knows it; a follower uses the commit
 * index as an estimate. */
static raft_index replicated_index(const struct node_peers *peers,
                                   const struct node_context *context)
{
    raft_index index = context->view.commit_index;

    for (uint32_t i = 0; context_is_leader(context) && i < peers->count; i++) {
        struct raft_peer_view progress = {.match_index = 0};
        const enum rk_status status = raft_peer_view(context->raft, peers->items[i].id, &progress);
        RK_MAYBE(status != RK_OK);
        index = progress.match_index < index ? progress.match_index : index;
    }
    return index;
}

void apply_report(struct node_applier *applier)
{
    struct consensus *consensus = applier->consensus;
    const struct node_context *context = consensus->context;

    if (context->view.last_applied >= context->last_applied) {
        return;
    }
    const struct raft_event event = {.type = RAFT_EVENT_APPLIED, .index = context->last_applied};
    const enum rk_status status = consensus_step(consensus, &event);
    RK_ASSERT(status == RK_OK);
    const raft_index keep = context->view.durable_index < context->last_applied
                                ? context->view.durable_index
                                : context->last_applied;
    tail_trim(&consensus->log->tail, keep, replicated_index(consensus->transport->peers, context));
}

bool apply_is_due(const struct node_applier *applier)
{
    return applier->is_due || applier->is_reclaim_due;
}
