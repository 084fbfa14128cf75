#include "node/delay.h"

#include "base/min.h"
#include "node/internal.h"

enum { NEGLIGIBLE_MS = 100 };

static uint64_t excess(uint64_t value, uint64_t limit)
{
    return value > limit ? value - limit : 0;
}

static uint64_t age_ms(const struct node *node, uint64_t since_ms)
{
    return since_ms == 0 ? 0 : excess(node->context.now_ms, since_ms);
}

static uint64_t http_delay_ms(const struct node *node)
{
    struct rk_meters *meters = node->status.meters;
    uint64_t delay_ms = 0;

    for (uint32_t i = 0; i < meters->http_count; i++) {
        const struct rk_meter *meter = rk_meter_of(meters, RK_METER_HTTP, i);
        delay_ms = rk_max_u64(delay_ms, age_ms(node, meter->waiting_since_ms));
    }
    return delay_ms;
}

/* Returns the arrival of a follower's oldest read that waits for entries, or write that waits for a free batch. */
static uint64_t oldest_blocked_ms(const struct node *node)
{
    const struct client_request *unsent = node->writes.waiting.first;
    uint64_t give_up_ms = node->reads.batches.first != NULL ? node->reads.give_up_ms : UINT64_MAX;

    if (unsent != NULL && node->writes.forwards.in_flight[false] == FORWARDS_MAX) {
        give_up_ms = rk_min_u64(give_up_ms, unsent->give_up_ms);
    }
    return give_up_ms == UINT64_MAX ? 0
                                    : excess(give_up_ms, context_leader_wait_ms(&node->context));
}

/* A leader times one entry after another. Up to an election timeout is normal, because the members may be distant. */
static uint64_t log_delay_ms(struct node *node)
{
    const struct node_context *context = &node->context;
    struct node_delay *delay = &node->delay;

    if (!context_is_leader(context)) {
        delay->awaited_index = 0;
        delay->log_since_ms = oldest_blocked_ms(node);
    } else if (context->last_applied >= delay->awaited_index) {
        delay->awaited_index = context->view.last.index;
        delay->log_since_ms = context->now_ms;
    }
    return excess(age_ms(node, delay->log_since_ms), context->options->election_timeout_ms);
}

void node_delay_turn(struct node *node)
{
    struct node_context *context = &node->context;
    struct node_delay *delay = &node->delay;
    const uint64_t measured_ms = rk_max_u64(rk_max_u64(http_delay_ms(node), log_delay_ms(node)),
                                            age_ms(node, delay->mailbox_since_ms));

    if (measured_ms > NEGLIGIBLE_MS) {
        context->delayed_at_ms = context->now_ms;
        delay->faded_at_ms = rk_max_u64(
            delay->faded_at_ms, context->now_ms + rk_min_u64(measured_ms, NODE_DELAY_MS_MAX));
    }
    uint64_t all_faded_at_ms = delay->faded_at_ms;
    for (uint32_t i = 0; i < node->peers.count; i++) {
        all_faded_at_ms = rk_max_u64(all_faded_at_ms, node->peers.items[i].delay_faded_at_ms);
    }
    context->delay_ms = excess(delay->faded_at_ms, context->now_ms);
    context->cluster_delay_ms = excess(all_faded_at_ms, context->now_ms);
    rk_figure_set(node->status.meters, RK_FIGURE_DELAY_MS, context->delay_ms);
}
