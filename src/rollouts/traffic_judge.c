#include "rollouts/traffic_judge.h"

#include "base/min.h"
#include "rollouts/traffic_group.h"
#include "rollouts/traffic_score.h"

enum { SUSPECT_SCORE = 2, UNJUDGED_DEVIATIONS = 2 };

struct evidence {
    /* The latest SM_APP_TRAFFIC_INTERVALS comparable intervals. */
    uint64_t last_ms;
    uint32_t count;
    uint32_t fresh_count; /* those of the current bake */
    uint32_t outages_count;

    bool is_early;   /* the candidate may still be warming up */
    bool is_flowing; /* that, or intervals are being compared */
};

static bool is_recent(const struct traffic_step *step, uint64_t time_ms)
{
    return traffic_is_recent(&step->app->definition.policy, time_ms, step->now_ms);
}

static struct evidence evidence_of(const struct traffic_series *series,
                                   const struct traffic_step *step)
{
    const uint64_t warm_ms = step->baking_since_ms + step->app->definition.policy.warm_up_ms;
    struct evidence it = {.is_early = is_recent(step, rk_max_u64(warm_ms, series->warming_ms))};

    for (uint32_t i = series->intervals_count; i-- > 0 && it.count < SM_APP_TRAFFIC_INTERVALS;) {
        const struct traffic_interval *interval = &series->intervals[i];
        if (traffic_is_comparable(interval)) {
            it.count++;
            it.last_ms = rk_max_u64(it.last_ms, interval->end_ms);
            it.fresh_count += interval->end_ms > warm_ms;
            it.outages_count += traffic_is_outage(series, interval);
        }
    }
    it.is_flowing = it.is_early || is_recent(step, it.last_ms);
    return it;
}

static bool is_far_above(const struct sm_traffic_group *group, uint32_t own_ppm,
                         uint32_t reference_ppm, uint64_t margin_percent)
{
    const double millions = (double)group->requests_count / (double)SM_TRAFFIC_MILLION;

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

/* Stricter than is_recent(), so that counts that have only just stopped are not taken for a lack of requests. */
static bool still_arrives(const struct traffic_step *step, uint64_t counted_ms)
{
    return counted_ms > 0 &&
           counted_ms + sm_app_traffic_timeout_ms(&step->app->definition.policy) / 2 > step->now_ms;
}

/* Sets the state of a candidate that has not failed. Returns whether the step may pass unless evidence is open. */
static bool state_judge(const struct traffic_series *series, const struct traffic_step *step,
                        const struct evidence *evidence, struct sm_traffic *ret)
{
    const struct sm_app_policy *policy = &step->app->definition.policy;
    const bool has_reference = is_recent(step, series->stable_ms) || ret->usual.requests_count > 0;
    const bool lacks_requests =
        sm_rollout_is_in_first_step(step->rollout) && series->requests_count < policy->min_requests;
    /* Some clients have no counts until their first request, which a quiet app may not get. */
    const bool is_quiet = !is_recent(step, series->stable_ms) &&
                          still_arrives(step, series->stable_counted_ms) &&
                          series->requests_count == 0 && !lacks_requests;
    /* Heartbeats are not synchronized, so when a lull begins, the stable instances may report their last requests a little later. */
    const bool is_unvisited =
        series->is_unvisited &&
        series->stable_ms > evidence->last_ms + sm_app_traffic_timeout_ms(policy) / 4;

    if (is_recent(step, series->unreadable_ms)) {
        ret->state = SM_TRAFFIC_UNREADABLE;
    } else if (!evidence->is_early && !is_recent(step, series->counted_ms) && !is_quiet) {
        ret->state = SM_TRAFFIC_MISSING;
    } else if (evidence->outages_count >= TRAFFIC_HARMED_INTERVALS &&
               is_recent(step, evidence->last_ms)) {
        ret->state = SM_TRAFFIC_OUTAGE;
    } else if (is_unvisited && !evidence->is_flowing) {
        ret->state = SM_TRAFFIC_UNVISITED;
    } else if (lacks_requests) {
        ret->state = SM_TRAFFIC_MIN_REQUESTS;
    } else if (evidence->is_flowing && (has_reference || step->has_live_stable)) {
        ret->state = SM_TRAFFIC_COMPARING;
        return evidence->fresh_count == SM_APP_TRAFFIC_INTERVALS && !series->is_unvisited;
    } else {
        ret->state = has_reference ? SM_TRAFFIC_IDLE : SM_TRAFFIC_NO_STABLE;
        return is_quiet || still_arrives(step, rk_max_u64(series->counted_ms, series->warming_ms));
    }
    return false;
}

bool traffic_judge(const struct traffic_series *series, const struct traffic_step *step,
                   struct sm_traffic *ret)
{
    static const struct traffic_series empty;
    const struct sm_app_policy *policy = &step->app->definition.policy;
    bool may_pass = false;

    /* The logged state tells a new leader that counts are to be expected. */
    *ret = step->rollout->traffic;
    if (ret->state == SM_TRAFFIC_NONE && policy->min_requests == 0 &&
        !is_recent(step, series->received_ms)) {
        return true;
    }
    series = series->number == step->rollout->number ? series : &empty;
    ret->stable_number = step->app->stable_number;
    ret->usual = ret->usual.requests_count > 0 ? ret->usual : series->usual;
    const double score = traffic_score(series, policy, ret);
    if (!sm_traffic_has_failed(ret)) {
        const struct evidence evidence = evidence_of(series, step);
        /* The mark makes a new leader wait for as many good intervals as a step needs. */
        ret->is_suspect =
            score >= (double)SUSPECT_SCORE || (score > 0 && !evidence.is_flowing) ||
            evidence.outages_count > 0 || has_bad_unjudged(series, policy, ret) ||
            (ret->is_suspect && (score > 0 || evidence.count < SM_APP_TRAFFIC_INTERVALS));
        may_pass = state_judge(series, step, &evidence, ret) && score <= 0 && !ret->is_suspect;
        if (ret->is_suspect &&
            (ret->state == SM_TRAFFIC_IDLE || ret->state == SM_TRAFFIC_NO_STABLE)) {
            ret->state = SM_TRAFFIC_SUSPECT;
        }
    }
    return may_pass;
}

bool traffic_has_stopped(const struct sm_traffic *traffic)
{
    return traffic->state == SM_TRAFFIC_UNVISITED ||
           (traffic->usual.requests_count > 0 &&
            (traffic->state == SM_TRAFFIC_MISSING || traffic->state == SM_TRAFFIC_UNREADABLE));
}
