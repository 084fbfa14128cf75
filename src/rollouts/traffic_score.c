#include "rollouts/traffic_score.h"

#include "rollouts/traffic_group.h"

enum {
    INTERVALS_PER_POINT = 10,
    DEVIATIONS = 4,
    LATENCY_MARGIN_US_MIN = 1000,
};

_Static_assert((int)TRAFFIC_FAILING_SCORE < (int)SM_APP_TRAFFIC_INTERVALS,
               "a step must last long enough for the test to fail");

static double larger(double a, double b)
{
    return a > b ? a : b;
}

bool traffic_is_outage(const struct traffic_series *series, const struct traffic_interval *it)
{
    /* Without stable instances, only a return to the stable version can show whether new trouble is the candidate's. */
    if (it->is_new_outage) {
        return true;
    }
    /* Otherwise the stable instances must be in trouble, and the candidate not clearly better. An outage in the usual
     * traffic may have ended since. */
    if (traffic_fails(&it->stable)) {
        return it->candidate.errors_ppm > it->stable.errors_ppm / 2 &&
               (!it->is_against_usual || traffic_fails(&it->candidate));
    }
    return traffic_is_harmed(&it->stable, &series->usual) &&
           (it->candidate.latency_us > it->stable.latency_us / 4 || traffic_fails(&it->candidate));
}

/* Sums over a run of intervals that ends with the latest one. All are weighted by the candidate's requests. */
struct run {
    uint64_t requests_count;
    uint64_t stable_requests_count;
    uint64_t classified_count; /* in intervals in which both sides counted declined requests */
    bool is_against_usual;
    /* The score rises by 1 for each interval in which the candidate was worse, and falls for the others. */
    struct measure {
        double score;
        double candidate;
        double stable;
        double expected;
        double limit;
    } errors, declined, latency; /* in millionths of a request, and in microseconds */
    double stable_declined;
};

struct shares {
    double candidate_ppm;
    double stable_ppm;
    double offset_ppm;
};

static void shares_add(struct measure *measure, double count, struct shares shares,
                       uint64_t margin_percent)
{
    const double own = count * shares.candidate_ppm;
    const double expected = count * (shares.stable_ppm + larger(shares.offset_ppm, 0));
    const double margin = count * (double)margin_percent * (double)TRAFFIC_PPM_PER_PERCENT;

    /* A few requests without an error say little in the candidate's favor. */
    measure->score += own > expected + margin / 2
                          ? 1
                          : larger(-1, -(expected + margin) / (double)SM_TRAFFIC_MILLION);
    measure->candidate += own;
    measure->stable += count * shares.stable_ppm;
    measure->expected += expected;
    measure->limit += expected + margin;
}

/* A change that turns errors into client errors has no fewer successes. */
static void declined_add(struct run *run, const struct sm_app_policy *policy,
                         const struct traffic_interval *it)
{
    const double count = (double)it->candidate.requests_count;
    const double cured = larger((double)it->stable.errors_ppm - it->candidate.errors_ppm, 0);

    if (it->candidate.has_declined && it->stable.has_declined) {
        shares_add(&run->declined, count,
                   (struct shares){it->candidate.declined_ppm, it->stable.declined_ppm + cured,
                                   it->declined_offset_ppm},
                   policy->decline_margin_percent);
        run->classified_count += it->candidate.requests_count;
        run->stable_declined += count * it->stable.declined_ppm;
    }
}

/* A baseline may be outdated, so even an instance that was faster than the others keeps half of the margin. The margin is
 * doubled if the host or the time of day may explain the difference. */
static double latency_limit_us(const struct sm_app_policy *policy,
                               const struct traffic_interval *it)
{
    const double margin = (double)policy->latency_margin_percent / 100;
    const double factor = it->latency_factor > 0 && !it->is_against_usual
                              ? larger(it->latency_factor * (1 + margin), 1 + margin / 2)
                              : larger(it->latency_factor, 1) * (1 + 2 * margin);

    return larger(factor * it->stable.latency_us,
                  (double)it->stable.latency_us + (double)LATENCY_MARGIN_US_MIN);
}

/* Requests that fail or are declined are often quick, so the fix for them may be slower. */
static bool is_fix(const struct traffic_interval *it)
{
    return traffic_fails(&it->stable) ||
           (it->candidate.has_declined &&
            it->stable.declined_ppm >= it->candidate.declined_ppm + TRAFFIC_OUTAGE_PPM);
}

