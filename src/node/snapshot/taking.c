/* taking.c -- see taking.h. */
#include "node/snapshot/taking.h"

#include "base/log.h"
#include "node/bootstrap/identity.h"
#include "node/common/end.h"
#include "node/consensus/apply.h"
#include "node/peer/replica_check.h"
#include "node/snapshot/snapshots.h"
#include "statemachine/image/restore.h"

void taking_ask(struct taking *taking)
{
    atomic_store(&taking->is_asked, true);
}

void taking_applied(struct taking *taking, uint32_t size)
{
    taking->applied_bytes += size;
}

static bool is_time_for_one(const struct taking *taking, const struct node_context *context,
                            const struct noted_snapshots *noted)
{
    const struct snap_info *newest = noted_newest(noted);
    const raft_index newest_index = noted_newest_index(noted);
    const uint64_t newest_size = newest == NULL ? 0 : newest->ref.size;

    if (context->last_applied <= newest_index) {
        return false;
    }
    return atomic_load(&taking->is_asked) ||
           context->last_applied - newest_index >= context->options->snapshot_entries ||
           (taking->applied_bytes >= TAKING_BYTES && taking->applied_bytes >= newest_size);
}

static bool may_take(const struct taking *taking, const struct node_context *context,
                     const struct noted_snapshots *noted, const struct sm *sm,
                     const struct node *node)
{
    return !taking->is_busy && !noted->is_noting && !sm_is_restoring(sm) &&
           noted_has_place(noted, context, context->last_applied, node) &&
           context->standing == STANDING_MEMBER && context->now_ms >= taking->retry_ms &&
           context->last_applied == node_published_index(node) &&
           is_time_for_one(taking, context, noted);
}

void taking_turn(struct taking *taking, const struct node_context *context,
                 const struct noted_snapshots *noted, struct sm *sm, struct node *node)
{
    raft_index config_index = 0;
    const struct membership *membership = node_membership_applied(node, &config_index);

    if (membership == NULL || !may_take(taking, context, noted, sm, node)) {
        return;
    }
    struct snap_job *job = snap_job_new(SNAP_TAKE);
    job->root = sm_publish_pinned(sm);
    job->info = (struct snap_info){
        .ref = {.id = node_applied_id(node)},
        .chain = node_applied_chain(node),
        .config_index = config_index,
        .membership = *membership,
    };
    atomic_store(&taking->is_asked, false);
    taking->is_busy = true;
    taking->id = job->info.ref.id;
    taking->root_version = job->root.version;
    taking->applied_bytes = 0;
    node_snap_submit(node, job);
}

bool taking_done(struct taking *taking, const struct node_context *context,
                 const struct snap_job *job, struct node *node)
{
    const raft_index index = job->info.ref.id.index;

    taking->is_busy = false;
    if (job->status == RK_FULL) {
        taking->retry_ms = context->now_ms + TAKING_RETRY_MS;
        rk_log(RK_LOG_WARN, "snapshot", "no_room", RK_U64("index", index), RK_END);
        return false;
    }
    if (job->status == RK_DIFFERS) {
        node_check_damaged(node, job->offset);
    }
    if (job->status != RK_OK) {
        node_end(node, job->status, "snapshot_failed", index);
    }
    rk_log(RK_LOG_INFO, "snapshot", "taken", RK_U64("index", index),
           RK_U64("term", job->info.ref.id.term), RK_U64("bytes", job->info.ref.size), RK_END);
    return true;
}
