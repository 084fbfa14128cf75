/* apply.c -- see apply.h. */
#include "node/consensus/apply.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/log.h"
#include "node/common/end.h"
#include "node/consensus/step.h"
#include "node/peer/peers.h"
#include "node/peer/replica_check.h"
#include "node/propose/leader.h"
#include "node/propose/levels.h"
#include "node/snapshot/snapshots.h"
#include "node/status/status.h"

enum {
    APPLY_READ_BYTES = 1 << 20, /* applied in one go */
    RECLAIM_BUDGET = 4096,
    APPLY_CLOCK_BYTES = 64 * 1024, /* between two looks at the clock */
    APPLY_ENTRY_BYTES = 1024,      /* what the smallest entry counts for */
};

void apply_set(struct node_applier *applier, struct node_context *context, struct raft_entry_id id,
               uint64_t chain)
{
    context->last_applied = id.index;
    applier->term = id.term;
    applier->chain = chain;
}

bool apply_is_due(const struct node_applier *applier)
{
    return applier->is_due || applier->is_reclaim_due;
}

/* -- an entry -- */

static void apply_command(struct sm *sm, const struct rk_frame *frame, const struct sm_place *place,
                          struct sm_result *result, struct node *node)
{
#ifdef RK_TEST_HOOKS
    const struct rk_bytes command = node_hook_command(node, frame->body);
#else
    const struct rk_bytes command = frame->body;
#endif

    if (sm_apply(sm, place, command, result) != RK_OK) {
        /* What others apply may not be skipped (pitfall 141). */
        node_end(node, RK_CORRUPT, "command_unknown", place->index);
    }
}

static void apply_one(struct node_applier *applier, struct node_context *context,
                      const struct rk_frame *frame, struct node *node)
{
    const struct raft_entry_id id = {.term = frame->term, .index = frame->index};
    const struct sm_place place = {
        .term = frame->term, .index = frame->index, .time_ms = frame->time_ms};
    struct sm_result result;

    sm_result_init(&result);
    result.index = id.index;
    if (frame->type == RAFT_ENTRY_COMMAND) {
        apply_command(*applier->around.sm, frame, &place, &result, node);
    } else {
        sm_skip(*applier->around.sm, &place);
        context->is_firm = true;
        node_status_changed(node);
    }
    apply_set(applier, context, id, frame->chain);
    node_entry_applied(node, frame, applier->began_us, &result);
    sm_result_done(&result);
}

/* Returns its size. */
static uint32_t apply_frame(struct node_applier *applier, struct node_context *context,
                            struct rk_bytes bytes, struct node *node)
{
    struct rk_frame frame;
    uint32_t size = 0;

    if (rk_frame_read(bytes, &frame, &size) != RK_OK || frame.index != context->last_applied + 1) {
        node_end(node, RK_CORRUPT, "entry_unreadable", context->last_applied + 1);
    }
    apply_one(applier, context, &frame, node);
    return size;
}

/* -- older entries, from the disk, a slice at a time -- */

static void ask_for_older(struct node_applier *applier, const struct node_context *context,
                          struct node *node)
{
    if (applier->is_reading) {
        return;
    }
    struct disk_job *job = disk_job_new(DISK_READ);
    job->first = context->last_applied + 1;
    job->last = context->view.commit_index;
    if (job->last >= applier->around.tail->first) {
        job->last = applier->around.tail->first - 1;
    }
    job->bytes_max = APPLY_READ_BYTES;
    applier->is_reading = true;
    node_disk_submit(node, job);
}

void apply_read(struct node_applier *applier, struct node_context *context,
                const struct disk_job *job, uint64_t turned_us, struct node *node)
{
    applier->is_reading = false;
    applier->began_us = turned_us;
    if (job->first != context->last_applied + 1) {
        return; /* a snapshot has come instead */
    }
    if (job->status != RK_OK) {
        node_end(node, job->status, "log_read_failed", job->first);
    }
    struct rk_bytes rest = rk_buf_bytes(&job->frames);
    while (rest.size > 0) {
        const uint32_t size = apply_frame(applier, context, rest, node);
        rest.data += size;
        rest.size -= size;
    }
}

