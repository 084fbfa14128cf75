/* outside.c -- hands the calls of node.h, and what the parts note for the status, on to status.c, view.c, lag.c and
 * lease.c; it decides nothing itself. */
#include "node/internal.h"

void node_status_changed(struct node *node)
{
    node->status.is_stale = true;
}

void node_status_turn(struct node *node)
{
    rk_figure_set(node->status.meters, RK_FIGURE_WATCHERS, node->waits.deadlines.count);
    status_turn(&node->status, &node->context, &node->peers, node->sm, node_differs(node), node);
}

void node_lag_heard(struct node *node, raft_index committed)
{
    lag_heard(&node->status.lag, committed);
}

/* -- on the reader's thread -- */

void node_view_refresh(struct node *node, struct node_view *view, uint64_t *version)
{
    view_refresh(&node->status, view, version);
}

void node_view_copy(struct node *node, struct node_view *view)
{
    view_copy(&node->status, view, atomic_load(&node->stop_by_ms) != 0,
              disk_busy_since_ms(node->disk));
    view->tls_state = node->context.options->tls;
    view->tls = tls_modes(view->tls_state);
}

const struct api_options *node_api_options(const struct node *node)
{
    return &node->status.api_options;
}

struct rk_meters *node_meters(struct node *node)
{
    return node->status.meters;
}

bool node_lease_holds(const struct node *node, raft_index last_applied)
{
    return lease_holds(&node->lease, last_applied);
}

uint64_t node_state_bytes(const struct node *node)
{
    return atomic_load(&node->status.numbers.state_bytes);
}

bool node_has_applied_committed(const struct node *node)
{
    return atomic_load(&node->status.numbers.has_applied_committed);
}

bool node_started_with_tokens(const struct node *node)
{
    return node->status.started_with_tokens;
}

bool node_has_caught_up(const struct node *node)
{
    return atomic_load(&node->status.numbers.has_caught_up);
}
