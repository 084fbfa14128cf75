/* traffic_judge.h -- decides whether the traffic of a candidate fails its rollout, or allows a step to pass.
 *
 * traffic_score.h compares the two versions. docs/reference/traffic.md has the rules.
 *
 * Thread: any; no state.
 */
#ifndef RK_ROLLOUTS_TRAFFIC_JUDGE_H
#define RK_ROLLOUTS_TRAFFIC_JUDGE_H

#include "rollouts/traffic_series.h"

/* The current step of an active rollout. */
struct traffic_step {
    const struct sm_app *app;
    const struct sm_rollout *rollout;
    uint64_t now_ms;
    uint64_t baking_since_ms;
    bool has_live_stable; /* an instance of the stable version is, or may soon be, healthy */
};

/* Sets *ret to the verdict, and returns whether the traffic allows the step to pass. */
bool traffic_judge(const struct traffic_series *series, const struct traffic_step *step,
                   struct sm_traffic *ret);

/* Whether the verdict shows no requests of the candidate, although the app has or had some. */
bool traffic_has_stopped(const struct sm_traffic *traffic);

#endif
