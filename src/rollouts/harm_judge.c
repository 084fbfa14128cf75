#include "rollouts/harm_judge.h"

#include "base/min.h"
#include "rollouts/amount.h"
#include "rollouts/traffic_judge.h"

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
    it->harm.has_failed_start = false;
    it->harm.has_silence = false;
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

/* -- silent instances --
 *
 * A crashed program may return under another ID, and its silent entry may be removed although it has not returned. The number of
 * silent instances therefore means little without the size of the fleet. Until the rollout steps back, harm.fleet_count is the
 * expected size, and harm.down_count is the number of silent instances that the fleet does not miss. */

static uint32_t missing_count(const struct survey_tally *tally, const struct sm_harm *harm)
{
    return excess(harm->fleet_count, tally->present_count);
}

/* The instances that have fallen silent and have not been replaced. The trials can outlast their entries. */
static uint32_t lost_count(const struct survey_tally *tally, const struct sm_harm *harm)
{
    if (harm->has_silence) {
        return missing_count(tally, harm);
    }
    /* If an old entry is removed just as another instance falls silent, the number of silent instances does not change. */
    const uint64_t new_count =
        rk_max_u64(excess(tally->silent_count, harm->down_count), tally->just_expired_count);
    return (uint32_t)rk_min_u64(new_count, missing_count(tally, harm));
}

static bool has_losses(const struct inquiry *it)
{
    return lost_count(it->tally, &it->harm) > tolerated_count(it->harm.fleet_count, it->policy);
}

/* Whether silence was the only reason for the current step back. */
static bool was_silence(const struct sm_harm *harm)
{
    return harm->down_count == 0 && !harm->has_traffic;
}

/* The expected size follows an orderly stop or the return of a silent instance at once. Other growth must last, because a crashed
 * program is counted beside its successor until its TTL expires. */
static void fleet_follow(struct inquiry *it)
{
    const struct survey_tally *tally = it->tally;
    const struct survey_clock *clock = &it->subject->clock;
    struct sm_harm *harm = &it->harm;
    const uint32_t lost = lost_count(tally, harm);
    const uint64_t returned_count = excess(harm->down_count, tally->silent_count);

    harm->fleet_count =
        (uint32_t)rk_min_u64(harm->fleet_count + returned_count, tally->present_count + lost);
    harm->down_count = tally->silent_count - lost;
    if (tally->present_count <= harm->fleet_count) {
        harm->calm_ms = 0;
    } else if (harm->calm_ms == 0) {
        harm->calm_ms = clock->now_ms;
    } else if (survey_clock_has_run(clock, harm->calm_ms, it->policy->ready_timeout_ms)) {
        harm->fleet_count = tally->present_count;
    }
}

/* The expected size is fixed during a suspicion. The removal of instances that were silent before must not hide a loss. */
static void losses_follow(struct inquiry *it)
{
    it->harm.down_count =
        has_losses(it) ? 0 : (uint32_t)rk_min_u64(it->harm.down_count, it->tally->silent_count);
}

/* The instances that are still silent are not the candidate's doing. */
static enum wait_cause resume(struct inquiry *it, enum sm_harm_phase phase)
{
    it->harm.down_count = it->tally->silent_count;
    phase_enter(it, phase);
    return WAIT_LEADER;
}

/* -- before stepping back -- */

/* Trouble that has ended excuses no later trouble. An instance that keeps failing and recovering thus causes a step back, but
 * only one. Requests that keep failing and recovering cause as many as it takes to fail a rollout. */
static void excuses_review(struct inquiry *it)
{
    if (it->harm.returns_count < RETURNS_IF_LATE) {
        it->harm.excuses_traffic &= it->traffic != TRAFFIC_WELL;
    }
    if (it->harm.returns_count == 0) {
        it->harm.excused_count = (uint32_t)rk_min_u64(
            it->harm.excused_count, (uint64_t)unwell_count(it) + it->tally->restarting_count);
    }
}

/* Starts are normal. But if harm returns after a step back, the instances that were still starting when the rollout
 * resumed must not hide its extent. */
static uint32_t struck_count(const struct inquiry *it)
{
    const bool has_returned =
        it->harm.returns_count > 0 && it->tally->down_count > it->harm.excused_count;

    return it->tally->down_count + (has_returned ? it->tally->early_starting_count : 0);
}

static enum wait_cause watch(struct inquiry *it)
{
    excuses_review(it);
    fleet_follow(it);
    if (struck_count(it) <= it->down_max && !has_traffic_harm(it) && !has_losses(it)) {
        return WAIT_NONE;
    }
    if (!has_losses(it)) {
        it->harm.fleet_count =
            (uint32_t)rk_max_u64(it->harm.fleet_count, it->tally->healthy_count + struck_count(it));
    }
    losses_follow(it);
    it->harm.has_traffic = has_traffic_harm(it);
    phase_enter(it, SM_HARM_SUSPECTED);
    return WAIT_HARM;
}

