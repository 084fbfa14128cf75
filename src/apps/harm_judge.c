#include "apps/harm_judge.h"

#include "apps/traffic_judge.h"
#include "base/min.h"

enum {
    ONSET_INTERVALS = 3,   /* failing requests that a switch causes show within so many */
    SUSPECTING_ROUNDS = 2, /* for trials that cure nothing */
    OUTLASTING_ROUNDS =
        16, /* for an app that does not get well, because the change may be its fix */
    /* The rollout fails when the harm ends after it has stepped back this many times. */
    RETURNS_IF_DOUBTFUL = 2,
    RETURNS_IF_LATE = 3,
};

struct inquiry {
    const struct survey_tally *tally;
    const struct survey_subject *subject;
    const struct sm_app_policy *policy;
    enum traffic_harm traffic;
    bool is_lull;      /* there have been too few requests lately to judge them */
    bool is_outage;    /* the candidate's requests are no better than the others */
    uint32_t down_max; /* the instances that may be down without counting as harm */
    struct sm_harm harm;
    struct harm_verdict verdict;
};

static uint32_t tolerated_count(const struct survey_tally *tally,
                                const struct sm_app_policy *policy)
{
    const struct sm_app_amount amount = policy->max_failures;

    return amount.unit == SM_APP_PERCENT
               ? (uint32_t)((uint64_t)tally->reporting_count * amount.value / 100)
               : amount.value;
}

static bool has_lasted(const struct inquiry *it, uint64_t duration_ms)
{
    return survey_clock_has_run(&it->subject->clock, it->harm.since_ms, duration_ms);
}

static bool has_lasted_rounds(const struct inquiry *it, uint32_t count)
{
    return has_lasted(it, count * sm_rollout_round_ms(&it->subject->rollout, it->policy));
}

/* The time in which a fault shows in a check. */
static uint64_t detection_ms(const struct inquiry *it)
{
    return rk_min_u64(it->policy->bake_ms, it->policy->ready_timeout_ms);
}

/* The time in which requests get a verdict. */
static uint64_t comparison_ms(const struct inquiry *it)
{
    return it->policy->warm_up_ms + sm_app_traffic_timeout_ms(it->policy);
}

static bool has_traffic_harm(const struct inquiry *it)
{
    return it->is_outage || (it->traffic == TRAFFIC_HARMED && !it->harm.excuses_traffic);
}

/* A liveness probe replaces the instances that are down, so those that are starting are no sign of a recovery. */
static uint32_t unwell_count(const struct inquiry *it)
{
    return it->tally->down_count + it->tally->starting_count;
}

static void phase_enter(struct inquiry *it, enum sm_harm_phase phase)
{
    it->harm.phase = phase;
    it->harm.since_ms = it->subject->clock.now_ms;
    it->harm.calm_ms = 0;
}

/* Returns whether the harm has ended. Programs in a crash loop are healthy now and then, so one calm moment is not enough.
 * Missing instances may have been scaled in, or stopped by a liveness probe. Only time tells which. */
static bool calm_follow(struct inquiry *it, bool is_calm)
{
    const bool is_complete =
        (uint64_t)it->tally->healthy_count + it->down_max >= it->harm.fleet_count;
    const uint64_t duration_ms =
        detection_ms(it) + (is_complete ? 0 : it->policy->ready_timeout_ms);

    if (!is_calm || it->harm.calm_ms == 0) {
        it->harm.calm_ms = is_calm ? it->subject->clock.now_ms : 0;
    }
    return is_calm && survey_clock_has_run(&it->subject->clock, it->harm.calm_ms, duration_ms);
}

/* -- before stepping back -- */

/* Trouble that has ended excuses no later trouble. An instance that keeps failing and recovering thus causes a step back, but
 * only one. */
static void excuses_review(struct inquiry *it)
{
    it->harm.excuses_traffic &= it->traffic != TRAFFIC_WELL;
    if (it->harm.returns_count == 0) {
        it->harm.excused_count = (uint32_t)rk_min_u64(
            it->harm.excused_count, (uint64_t)unwell_count(it) + it->tally->restarting_count);
    }
}

static enum wait_cause watch(struct inquiry *it)
{
    excuses_review(it);
    if (it->tally->down_count <= it->down_max && !has_traffic_harm(it)) {
        return WAIT_NONE;
    }
    it->harm.fleet_count = it->tally->healthy_count + it->tally->down_count;
    it->harm.has_traffic = has_traffic_harm(it);
    phase_enter(it, SM_HARM_SUSPECTED);
    return WAIT_HARM;
}

/* Unrelated trouble may also end while the rollout has stepped back. That is unlikely only if the trouble also began right after a
 * switch, and did not strike a single instance. An earlier candidate that is withdrawn at the same time may be the cause too. */
