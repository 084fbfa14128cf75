/* traffic_judge.h -- decides whether the traffic of a candidate fails its rollout, or allows a step to pass.
 *
 * traffic_score.h tests its responses, and traffic_flow.h the requests without one. docs/reference/traffic.md has the rules.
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
    bool has_stable;      /* an instance stays on the stable version */
    bool has_live_stable; /* such an instance is, or may soon be, healthy */
    bool needs_evidence;  /* the cluster has SM_EVIDENCE_LEVEL */
};

/* Sets *ret to the verdict, and returns whether the traffic allows the step to pass. */
bool traffic_judge(const struct traffic_series *series, const struct traffic_step *step,
                   struct sm_traffic *ret);

enum traffic_harm { TRAFFIC_HARM_UNKNOWN, TRAFFIC_HARMED, TRAFFIC_WELL };

/* Whether the app's requests fail or are slow as in an outage, whichever versions its instances run. The result is unknown
 * without recent requests, and during the first intervals of a recovery. */
enum traffic_harm traffic_harm_of(const struct traffic_series *series,
                                  const struct sm_app_policy *policy, uint64_t now_ms);

#endif