/* Unrelated trouble may also end while the rollout has stepped back. That is unlikely only if the trouble also began right after a
 * switch, and did not strike a single instance. An earlier candidate that is withdrawn at the same time may be the cause too, and
 * so may a failed host. Instances that are starting beside silent ones are their replacements. */
static enum wait_cause step_back(struct inquiry *it)
{
    const struct survey_tally *tally = it->tally;
    struct sm_harm *harm = &it->harm;
    const bool has_lost = has_losses(it);
    const bool has_down = (has_lost ? tally->down_count : unwell_count(it)) > it->down_max;
    const bool is_prompt = harm->since_ms <= tally->last_ready_ms + detection_ms(it);
    /* A frozen app steps back before the starts of a scale-out have had time to succeed. */
    const bool may_be_scaling =
        it->subject->is_frozen && tally->down_count <= it->down_max && !harm->has_failed_start;
    const bool points_by_health = is_prompt && has_down && !may_be_scaling &&
                                  unwell_count(it) > 2 * (uint64_t)it->down_max + 1;
    const bool points_by_silence =
        is_prompt &&
        lost_count(tally, harm) > 2 * (uint64_t)tolerated_count(harm->fleet_count, it->policy) + 1;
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
    const bool points = was_silence(harm) ? points_by_silence
                                          : (points_by_health || points_by_traffic) && !has_lost;
    harm->is_doubtful = !points || tally->third_version_count > 0;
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

/* Stepping back from a candidate that keeps curing instances would take them down again. Checks decide a trial, so the time of a
 * comparison counts only if requests are harmed. */
static bool are_trials_over(const struct inquiry *it)
{
    const uint64_t round_ms = it->harm.has_traffic
                                  ? sm_rollout_round_ms(&it->subject->rollout, it->policy)
                                  : sm_app_round_ms(it->policy);

    return it->tally->uncured_count > 0 || it->subject->is_frozen ||
           has_lasted_since_cure(it, SUSPECTING_ROUNDS * round_ms) ||
           has_lasted_rounds(it, OUTLASTING_ROUNDS);
}

/* Under a liveness probe, instances that cannot start are always new. Those of a deployment are too, but they succeed.
 * If a deployment has just replaced the canary too, the start of its successor shows that starts succeed. Instances that
 * have fallen back to an older version say nothing about the stable one.
 *
 * A probe that gives up just after the ready timeout lets single instances be cured. Once a start has failed, those cures must not
 * keep postponing the trial of the others. The first one does, because the trouble may just have ended by itself. */
static bool are_starts_failing(const struct inquiry *it)
{
    const bool is_proven = it->harm.has_failed_start && it->tally->cured_count > 1;
    const uint64_t since_ms =
        rk_max_u64(it->harm.since_ms, is_proven ? 0 : it->tally->last_ready_ms);

    /* Beside silent instances, new ones are expected, so a cure does not explain them. */
    const bool has_evidence =
        it->harm.has_failed_start || (it->tally->cured_count > 0 && !it->harm.has_silence);

    return has_evidence && it->tally->groups[GROUP_DOWN] == 0 &&
           survey_clock_has_run(&it->subject->clock, since_ms, it->policy->ready_timeout_ms) &&
           unwell_count(it) > it->tally->healthy_stable_count;
}

/* The crashed programs whose restarts are expected. Without any sign of a restart, their hosts may have failed, so the rollout
 * waits only briefly. */
static uint32_t restarts_count(const struct inquiry *it)
{
    const struct survey_tally *tally = it->tally;
    const bool is_expected = tally->crashed_starts_count + tally->cured_count > 0 ||
                             !has_lasted(it, survey_grace_ms(it->subject) + detection_ms(it));

    return tally->versionless_count +
           (it->harm.has_silence && is_expected ? missing_count(tally, &it->harm) : 0);
}

/* An instance that is down has nothing to lose. Each cure allows one more to try, so the number doubles. Starts that fail
 * take a ready timeout to show, so after one cure all of those instances try. A program in a crash loop lives too briefly for a
 * plan, and may have a new ID each time, so the state machine offers the candidate to whichever starts next. */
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
    const uint32_t trials_count = tally->trying_count + it->verdict.tries_count;
    if (tally->ready_count > 0) {
        it->harm.offers_count =
            excess((uint32_t)rk_min_u64(allowed_count, restarts_count(it)), trials_count);
    }
    return trials_count + it->harm.offers_count > 0;
}

static enum wait_cause suspect(struct inquiry *it)
{
    const struct survey_tally *tally = it->tally;
    const bool has_down = unwell_count(it) > it->down_max;
    const bool has_lost = has_losses(it);

