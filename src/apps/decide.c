#include "apps/decide.h"

#include "base/min.h"

struct decision {
    const struct survey *survey;
    const struct survey_subject *subject;
    uint32_t chosen_count;
    uint32_t eligible_count;
    uint32_t restarts_left; /* healthy instances that may still be told to switch */
    struct rk_buf *moves;
    uint32_t moves_count;
    struct sm_plan *plan;
};

enum rounding { ROUND_DOWN = 0, ROUND_UP = 99 };

/* Enough for a step that doubles its instances in each round to try 32,768 of them. */
enum { WIDENING_ROUNDS_MAX = 16 };

static uint32_t amount_of(struct sm_app_amount amount, uint32_t total, enum rounding rounding)
{
    return amount.unit == SM_APP_PERCENT
               ? (uint32_t)(((uint64_t)total * amount.value + rounding) / 100)
               : amount.value;
}

static uint32_t excess(uint32_t count, uint32_t limit)
{
    return count > limit ? count - limit : 0;
}

/* Adds the moves of up to `count` instances of a group to the plan, and returns their number. */
static uint32_t take(struct decision *it, enum survey_group group, uint32_t count)
{
    const bool is_paced =
        group == GROUP_FORMER_HEALTHY || group == GROUP_HEALTHY || group == GROUP_OUTDATED;
    struct rk_bytes rest = rk_buf_bytes(&it->survey->moves[group]);
    struct sm_move move;
    uint32_t taken_count = 0;

    while (taken_count < count && it->moves_count < SM_PLAN_MOVES_MAX &&
           (!is_paced || it->restarts_left > 0) && sm_move_next(&rest, &move)) {
        sm_move_append(&move, it->moves);
        it->restarts_left -= is_paced;
        it->moves_count++;
        taken_count++;
    }
    return taken_count;
}

/* Chooses `count` instances, beginning with the group `first`. An instance that must wait for its turn keeps its place.
 * Returns whether all of them are in the plan. */
static bool choose(struct decision *it, enum survey_group first, uint32_t count)
{
    bool is_complete = true;

    for (uint32_t i = 0; i < GROUPS_ELIGIBLE_COUNT; i++) {
        const enum survey_group group = (enum survey_group)((first + i) % GROUPS_ELIGIBLE_COUNT);
        const uint32_t share = (uint32_t)rk_min_u64(count, it->survey->tally.groups[group]);
        is_complete &= take(it, group, share) == share;
        count -= share;
    }
    return is_complete;
}

/* A pause belongs to the step before it. */
static bool is_first_step(const struct sm_rollout *rollout)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i <= rollout->step; i++) {
        count += rollout->steps.items[i].unit != SM_APP_PAUSE;
    }
    return count <= 1;
}

/* The instances that the step still needs. Each newcomer starts the bake again, so a step in a fleet that keeps changing
 * would never end unless it stopped taking them. */
static uint32_t missing_count(const struct decision *it)
{
    const struct sm_app_policy *policy = &it->subject->app.definition.policy;
    const struct sm_rollout *rollout = &it->subject->rollout;
    const uint32_t wanted_count = amount_of(rollout->steps.items[rollout->step],
                                            it->chosen_count + it->eligible_count, ROUND_UP);

    if (rollout->filled_ms > 0 && it->survey->tally.ready_count > 0 &&
        survey_clock_has_run(&it->subject->clock, rollout->filled_ms,
                             2 * (policy->bake_ms + policy->ready_timeout_ms))) {
        return 0;
    }
    return (uint32_t)rk_min_u64(excess(wanted_count, it->chosen_count), it->eligible_count);
}

static bool can_choose_healthy(const struct decision *it)
{
    const uint32_t *groups = it->survey->tally.groups;

    return it->eligible_count > groups[GROUP_FORMER_UNHEALTHY] + groups[GROUP_UNHEALTHY];
}

/* An unhealthy instance that is removed and registers again looks new, so a step may never run out of instances to try. */
static bool has_tried_long_enough(const struct decision *it)
{
    const struct sm_app_policy *policy = &it->subject->app.definition.policy;
    const struct survey_tally *tally = &it->survey->tally;
    const uint64_t filled_ms = it->subject->rollout.filled_ms;

    return tally->ready_count == 0 && tally->restarting_count == 0 && !can_choose_healthy(it) &&
           it->eligible_count > 0 && filled_ms > 0 &&
           survey_clock_has_run(&it->subject->clock, filled_ms,
                                WIDENING_ROUNDS_MAX * (policy->bake_ms + policy->ready_timeout_ms));
}