/* -- what readers see -- */

/* Pitfall 141: a version that cannot read what follows must not go on as if it could. */
static void end_if_too_old(const struct sm *sm, const struct node_context *context,
                           struct node *node)
{
    if (!node_feature_is_readable(node)) {
        rk_log(RK_LOG_ERROR, "feature", "this_version_is_too_old",
               RK_U64("cluster_level", sm_feature_level(sm)),
               RK_U64("level", context->options->feature_level_max), RK_END);
        node_end(node, RK_BEHIND, "version_too_old", context->last_applied);
    }
}

static void publish(struct node_applier *applier, const struct node_context *context,
                    struct node *node)
{
    const struct apply_surroundings *around = &applier->around;
    struct sm *sm = *around->sm;

    if (context->last_applied != applier->published) {
        end_if_too_old(sm, context, node);
        struct sm_root root = sm_publish(sm);
        root.last_term = applier->term;
        root_publish(around->board, &root);
        waits_published(around->waits, &root);
        applier->published = context->last_applied;
        applier->is_reclaim_due = true;
    }
    if (applier->is_reclaim_due) {
        const uint64_t held = node_snapshot_oldest_version(node);
        const uint64_t oldest = root_oldest(around->board);
        applier->is_reclaim_due = sm_reclaim(sm, held < oldest ? held : oldest, RECLAIM_BUDGET);
        if (held < oldest && sm_reclaim_unpinned(sm, oldest, RECLAIM_BUDGET)) {
            applier->is_reclaim_due = true;
        }
    }
}

/* -- a turn -- */

void apply_turn(struct node_applier *applier, struct node_context *context, struct node *node)
{
    applier->began_us = rk_monotonic_us();
    const uint64_t until_us = applier->began_us + NODE_APPLY_TURN_US;
    uint32_t unseen = 0;

    applier->is_due = false;
    while (context->last_applied < context->view.commit_index) {
        const struct tail_entry *entry = tail_get(applier->around.tail, context->last_applied + 1);
        if (entry == NULL) {
            ask_for_older(applier, context, node);
            break;
        }
        unseen += APPLY_ENTRY_BYTES + apply_frame(applier, context, entry->frame, node);
        if (unseen < APPLY_CLOCK_BYTES) {
            continue;
        }
        unseen = 0;
        if (rk_monotonic_us() > until_us) {
            applier->is_due = context->last_applied < context->view.commit_index;
            break;
        }
    }
    publish(applier, context, node);
}

/* No peer lacks what is up to there. Only a leader knows; another node's peers have what is committed,
 * all but a few. */
static raft_index settled_index(const struct node_peers *peers, const struct node_context *context,
                                const struct node *node)
{
    raft_index settled = context->view.commit_index;

    for (uint32_t i = 0; context_is_leader(context) && i < peers->count; i++) {
        struct raft_peer_view progress = {.match_index = 0};
        const enum rk_status status = node_progress(node, peers->items[i].id, &progress);
        RK_MAYBE(status != RK_OK);
        settled = progress.match_index < settled ? progress.match_index : settled;
    }
    return settled;
}

void apply_report(struct node_applier *applier, const struct node_context *context,
                  struct node *node)
{
    if (context->view.last_applied >= context->last_applied) {
        return;
    }
    const struct raft_event event = {
        .type = RAFT_EVENT_APPLIED,
        .now_ms = context->now_ms,
        .index = context->last_applied,
    };
    const enum rk_status status = node_step(node, &event);
    RK_ASSERT(status == RK_OK);
    const raft_index keep = context->view.durable_index < context->last_applied
                                ? context->view.durable_index
                                : context->last_applied;
    tail_trim(applier->around.tail, keep, settled_index(applier->around.peers, context, node));
}
