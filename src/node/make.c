/* make.c -- a node without its surroundings: nothing listens, no thread runs, no log is read. */
#include "base/clock.h"
#include "base/heap.h"
#include "node/bootstrap/identity_kept.h"
#include "node/internal.h"

struct node *node_new(const struct node_start_options *start)
{
    struct node *node = rk_heap_zalloc(1, sizeof(*node));

    node->context.options = start->options;
    node->dir = start->dir;
    node->board = start->board;
    node_core_open(node);
    status_open(&node->status, node->context.options);
    node->context.meter = rk_meter_of(node->status.meters, RK_METER_NODE, 0);
    completions_init(&node->completions, node->context.meter);
    node->sm = sm_new();
    waits_open(&node->waits, &node->completions);
    reads_open(&node->reads, &node->waits);
    replica_check_open(&node->check,
                       node->dir != NULL ? data_dir_path(node->dir, "differs") : NULL);
    node->mailbox = rk_queue_new(start->options->max_connections, sizeof(struct client_request *));
    node->applier.around = (struct apply_surroundings){
        .sm = &node->sm,
        .tail = &node->tail,
        .board = node->board,
        .waits = &node->waits,
        .peers = &node->peers,
    };
    receiving_open(&node->snaps.receiving, &node->snaps.noted);
    writes_open(&node->writes, &node->tail, &node->peers);
    check_expiry_open(&node->duties.check_expiry);
    node->duties.renewals = (struct renewals){
        .expiry = &node->duties.check_expiry,
        .reads = &node->reads,
        .proposals = &node->writes.proposals,
    };
    rk_prng_seed(&node->prng, rk_random_u64());
    return node;
}

void node_delete(struct node *node)
{
    node_peers_close(node);
    tail_done(&node->tail);
    writes_close(&node->writes);
    check_expiry_close(&node->duties.check_expiry);
    waits_close(&node->waits);
    replica_check_close(&node->check);
#ifdef RK_TEST_HOOKS
    rk_buf_done(&node->hook_command);
#endif
    node_snapshot_done(node);
    sm_free(node->sm);
    rk_queue_free(node->mailbox);
    identity_close(&node->identity);
    node_core_close(node);
    status_close(&node->status);
    rk_heap_free(node);
}
