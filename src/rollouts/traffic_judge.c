#include "rollouts/traffic_judge.h"

#include "base/min.h"
#include "rollouts/traffic_flow.h"
#include "rollouts/traffic_group.h"
#include "rollouts/traffic_score.h"
#include "rollouts/traffic_stall.h"

enum {
    SUSPECT_SCORE = 2,
    UNJUDGED_DEVIATIONS = 2,
    /* Shorter outages only delay a step. They are over before a return to the stable version could show their cause. */
    OUTAGE_INTERVALS = 6,            /* of the latest ten */
    RECURRING_OUTAGE_INTERVALS = 12, /* of the series */
    CLEARING_REQUESTS = SM_APP_TRAFFIC_INTERVALS * TRAFFIC_REQUESTS_MIN,
};

/* -- what a step has seen -- */

struct evidence {
    double score;
    struct traffic_loss loss;
    bool has_bad_unjudged;
    bool has_open_stall; /* the candidate's silence is known to be no ordinary lull */

    /* The latest SM_APP_TRAFFIC_INTERVALS comparable intervals. */
    uint64_t last_ms;
    uint32_t fresh_count;
    bool has_outage;
    bool has_lasting_outage;

    uint32_t scored_count; /* in the whole series */
    bool is_early;         /* the candidate may still be warming up */
    bool is_flowing;
    bool is_missing;
};

static void intervals_review(const struct traffic_series *series, const struct traffic_step *step,
                             uint64_t warm_ms, struct evidence *ret)
{
    uint32_t count = 0;
    uint32_t outages_count = 0;
    bool is_in_outage = false;

    for (uint32_t i = series->intervals_count; i-- > 0;) {
        const struct traffic_interval *it = &series->intervals[i];
        if (!traffic_is_comparable(it)) {
            continue;
        }
        const bool is_outage = traffic_is_outage(series, it, step->needs_evidence);
        const bool is_latest = count < SM_APP_TRAFFIC_INTERVALS;
        if (count++ == 0) {
            ret->last_ms = it->end_ms;
            is_in_outage = is_outage;
        }
        outages_count += is_outage && it->end_ms > step->baking_since_ms;
        ret->fresh_count += is_latest && it->end_ms > warm_ms;
        ret->scored_count += !is_outage;
        ret->has_outage |= is_latest && is_outage;
        ret->has_lasting_outage |=
            is_in_outage &&
            outages_count >= (is_latest ? OUTAGE_INTERVALS : RECURRING_OUTAGE_INTERVALS);
    }
}

static bool is_far_above(const struct sm_traffic_group *group, uint32_t own_ppm,
                         uint32_t reference_ppm, uint64_t margin_percent)
{
    const double millions = (double)group->requests_count / SM_TRAFFIC_MILLION;

    return own_ppm > reference_ppm +
                         rk_max_u64(TRAFFIC_OUTAGE_PPM, margin_percent * TRAFFIC_PPM_PER_PERCENT) &&
           traffic_exceeds_chance(own_ppm * millions, reference_ppm * millions,
                                  UNJUDGED_DEVIATIONS);
}

/* A batch of requests may end within the warm-up, or before an interval is complete. Only gross failures count there. */
static bool has_bad_unjudged(const struct traffic_series *series,
                             const struct sm_app_policy *policy, const struct sm_traffic *traffic)
{
    const struct sm_traffic_group *own = &series->unjudged;
    const struct sm_traffic_group other = traffic_worse_of(&traffic->usual, &traffic->stable);

    return is_far_above(own, own->errors_ppm,
                        other.requests_count > 0 ? other.errors_ppm : TRAFFIC_OUTAGE_PPM,
                        policy->error_margin_percent) ||
           (other.has_declined &&
            is_far_above(own, own->declined_ppm, other.declined_ppm + other.errors_ppm,
                         policy->decline_margin_percent));
}

/* Stable instances that keep crashing serve so briefly that the series may never have enough comparable intervals. The
 * candidate may be their fix. */
static bool mostly_serves_alone(const struct traffic_series *series, uint64_t since_ms)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < series->intervals_count; i++) {
        const struct traffic_interval *it = &series->intervals[i];
        count += it->end_ms > since_ms && it->candidate.requests_count > 0 &&
                 it->stable.requests_count == 0;
    }
    return count > TRAFFIC_INTERVALS_MAX / 2;
}

