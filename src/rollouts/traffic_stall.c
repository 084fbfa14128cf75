#include "rollouts/traffic_stall.h"

bool traffic_is_expected(const struct traffic_series *series, const struct sm_app_policy *policy,
                         uint64_t now_ms)
{
    return series->usual.requests_count > 0 || traffic_is_recent(policy, series->stable_ms, now_ms);
}

static enum traffic_stall_phase next_phase(const struct traffic_series *series,
                                           const struct traffic_subject *subject)
{
    const struct sm_rollout *rollout = subject->rollout;
    const struct traffic_stall *stall = &series->stall;
    const bool is_missing = rollout->traffic.state == SM_TRAFFIC_MISSING;
    const bool has_stepped_back = sm_rollout_has_stepped_back(rollout);

    if (!sm_rollout_is_active(rollout) || rollout->harm.phase == SM_HARM_NONE) {
        return TRAFFIC_STALL_NONE;
    }
    switch (stall->phase) {
    case TRAFFIC_STALL_NONE:
        return is_missing && !has_stepped_back &&
                       traffic_is_expected(series, &subject->app->definition.policy,
                                           subject->now_ms)
                   ? TRAFFIC_STALL_SUSPECTED
                   : TRAFFIC_STALL_NONE;
    case TRAFFIC_STALL_SUSPECTED:
        if (has_stepped_back) {
            return TRAFFIC_STALL_TESTING;
        }
        return is_missing ? TRAFFIC_STALL_SUSPECTED : TRAFFIC_STALL_NONE;
    case TRAFFIC_STALL_TESTING:
        if (!has_stepped_back) {
            return TRAFFIC_STALL_CLEARED;
        }
        return stall->returned_count >= TRAFFIC_AMPLE_REQUESTS ? TRAFFIC_STALL_ENDED
                                                               : TRAFFIC_STALL_TESTING;
    case TRAFFIC_STALL_ENDED: /* the logged state is outdated until a canary is chosen again */
        return is_missing ? TRAFFIC_STALL_ENDED : TRAFFIC_STALL_NONE;
    case TRAFFIC_STALL_CLEARED:
        break;
    }
    return stall->phase;
}

static bool is_harm(enum traffic_stall_phase phase)
{
    return phase == TRAFFIC_STALL_SUSPECTED || phase == TRAFFIC_STALL_TESTING;
}

void traffic_stall_follow(struct traffic_series *series, const struct traffic_subject *subject)
{
    struct traffic_stall *stall = &series->stall;
    const bool was_harm = is_harm(stall->phase);

    stall->phase = next_phase(series, subject);
    stall->has_ended |= was_harm && stall->phase == TRAFFIC_STALL_ENDED;
    if (stall->phase != TRAFFIC_STALL_TESTING) {
        stall->returned_count = 0;
    }
    if (is_harm(stall->phase)) {
        traffic_harm_add(&series->harm, true, subject->now_ms);
    } else if (was_harm) {
        /* Otherwise a silence that the change has not caused would excuse later harm. */
        traffic_harm_add(&series->harm, false, subject->now_ms);
        series->harm.intervals_count = TRAFFIC_RECOVERY_INTERVALS;
    }
}
