/* stop.c -- a node on its way out: leadership handed over, every request answered with the
 * truth, nothing taken any more. */
#include "base/log.h"
#include "base/min.h"
#include "node/internal.h"

/* Until the others have heard of the new leader, they forward writes here. A refusal lets them try again, whereas a
 * closed connection leaves the outcome unknown. */
static uint64_t linger_ms(const struct node_context *context)
{
    return rk_min_u64(context->options->election_timeout_ms / 2, 1000);
}

static bool has_nothing_left(const struct node *node)
{
    return writes_are_idle(&node->writes) && reads_are_idle(&node->reads) &&
           node->snaps.restore.progress.request == NULL && members_are_idle(&node->members);
}

/* Past the time that a stop is given: what is left is answered with the truth, that nobody knows,
 * or, where it never was appended, that it was not done. */
static void answer_the_rest(struct node *node)
{
    atomic_store(&node->is_closed, true);
    transport_stop(&node->transport);
    monitor_stop(&node->monitor);
    writes_stop(&node->writes);
    node_deliver_results(node);
    reads_stop(&node->reads);
    blocking_queries_stop(&node->blocking_queries);
    restore_stop(&node->snaps.restore);
    members_stop(&node->members);
    completions_flush(&node->completions);
}

static bool has_other_voters(const struct raft_config *config, raft_node_id id)
{
    return config->voters_count > 1 || config->old_voters_count > 0 || config->voters[0] != id;
}

/* A transfer blocks writes until it times out. If it fails, they get as long before the next attempt. */
static void hand_over(struct node *node)
{
    struct node_context *context = &node->context;
    const struct raft_event event = {.type = RAFT_EVENT_TRANSFER};

    if (context->now_ms >= node->hand_over_ms &&
        consensus_step(&node->consensus, &event) == RK_OK) {
        context->is_handing_over = true;
        node->hand_over_ms = context->now_ms + 2 * context->view.sync_timeout_ms;
        rk_log(RK_LOG_INFO, "raft", "handing_over", RK_END);
    }
}

bool node_stop_turn(struct node *node)
{
    const uint64_t stop_by_ms = atomic_load(&node->stop_by_ms);

    if (stop_by_ms == 0) {
        return false;
    }
    const enum stop_clients clients = atomic_load(&node->stop_clients);
    const uint64_t now_ms = node->context.now_ms;
    if (clients != STOP_CLIENTS_ARRIVING) {
        blocking_queries_end_waits(&node->blocking_queries);
    }
    if (context_is_leader(&node->context) &&
        has_other_voters(node->context.view.config, node->context.id)) {
        node->linger_until_ms = now_ms + linger_ms(&node->context);
        hand_over(node);
    }
    node_deliver_results(node);
    if ((clients == STOP_CLIENTS_GONE && has_nothing_left(node) &&
         now_ms >= node->linger_until_ms) ||
        now_ms >= stop_by_ms) {
        answer_the_rest(node);
        http_server_run(node->transport.server,
                        node->context.now_ms); /* other nodes hear the truth, too */
        return true;
    }
    return false;
}
