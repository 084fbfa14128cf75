/* install.c -- a leader's snapshot takes the place of what this node has: first of the log, in one write with
 * the core's, then of the state. */
#include "base/assert.h"
#include "node/internal.h"

void node_install_log(struct node *node, const struct raft_snapshot *snapshot)
{
    const struct snap_info *info = &node->snaps.receiving.info;
    const struct log_base base = {.id = info->ref.id, .chain = info->chain};

    RK_ASSERT(node->snaps.receiving.state == RECEIVING_NOTED);
    RK_ASSERT(info->ref.id.index == snapshot->id.index);
    tail_done(&node->tail);
    tail_init(&node->tail, base.id, base.chain);
    log_cut_replaced(&node->snaps.cut, &base);
    proposals_truncate(&node->writes.proposals, 1,
                       node); /* what becomes of them, nobody here will see */
    node_membership_entered(node, &info->membership, info->config_index);
    node_membership_forget_before(node);
    node->context.is_firm = true;
}

/* Readers keep the state that they have. */
void node_install(struct node *node, const struct snap_info *info, struct sm *sm)
{
    node_snapshot_succeed(node, sm);
    apply_set(&node->applier, &node->context, info->ref.id, info->chain);
    node->snaps.taking.applied_bytes = 0;
    cluster_time_note(&node->time, sm_publish(sm).time_ms, node->context.now_ms);
    replica_check_replaced(&node->check, node);
}
