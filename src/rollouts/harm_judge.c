#include "rollouts/harm_judge.h"

#include "base/min.h"
#include "rollouts/amount.h"

enum { SUSPECTING_ROUNDS = 2 }; /* the longest that a step back waits for switches and cures */

struct inquiry {
    const struct survey_tally *tally;
    const struct survey_subject *subject;
    const struct sm_app_policy *policy;
    struct sm_harm harm;
    struct harm_verdict verdict;
};

static bool has_lasted(const struct inquiry *it, uint64_t duration_ms)
{
    return survey_clock_has_run(&it->subject->clock, it->harm.since_ms, duration_ms);
}

static void phase_enter(struct inquiry *it, enum sm_harm_phase phase)
{
    it->harm.phase = phase;
    it->harm.since_ms = it->subject->clock.now_ms;
    it->harm.calm_ms = 0;
}

/* -- measuring harm --
 *
 * An instance that is down may be removed, return under another ID, or be replaced by one that never starts. Harm is therefore
 * measured by how many instances are well, against how many should be. A change that replaces the candidate inherits that
 * number, unless the harm has outlasted a step back: see sm_edit_inherit_baseline(). */

static uint32_t well_count(const uint32_t conditions[CONDITIONS_COUNT])
{
    return conditions[CONDITION_HEALTHY] + conditions[CONDITION_UNRELIABLE] +
           conditions[CONDITION_RESTARTING];
}

/* The trouble of an exposed instance is its own, unless its peers share it. */
static uint32_t unharmed_count(const struct survey_fleet *fleet)
{
    return well_count(fleet->peers) + well_count(fleet->exposed) + fleet->exposed[CONDITION_DOWN];
}

static uint32_t struck_count(const struct inquiry *it)
{
    return excess(it->harm.fleet_count, unharmed_count(&it->tally->fleet));
}

static bool are_most_stable_down(const struct inquiry *it)
{
    const struct survey_fleet *fleet = &it->tally->fleet;

    return struck_count(it) > excess(well_count(fleet->peers), fleet->cured_count);
}

static bool is_harmed(const struct inquiry *it)
{
    const uint32_t count =
        struck_count(it) +
        (are_most_stable_down(it) ? it->tally->fleet.exposed[CONDITION_DOWN] : 0);

    return it->harm.has_traffic || (is_much_of(count, it->harm.fleet_count) &&
                                    count > tolerated_count(it->harm.fleet_count, it->policy));
}

static bool are_requests_harmed(const struct survey_subject *subject)
{
    const struct traffic_harm *harm = &subject->traffic->harm;

    return harm->intervals_count >= TRAFFIC_HARMED_INTERVALS &&
           traffic_is_recent(&subject->app.definition.policy, harm->last_ms, subject->clock.now_ms);
}

/* Only good requests end the harm to requests. A lull or a new leader does not. */
static void requests_follow(struct inquiry *it)
{
    const struct traffic_harm *harm = &it->subject->traffic->harm;

    if (harm->last_ms > 0 && harm->intervals_count == 0) {
        it->harm.has_traffic = it->harm.excuses_traffic = false;
    } else if (are_requests_harmed(it->subject)) {
        it->harm.has_traffic = !it->harm.excuses_traffic;
    }
}

/* Returns whether the harm has ended. Programs in a crash loop are healthy now and then, so one calm moment is not enough. */
static bool calm_follow(struct inquiry *it)
{
    const struct survey_clock *clock = &it->subject->clock;

    if (is_harmed(it)) {
        it->harm.calm_ms = 0;
        return false;
    }
    it->harm.calm_ms = it->harm.calm_ms != 0 ? it->harm.calm_ms : clock->now_ms;
    return survey_clock_has_run(clock, it->harm.calm_ms, survey_lasting_ms(it->subject));
}

struct sm_harm harm_baseline(const struct survey_tally *tally, const struct survey_subject *subject)
{
    const struct survey_fleet *fleet = &tally->fleet;

    return (struct sm_harm){.phase = SM_HARM_WATCHING,
                            .since_ms = subject->clock.now_ms,
                            .fleet_count = unharmed_count(fleet) - survey_outliers_count(fleet),
                            .chosen_count = subject->rollout.harm.chosen_count,
                            .excuses_traffic = are_requests_harmed(subject)};
}

/* -- the phases -- */

/* The fleet grows with each instance that is well, and shrinks with each that leaves without a successor. Starts alone are no harm. */
static enum wait_cause watch(struct inquiry *it)
{
    const struct survey_fleet *fleet = &it->tally->fleet;
    const uint64_t count =
        rk_max_u64(it->harm.fleet_count, harm_baseline(it->tally, it->subject).fleet_count);

    it->harm.fleet_count =
        (uint32_t)rk_min_u64(count, unharmed_count(fleet) + fleet->peers[CONDITION_DOWN] +
                                        fleet->peers[CONDITION_STARTING]);
    if (!is_harmed(it) || (fleet->peers[CONDITION_DOWN] == 0 && !it->harm.has_traffic)) {
        return WAIT_NONE;
    }
    phase_enter(it, SM_HARM_SUSPECTED);
    return WAIT_HARM;
}

/* A cure exposes instances beyond the step, so it must not get ahead of an approval. Harm after a step back counts against the
 * candidate. */
static bool may_cure(const struct inquiry *it)
{
    const struct sm_rollout *rollout = &it->subject->rollout;

    for (uint32_t step = rollout->step; step < rollout->steps.count; step++) {
        if (rollout->steps.items[step].unit == SM_APP_PAUSE) {
            return false;
        }
    }
    return are_most_stable_down(it) && it->tally->ready_count > 0 &&
           it->tally->suspect_count == 0 && it->harm.returns_count == 0 && !it->subject->is_frozen;
}

