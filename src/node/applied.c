/* applied.c -- applied entries between the parts: who hears of one, and what is asked of the state. */
#include "node/internal.h"

void node_entry_applied(struct node *node, const struct rk_frame *frame, uint64_t committed_us,
                        struct sm_result *result)
{
    const struct raft_entry_id id = {.term = frame->term, .index = frame->index};
    const bool is_done = frame->type == RAFT_ENTRY_COMMAND && result->accepted;

    check_expiry_applied(&node->duties.check_expiry, &node->context, node->sm, id,
                         is_done ? frame->body : (struct rk_bytes){.size = 0});
    node_restore_applied(node);
    digests_applied(&node->check.digests, node->sm, id.index);
    taking_applied(&node->snaps.taking, RK_FRAME_HEADER_SIZE + frame->payload.size);
    proposals_applied(&node->writes.proposals, &node->context, id, committed_us, result, node);
}

struct raft_entry_id node_applied_id(const struct node *node)
{
    return (struct raft_entry_id){.term = node->applier.term, .index = node->context.last_applied};
}

uint64_t node_applied_chain(const struct node *node)
{
    return node->applier.chain;
}

raft_index node_published_index(const struct node *node)
{
    return node->applier.published;
}

void node_reclaim_later(struct node *node)
{
    node->applier.is_reclaim_due = true;
}
