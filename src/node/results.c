/* results.c -- passes results from the lower layers up to the modules that wait for them. This is what
 * lets calls between the subfolders go downwards only. */
#include "node/internal.h"

void node_deliver_results(struct node *node)
{
    struct consensus_results *results = &node->consensus.results;

    if (results->truncated_from != 0) {
        outcomes_truncate(&node->proposals.outcomes, results->truncated_from);
        results->truncated_from = 0;
    }
    if (results->is_configuration_truncated) {
        bootstrap_end_round(&node->bootstrap); /* this node may have to join again */
        results->is_configuration_truncated = false;
    }
    for (uint32_t i = 0; i < results->reads_count; i++) {
        reads_confirmed(&node->reads, &results->reads[i]);
    }
    results->reads_count = 0;
    /* After the confirmations: retrying drops the batches that are still unconfirmed. */
    if (results->has_lost_leadership) {
        outcomes_await(&node->proposals.outcomes);
        reads_retry(&node->reads);
        results->has_lost_leadership = false;
    }
    snapshots_deliver(&node->snaps);
}

static void apply_entries(struct node *node, struct apply_run run)
{
    const struct node_context *context = &node->context;
    struct rk_frame frame;
    struct sm_result result;

    while (apply_next(&node->applier, &run, &frame)) {
        const struct raft_entry_id id = {.term = frame.term, .index = frame.index};
        const bool is_command = frame.type == RAFT_ENTRY_COMMAND;
#ifdef RK_TEST_HOOKS
        frame.body = is_command ? node_hook_command(node, frame.body) : frame.body;
#endif
        if (is_command) {
            dead_machines_applying(&node->check_expiry.machines, id, frame.body);
        }
        sm_result_init(&result);
        apply_entry(&node->applier, &frame, &result);
        const struct rk_bytes accepted =
            is_command && result.accepted ? frame.body : (struct rk_bytes){.size = 0};
        check_expiry_applied(&node->check_expiry, id, accepted);
        expiry_applied(&node->expiry, id.term, accepted);
        snapshots_applied(&node->snaps, &frame);
        if (is_command) {
            outages_applied(&node->outages, context->sm, id.index, node->status.log_end_at_start);
        }
        digests_applied(&node->check.digests, context->sm, id.index);
        outcomes_applied(&node->proposals.outcomes, id, run.began_us, &result);
        sm_result_done(&result);
    }
}

void node_apply(struct node *node)
{
    struct sm_root root;

    apply_entries(node, apply_begin(&node->applier));
    if (apply_publish(&node->applier, &root)) {
        blocking_queries_published(&node->blocking_queries, &root);
    }
}

void node_apply_read(struct node *node, const struct disk_job *job)
{
    apply_entries(node, apply_begin_read(&node->applier, job, node->turned_us));
}
