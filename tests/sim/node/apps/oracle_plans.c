/* oracle_plans.c -- verifies the effects of the leader's plans against the rules of rollouts (O23).
 *
 * Instances change while a plan is replicated, so numbers of instances are taken from the state that the leader saw.
 * Evidence must still hold when the plan is applied. Where the rules leave a choice, such as whether a chosen instance
 * in maintenance still counts, the oracle accepts both. */
#include "sim/node/apps/fleet.h"

/* Sets of instances have one bit for each instance. */
struct review {
    const struct app *app;
    struct nodesim_counts *counts;
    const struct fleet *seen;
    const struct fleet *before;
    const struct fleet *after;

    /* As the leader saw them. */
    uint32_t chosen;
    uint32_t serving; /* chosen, and not in maintenance */
    uint32_t eligible;
    uint32_t healthy;
    uint32_t were_healthy;
    uint32_t replaced;
    uint32_t restarting;
    uint32_t resting; /* certainly not restarting */

    /* After the plan. */
    uint32_t moved;
    uint32_t added; /* newly chosen */
    uint32_t blamable;
};

static uint32_t count(uint32_t set)
{
    return (uint32_t)__builtin_popcount(set);
}

static void classify(struct review *it, uint32_t i)
{
    const struct member_model *member = &it->seen->members[i];
    const struct trial *trial = &member->trial;
    const struct trial *later = &it->after->members[i].trial;
    const bool is_chosen = fleet_has_chosen(it->seen, i);
    const bool is_moved = later->index == sim_world->committed_last;
    const bool is_restarting =
        trial->was_healthy && it->app->instances[i].checks_count > 0 && !trial->is_ready &&
        !trial->may_be_blamed && !member->is_in_maintenance &&
        !fleet_has_waited(it->after, trial->assigned_ms, it->seen->policy.ready_timeout_ms);

    it->chosen |= (uint32_t)is_chosen << i;
    it->serving |= (uint32_t)(is_chosen && !member->is_in_maintenance) << i;
    it->eligible |= (uint32_t)(!is_chosen && member->is_live) << i;
    it->healthy |= (uint32_t)member->is_healthy << i;
    it->were_healthy |= (uint32_t)trial->was_healthy << i;
    it->replaced |= (uint32_t)trial->is_replaced << i;
    it->restarting |= (uint32_t)is_restarting << i;
    it->resting |= (uint32_t)(!trial->was_healthy || (trial->is_ready && !trial->may_be_blamed))
                   << i;
    it->moved |= (uint32_t)is_moved << i;
    it->added |= (uint32_t)(is_moved && !is_chosen && fleet_has_chosen(it->after, i)) << i;
    it->blamable |= (uint32_t)(trial->may_be_blamed || later->may_be_blamed) << i;
}

static uint32_t rounded_down(struct sm_app_amount amount, uint32_t total)
{
    return amount.unit == SM_APP_PERCENT ? total * amount.value / 100 : amount.value;
}

/* Failed instances that have left the catalog still count as chosen. */
static uint32_t with_lost(const struct review *it, uint32_t set)
{
    return count(set) + it->seen->rollout.lost_count;
}

static uint32_t step_size(const struct review *it, uint32_t chosen)
{
    const struct sm_app_amount step = it->seen->rollout.steps.items[it->seen->rollout.step];
    const uint32_t total = with_lost(it, chosen | it->eligible);
    const uint32_t size =
        step.unit == SM_APP_PERCENT ? (total * step.value + 99) / 100 : step.value;

    return size < total ? size : total;
}

static uint32_t tolerated(const struct review *it, uint32_t chosen)
{
    const struct sm_rollout *rollout = &it->seen->rollout;
    const bool is_first =
        rollout->step == 0 || (rollout->step == 1 && rollout->steps.items[1].unit == SM_APP_PAUSE);

    return is_first ? 0 : rounded_down(it->seen->policy.max_failures, with_lost(it, chosen));
}

/* -- assignments -- */

static void review_move(const struct review *it, uint32_t i)
{
    const struct member_model *member = &it->seen->members[i];
    const struct trial *trial = &it->after->members[i].trial;
    const bool is_stable = trial->version == it->app->states[sim_world->committed_last].stable;

    rollout_require(is_stable || trial->version == it->before->candidate, it->app,
                    "an assigned version is neither stable nor the candidate");
    rollout_require(!is_stable || !member->trial.is_replaced || !member->is_healthy, it->app,
                    "a healthy instance does not keep a replaced candidate");
    if ((it->added & it->resting & 1U << i) != 0) {
        rollout_require(trial->was_healthy == member->is_healthy, it->app,
                        "the earlier health of a chosen instance is recorded wrongly");
    }
}

