/* wiring.c -- creates the modules of a node and connects each to those below it. */
#include "base/clock.h"
#include "base/heap.h"
#include "node/internal.h"

struct node *node_new(const struct node_start_options *start)
{
    struct node *node = rk_heap_zalloc(1, sizeof(*node));
    struct node_context *context = &node->context;

    context->options = start->options;
    context->dir = start->dir;
    context->completions = &node->completions;
    context->sm = sm_new();
    node->log.context = context;
    node->transport = (struct transport){
        .context = context,
        .identity = &node->identity,
        .log = &node->log,
        .peers = &node->peers,
        .check = &node->check,
    };
    status_open(&node->status, &node->transport, &node->stop_by_ms);
    context->meter = rk_meter_of(node->status.meters, RK_METER_NODE, 0);
    completions_init(&node->completions, context->meter);
    rk_prng_seed(&node->prng, rk_random_u64());
    replica_check_open(&node->check,
                       start->dir != NULL ? data_dir_path(start->dir, "differs") : NULL);
    consensus_open(&node->consensus, &node->transport, &node->prng);
    receiver_open(&node->receiver, &node->consensus);
    node->monitor.consensus = &node->consensus;
    node->give_way.consensus = &node->consensus;
    node->applier = (struct node_applier){.consensus = &node->consensus, .board = start->board};
    outages_open(&node->outages);
    proposals_open(&node->proposals, &node->consensus);
    journal_feed_open(&node->journal_feed, &node->proposals);
    node->outages.on_change = journal_feed_outage;
    node->outages.context = &node->journal_feed;
    node->expiry = (struct node_expiry){.proposals = &node->proposals, .time = &node->log.time};
    node->health.proposals = &node->proposals;
    node->initial_token =
        (struct initial_token){.proposals = &node->proposals, .command = start->acl_bootstrap};
    node->level_raise.proposals = &node->proposals;
    node->history_upkeep = (struct history_upkeep){
        .proposals = &node->proposals, .time = &node->log.time, .due_ms = UINT64_MAX};
    node->token_purge.proposals = &node->proposals;
    check_expiry_open(&node->check_expiry, &node->proposals, &node->log.time);
    app_merges_open(&node->merges, &node->proposals, start->board);
    node->rollouts = (struct app_rollouts){
        .proposals = &node->proposals, .checks = &node->check_expiry, .health = &node->health};
    blocking_queries_open(&node->blocking_queries, context);
    reads_open(&node->reads, &node->consensus, &node->blocking_queries);
    writes_open(&node->writes, &node->proposals, &node->reads, &node->check_expiry);
    node->writes.router.ttl_updates.rollouts = &node->rollouts;
    snapshots_open(&node->snaps, &node->applier, &node->writes);
    bootstrap_open(&node->bootstrap, &node->proposals, start->cluster_exists_path);
    members_open(&node->members, &node->proposals, &node->status);
    node->members.serve.rollouts = &node->rollouts;
    node->mailbox = rk_queue_new(start->options->max_connections, sizeof(struct client_request *));
    return node;
}

void node_delete(struct node *node)
{
#ifdef RK_TEST_HOOKS
    rk_buf_done(&node->hook_command);
#endif
    rk_queue_free(node->mailbox);
    bootstrap_close(&node->bootstrap);
    blocking_queries_close(&node->blocking_queries);
    snapshots_close(&node->snaps);
    app_rollouts_close(&node->rollouts);
    app_merges_close(&node->merges);
    check_expiry_close(&node->check_expiry);
    journal_feed_close(&node->journal_feed);
    proposals_close(&node->proposals);
    receiver_close(&node->receiver);
    consensus_close(&node->consensus);
    replica_check_close(&node->check);
    outages_close(&node->outages);
    status_close(&node->status);
    transport_close(&node->transport);
    tail_done(&node->log.tail);
    sm_free(node->context.sm);
    rk_heap_free(node);
}
