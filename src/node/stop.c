/* stop.c -- a node on its way out: leadership handed over, every request answered with the
 * truth, nothing taken any more. */
#include "base/log.h"
#include "node/internal.h"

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
    restore_stop(&node->snaps.restore);
    members_stop(&node->members);
    completions_flush(&node->completions);
}

static void hand_over(struct node *node)
{
    if (!context_is_leader(&node->context) || node->context.is_handing_over) {
        return;
    }
    node->context.is_handing_over = true;
    const struct raft_event event = {.type = RAFT_EVENT_TRANSFER};
    if (consensus_step(&node->consensus, &event) == RK_OK) {
        rk_log(RK_LOG_INFO, "raft", "handing_over", RK_END);
    }
}

bool node_stop_turn(struct node *node)
{
    const uint64_t stop_by_ms = atomic_load(&node->stop_by_ms);

    if (stop_by_ms == 0) {
        return false;
    }
    blocking_queries_stop(&node->blocking_queries);
    hand_over(node);
    node_deliver_results(node);
    const bool leads_others = context_is_leader(&node->context) && node->peers.count > 0;
    if ((has_nothing_left(node) && !leads_others) || node->context.now_ms >= stop_by_ms) {
        answer_the_rest(node);
        http_server_run(node->transport.server,
                        node->context.now_ms); /* other nodes hear the truth, too */
        return true;
    }
    return false;
}