static enum wait_cause step_back(struct inquiry *it)
{
    const struct survey_tally *tally = it->tally;
    struct sm_harm *harm = &it->harm;
    const bool has_down = unwell_count(it) > it->down_max;
    const bool points_by_health = has_down && unwell_count(it) > 2 * (uint64_t)it->down_max + 1 &&
                                  harm->since_ms <= tally->last_ready_ms + detection_ms(it);
    const bool points_by_traffic =
        has_traffic_harm(it) && !harm->excuses_traffic &&
        it->subject->traffic->harm.since_ms <=
            tally->last_ready_ms + ONSET_INTERVALS * it->policy->traffic_interval_ms;

    harm->returns_count = (uint8_t)rk_min_u64(harm->returns_count + 1U, RETURNS_IF_LATE);
    harm->chosen_count =
        (uint32_t)rk_max_u64(harm->chosen_count, it->subject->rollout.chosen_count);
    harm->down_count = has_down ? unwell_count(it) : 0;
    harm->has_traffic = has_traffic_harm(it);
    harm->is_outage = harm->has_traffic && it->is_outage;
    harm->is_doubtful = (!points_by_health && !points_by_traffic) || tally->third_version_count > 0;
    harm->excuses_traffic &= !harm->is_outage;
    phase_enter(it, SM_HARM_RETURNING);
    return WAIT_STEP_BACK;
}

static bool has_lasted_since_cure(const struct inquiry *it, uint64_t duration_ms)
{
    const uint64_t cured_ms = it->tally->cured_count > 0 ? it->tally->last_ready_ms : 0;

    return survey_clock_has_run(&it->subject->clock, rk_max_u64(it->harm.since_ms, cured_ms),
                                duration_ms);
}

/* Stepping back from a candidate that keeps curing instances would take them down again. */
static bool are_trials_over(const struct inquiry *it)
{
    return it->tally->uncured_count > 0 || it->subject->is_frozen ||
           has_lasted_since_cure(it, SUSPECTING_ROUNDS *
                                         sm_rollout_round_ms(&it->subject->rollout, it->policy)) ||
           has_lasted_rounds(it, OUTLASTING_ROUNDS);
}

/* Under a liveness probe, instances that cannot start are always new. Those of a deployment are too, but they are a minority. */
static bool are_starts_failing(const struct inquiry *it)
{
    return it->tally->groups[GROUP_DOWN] == 0 &&
           has_lasted_since_cure(it, it->policy->ready_timeout_ms) &&
           (uint64_t)unwell_count(it) + it->tally->ready_count > it->tally->healthy_count;
}

/* An instance that is down has nothing to lose. Each cure allows one more to try, so the number doubles. Starts that fail
 * take a ready timeout to show, so after one cure all of those instances try. */
static bool trial_continues(struct inquiry *it)
{
    const struct survey_tally *tally = it->tally;
    const enum survey_group group = are_starts_failing(it) ? GROUP_NEVER_UP : GROUP_DOWN;
    const uint32_t allowed_count = group == GROUP_NEVER_UP && tally->cured_count > 0
                                       ? UINT32_MAX
                                       : (uint32_t)rk_max_u64(tally->cured_count, 1);

    if (it->is_outage || are_trials_over(it)) {
        return false;
    }
    if (tally->trying_count == 0 && tally->ready_count > 0 &&
        unwell_count(it) > it->harm.excused_count) {
        it->verdict.group = group;
        it->verdict.tries_count = (uint32_t)rk_min_u64(allowed_count, tally->groups[group]);
    }
    return tally->trying_count + it->verdict.tries_count > 0;
}

static enum wait_cause suspect(struct inquiry *it)
{
    const struct survey_tally *tally = it->tally;
    const bool has_down = unwell_count(it) > it->down_max;

    if (!it->is_lull) { /* only good requests end the harm to requests */
        it->harm.has_traffic = has_traffic_harm(it);
    }
    if (calm_follow(it, !has_down && !it->harm.has_traffic)) {
        phase_enter(it, SM_HARM_WATCHING);
        return WAIT_LEADER;
    }
    if (tally->ready_count + tally->undecided_count + tally->suspect_count == 0) {
        return WAIT_NONE; /* the step must first find a canary, and cannot pass without one */
    }
    if (!has_lasted(it, survey_grace_ms(it->subject))) {
        return WAIT_HARM;
    }
    if ((has_down || tally->cured_count > 0) && trial_continues(it)) {
        return WAIT_CURE;
    }
    if (it->harm.calm_ms != 0) {
        return WAIT_HARM;
    }
    if (!has_down && it->is_lull) {
        return WAIT_OPEN_EVIDENCE; /* stepping back would show nothing */
    }
    /* Without an outage, the comparison may yet blame the candidate, or the checks may fail and allow a trial. */
    const bool is_due = has_down ? are_trials_over(it) : has_lasted(it, comparison_ms(it));
    return is_due || it->is_outage ? step_back(it) : WAIT_HARM;
}

/* -- after stepping back -- */

static enum wait_cause resume(struct inquiry *it)
{
    phase_enter(it, SM_HARM_WATCHING);
    return WAIT_LEADER;
}

static bool is_well(const struct inquiry *it)
{
    return it->tally->healthy_count > 0 &&
           unwell_count(it) + it->tally->restarting_count <= it->down_max &&
           (it->harm.has_traffic ? it->traffic == TRAFFIC_WELL : !has_traffic_harm(it));
}

