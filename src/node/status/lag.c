/* lag.c -- whether a read would be served here, and soon.
 *
 * What the leader has committed when a read comes must be applied here before it is answered. That is
 * measured as if a read came whenever the one before is served: how long ago was committed what is still
 * not applied? A leader's heartbeats name only what this node has; its appends and read indexes name all. */
#include <stdio.h>
#include <string.h>

#include "node/status/status.h"

enum {
    LATE_TIMEOUTS = 2, /* election timeouts: a read that would take longer counts as not served */
    LISTED_TIMEOUTS = 10, /* the same, until the leader has this node in the catalog, if it can */
};

void lag_heard(struct node_lag *lag, raft_index committed)
{
    if (committed > lag->heard) {
        lag->heard = committed;
    }
}

/* A leader's first word names only what it knows this node to have. What the log held at the start may
 * have been applied before: less than that would be going back in time, were it a whole snapshot. */
static bool is_caught_up(const struct node_status *status, const struct node_context *context)
{
    const raft_index last = context->view.last.index;
    const raft_index known = status->log_end_at_start < last ? status->log_end_at_start : last;

    return context->view.leader != 0 && !context->view.is_recovering &&
           context->view.commit_index > 0 && context->view.commit_index >= known &&
           context->last_applied >= context->view.commit_index;
}

static void measure(struct node_status *status, const struct node_context *context)
{
    struct node_lag *lag = &status->lag;

    lag_heard(lag, context->view.commit_index);
    if (context->last_applied >= lag->awaited) {
        lag->awaited = lag->heard;
        lag->since_ms = lag->heard > context->last_applied ? context->now_ms : UINT64_MAX;
    }
    atomic_store(&status->numbers.behind_since_ms, lag->since_ms);
}

/* The leader writes a new member down as soon as it has heard of it; not where another member is too old
 * to read that, and nobody waits for it then. */
static bool is_listed(struct node_lag *lag, const struct node_context *context, const struct sm *sm)
{
    const struct sm_root root = sm_view(sm);
    const char *name = context->options->node_id;
    struct sm_node found;

    if (lag->listed_by_ms == 0) {
        lag->listed_by_ms =
            context->now_ms + (uint64_t)LISTED_TIMEOUTS * context->options->election_timeout_ms;
    }
    return context->now_ms >= lag->listed_by_ms ||
           sm_node_get(
               &root,
               (struct rk_bytes){.data = (const uint8_t *)name, .size = (uint32_t)strlen(name)},
               &found);
}

void lag_turn(struct node_status *status, const struct node_context *context, const struct sm *sm,
              bool is_differing)
{
    struct node_numbers *numbers = &status->numbers;

    if (is_caught_up(status, context)) {
        atomic_store(&numbers->has_applied_committed, true);
    }
    if (is_differing || context->standing == STANDING_REMOVED) {
        /* What is there is wrong, or grows old for ever (pitfall 86). */
        atomic_store(&numbers->has_caught_up, false);
    } else if (is_caught_up(status, context)) {
        atomic_store(&numbers->has_caught_up, true);
    }
    measure(status, context);
    if (!atomic_load(&numbers->is_listed) && atomic_load(&numbers->has_caught_up)) {
        atomic_store(&numbers->is_listed, is_listed(&status->lag, context, sm));
    }
}

bool lag_is_small(const struct node_status *status, uint64_t now_ms, char *reason,
                  size_t reason_size)
{
    const struct node_numbers *numbers = &status->numbers;
    const uint64_t since_ms = atomic_load(&numbers->behind_since_ms);
    const uint64_t late_ms = (uint64_t)LATE_TIMEOUTS * status->api_options.election_timeout_ms;

    if (!atomic_load(&numbers->has_caught_up)) {
        (void)snprintf(reason, reason_size, "it has not applied yet what is committed");
    } else if (since_ms != UINT64_MAX && now_ms > since_ms + late_ms) {
        (void)snprintf(reason, reason_size,
                       "it lags: what was committed %llu ms ago is not applied yet",
                       (unsigned long long)(now_ms - since_ms));
    } else if (!atomic_load(&numbers->is_listed)) {
        (void)snprintf(reason, reason_size, "the catalog does not have this node yet");
    } else {
        return true;
    }
    return false;
}
