/* expire.c -- see expire.h (pitfalls 117, 123). An entry is never passed on to another node (pitfall 124). */
#include "node/leader/expire.h"

/* False: it was not taken in. */
static bool propose(struct node_expiry *expiry, const struct sm_command *command, struct node *node)
{
    const struct raft_entry_id proposed = node_propose_own(node, command);

    if (proposed.index != 0) {
        expiry->proposed = proposed;
    }
    return proposed.index != 0;
}

void expiry_turn(struct node_expiry *expiry, const struct node_context *context,
                 const struct cluster_time *time, const struct sm *sm, struct node *node)
{
    struct sm_command expire;
    struct rk_buf items;
    const struct sm_place now = {
        .term = context->view.hard_state.term,
        .time_ms = cluster_time_ms(time, context->now_ms),
    };

    if (!context_may_propose(context, expiry->proposed) || context->now_ms < expiry->retry_ms) {
        return;
    }
    rk_buf_init(&items, RK_COMMAND_SIZE_MAX / 2);
    if (sm_find_expired(sm, &now, &items, &expire)) {
        /* What ends one by one is gathered; of very many, slice follows slice. */
        const bool is_late = now.time_ms - sm_next_deadline_ms(sm) >= EXPIRY_RETRY_MS;
        const bool is_taken = propose(expiry, &expire, node);
        expiry->retry_ms = context->now_ms + (is_taken && is_late ? 0 : EXPIRY_RETRY_MS);
    }
    rk_buf_done(&items);
}

uint64_t expiry_deadline_ms(const struct node_expiry *expiry, const struct node_context *context,
                            const struct cluster_time *time, const struct sm *sm)
{
    const uint64_t next_ms = sm_next_deadline_ms(sm);
    const uint64_t time_ms = cluster_time_ms(time, context->now_ms);

    if (next_ms == UINT64_MAX || !context_may_propose(context, expiry->proposed)) {
        return UINT64_MAX; /* what makes it possible wakes the loop */
    }
    const uint64_t due_ms =
        next_ms > time_ms ? context->now_ms + (next_ms - time_ms) : context->now_ms;
    return due_ms > expiry->retry_ms ? due_ms : expiry->retry_ms;
}
