#include "rollouts/traffic_past.h"

#include "base/min.h"

enum { REQUESTS_MIN = 100 };

void traffic_past_begin(struct traffic_past *past, const struct traffic_subject *subject,
                        const struct traffic_counts *counts, bool is_candidate)
{
    const struct sm_rollout *rollout = subject->rollout;

    if (past->first_ms > 0 && sm_rollout_is_active(rollout)) {
        return;
    }
    *past = (struct traffic_past){.first_ms = subject->now_ms};
    /* An estimate must not clear a candidate that an earlier leader has marked. */
    if (!is_candidate || !rollout->traffic.is_suspect) {
        past->first = *counts;
    }
    /* After the first step, began_ms is 0, so all of the counts may be the candidate's. */
    if (is_candidate) {
        past->exposure_ms = subject->now_ms - rk_min_u64(rollout->began_ms, subject->now_ms);
    }
}

static uint64_t rest_of(uint64_t first, uint64_t later, double factor)
{
    const double rest = (double)first - factor * (double)later;

    return rest < (double)first ? (uint64_t)(rest > 0 ? rest : 0) : first;
}

/* The candidate's part of the first counts is taken to be like what it has served since. */
struct traffic_counts traffic_past_counts(const struct traffic_past *past, uint64_t now_ms)
{
    const double factor = (double)past->exposure_ms /
                          (double)(rk_max_u64(now_ms, past->first_ms + 1) - past->first_ms);
    const uint64_t count = rest_of(past->first.requests, past->later.requests, factor);

    if (count < REQUESTS_MIN || count < past->first.requests / 2) {
        return (struct traffic_counts){.requests = 0};
    }
    return (struct traffic_counts){
        .requests = count,
        .errors = rk_min_u64(rest_of(past->first.errors, past->later.errors, factor), count),
        .declined = rk_min_u64(rest_of(past->first.declined, past->later.declined, factor), count),
        .time_us = rest_of(past->first.time_us, past->later.time_us, factor)};
}