/* Harm that comes and goes with the candidate again and again is no coincidence. */
static enum wait_cause harm_end(struct inquiry *it, uint8_t returns_count)
{
    it->verdict.has_failed = it->harm.returns_count >= returns_count;
    return it->verdict.has_failed ? WAIT_LEADER : resume(it);
}

static enum wait_cause observe(struct inquiry *it)
{
    const uint64_t limit_ms = rk_max_u64(it->harm.down_count > 0 ? it->policy->ready_timeout_ms : 0,
                                         it->harm.has_traffic ? comparison_ms(it) : 0);

    if (calm_follow(it, is_well(it))) {
        return harm_end(it, it->harm.is_doubtful ? RETURNS_IF_DOUBTFUL : 1);
    }
    if (it->harm.calm_ms == 0 && has_lasted(it, limit_ms)) {
        phase_enter(it, SM_HARM_OUTLASTED);
    }
    return WAIT_STEP_BACK;
}

/* A few broken instances must not block a change. Nor may the rollout withhold a candidate that served better than the stable
 * version does. */
static bool is_worth_waiting(const struct inquiry *it)
{
    const bool is_patient = !has_lasted_rounds(it, OUTLASTING_ROUNDS);

    if (it->tally->healthy_count == 0) {
        return false;
    }
    if (it->harm.is_outage && it->traffic != TRAFFIC_WELL) {
        return is_patient || it->traffic == TRAFFIC_HARMED;
    }
    return is_patient && unwell_count(it) > rk_max_u64(it->down_max, it->tally->healthy_count);
}

static enum wait_cause outlast(struct inquiry *it)
{
    if (calm_follow(it, is_well(it))) {
        return harm_end(it, RETURNS_IF_LATE);
    }
    if (it->harm.calm_ms != 0 || is_worth_waiting(it)) {
        return WAIT_RECOVERY;
    }
    it->harm.excused_count = (uint32_t)rk_max_u64(
        rk_max_u64(it->harm.excused_count, it->harm.down_count), it->tally->down_count);
    if (it->harm.has_traffic && it->is_lull) { /* nothing has cleared the candidate */
        phase_enter(it, SM_HARM_SUSPECTED);
        return WAIT_LEADER;
    }
    it->harm.excuses_traffic |= it->harm.has_traffic || it->traffic == TRAFFIC_HARMED;
    return resume(it);
}

static enum wait_cause phase_judge(struct inquiry *it)
{
    switch (it->harm.phase) {
    case SM_HARM_NONE:
        break;
    case SM_HARM_WATCHING:
        return watch(it);
    case SM_HARM_SUSPECTED:
        return suspect(it);
    case SM_HARM_RETURNING:
        if (it->tally->unreturned_count == 0) {
            phase_enter(it, SM_HARM_OBSERVING);
        }
        return WAIT_STEP_BACK;
    case SM_HARM_OBSERVING:
        return observe(it);
    case SM_HARM_OUTLASTED:
        return outlast(it);
    }
    return WAIT_NONE;
}

static enum traffic_harm traffic_of(const struct survey_subject *subject)
{
    return traffic_harm_of(subject->traffic, &subject->app.definition.policy,
                           subject->clock.now_ms);
}

struct sm_harm harm_baseline(const struct survey_tally *tally, const struct survey_subject *subject)
{
    return (struct sm_harm){.phase = SM_HARM_WATCHING,
                            .since_ms = subject->clock.now_ms,
                            .excused_count = tally->down_count,
                            .excuses_traffic = traffic_of(subject) == TRAFFIC_HARMED};
}

struct harm_verdict harm_judge(const struct survey_tally *tally,
                               const struct survey_subject *subject, enum sm_traffic_state traffic)
{
    const struct sm_app_policy *policy = &subject->app.definition.policy;
    const struct sm_harm *old = &subject->rollout.harm;
    struct inquiry it = {
        .tally = tally,
        .subject = subject,
        .policy = policy,
        .traffic = traffic_of(subject),
        .is_lull =
            !traffic_is_recent(policy, subject->traffic->harm.last_ms, subject->clock.now_ms),
        .down_max = (uint32_t)rk_min_u64(
            (uint64_t)old->excused_count + tolerated_count(tally, policy), UINT32_MAX),
        .harm = *old};

    /* Trouble from before the rollout may have given way to the candidate's own, so it is worth one step back. */
    it.is_outage = traffic == SM_TRAFFIC_OUTAGE && it.traffic == TRAFFIC_HARMED &&
                   (!old->excuses_traffic || old->returns_count == 0);
    it.verdict.cause = phase_judge(&it);
    if (it.harm.phase != old->phase || it.harm.calm_ms != old->calm_ms ||
        it.harm.excuses_traffic != old->excuses_traffic ||
        it.harm.excused_count != old->excused_count || it.harm.has_traffic != old->has_traffic) {
        it.verdict.harm = it.harm;
    }
    return it.verdict;
}