    losses_follow(it);
    it->harm.has_silence |= has_lost;
    if (!it->is_lull) { /* only good requests end the harm to requests */
        it->harm.has_traffic = has_traffic_harm(it);
    }
    if (calm_follow(it, !has_down && !has_lost && !it->harm.has_traffic)) {
        /* The step goes on in this plan, because an instance in a crash loop may be down again by the next one. */
        phase_enter(it, SM_HARM_WATCHING);
        return WAIT_NONE;
    }
    if (tally->ready_count + tally->undecided_count + tally->suspect_count == 0) {
        return WAIT_NONE; /* the step must first find a canary, and cannot pass without one */
    }
    if (!has_lasted(it, survey_grace_ms(it->subject))) {
        return WAIT_HARM;
    }
    if ((has_down || has_lost || tally->cured_count > 0) && trial_continues(it)) {
        return WAIT_CURE;
    }
    if (it->harm.calm_ms != 0) {
        return WAIT_HARM;
    }
    if (!has_down && has_lost) {
        /* If the candidate has cured every program that tried it, it has not silenced the others. */
        return tally->cured_count > 0 && tally->uncured_count == 0 ? resume(it, SM_HARM_WATCHING)
                                                                   : step_back(it);
    }
    if (!has_down && it->is_lull) {
        return WAIT_OPEN_EVIDENCE; /* stepping back would show nothing */
    }
    /* Without an outage, the comparison may yet blame the candidate, or the checks may fail and allow a trial. */
    const bool is_due =
        has_down ? are_trials_over(it) : has_lasted_since_cure(it, comparison_ms(it));
    return is_due || it->is_outage ? step_back(it) : WAIT_HARM;
}

/* -- after stepping back -- */

/* The instances that must still return or be replaced. The removal of a silent instance is no recovery. */
static uint32_t awaited_count(const struct inquiry *it)
{
    return was_silence(&it->harm) ? missing_count(it->tally, &it->harm) : 0;
}

static bool is_well(const struct inquiry *it)
{
    return it->tally->healthy_count > 0 &&
           awaited_count(it) <= tolerated_count(it->harm.fleet_count, it->policy) &&
           unwell_count(it) + it->tally->restarting_count <= it->down_max &&
           (it->harm.has_traffic ? it->traffic == TRAFFIC_WELL : !has_traffic_harm(it));
}

/* Harm that comes and goes with the candidate again and again is no coincidence. */
static enum wait_cause harm_end(struct inquiry *it, uint8_t returns_count)
{
    it->verdict.has_failed = it->harm.returns_count >= returns_count;
    return it->verdict.has_failed ? WAIT_LEADER : resume(it, SM_HARM_WATCHING);
}

static enum wait_cause observe(struct inquiry *it)
{
    const bool is_silence = was_silence(&it->harm);
    const uint64_t limit_ms =
        rk_max_u64(it->harm.down_count > 0 || is_silence ? it->policy->ready_timeout_ms : 0,
                   it->harm.has_traffic ? comparison_ms(it) : 0);
    const uint8_t returns_count = it->harm.is_doubtful ? RETURNS_IF_DOUBTFUL : 1;

    if (calm_follow(it, is_well(it))) {
        /* A host that reboots looks the same, so silence must repeat once more than other harm. */
        return harm_end(it, (uint8_t)(returns_count + is_silence));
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
    return is_patient && rk_max_u64(unwell_count(it), awaited_count(it)) >
                             rk_max_u64(it->down_max, it->tally->healthy_count);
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
        return resume(it, SM_HARM_SUSPECTED);
    }
    it->harm.excuses_traffic |= it->harm.has_traffic || it->traffic == TRAFFIC_HARMED;
    return resume(it, SM_HARM_WATCHING);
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
                            .fleet_count = tally->present_count,
                            .down_count = tally->silent_count,
                            .excused_count = tally->down_count,
                            .excuses_traffic = traffic_of(subject) == TRAFFIC_HARMED};
}

bool harm_is_silence(const struct survey_tally *tally, const struct survey_subject *subject)
{
    const struct inquiry it = {
        .tally = tally, .policy = &subject->app.definition.policy, .harm = subject->rollout.harm};

    return sm_harm_has_stepped_back(&it.harm) ? was_silence(&it.harm) : has_losses(&it);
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
        .down_max = (uint32_t)rk_min_u64((uint64_t)old->excused_count +
                                             tolerated_count(tally->reporting_count, policy),
                                         UINT32_MAX),
        .harm = *old};

    /* Trouble from before the rollout may have given way to the candidate's own, so it is worth one step back. */
    it.is_outage = traffic == SM_TRAFFIC_OUTAGE && it.traffic == TRAFFIC_HARMED &&
                   (!old->excuses_traffic || old->returns_count == 0);
    it.harm.offers_count = 0; /* unless a trial renews them */
    it.verdict.cause = phase_judge(&it);
    if (it.harm.phase != old->phase || it.harm.calm_ms != old->calm_ms ||
        it.harm.excuses_traffic != old->excuses_traffic ||
        it.harm.fleet_count != old->fleet_count || it.harm.down_count != old->down_count ||
        it.harm.excused_count != old->excused_count || it.harm.has_traffic != old->has_traffic ||
        it.harm.offers_count != old->offers_count || it.harm.has_silence != old->has_silence) {
        it.verdict.harm = it.harm;
    }
    return it.verdict;
}
