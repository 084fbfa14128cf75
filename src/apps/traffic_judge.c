#include "apps/traffic_judge.h"

#include "apps/traffic_group.h"

enum {
    PPM_PER_PERCENT = SM_TRAFFIC_MILLION / 100,
    /* A run of intervals scores 1 for each in which the candidate was worse, and loses for the others. */
    FAILING_SCORE = 8,
    INTERVALS_PER_POINT = 10,
    SUSPECT_SCORE = 2,
    RECOVERY_INTERVALS = 3,
    ERRORS_DEVIATIONS = 4,
    LATENCY_MARGIN_US_MIN = 1000,

    OUTAGE_ERRORS_PPM = 25 * PPM_PER_PERCENT,
    OUTAGE_SLOWDOWN = 10,
    OUTAGE_LATENCY_US_MIN = 100 * 1000,
};

_Static_assert((int)FAILING_SCORE < (int)SM_APP_TRAFFIC_INTERVALS,
               "a step must last long enough for the test to fail");

static double larger(double a, double b)
{
    return a > b ? a : b;
}

/* -- outages -- */

static bool stable_fails(const struct traffic_interval *it)
{
    return it->stable.errors_ppm >= OUTAGE_ERRORS_PPM;
}

static bool stable_is_slow(const struct traffic_series *series, const struct traffic_interval *it)
{
    return series->usual.latency_us > 0 &&
           it->stable.latency_us >
               larger(OUTAGE_SLOWDOWN * (double)series->usual.latency_us, OUTAGE_LATENCY_US_MIN);
}

/* Whether the stable instances are in trouble, and the candidate is not clearly better. */
static bool is_outage(const struct traffic_series *series, const struct traffic_interval *it)
{
    if (stable_fails(it)) {
        return it->candidate.errors_ppm > it->stable.errors_ppm / 2;
    }
    return stable_is_slow(series, it) && (it->candidate.latency_us > it->stable.latency_us / 4 ||
                                          it->candidate.errors_ppm >= OUTAGE_ERRORS_PPM);
}

/* -- the sequential test -- */

/* Sums over a run of intervals that ends with the latest one. All are weighted by the candidate's requests. */
struct run {
    uint64_t requests_count;
    uint64_t stable_requests_count;
    struct measure {
        double score;
        double candidate;
        double stable;
        double limit;
    } errors, latency; /* in millionths of an error, and in microseconds */
    double expected_errors;
};

static void errors_add(struct run *run, const struct sm_app_policy *policy,
                       const struct traffic_interval *it)
{
    const double count = (double)it->candidate.requests_count;
    const double errors = count * it->candidate.errors_ppm;
    const double expected = count * (it->stable.errors_ppm + larger(it->errors_offset_ppm, 0));
    const double margin = count * (double)policy->error_margin_percent * PPM_PER_PERCENT;

    /* A few requests without an error say little in the candidate's favor. */
    run->errors.score +=
        errors > expected + margin / 2 ? 1 : larger(-1, -(expected + margin) / SM_TRAFFIC_MILLION);
    run->errors.candidate += errors;
    run->errors.stable += count * it->stable.errors_ppm;
    run->errors.limit += expected + margin;
    run->expected_errors += expected / SM_TRAFFIC_MILLION;
}

/* A baseline may be outdated, so even an instance that was faster than the others keeps half of the margin. */
static double latency_limit_us(const struct sm_app_policy *policy,
                               const struct traffic_interval *it)
{
    const double margin = (double)policy->latency_margin_percent / 100;
    const double factor = it->latency_factor > 0
                              ? larger(it->latency_factor * (1 + margin), 1 + margin / 2)
                              : 1 + 2 * margin;

    return larger(factor * it->stable.latency_us,
                  (double)it->stable.latency_us + LATENCY_MARGIN_US_MIN);
}

static void latency_add(struct run *run, const struct sm_app_policy *policy,
                        const struct traffic_interval *it)
{
    const double count = (double)it->candidate.requests_count;
    const double limit_us = latency_limit_us(policy, it);
    /* Requests that fail are often quick, so the fix for them may be slower. */
    const bool is_worse =
        it->candidate.latency_us > limit_us && it->stable.latency_us > 0 && !stable_fails(it);

    run->latency.score += is_worse ? 1 : -2;
    run->latency.candidate += count * it->candidate.latency_us;
    run->latency.stable += count * it->stable.latency_us;
    run->latency.limit += count * limit_us;
}

static double score_of(const struct measure *measure)
{
    return measure->candidate > measure->limit ? measure->score : 0;
}

static void run_describe(const struct run *run, struct sm_traffic *ret)
{
    const double count = (double)run->requests_count;

    ret->candidate =
        (struct sm_traffic_group){.requests_count = run->requests_count,
                                  .errors_ppm = (uint32_t)(run->errors.candidate / count),
                                  .latency_us = (uint32_t)(run->latency.candidate / count)};
    ret->stable = (struct sm_traffic_group){.requests_count = run->stable_requests_count,
                                            .errors_ppm = (uint32_t)(run->errors.stable / count),
                                            .latency_us = (uint32_t)(run->latency.stable / count)};
}

/* A long step gives chance more attempts, so the score rises a little, until the series is full. */
static uint32_t failing_score(const struct traffic_series *series)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < series->intervals_count; i++) {
        count += traffic_is_comparable(&series->intervals[i]);
    }
    return FAILING_SCORE + count / INTERVALS_PER_POINT;
}

/* Tests every run that ends with the latest interval, so earlier good intervals earn no credit. Returns the highest score.
 * *ret gets the state and the numbers of a run that fails, or else the numbers of the longest. */
