#include "node/leader/expire.h"

#include <string.h>

#include "base/min.h"
#include "statemachine/sm.h"

static struct rk_uuid highest_id(void)
{
    struct rk_uuid id;

    memset(id.bytes, UINT8_MAX, sizeof(id.bytes));
    return id;
}

void expiry_applied(struct node_expiry *expiry, raft_term term, struct rk_bytes command)
{
    const struct rk_uuid highest = highest_id();
    struct sm_command decoded;

    expiry->applied_term = term;
    if (command.size > 0 && *command.data == SM_COMMAND_SESSION_PAUSE &&
        sm_command_decode(command, &decoded) == RK_OK &&
        rk_uuid_equal(&decoded.pause.last, &highest)) {
        expiry->paused_term = term;
    }
}

/* A follower's snapshot may contain the pause. A leader of 0.10.0 proposes none below the level at which this version serves. */
static bool is_term_settled(const struct node_expiry *expiry, const struct node_context *context)
{
    const raft_term term = context->view.hard_state.term;

    return expiry->settled_term == term || expiry->paused_term == term ||
           (!context_is_leader(context) && context->view.snapshot.term == term) ||
           (expiry->applied_term == term &&
            (context_is_below_serving_level(context) || sm_view(context->sm).sessions == NULL));
}

/* A sole voter has nobody to hear from, and may sleep for any time. */
static bool is_out_of_contact(const struct node_context *context, uint64_t contact_ms)
{
    return context->view.config->voters_count > 1 &&
           context->now_ms > contact_ms + context->options->election_timeout_ms;
}

/* Before an entry of the leader's own term is applied, the state may still lack sessions. A pause waits for a quorum,
 * because a later leader could otherwise commit it in addition to its own. */
static bool may_propose(const struct node_expiry *expiry, const struct node_context *context)
{
    return context_may_propose(context, expiry->proposed) &&
           expiry->applied_term == context->view.hard_state.term &&
           (is_term_settled(expiry, context) ||
            !is_out_of_contact(context, context->view.leader_contact_ms));
}

/* A node that was frozen first receives old messages, so a contact after a gap counts only once it has lasted. */
static void leader_observe(struct node_expiry *expiry, const struct node_context *context,
                           uint64_t time_ms)
{
    const uint64_t timeout_ms = context->options->election_timeout_ms;
    const uint64_t contact_ms = rk_min_u64(context->view.leader_contact_ms, context->now_ms);

    if (expiry->led_ms == 0) {
        expiry->led_ms = time_ms; /* cluster time has not counted the time before the start */
    }
    /* If a quorum was frozen together with the leader, the outage ends without an election. */
    if (context_is_leader(context) && expiry->settled_term == context->view.hard_state.term &&
        is_out_of_contact(context, expiry->contact_ms)) {
        expiry->settled_term = expiry->paused_term = expiry->sliced_term = 0;
    }
    if (context->view.leader == 0 || !is_term_settled(expiry, context)) {
        return;
    }
    if (expiry->settled_term != context->view.hard_state.term) {
        expiry->settled_term = context->view.hard_state.term;
        expiry->contact_ms = context->now_ms;
        expiry->doubt_end_ms = 0;
        expiry->led_ms = time_ms;
    } else if (contact_ms > expiry->contact_ms) {
        if (contact_ms > expiry->contact_ms + timeout_ms) {
            expiry->doubt_end_ms = contact_ms + 2 * timeout_ms;
        }
        expiry->contact_ms = contact_ms;
        expiry->led_ms = contact_ms < expiry->doubt_end_ms
                             ? expiry->led_ms
                             : time_ms - rk_min_u64(time_ms, context->now_ms - contact_ms);
    }
}

static void pause_propose(struct node_expiry *expiry, const struct sm_place *now)
{
    const struct node_context *context = expiry->proposals->context;
    const struct sm_root root = sm_view(context->sm);
    struct sm_command command = {.type = SM_COMMAND_SESSION_PAUSE, .pause = expiry->pause};
    struct session_pause *pause = &command.pause;
    struct sm_session session;

    if (expiry->sliced_term != now->term) {
        *pause = (struct session_pause){.duration_ms = now->time_ms -
                                                       rk_min_u64(now->time_ms, expiry->led_ms)};
    } else {
        pause->first = sm_session_next(&root, &pause->last, &session) ? session.id : highest_id();
    }
    pause->last = pause->first;
    for (uint32_t i = 0; i < EXPIRY_PAUSE_MAX; i++) {
        pause->last = sm_session_next(&root, &pause->last, &session) ? session.id : highest_id();
    }
    const struct raft_entry_id proposed = proposals_add_own(expiry->proposals, &command);
    if (proposed.index == 0) {
        expiry->retry_ms = context->now_ms + EXPIRY_RETRY_MS;
        return;
    }
    expiry->proposed = proposed;
    expiry->pause = *pause;
    expiry->sliced_term = now->term;
}

void expiry_turn(struct node_expiry *expiry)
{
    const struct node_context *context = expiry->proposals->context;
    struct sm_command expire;
    struct rk_buf items;
    const struct sm_place now = {
        .term = context->view.hard_state.term,
        .time_ms = cluster_time_ms(expiry->time, context->now_ms),
    };

    leader_observe(expiry, context, now.time_ms);
    if (!may_propose(expiry, context) || context->now_ms < expiry->retry_ms) {
        return;
    }
    if (!is_term_settled(expiry, context)) {
        pause_propose(expiry, &now);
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
    const uint64_t next_ms =
        is_term_settled(expiry, context) ? sm_next_deadline_ms(context->sm) : 0;
    const uint64_t time_ms = cluster_time_ms(expiry->time, context->now_ms);

    if (next_ms == UINT64_MAX || !may_propose(expiry, context)) {
        return UINT64_MAX; /* any event that changes this also wakes the event loop */
    }
    const uint64_t due_ms =
        next_ms > time_ms ? context->now_ms + (next_ms - time_ms) : context->now_ms;
    return due_ms > expiry->retry_ms ? due_ms : expiry->retry_ms;
}