/* One instance tries the candidate, and the others follow if that cures it. A program in a crash loop lives too briefly for a plan,
 * so the state machine offers the candidate to whichever starts next. */
static void cures_plan(struct inquiry *it)
{
    const struct survey_tally *tally = it->tally;
    const uint32_t count =
        excess(tally->fleet.cured_count > 0 ? struck_count(it) : 1, tally->undecided_count);

    it->verdict.cures_count = (uint32_t)rk_min_u64(count, tally->groups[GROUP_DOWN]);
    it->harm.offers_count = count - it->verdict.cures_count;
}

static enum wait_cause step_back(struct inquiry *it)
{
    const struct sm_rollout *rollout = &it->subject->rollout;

    if (it->harm.returns_count > 0) {
        it->verdict.has_failed = true;
        return WAIT_UNCHANGED;
    }
    it->harm.returns_count = 1;
    it->harm.chosen_count = rollout->chosen_count;
    phase_enter(it, SM_HARM_RETURNING);
    return WAIT_STEP_BACK;
}

/* Whether the latest switch may yet end the harm. A cure also needs time for a crashed program to start again. */
static bool is_too_early(const struct inquiry *it)
{
    const uint64_t lasting_ms = survey_lasting_ms(it->subject);

    return it->tally->fleet.uncured_count == 0 &&
           (it->tally->undecided_count > 0 ||
            (may_cure(it) && !has_lasted(it, lasting_ms + it->policy->ready_timeout_ms)) ||
            !survey_clock_has_run(&it->subject->clock, it->tally->last_ready_ms, lasting_ms));
}

static enum wait_cause suspect(struct inquiry *it)
{
    const struct survey_tally *tally = it->tally;

    if (calm_follow(it)) {
        phase_enter(it, SM_HARM_WATCHING);
        return WAIT_NONE;
    }
    if (tally->ready_count + tally->undecided_count + tally->suspect_count == 0) {
        return WAIT_NONE; /* the step must first find a canary, and cannot pass without one */
    }
    if (!has_lasted(it, survey_lasting_ms(it->subject))) {
        return WAIT_HARM;
    }
    const bool has_cured = tally->fleet.cured_count > tally->fleet.uncured_count;
    const bool is_overdue = has_lasted(it, SUSPECTING_ROUNDS * sm_app_round_ms(it->policy));
    if (has_cured && is_overdue) {
        /* The candidate is not the cause of what remains. */
        it->harm = harm_baseline(tally, it->subject);
        return WAIT_UNCHANGED;
    }
    if (!has_cured && is_harmed(it) && (is_overdue || !is_too_early(it))) {
        return step_back(it);
    }
    if (may_cure(it) && (has_cured || tally->fleet.uncured_count == 0)) {
        cures_plan(it);
    }
    return WAIT_HARM;
}

/* The survey now treats every instance with a candidate as outdated, so the return is paced like any other switch. */
static enum wait_cause await_return(struct inquiry *it)
{
    if (it->tally->fleet.unreturned_count == 0) {
        phase_enter(it, SM_HARM_OBSERVING);
    }
    return WAIT_STEP_BACK;
}

/* After a step back, the app has the ready timeout plus the time of lasting trouble to recover, or traffic_patience_ms() if its
 * requests were harmed. */
static enum wait_cause await_recovery(struct inquiry *it)
{
    if (calm_follow(it)) {
        phase_enter(it, SM_HARM_WATCHING);
        return WAIT_UNCHANGED;
    }
    if (it->harm.phase == SM_HARM_OUTLASTED) {
        return WAIT_INCONCLUSIVE;
    }
    const uint64_t limit_ms = it->harm.has_traffic
                                  ? traffic_patience_ms(it->policy)
                                  : it->policy->ready_timeout_ms + survey_lasting_ms(it->subject);
    if (!is_harmed(it) || !has_lasted(it, limit_ms)) {
        return WAIT_STEP_BACK;
    }
    phase_enter(it, SM_HARM_OUTLASTED);
    return WAIT_INCONCLUSIVE;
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
        return await_return(it);
    case SM_HARM_OBSERVING:
    case SM_HARM_OUTLASTED:
        return await_recovery(it);
    case SM_HARM_UNKNOWN:
        return WAIT_INCONCLUSIVE;
    }
    return WAIT_NONE;
}

struct harm_verdict harm_judge(const struct survey_tally *tally,
                               const struct survey_subject *subject)
{
    const struct sm_harm *old = &subject->rollout.harm;
    struct inquiry it = {.tally = tally,
                         .subject = subject,
                         .policy = &subject->app.definition.policy,
                         .harm = *old};

    it.harm.offers_count = 0; /* unless cures_plan() renews them */
    /* A record from feature level 11 counts the instances that were already down, and keeps has_traffic after the harm. */
    it.harm.fleet_count = excess(old->fleet_count, old->legacy.excused_count);
    it.harm.legacy.excused_count = 0;
    it.harm.has_traffic &= old->phase != SM_HARM_WATCHING;
    requests_follow(&it);
    it.verdict.cause = phase_judge(&it);
    if (it.harm.phase != old->phase || it.harm.calm_ms != old->calm_ms ||
        it.harm.excuses_traffic != old->excuses_traffic ||
        it.harm.has_traffic != old->has_traffic || it.harm.fleet_count != old->fleet_count ||
        it.harm.offers_count != old->offers_count) {
        it.verdict.harm = it.harm;
    }
    return it.verdict;
}