static bool is_recent(const struct traffic_step *step, uint64_t time_ms)
{
    return traffic_is_recent(&step->app->definition.policy, time_ms, step->now_ms);
}

/* Stricter than is_recent(), so that counts that have only just stopped are not taken for a lack of requests. */
static bool still_arrives(const struct traffic_step *step, uint64_t counted_ms)
{
    return counted_ms > 0 &&
           counted_ms + sm_app_traffic_timeout_ms(&step->app->definition.policy) / 2 > step->now_ms;
}

static uint64_t warm_ms_of(const struct traffic_step *step)
{
    return step->baking_since_ms + step->app->definition.policy.warm_up_ms;
}

/* Heartbeats are not synchronized, so when a lull begins, the stable instances may report requests after the last compared
 * interval. Returns whether they went on for longer than that. */
static bool stable_has_served_alone(const struct traffic_series *series,
                                    const struct traffic_step *step,
                                    const struct evidence *evidence)
{
    return evidence->last_ms == 0 ||
           series->stable_ms >
               evidence->last_ms + sm_app_traffic_timeout_ms(&step->app->definition.policy) / 4;
}

/* Also gives *traffic the numbers of the comparison, and any failure. */
static struct evidence evidence_of(const struct traffic_series *series,
                                   const struct traffic_step *step, struct sm_traffic *traffic)
{
    const struct sm_app_policy *policy = &step->app->definition.policy;
    struct evidence it = {.score = traffic_score(series, policy, step->needs_evidence, traffic),
                          .loss = traffic_loss_since(series, policy, warm_ms_of(step))};

    if (!sm_traffic_has_failed(traffic) && it.loss.is_proven && step->needs_evidence) {
        traffic->state = SM_TRAFFIC_LOST;
        traffic->candidate = (struct sm_traffic_group){.requests_count = it.loss.requests_count};
        traffic->stable = (struct sm_traffic_group){.requests_count = it.loss.expected_count};
    }
    intervals_review(series, step, warm_ms_of(step), &it);
    it.has_bad_unjudged = has_bad_unjudged(series, policy, traffic);
    it.has_open_stall = series->stall.has_ended ||
                        (series->stall.phase == TRAFFIC_STALL_CLEARED && series->stall.is_stuck);
    it.is_early = is_recent(step, warm_ms_of(step)) || is_recent(step, series->warming_ms);
    it.is_flowing = it.is_early || is_recent(step, it.last_ms);
    it.is_missing = !it.is_early && !is_recent(step, series->counted_ms);
    if (!it.is_flowing && it.loss.score < SUSPECT_SCORE &&
        !stable_has_served_alone(series, step, &it)) {
        it.loss.score = 0;
    }
    return it;
}

/* -- open evidence -- */

static bool is_open(const struct evidence *evidence)
{
    return evidence->score > 0 || evidence->loss.score > 0 || evidence->has_bad_unjudged ||
           evidence->has_open_stall;
}

/* Without a baseline or stable instances, no interval will be compared, so good requests must do. They do not answer an
 * earlier comparison with a sound stable version. */
static bool serves_well_alone(const struct traffic_series *series, const struct traffic_step *step,
                              const struct evidence *evidence, const struct sm_traffic *traffic)
{
    return traffic->usual.requests_count == 0 && !evidence->is_early &&
           !is_recent(step, series->stable_ms) &&
           series->unjudged.requests_count >= CLEARING_REQUESTS &&
           (traffic->stable.requests_count == 0 ||
            (traffic_fails(&traffic->stable) && !traffic_fails(&series->unjudged)));
}

/* Whether a new leader must wait for as many good intervals as a step needs. */
static bool stays_suspect(const struct traffic_series *series, const struct traffic_step *step,
                          const struct evidence *evidence, const struct sm_traffic *traffic)
{
    if (evidence->score >= SUSPECT_SCORE || evidence->loss.score >= SUSPECT_SCORE ||
        (evidence->score > 0 && !evidence->is_flowing) || evidence->has_bad_unjudged ||
        evidence->has_open_stall || evidence->has_outage) {
        return true;
    }
    return traffic->is_suspect &&
           (is_open(evidence) || (evidence->scored_count < SM_APP_TRAFFIC_INTERVALS &&
                                  !serves_well_alone(series, step, evidence, traffic)));
}

