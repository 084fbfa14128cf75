#include "node/leader/history_upkeep.h"

#include "base/feature_levels.h"
#include "base/min.h"
#include "node/common/fatal.h"
#include "node/propose/clock_guard.h"
#include "statemachine/versions/timeline.h"
#include "statemachine/versions/versions.h"
#include "storage/files.h"

enum {
    PAUSE_MS = 20,       /* between two proposals */
    CLOCK_LAG_MS = 2000, /* cluster time stands still while the whole cluster is down */
    FROZEN_MS = 5000,    /* older leaders accept the time of a member that is this far ahead */
    ROOM_DIVISOR = 4,    /* the history may use 1/4 of the space left under max-state-size */
};

void history_upkeep_open(struct history_upkeep *upkeep, struct proposals *proposals,
                         const struct cluster_time *time, const char *marker_path)
{
    *upkeep = (struct history_upkeep){
        .proposals = proposals,
        .time = time,
        .marker_path = marker_path,
        .has_marker = marker_path != NULL && files_exists(marker_path),
        .due_ms = UINT64_MAX,
    };
    proposals->context->is_new_cluster = upkeep->has_marker;
}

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

/* Creating the marker syncs on the node thread, before there is a leader. Removing it must not, because a slow sync
 * would cause an election. A marker that returns after a power failure is removed again. */
static void marker_update(struct history_upkeep *upkeep)
{
    struct node_context *context = upkeep->proposals->context;

    if (upkeep->marker_path == NULL || upkeep->has_marker == context->is_new_cluster) {
        return;
    }
    if (!files_set_marker(upkeep->marker_path, context->is_new_cluster)) {
        node_fatal(context, RK_IO, "storage_failed", 0);
    }
    upkeep->has_marker = context->is_new_cluster;
}

/* Returns true while writes should wait, so that they are recorded. They do not wait long for an absent member. */
static bool enable_in_new_cluster(struct history_upkeep *upkeep, const struct sm_root *root)
{
    struct node_context *context = upkeep->proposals->context;
    const enum feature_support support =
        feature_support(context, upkeep->proposals->peers, SM_VERSIONS_LEVEL);
    /* A follower may never hear from an older member, but it sees that the leader chose a lower level. */
    const bool is_level_lower =
        root->feature_level > RK_FEATURE_LEVEL_FIRST && root->feature_level < SM_VERSIONS_LEVEL;

    /* A new cluster enables history before it accepts a schema, so a cluster with a schema is not new. */
    if (root->versions.state.is_configured || support == FEATURE_UNSUPPORTED || is_level_lower ||
        root->schemas != NULL) {
        context->is_new_cluster = false;
        return false;
    }
    if (!context_is_leader(context)) {
        return true; /* it may become the leader before the next call */
    }
    /* After a restart, entries that are not applied yet may already have configured the history. */
    if (support == FEATURE_SUPPORTED && context_may_propose(context, upkeep->proposed) &&
        context_has_applied_earlier_terms(context)) {
        const struct sm_command command = {.type = SM_COMMAND_VERSIONS_CONFIG,
                                           .versions_config = {.fields = SM_VERSIONS_FIELD_ENABLED,
                                                               .is_enabled = true,
                                                               .wall_ms = wall_ms(upkeep)}};
        upkeep->proposed = proposals_add_own(upkeep->proposals, &command);
    }
    const uint64_t until_ms = context->led_since_ms + context->view.sync_timeout_ms;
    if (context->now_ms >= until_ms) {
        return false;
    }
    upkeep->due_ms = until_ms;
    return true;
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

/* Whether the history's clock is stuck in the future, and raising the level to SM_TIMELINE_LEVEL can fix
 * it. */
static bool should_thaw(const struct history_upkeep *upkeep, const struct sm_root *root)
{
    const struct proposals *proposals = upkeep->proposals;

    return root->feature_level < SM_TIMELINE_LEVEL &&
           root->versions.state.wall_ms > wall_ms(upkeep) + FROZEN_MS &&
           feature_support(proposals->context, proposals->peers, SM_TIMELINE_LEVEL) ==
               FEATURE_SUPPORTED;
}

/* The first time after the raise to SM_TIMELINE_LEVEL determines the ages of all older versions. A trim supplies it at
 * once, because the raise has just reached every member, so that a wrong clock is outvoted. */
static bool awaits_timeline(const struct sm_root *root)
{
    struct timeline timeline;

    timeline_read(root->versions.notes, &timeline);
    return root->feature_level >= SM_TIMELINE_LEVEL && timeline.count == 0;
}

/* Returns 0 if the leader must not trim. Once the timeline has begun, a step of the clock does not age any version. */
static uint64_t trim_time_ms(const struct history_upkeep *upkeep, const struct sm_root *root,
                             bool is_first)
{
    const struct proposals *proposals = upkeep->proposals;

    if (root->feature_level < SM_TIMELINE_LEVEL) {
        return member_clocks_confirmed_ms(proposals->peers, proposals->context);
    }
    return is_first ? clock_guard_majority_ms(proposals->context, proposals->peers)
                    : wall_ms(upkeep);
}

static void trim_if_due(struct history_upkeep *upkeep, const struct sm_root *root)
{
    const struct node_context *context = upkeep->proposals->context;
    const struct sm_versions_state *state = &root->versions.state;
    const struct sm_versions_usage usage = sm_versions_usage(root);
    const uint64_t sweep_ms = sm_versions_sweep_due_ms(&root->versions);
    const bool is_first = awaits_timeline(root);
    const struct sm_command_versions_trim trim = {.wall_ms = trim_time_ms(upkeep, root, is_first),
                                                  .size_cap = next_size_cap(context, root)};
    const uint64_t clock_ms =
        sm_versions_wall_ms(state, cluster_time_ms(upkeep->time, context->now_ms));
    const bool is_clock_off =
        clock_ms + CLOCK_LAG_MS < trim.wall_ms ||
        (root->feature_level >= SM_TIMELINE_LEVEL && clock_ms > trim.wall_ms + CLOCK_LAG_MS);

    if (should_thaw(upkeep, root)) {
        propose(upkeep, &(struct sm_command){.type = SM_COMMAND_FEATURE_LEVEL,
                                             .feature_level.level = SM_TIMELINE_LEVEL});
    } else if (trim.wall_ms == 0) {
        return; /* a heartbeat response brings the next report */
    } else if (is_first || sweep_ms <= trim.wall_ms || trim.size_cap != state->size_cap ||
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
    bool awaits_history = false;

    if (context->standing == STANDING_ASKING) {
        context->is_new_cluster = false;
    }
    upkeep->due_ms = UINT64_MAX;
    if (context->is_new_cluster || context_may_propose(context, upkeep->proposed)) {
        const struct sm_root root = sm_view(context->sm);
        if (context->is_new_cluster) {
            awaits_history = enable_in_new_cluster(upkeep, &root);
        } else if (context->now_ms < upkeep->pause_until_ms) {
            upkeep->due_ms = upkeep->pause_until_ms;
        } else if (root.versions.state.is_enabled && context_has_applied_earlier_terms(context)) {
            trim_if_due(upkeep, &root);
        }
    }
    marker_update(upkeep);
    context->is_status_stale |= awaits_history != context->awaits_history;
    context->awaits_history = awaits_history;
}

uint64_t history_upkeep_deadline_ms(const struct history_upkeep *upkeep)
{
    return context_is_leader(upkeep->proposals->context) ? upkeep->due_ms : UINT64_MAX;
}
