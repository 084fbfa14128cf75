/* space.c -- see space.h. */
#include "base/log.h"
#include "node/internal.h"

enum { INTERVAL_MS = 200 }; /* between two looks */

static void show(const struct node *node, const struct disk_job *job)
{
    struct rk_meters *meters = node->status.meters;

    rk_figure_set(meters, RK_FIGURE_DISK_FREE_BYTES, job->space.free_bytes);
    rk_figure_set(meters, RK_FIGURE_DISK_LIMIT_BYTES, job->space.soft_limit_bytes);
    rk_figure_set(meters, RK_FIGURE_SNAPSHOT_INDEX, noted_newest_index(&node->snaps.noted));
}

void node_space_told(struct node *node, const struct disk_job *job)
{
    node->space.is_asked = false;
    if (job->status != RK_OK) { /* an idle node hears of a failed checkpoint here */
        node_end(node, job->status, "storage_failed", node->context.view.last.index);
    }
    node_snapshot_missed(node, job);
    show(node, job);
    if (job->space.is_nearly_full == node->space.is_nearly_full) {
        return;
    }
    node->space.is_nearly_full = job->space.is_nearly_full;
    node_status_changed(node);
    rk_log(RK_LOG_WARN, "disk", node->space.is_nearly_full ? "nearly_full" : "has_room_again",
           RK_U64("free_bytes", job->space.free_bytes),
           RK_U64("limit_bytes", job->space.soft_limit_bytes), RK_END);
}

void node_space_turn(struct node *node)
{
    if (node->space.is_asked || node->context.now_ms < node->space.due_ms) {
        return;
    }
    node->space.is_asked = true;
    node->space.due_ms = node->context.now_ms + INTERVAL_MS;
    node_disk_submit(node, disk_job_new(DISK_SPACE));
}

/* While it is being asked, the answer wakes the loop, however slow the disk is. */
uint64_t node_space_deadline_ms(const struct node *node)
{
    return node->space.is_asked ? UINT64_MAX : node->space.due_ms;
}

bool node_space_is_low(const struct node *node)
{
    return node->space.is_nearly_full;
}