static double runs_test(const struct traffic_series *series, const struct sm_app_policy *policy,
                        struct sm_traffic *ret)
{
    const double failing = failing_score(series);
    struct run run = {.requests_count = 0};
    double highest = 0;

    for (uint32_t i = series->intervals_count; i-- > 0 && !sm_traffic_has_failed(ret);) {
        const struct traffic_interval *it = &series->intervals[i];
        if (!traffic_is_comparable(it) || is_outage(series, it)) {
            continue;
        }
        run.requests_count += it->candidate.requests_count;
        run.stable_requests_count += it->stable.requests_count;
        errors_add(&run, policy, it);
        latency_add(&run, policy, it);
        run_describe(&run, ret);
        highest = larger(highest, larger(score_of(&run.errors), score_of(&run.latency)));
        if (score_of(&run.errors) >= failing &&
            traffic_exceeds_chance(run.errors.candidate / SM_TRAFFIC_MILLION, run.expected_errors,
                                   ERRORS_DEVIATIONS)) {
            ret->state = SM_TRAFFIC_ERRORS;
        } else if (score_of(&run.latency) >= failing) {
            ret->state = SM_TRAFFIC_LATENCY;
        }
    }
    return highest;
}

/* -- whether a step has seen enough -- */

/* The latest SM_APP_TRAFFIC_INTERVALS comparable intervals. */
struct evidence {
    uint64_t last_ms;
    uint32_t fresh_count;
    bool has_outage;
};

static struct evidence evidence_since(const struct traffic_series *series, uint64_t since_ms)
{
    struct evidence evidence = {.last_ms = 0};
    uint32_t count = 0;

    for (uint32_t i = series->intervals_count; i-- > 0 && count < SM_APP_TRAFFIC_INTERVALS;) {
        const struct traffic_interval *it = &series->intervals[i];
        if (traffic_is_comparable(it)) {
            evidence.last_ms = count++ == 0 ? it->end_ms : evidence.last_ms;
            evidence.fresh_count += it->end_ms > since_ms;
            evidence.has_outage |= is_outage(series, it);
        }
    }
    return evidence;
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

static bool step_judge(const struct traffic_series *series, const struct traffic_step *step,
                       double score, enum sm_traffic_state *ret)
{
    const struct sm_app_policy *policy = &step->app->definition.policy;
    const uint64_t warm_ms = step->baking_since_ms + policy->warm_up_ms;
    const struct evidence evidence = evidence_since(series, warm_ms);
    const bool is_early = is_recent(step, warm_ms) || is_recent(step, series->warming_ms);
    const bool is_missing = !is_early && !is_recent(step, series->counted_ms);
    const bool is_flowing = is_early || is_recent(step, evidence.last_ms);
    const bool stable_serves = is_recent(step, series->stable_ms);

    if (sm_rollout_is_in_first_step(step->rollout) &&
        series->requests_count < policy->min_requests) {
        *ret = is_missing ? SM_TRAFFIC_MISSING : SM_TRAFFIC_MIN_REQUESTS;
        return false;
    }
    /* An outage may show in the checks of the stable instances before it does in those of the canary. */
    if (!step->has_live_stable && !(step->has_stable && stable_serves)) {
        *ret = SM_TRAFFIC_NO_STABLE;
        return true;
    }
    /* Many programs have no counts until their first request, which a quiet app may not get. */
    if (is_missing && !stable_serves && still_arrives(step, series->stable_counted_ms) &&
        series->requests_count == 0) {
        *ret = SM_TRAFFIC_NO_STABLE;
        return true;
    }
    if (is_missing || evidence.has_outage) {
        *ret = is_missing ? SM_TRAFFIC_MISSING : SM_TRAFFIC_OUTAGE;
        return false;
    }
    /* Requests that hang are never counted, and a load balancer may eject a bad canary. A new leader has not seen the
     * requests stop, so it relies on the logged state. */
    const bool has_stopped = !is_flowing && (series->has_lost_requests || score >= SUSPECT_SCORE);
    const bool was_missing =
        step->rollout->traffic.state == SM_TRAFFIC_MISSING && evidence.last_ms == 0;
    if ((has_stopped || was_missing) && (stable_serves || is_early)) {
        *ret = SM_TRAFFIC_MISSING;
        return false;
    }
    if (is_flowing) {
        *ret = SM_TRAFFIC_COMPARING;
        return (evidence.fresh_count == SM_APP_TRAFFIC_INTERVALS ||
                mostly_serves_alone(series, warm_ms)) &&
               score <= 0 && !series->has_lost_requests;
    }
    *ret = stable_serves ? SM_TRAFFIC_IDLE : SM_TRAFFIC_NO_STABLE;
    return still_arrives(step, series->counted_ms);
}

bool traffic_judge(const struct traffic_series *series, const struct traffic_step *step,
                   struct sm_traffic *ret)
{
    static const struct traffic_series empty;
    const struct sm_app_policy *policy = &step->app->definition.policy;

    /* The logged state tells a new leader that counts are to be expected. */
    *ret = step->rollout->traffic;
    if (ret->state == SM_TRAFFIC_NONE && policy->min_requests == 0 &&
        !is_recent(step, series->received_ms)) {
        return true;
    }
    series = series->number == step->rollout->number ? series : &empty;
    ret->stable_number = step->app->stable_number;
    const double score = runs_test(series, policy, ret);
    return !sm_traffic_has_failed(ret) && step_judge(series, step, score, &ret->state);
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
    return series->harm.intervals_count >= RECOVERY_INTERVALS ? TRAFFIC_WELL : TRAFFIC_HARM_UNKNOWN;
}
