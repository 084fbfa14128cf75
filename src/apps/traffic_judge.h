/* traffic_judge.h -- decides whether a candidate serves its requests worse than the stable version.
 *
 * docs/reference/traffic.md explains the test, and tests/unit/apps/test_traffic_accuracy.c measures how often it is wrong.
 *
 * Thread: any; no state.
 */
#ifndef RK_APPS_TRAFFIC_JUDGE_H
#define RK_APPS_TRAFFIC_JUDGE_H

#include "apps/traffic_series.h"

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