/* No chosen instance is healthy with the candidate. If they were all unhealthy before, that proves nothing, so the step
 * tries one healthy instance, or else twice as many unhealthy ones. */
static enum sm_plan_verdict widen(struct decision *it)
{
    const struct survey_tally *tally = &it->survey->tally;

    if (it->eligible_count == 0 && tally->live_chosen_count == 0) {
        return SM_PLAN_WAIT;
    }
    if (it->eligible_count == 0 || it->subject->rollout.failures_count > 0) {
        return SM_PLAN_GIVE_UP;
    }
    it->plan->is_filled =
        choose(it, GROUP_FORMER_RESTARTING, can_choose_healthy(it) ? 1 : it->chosen_count);
    return SM_PLAN_RUN;
}

static enum sm_plan_verdict step_judge(struct decision *it)
{
    const struct survey_tally *tally = &it->survey->tally;
    const struct survey_clock *clock = &it->subject->clock;
    const struct sm_rollout *rollout = &it->subject->rollout;
    const uint64_t bake_ms = it->subject->app.definition.policy.bake_ms;
    const uint32_t missing = missing_count(it);

    if (has_tried_long_enough(it)) {
        return SM_PLAN_GIVE_UP;
    }
    if (tally->suspect_count > 0) {
        return SM_PLAN_RUN;
    }
    if (missing > 0) {
        it->plan->is_filled = choose(
            it, is_first_step(rollout) ? GROUP_FORMER_RESTARTING : GROUP_FORMER_UNHEALTHY, missing);
        return SM_PLAN_RUN;
    }
    if (tally->undecided_count > 0) {
        return SM_PLAN_RUN;
    }
    if (tally->ready_count == 0) {
        return widen(it);
    }
    return survey_clock_has_run(clock, tally->last_ready_ms, bake_ms) &&
                   survey_clock_has_run(clock, rollout->step_ms, bake_ms)
               ? SM_PLAN_PASS
               : SM_PLAN_RUN;
}

static enum sm_plan_verdict rollout_judge(struct decision *it)
{
    const struct sm_rollout *rollout = &it->subject->rollout;

    if (!it->subject->clock.can_judge) {
        return rollout->state == SM_ROLLOUT_PAUSED ? SM_PLAN_KEEP : SM_PLAN_SUSPEND;
    }
    it->plan->tolerated_count = is_first_step(rollout)
                                    ? 0
                                    : amount_of(it->subject->app.definition.policy.max_failures,
                                                it->chosen_count, ROUND_DOWN);
    if (take(it, GROUP_FAILING, UINT32_MAX) > 0 ||
        rollout->failures_count > it->plan->tolerated_count) {
        return SM_PLAN_BLAME;
    }
    if (rollout->reason == SM_ROLLOUT_PAUSE_STEP || it->survey->tally.cut_off_count > 0) {
        return rollout->state == SM_ROLLOUT_PAUSED ? SM_PLAN_KEEP : SM_PLAN_SUSPEND;
    }
    const enum sm_plan_verdict verdict = step_judge(it);
    const bool is_known = (verdict == SM_PLAN_RUN && rollout->state == SM_ROLLOUT_RUNNING) ||
                          (verdict == SM_PLAN_WAIT && rollout->state == SM_ROLLOUT_WAITING);
    return is_known ? SM_PLAN_KEEP : verdict;
}

uint32_t decide_plan(const struct survey *survey, const struct survey_subject *subject,
                     struct rk_buf *moves, struct sm_plan *ret)
{
    const struct survey_tally *tally = &survey->tally;
    const uint32_t unavailable_max =
        amount_of(subject->app.definition.policy.max_unavailable, tally->healthy_count, ROUND_DOWN);
    struct decision it = {
        .survey = survey,
        .subject = subject,
        .chosen_count = tally->chosen_count + subject->rollout.lost_count,
        .restarts_left = excess(unavailable_max > 0 ? unavailable_max : 1, tally->restarting_count),
        .moves = moves,
        .plan = ret};

    for (uint32_t i = 0; i < GROUPS_ELIGIBLE_COUNT; i++) {
        it.eligible_count += tally->groups[i];
    }
    *ret = (struct sm_plan){.name = subject->app.definition.name,
                            .ready_count = tally->recorded_ready_count};
    ret->verdict = sm_rollout_is_active(&subject->rollout) ? rollout_judge(&it) : SM_PLAN_KEEP;
    if (ret->verdict != SM_PLAN_PASS) { /* it may change the stable version */
        (void)take(&it, GROUP_UNPACED, UINT32_MAX);
        (void)take(&it, GROUP_OUTDATED, UINT32_MAX);
    }
    ret->moves = rk_buf_bytes(moves);
    return it.moves_count;
}
