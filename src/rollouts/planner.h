/* planner.h -- decides how the rollouts of all apps continue, and paces the instances that switch to a stable version.
 *
 * The planner visits the unsettled apps in rounds, a bounded slice at a time. It does no I/O and reads no clock.
 * A leader creates one for each term, which starts the bake times, ready timeouts, request counts and timelines again.
 *
 * Thread: the owner's. It keeps no reference to a root between calls.
 */
#ifndef RK_ROLLOUTS_PLANNER_H
#define RK_ROLLOUTS_PLANNER_H

#include "rollouts/timeline_recorder.h"
#include "rollouts/traffic_meter.h"
#include "statemachine/apps/plan.h"

struct app_planner;

struct app_planner *app_planner_new(void);
void app_planner_free(struct app_planner *planner); /* accepts NULL */

/* After a pause whose only cause was an overload, a bake repeats at most the ready timeout. */
void app_planner_note_overload(struct app_planner *planner, bool is_only_cause);

/* While a network fault is suspected, an instance that does not respond is not blamed, and can pause its app's rollout.
 * The timers start again afterwards. */
void app_planner_suspect_network(struct app_planner *planner, bool is_suspected);

/* Takes the request counts of a heartbeat, also between rollouts. They are ignored unless the app has a policy. */
void app_planner_count(struct app_planner *planner, const struct sm_root *root, uint64_t now_ms,
                       struct rk_bytes name, const struct traffic_sample *sample);
/* The result is valid until the next counts arrive. */
const struct traffic_series *app_planner_traffic(const struct app_planner *planner,
                                                 const struct sm_app *app);

/* The planner owns the recorder, and updates it in each app_planner_run(). */
struct timeline_recorder *app_planner_recorder(const struct app_planner *planner);

/* Runs one slice if it is due, and is cheap otherwise. `now_ms` is the cluster time. While `can_judge` is false, no
 * rollout advances or fails, and the timers start again afterwards.
 *
 * Returns the items of an SM_COMMAND_APP_PLAN, which are valid until the next call, or no bytes. The caller should wait
 * until that command is applied or lost. A lost, late or repeated command does no harm. */
struct rk_bytes app_planner_run(struct app_planner *planner, const struct sm_root *root,
                                uint64_t now_ms, bool can_judge);
/* The cluster time of the next slice, which may be in the past, or UINT64_MAX while all apps are settled. */
uint64_t app_planner_due_ms(const struct app_planner *planner, const struct sm_root *root);

#endif
