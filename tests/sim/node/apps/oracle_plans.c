/* oracle_plans.c -- verifies that the leader's plans are justified, whatever happens to the cluster meanwhile (O23).
 *
 * It does not predict which instances a plan moves, or when. Percentages are taken of all the app's instances, so that the
 * limits hold however many of them the leader has counted. */
#include "sim/node/apps/fleet.h"

struct review {
    const struct app *app;
    struct nodesim_counts *counts;
    const struct fleet *seen; /* by the leader when it made the plan */
    const struct fleet *before;
    const struct fleet *after;
};

enum rounding { ROUND_DOWN = 0, ROUND_UP = 99 };

static uint32_t limit_of(const struct review *it, struct sm_app_amount amount,
                         enum rounding rounding)
{
    const uint32_t total = it->app->instances_count + it->seen->rollout.lost_count;
    const uint32_t limit =
        amount.unit == SM_APP_PERCENT ? (total * amount.value + rounding) / 100 : amount.value;

    return limit > 0 ? limit : 1;
}

static bool is_trying(const struct fleet *fleet, uint32_t i)
{
    return fleet_has_chosen(fleet, i) && !fleet->members[i].is_in_maintenance;
}

static void review_pace(const struct review *it)
{
    const uint32_t limit = limit_of(it, it->seen->policy.max_unavailable, ROUND_DOWN);
    uint32_t stopped_count = 0;
    uint32_t unrecovered_count = 0;

    for (uint32_t i = 0; i < it->app->instances_count; i++) {
        const raft_index index = it->after->members[i].stopped_index;
        stopped_count += index == sim_world->committed_last;
        unrecovered_count += index != 0;
    }
    if (stopped_count > 0) {
        rollout_require(unrecovered_count <= limit, it->app,
                        "more healthy instances restart than max-unavailable allows");
        it->counts->restarts_at_limit += unrecovered_count == limit;
        it->counts->paced_moves_to_stable += it->after->candidate == NULL;
    }
}

/* Instances that are down may try the candidate beyond the step, if it works on another and no approval is ahead. */
static bool may_cure(const struct review *it)
{
    const struct sm_app_steps *steps = &it->seen->rollout.steps;
    uint32_t stable_count = 0;
    uint32_t down_count = 0;

    for (uint32_t i = 0; i < steps->count; i++) {
        if (steps->items[i].unit == SM_APP_PAUSE) {
            return false;
        }
    }
    for (uint32_t i = 0; i < it->app->instances_count; i++) {
        stable_count += it->seen->members[i].is_healthy && !fleet_has_chosen(it->seen, i);
        down_count += !it->seen->members[i].is_healthy;
    }
    return it->seen->rollout.ready_count > 0 && down_count > stable_count;
}

static void review_exposure(const struct review *it)
{
    uint32_t added_count = 0;
    uint32_t kept_count = 0;

    for (uint32_t i = 0; i < it->app->instances_count; i++) {
        added_count += is_trying(it->after, i) && !fleet_has_chosen(it->before, i) &&
                       (it->before->members[i].is_healthy || !may_cure(it));
        kept_count += is_trying(it->after, i) && is_trying(it->seen, i);
    }
    rollout_require(added_count == 0 ||
                        added_count + kept_count <=
                            limit_of(it, it->after->rollout.steps.items[0], ROUND_UP),
                    it->app, "more instances get the candidate than the first step allows");
}

/* The evidence must still hold when the plan is applied. */
static void review_pass(const struct review *it)
{
    const struct sm_rollout *rollout = &it->before->rollout;
    uint32_t proven_count = 0;

    rollout_require(rollout->steps.items[rollout->step].unit != SM_APP_PAUSE, it->app,
                    "a pause ends without a promotion");
    for (uint32_t i = 0; i < it->app->instances_count; i++) {
        const struct trial *trial = &it->before->members[i].trial;
        if (!is_trying(it->seen, i) || !fleet_has_chosen(it->before, i)) {
            continue;
        }
        if (trial->is_ready && !trial->has_lapsed &&
            fleet_has_waited(it->after, trial->ready_ms, it->seen->policy.bake_ms)) {
            proven_count++;
        } else if (trial->was_healthy) {
            rollout_require(rollout->step > 0 && trial->may_be_blamed, it->app,
                            "a step passes without the evidence of one of its instances");
            it->counts->failures_tolerated++;
        }
    }
    rollout_require(proven_count > 0, it->app, "a step passes without evidence");
    it->counts->steps_passed++;
    it->counts->steps_interrupted += rollout->step_ms < it->after->timers_ms;
}

static void review_failure(const struct review *it)
{
    const bool is_given_up = it->after->rollout.reason == SM_ROLLOUT_NONE_HEALTHY;
    bool has_cause = it->before->has_lost_instance || it->before->stops_count > 1;

    for (uint32_t i = 0; i < it->app->instances_count; i++) {
        const struct trial *trial = &it->before->members[i].trial;
        has_cause |= fleet_has_chosen(it->before, i) && trial->was_healthy &&
                     (trial->may_be_blamed || trial_is_overdue(it->after, trial));
        has_cause |= it->after->rollout.reason == SM_ROLLOUT_HARM &&
                     it->before->rollout.harm.returns_count > 0 && !it->seen->members[i].is_healthy;
    }
    rollout_require(has_cause || is_given_up, it->app, "a rollout fails without a cause");
}

void oracle_plan_committed(struct world *world, const struct app *app, raft_index seen_index)
{
    const struct review it = {.app = app,
                              .counts = world->counts,
                              .seen = app->states[seen_index].fleet,
                              .before = app->states[world->committed_last - 1].fleet,
                              .after = app->states[world->committed_last].fleet};
    const struct sm_rollout *rollout = &it.after->rollout;

    review_pace(&it);
    if (it.before->candidate == NULL) {
        return;
    }
    if (rollout->state == SM_ROLLOUT_SUCCEEDED || rollout->step != it.before->rollout.step) {
        rollout_require(it.before->rollout.step + 1 ==
                            (it.after->candidate != NULL ? rollout->step : rollout->steps.count),
                        app, "a step is skipped");
        review_pass(&it);
    } else if (rollout->state == SM_ROLLOUT_FAILED) {
        review_failure(&it);
    } else if (rollout->step == 0) {
        review_exposure(&it);
    }
}
