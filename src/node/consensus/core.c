/* core.c -- the core from its making to its end, and how far it has come. */
#include "base/assert.h"
#include "base/frame.h"
#include "base/heap.h"
#include "node/internal.h"

void node_restart_core(struct node *node, const struct raft_restored *restored)
{
    const struct raft_options options = {
        .id = node->context.id,
        .seed = rk_prng_next(&node->prng),
        .election_timeout_ms = node->context.options->election_timeout_ms,
        .heartbeat_interval_ms = node->context.options->heartbeat_interval_ms,
        .append_entries_max = RAFT_WRITE_ENTRIES_MAX,
        .inflight_max = node->context.options->max_inflight,
        .append_patience_ms =
            node_append_timeout_ms(node, RK_APPEND_BYTES_TARGET + RK_FRAME_SIZE_MAX),
        .pre_vote = true,
        .check_quorum = true,
        .lease_ms = node->context.options->lease_reads
                        ? lease_length_ms(node->context.options->election_timeout_ms,
                                          node->context.options->lease_drift_percent)
                        : 0,
        .recover_to = node->core.recover_to,
    };

    node->core.raft =
        raft_init(node->core.raft, raft_size(), &options, restored, node->context.now_ms);
    node->context.core_since_ms = node->context.now_ms;
    node->context.view = raft_view(node->core.raft);
    lease_publish(&node->lease, 0, node->context.view.commit_index);
    node_status_changed(node);
}

void node_core_open(struct node *node)
{
    node->core.raft = rk_heap_zalloc(1, raft_size());
    node->core.outputs = rk_heap_zalloc(1, sizeof(*node->core.outputs));
    node->core.decoded = rk_heap_zalloc(1, sizeof(*node->core.decoded));
    outbox_init(&node->core.outbox);
}

void node_core_close(struct node *node)
{
    outbox_done(&node->core.outbox);
    rk_heap_free(node->core.decoded);
    rk_heap_free(node->core.outputs);
    rk_heap_free(node->core.raft);
}

void node_core_turn(struct node *node)
{
    if (node->context.now_ms < node->core.outputs->deadline_ms) {
        return;
    }
    const struct raft_event event = {.type = RAFT_EVENT_DEADLINE, .now_ms = node->context.now_ms};
    const enum rk_status status = node_step(node, &event);
    RK_ASSERT(status == RK_OK);
}

uint64_t node_core_deadline_ms(const struct node *node)
{
    return node->core.outputs->deadline_ms;
}

enum rk_status node_progress(const struct node *node, raft_node_id id, struct raft_peer_view *ret)
{
    return raft_peer_view(node->core.raft, id, ret);
}

bool node_member_answers(const struct node *node, raft_node_id id)
{
    return member_answers(&node->context, id, node);
}

bool node_lacks_entries(const struct node *node)
{
    return node->core.recover_to.index > 0;
}