static void review_pace(const struct review *it)
{
    const uint32_t stopped =
        it->moved & it->healthy & it->resting & ~(it->serving & ~it->were_healthy);
    const uint32_t everyone = (1U << it->app->instances_count) - 1;
    const uint32_t share = rounded_down(it->seen->policy.max_unavailable,
                                        count(it->healthy | (everyone & ~it->resting)));
    const uint32_t limit = share > 0 ? share : 1;

    if (stopped != 0) {
        rollout_require(count(stopped | it->restarting) <= limit, it->app,
                        "more healthy instances restart than max-unavailable allows");
        it->counts->restarts_at_limit += count(stopped | it->restarting) == limit;
        it->counts->paced_moves_to_stable += count(stopped & ~it->added);
    }
}

static void review_choice(const struct review *it)
{
    /* A step is widened if none of its instances was healthy before. */
    const bool may_widen = it->serving != 0 && with_lost(it, it->serving & it->were_healthy) == 0;
    const uint32_t size = step_size(it, it->chosen);
    const uint32_t healthy = it->eligible & it->healthy;
    const uint32_t unhealthy = it->eligible & ~it->healthy & it->resting;
    const uint32_t stopped = it->added & healthy & it->resting;
    /* The state machine skips the move of an instance that has changed meanwhile. */
    const uint32_t passed_over = it->seen == it->before ? ~it->added : 0;

    rollout_require((it->added & ~it->eligible) == 0, it->app,
                    "a silent or unchecked instance, or one in maintenance, is chosen");
    rollout_require(may_widen || with_lost(it, it->serving | it->added) <= size, it->app,
                    "more instances get the candidate than the step allows");
    if (it->seen->rollout.step == 0) {
        rollout_require((it->added & unhealthy) == 0 || healthy == 0 ||
                            count(it->serving | healthy) < size,
                        it->app, "the first step prefers an unhealthy instance");
        rollout_require((stopped & ~it->replaced) == 0 ||
                            (passed_over & healthy & it->replaced) == 0,
                        it->app, "an instance with the replaced candidate is not preferred");
    } else {
        rollout_require(may_widen || stopped == 0 || (passed_over & unhealthy) == 0, it->app,
                        "a later step prefers a healthy instance");
    }
    it->counts->unhealthy_chosen += count(it->added & unhealthy);
    it->counts->former_canaries_chosen += count(it->added & it->replaced);
}

/* -- verdicts -- */

static void review_pass(const struct review *it)
{
    const struct sm_app_policy *policy = &it->seen->policy;
    const struct sm_rollout *rollout = &it->seen->rollout;
    const bool is_closed = fleet_has_waited(it->after, rollout->step_ms,
                                            2 * (policy->bake_ms + policy->ready_timeout_ms));
    uint32_t proven = 0;

    for (uint32_t i = 0; i < it->app->instances_count; i++) {
        const struct trial *trial = &it->before->members[i].trial;
        proven |= (uint32_t)(trial->is_ready && !trial->has_lapsed &&
                             fleet_has_waited(it->after, trial->ready_ms, policy->bake_ms))
                  << i;
    }
    proven &= it->serving & it->healthy;
    const uint32_t failed = it->serving & it->were_healthy & ~proven;

    rollout_require(rollout->steps.items[rollout->step].unit != SM_APP_PAUSE, it->app,
                    "a pause ends without a promotion");
    rollout_require(proven != 0 && (failed & ~it->blamable) == 0, it->app,
                    "a step passes without its evidence");
    rollout_require(with_lost(it, failed) <= tolerated(it, it->chosen), it->app,
                    "a step passes with too many failures");
    rollout_require(is_closed || with_lost(it, it->chosen) >= step_size(it, it->serving), it->app,
                    "a step passes with too few instances");
    it->counts->steps_passed++;
    it->counts->steps_interrupted += rollout->step_ms < it->after->timers_ms;
    it->counts->failures_tolerated += with_lost(it, failed);
}

static void review_failure(const struct review *it)
{
    if (it->after->rollout.reason == SM_ROLLOUT_NONE_HEALTHY) {
        rollout_require((it->serving & it->were_healthy & ~it->blamable) == 0, it->app,
                        "a rollout is given up although an instance may be healthy with it");
    } else {
        rollout_require(with_lost(it, it->chosen & it->were_healthy & it->blamable) >
                            tolerated(it, it->serving),
                        it->app, "a rollout fails without enough failures");
    }
}

void oracle_plan_committed(struct world *world, const struct app *app, raft_index seen_index)
{
    struct review it = {.app = app,
                        .counts = world->counts,
                        .seen = app->states[seen_index].fleet,
                        .before = app->states[world->committed_last - 1].fleet,
                        .after = app->states[world->committed_last].fleet};
    const struct sm_rollout *rollout = &it.after->rollout;

    for (uint32_t i = 0; i < app->instances_count; i++) {
        classify(&it, i);
        if ((it.moved & 1U << i) != 0) {
            review_move(&it, i);
        }
    }
    review_pace(&it);
    if (it.added != 0) {
        review_choice(&it);
    }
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
    }
}