/* -- verdicts -- */

/* Until the canary has reported, the problem of any instance is likely to be its own. */
static bool is_unreadable(const struct traffic_series *series, const struct traffic_source *source,
                          const struct traffic_step *step)
{
    return is_recent(step, series->unreadable_ms) ||
           (series->counted_ms == 0 && series->warming_ms == 0 &&
            (step->rollout->traffic.state == SM_TRAFFIC_UNREADABLE ||
             (source->state == SM_TRAFFIC_SOURCE_PROBLEM && is_recent(step, source->received_ms))));
}

/* Returns the cause of a wait that only a first step has, or SM_TRAFFIC_NONE. */
static enum sm_traffic_state first_step_cause(const struct traffic_series *series,
                                              const struct traffic_step *step,
                                              const struct evidence *evidence)
{
    if (step->needs_evidence && series->is_unvisited && !evidence->is_flowing &&
        !evidence->is_missing && evidence->loss.score == 0 &&
        stable_has_served_alone(series, step, evidence)) {
        return SM_TRAFFIC_UNVISITED;
    }
    if (series->requests_count < step->app->definition.policy.min_requests) {
        return evidence->is_missing ? SM_TRAFFIC_MISSING : SM_TRAFFIC_MIN_REQUESTS;
    }
    return SM_TRAFFIC_NONE;
}

/* Whether there is nothing to compare the candidate with, or nothing to expect of it. */
static bool lacks_reference(const struct traffic_series *series, const struct traffic_step *step,
                            const struct evidence *evidence, const struct sm_traffic *traffic)
{
    const bool stable_serves = is_recent(step, series->stable_ms);

    /* An outage may show in the health checks of the stable instances before it does in those of the canary. */
    if (!step->has_live_stable && !(step->has_stable && stable_serves) &&
        traffic->usual.requests_count == 0) {
        return true;
    }
    /* Older clients have no counts until their first request, which a quiet app may not get. */
    return evidence->is_missing && !stable_serves &&
           still_arrives(step, series->stable_counted_ms) && series->requests_count == 0;
}

/* Returns whether the step may pass unless evidence is open. */
static bool comparison_judge(const struct traffic_series *series, const struct traffic_step *step,
                             const struct evidence *evidence, struct sm_traffic *ret)
{
    const enum sm_traffic_state stored = step->rollout->traffic.state;
    const bool stable_serves = is_recent(step, series->stable_ms);
    /* Requests that hang are never counted, and a load balancer may eject a bad canary. A new leader has not seen the
     * requests stop, so it relies on the logged state. */
    const bool has_stopped =
        !evidence->is_flowing && (series->has_lost_requests || evidence->score >= SUSPECT_SCORE);
    const bool was_missing = stored == SM_TRAFFIC_MISSING && evidence->last_ms == 0 &&
                             series->stall.phase <= TRAFFIC_STALL_SUSPECTED;

    if (lacks_reference(series, step, evidence, ret)) {
        ret->state = SM_TRAFFIC_NO_STABLE;
        return true;
    }
    if (evidence->is_missing ||
        ((has_stopped || was_missing) && (stable_serves || evidence->is_early))) {
        ret->state = SM_TRAFFIC_MISSING;
        return false;
    }
    if (evidence->is_flowing) {
        ret->state = SM_TRAFFIC_COMPARING;
        return (evidence->fresh_count == SM_APP_TRAFFIC_INTERVALS ||
                mostly_serves_alone(series, warm_ms_of(step))) &&
               !series->has_lost_requests;
    }
    ret->state =
        stable_serves || ret->usual.requests_count > 0 ? SM_TRAFFIC_IDLE : SM_TRAFFIC_NO_STABLE;
    return still_arrives(step, series->counted_ms);
}

