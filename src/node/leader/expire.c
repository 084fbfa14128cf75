#include "node/leader/expire.h"

#include "statemachine/sm.h"

void expiry_turn(struct node_expiry *expiry)
{
    const struct node_context *context = expiry->proposals->context;
    struct sm_command expire;
    struct rk_buf items;
    const struct sm_place now = {
        .term = context->view.hard_state.term,
        .time_ms = cluster_time_ms(expiry->time, context->now_ms),
    };

    if (!context_may_propose(context, expiry->proposed) || context->now_ms < expiry->retry_ms) {
        return;
    }
    rk_buf_init(&items, RK_COMMAND_SIZE_MAX / 2);
    if (sm_find_expired(context->sm, &now, &items, &expire)) {
        /* The pause batches items that expire in close succession. A backlog is drained without it. */
        const bool is_late = now.time_ms - sm_next_deadline_ms(context->sm) >= EXPIRY_RETRY_MS;
        expiry->proposed = proposals_add_own(expiry->proposals, &expire);
        expiry->retry_ms =
            context->now_ms + (expiry->proposed.index != 0 && is_late ? 0 : EXPIRY_RETRY_MS);
    }
    rk_buf_done(&items);
}

uint64_t expiry_deadline_ms(const struct node_expiry *expiry)
{
    const struct node_context *context = expiry->proposals->context;
    const uint64_t next_ms = sm_next_deadline_ms(context->sm);
    const uint64_t time_ms = cluster_time_ms(expiry->time, context->now_ms);

    if (next_ms == UINT64_MAX || !context_may_propose(context, expiry->proposed)) {
        return UINT64_MAX; /* any event that changes this also wakes the event loop */
    }
    const uint64_t due_ms =
        next_ms > time_ms ? context->now_ms + (next_ms - time_ms) : context->now_ms;
    return due_ms > expiry->retry_ms ? due_ms : expiry->retry_ms;
}
