/* app_summary.h -- describes the state of an app, as the list and the status of apps return it.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_APP_APP_SUMMARY_H
#define RK_CLI_APP_APP_SUMMARY_H

#include "cli/reply.h"

enum { APP_LEADER_TIMEOUT_MS = 1000 }; /* `app status --stale` must work without a leader */

bool rollout_is_in_progress(const json_t *rollout);

/* The exits of instances with the stable version, since it became stable. */
uint64_t app_exits_count(const json_t *app);

/* These append one line, without its line break, about the field Rollout, Fault or Stalled. */
void rollout_describe(const json_t *app, struct rk_buf *out);
void app_fault_describe(const json_t *app, struct rk_buf *out);
void app_stall_describe(const json_t *app, struct rk_buf *out);
/* Appends `label` and what rollout_describe() omits about the traffic, if anything. It may send a request. */
void app_traffic_describe(const struct cli *cli, const json_t *app, const char *label,
                          struct rk_buf *out);

/* The instances that have neither applied nor rejected the stable version. Both counts are 0 without a policy. */
struct app_lag {
    uint64_t healthy_count;
    uint64_t switching_count; /* these may never become healthy */
};
struct app_lag app_lag_of(const json_t *app);

/* Whether the app has a predecessor, and its gate has this state. */
bool app_gate_is(const json_t *app, const char *state);
/* Whether a predecessor holds settings back, and the app's own last rollout needs no attention. */
bool app_only_inherits(const json_t *app);

#endif