static bool step_judge(const struct traffic_series *series, const struct traffic_step *step,
                       const struct evidence *evidence, struct sm_traffic *ret)
{
    if (evidence->has_lasting_outage && is_recent(step, evidence->last_ms)) {
        ret->state = SM_TRAFFIC_OUTAGE;
        return false;
    }
    if (sm_rollout_is_in_first_step(step->rollout)) {
        ret->state = first_step_cause(series, step, evidence);
        if (ret->state != SM_TRAFFIC_NONE) {
            return false;
        }
    }
    const bool may_pass = comparison_judge(series, step, evidence, ret);
    if (!is_open(evidence) && !ret->is_suspect) {
        return may_pass;
    }
    if (ret->state == SM_TRAFFIC_NO_STABLE || ret->state == SM_TRAFFIC_IDLE) {
        ret->state = step->needs_evidence ? SM_TRAFFIC_SUSPECT : SM_TRAFFIC_MISSING;
    }
    return false;
}

/* Whether the candidate's requests may be hanging, which only a step back can show. `state` is the verdict otherwise. */
static bool is_stalled(const struct traffic_series *series, const struct traffic_step *step,
                       const struct evidence *evidence, enum sm_traffic_state state)
{
    const struct traffic_stall *stall = &series->stall;
    const enum sm_traffic_state stored = step->rollout->traffic.state;
    /* Another canary is cheaper. The planner exchanges it at once, or not at all. */
    const bool may_exchange = state == SM_TRAFFIC_UNVISITED && step->rollout->exchanged_ms == 0 &&
                              stored != SM_TRAFFIC_UNVISITED && stored != SM_TRAFFIC_MISSING;

    if (stall->phase == TRAFFIC_STALL_CLEARED || may_exchange ||
        is_recent(step, rk_max_u64(evidence->last_ms, warm_ms_of(step))) ||
        !traffic_is_expected(series, &step->app->definition.policy, step->now_ms)) {
        return false;
    }
    return stall->owed_count > 0 || stall->is_stuck || is_recent(step, series->problem_ms) ||
           (series->is_unvisited && !stall->is_standby &&
            stable_has_served_alone(series, step, evidence));
}

bool traffic_judge(const struct traffic_series *series, const struct traffic_step *step,
                   struct sm_traffic *ret)
{
    static const struct traffic_series empty;
    const struct traffic_source *source = &series->source;
    bool may_pass = false;

    /* The logged state tells a new leader that counts are to be expected. */
    *ret = step->rollout->traffic;
    if (ret->state == SM_TRAFFIC_NONE && step->app->definition.policy.min_requests == 0 &&
        !is_recent(step, series->received_ms)) {
        return true;
    }
    /* The series of a rollout begins with its first sample, which brings the baseline. */
    const bool is_due =
        series->number != step->rollout->number && is_recent(step, series->received_ms);
    series = series->number == step->rollout->number ? series : &empty;
    ret->stable_number = step->app->stable_number;
    ret->usual = ret->usual.requests_count > 0 ? ret->usual : series->usual;
    const struct evidence evidence = evidence_of(series, step, ret);
    if (!sm_traffic_has_failed(ret)) {
        ret->is_suspect = stays_suspect(series, step, &evidence, ret);
        may_pass = step_judge(series, step, &evidence, ret) && !is_due;
        if (step->needs_evidence && sm_rollout_is_in_first_step(step->rollout) &&
            ret->state != SM_TRAFFIC_OUTAGE && is_unreadable(series, source, step)) {
            ret->state = SM_TRAFFIC_UNREADABLE;
            may_pass = false;
        }
        if (step->needs_evidence && is_stalled(series, step, &evidence, ret->state)) {
            ret->state = SM_TRAFFIC_MISSING;
            may_pass = false;
        }
    }
    if (!step->needs_evidence) {
        ret->is_suspect = ret->is_against_usual = false;
        ret->usual = (struct sm_traffic_group){.requests_count = 0};
    }
    return may_pass;
}

enum traffic_harm traffic_harm_of(const struct traffic_series *series,
                                  const struct sm_app_policy *policy, uint64_t now_ms)
{
    if (!traffic_is_recent(policy, series->harm.last_ms, now_ms)) {
        return TRAFFIC_HARM_UNKNOWN;
    }
    if (series->harm.is_harmed) {
        return TRAFFIC_HARMED;
    }
    return series->harm.intervals_count >= TRAFFIC_RECOVERY_INTERVALS ? TRAFFIC_WELL
                                                                      : TRAFFIC_HARM_UNKNOWN;
}
