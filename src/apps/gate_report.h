/* gate_report.h -- the stored explanation of a gate (predecessors.h). It is only shown, and decides nothing.
 *
 * Thread: any.
 */
#ifndef RK_APPS_GATE_REPORT_H
#define RK_APPS_GATE_REPORT_H

#include "apps/paths.h"
#include "statemachine/apps/apps.h"

/* What the predecessors mean for a changed setting. The values are stored, and the highest one explains the gate. */
enum app_gate_verdict {
    APP_GATE_PASSED,
    APP_GATE_UNTESTED,
    APP_GATE_HELD,
    APP_GATE_ROLLOUT, /* with this and the following verdicts, the whole change waits */
    APP_GATE_NO_POLICY,
    APP_GATE_BROKEN,
    APP_GATE_MISSING,
    APP_GATE_UNPROVEN, /* it has the value only because its first version needed no rollout */
};

struct app_gate_cause {
    enum app_gate_verdict verdict;
    uint8_t place; /* of the predecessor in the chain */
};

struct app_gate_report {
    struct app_gate_cause cause;
    bool is_truncated;
    /* The item of each path is the uint64_t digest of its value. */
    struct app_paths settings; /* those that wait, or otherwise those that are held */
    struct app_paths untested;
};

/* `stored` may be empty. */
void app_gate_report_open(struct rk_bytes stored, struct app_gate_report *ret);
void app_gate_report_close(struct app_gate_report *report);
/* Writes as much as fits into the empty `stored`, or nothing if there is nothing to report. */
void app_gate_report_encode(const struct app_gate_report *report, struct rk_buf *stored);

/* The verdict is APP_GATE_PASSED unless the app waits or inherits a hold. */
struct app_gate_cause app_gate_cause_of(const struct sm_app_hold *hold);

/* Whether a change waits for a predecessor that cannot approve it until someone repairs that app. */
static inline bool app_gate_is_blocked(const struct sm_app_hold *hold)
{
    return app_gate_cause_of(hold).verdict > APP_GATE_ROLLOUT;
}

#endif
