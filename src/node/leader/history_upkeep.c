#include "node/leader/history_upkeep.h"

#include "base/min.h"
#include "node/propose/clock_guard.h"
#include "statemachine/versions/timeline.h"
#include "statemachine/versions/versions.h"

enum {
    PAUSE_MS = 20,       /* between two proposals */
    CLOCK_LAG_MS = 2000, /* cluster time stands still while the whole cluster is down */
    ROOM_DIVISOR = 4,    /* the history may use 1/4 of the space left under max-state-size */
};

static void propose(struct history_upkeep *upkeep, const struct sm_command *command)
{
    upkeep->proposed = proposals_add_own(upkeep->proposals, command);
    upkeep->pause_until_ms = upkeep->proposals->context->now_ms + PAUSE_MS;
    upkeep->due_ms = upkeep->pause_until_ms;
}

static uint64_t wall_ms(const struct history_upkeep *upkeep)
{
    return member_clocks_wall_ms(upkeep->proposals->peers, upkeep->proposals->context);
}

/* -- new clusters -- */

/* Every release adds the members to the catalog as soon as it can. In a new cluster, that follows the entry that enables history. */
static bool is_new(const struct sm_root *root)
{
    return !root->versions.state.is_configured && root->catalog == NULL && root->kv_index == 0;
}

static void enable(struct history_upkeep *upkeep)
{
    const struct sm_command command = {.type = SM_COMMAND_VERSIONS_CONFIG,
                                       .versions_config = {.fields = SM_VERSIONS_FIELD_ENABLED,
                                                           .is_enabled = true,
                                                           .wall_ms = wall_ms(upkeep)}};

    upkeep->proposed = proposals_add_own(upkeep->proposals, &command);
}

/* -- trims -- */

/* Returns the history's size cap. Each change costs a log entry, so small deviations are tolerated. */
static uint64_t next_size_cap(const struct node_context *context, const struct sm_root *root)
{
    const struct sm_versions_state *state = &root->versions.state;
    const uint64_t reserve = quota_history_reserve(context);
    uint64_t target = SM_VERSIONS_SIZE_MAX;

    if (context->state_limit > 0) {
        const uint64_t share = quota_room(context) / ROOM_DIVISOR;
        target = rk_min_u64(target, share > reserve ? share : reserve);
    }
    if (target == reserve && reserve < state->max_size) {
        return reserve;
    }
    const uint64_t limit = state->size_cap < state->max_size ? state->size_cap : state->max_size;
    const bool is_high = limit > target + target / 2;
    const bool is_low =
        limit < state->max_size && (target >= state->max_size || limit + limit / 2 < target);
    return is_high || is_low ? target : state->size_cap;
}

/* A history from before feature level 9 has no timeline, and its first time determines the ages of all older versions. A trim
 * supplies the time of a majority at once, so that a wrong clock is outvoted. Later steps of the clock age no version. */
static bool awaits_timeline(const struct sm_root *root)
{
    struct timeline timeline;

    timeline_read(root->versions.notes, &timeline);
    return timeline.count == 0;
}

static void trim_if_due(struct history_upkeep *upkeep, const struct sm_root *root)
{
    const struct node_context *context = upkeep->proposals->context;
    const struct sm_versions_state *state = &root->versions.state;
    const struct sm_versions_usage usage = sm_versions_usage(root);
    const uint64_t sweep_ms = sm_versions_sweep_due_ms(&root->versions);
    const bool is_first = awaits_timeline(root);
    const struct sm_command_versions_trim trim = {
        .wall_ms =
            is_first ? clock_guard_majority_ms(context, upkeep->proposals->peers) : wall_ms(upkeep),
        .size_cap = next_size_cap(context, root)};
    const uint64_t clock_ms =
        sm_versions_wall_ms(state, cluster_time_ms(upkeep->time, context->now_ms));
    const bool is_clock_off =
        clock_ms + CLOCK_LAG_MS < trim.wall_ms || clock_ms > trim.wall_ms + CLOCK_LAG_MS;

    if (trim.wall_ms == 0) {
        return; /* a heartbeat response brings the next report */
    }
    if (is_first || sweep_ms <= trim.wall_ms || trim.size_cap != state->size_cap ||
        (usage.size > usage.limit && usage.count > 0) || is_clock_off ||
        state->floor_ms == SM_WALL_MS_MAX) {
        propose(upkeep,
                &(struct sm_command){.type = SM_COMMAND_VERSIONS_TRIM, .versions_trim = trim});
    } else if (sweep_ms != UINT64_MAX) {
        upkeep->due_ms = context->now_ms + (sweep_ms - trim.wall_ms);
    }
}

void history_upkeep_turn(struct history_upkeep *upkeep)
{
    struct node_context *context = upkeep->proposals->context;
    const struct sm_root root = sm_view(context->sm);

    upkeep->due_ms = UINT64_MAX;
    context->is_status_stale |= context->awaits_history != is_new(&root);
    context->awaits_history = is_new(&root);
    if (!context_may_propose(context, upkeep->proposed) ||
        !context_has_applied_earlier_terms(context)) {
        return;
    }
    if (context->awaits_history) {
        enable(upkeep);
    } else if (context->now_ms < upkeep->pause_until_ms) {
        upkeep->due_ms = upkeep->pause_until_ms;
    } else if (root.versions.state.is_enabled) {
        trim_if_due(upkeep, &root);
    }
}

uint64_t history_upkeep_deadline_ms(const struct history_upkeep *upkeep)
{
    return context_is_leader(upkeep->proposals->context) ? upkeep->due_ms : UINT64_MAX;
}