static void latency_add(struct measure *latency, const struct sm_app_policy *policy,
                        const struct traffic_interval *it)
{
    const double count = (double)it->candidate.requests_count;
    const double limit_us = latency_limit_us(policy, it);
    const bool is_worse =
        it->candidate.latency_us > limit_us && it->stable.latency_us > 0 && !is_fix(it);

    latency->score += is_worse ? 1 : -2;
    latency->candidate += count * it->candidate.latency_us;
    latency->stable += count * it->stable.latency_us;
    latency->limit += count * limit_us;
}

static void run_add(struct run *run, const struct sm_app_policy *policy,
                    const struct traffic_interval *it)
{
    run->requests_count += it->candidate.requests_count;
    run->stable_requests_count += it->stable.requests_count;
    run->is_against_usual &= it->is_against_usual;
    shares_add(
        &run->errors, (double)it->candidate.requests_count,
        (struct shares){it->candidate.errors_ppm, it->stable.errors_ppm, it->errors_offset_ppm},
        policy->error_margin_percent);
    declined_add(run, policy, it);
    latency_add(&run->latency, policy, it);
}

static double score_of(const struct measure *measure)
{
    return measure->candidate > measure->limit ? measure->score : 0;
}

static bool exceeds_chance(const struct measure *measure, double deviations)
{
    return traffic_exceeds_chance(measure->candidate / (double)SM_TRAFFIC_MILLION,
                                  measure->expected / (double)SM_TRAFFIC_MILLION, deviations);
}

static void run_describe(const struct run *run, struct sm_traffic *ret)
{
    const double count = (double)run->requests_count;
    const double classified = larger((double)run->classified_count, 1);

    ret->is_against_usual = run->is_against_usual;
    ret->candidate =
        (struct sm_traffic_group){.requests_count = run->requests_count,
                                  .errors_ppm = (uint32_t)(run->errors.candidate / count),
                                  .latency_us = (uint32_t)(run->latency.candidate / count),
                                  .has_declined = run->classified_count > 0,
                                  .declined_ppm = (uint32_t)(run->declined.candidate / classified)};
    ret->stable =
        (struct sm_traffic_group){.requests_count = run->stable_requests_count,
                                  .errors_ppm = (uint32_t)(run->errors.stable / count),
                                  .latency_us = (uint32_t)(run->latency.stable / count),
                                  .has_declined = run->classified_count > 0,
                                  .declined_ppm = (uint32_t)(run->stable_declined / classified)};
}

/* A long step gives chance more attempts, so the failing score rises from 8 by one for every ten intervals, up to 14 when the
 * series is full. */
static uint32_t failing_score(const struct traffic_series *series)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < series->intervals_count; i++) {
        count += traffic_is_comparable(&series->intervals[i]);
    }
    return TRAFFIC_FAILING_SCORE + count / INTERVALS_PER_POINT;
}

double traffic_score(const struct traffic_series *series, const struct sm_app_policy *policy,
                     struct sm_traffic *ret)
{
    const double failing = failing_score(series);
    struct run run = {.is_against_usual = true};
    double highest = 0;

    for (uint32_t i = series->intervals_count; i-- > 0 && !sm_traffic_has_failed(ret);) {
        const struct traffic_interval *it = &series->intervals[i];
        if (!traffic_is_comparable(it) || traffic_is_outage(series, it)) {
            continue;
        }
        run_add(&run, policy, it);
        run_describe(&run, ret);
        /* With a steady share of declined requests, chance alone would keep many a step from passing. */
        const double declined =
            exceeds_chance(&run.declined, (double)DEVIATIONS / 2.0) ? score_of(&run.declined) : 0;
        highest = larger(larger(highest, declined),
                         larger(score_of(&run.errors), score_of(&run.latency)));
        if (score_of(&run.errors) >= failing && exceeds_chance(&run.errors, DEVIATIONS)) {
            ret->state = SM_TRAFFIC_ERRORS;
        } else if (declined >= failing && exceeds_chance(&run.declined, DEVIATIONS)) {
            ret->state = SM_TRAFFIC_DECLINED;
        } else if (score_of(&run.latency) >= failing) {
            ret->state = SM_TRAFFIC_LATENCY;
        }
    }
    return highest;
}
