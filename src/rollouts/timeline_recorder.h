/* timeline_recorder.h -- keeps the timeline (timeline.h) of each app that has had a rollout under this leader.
 *
 * Events are derived from the applied state, because a plan or any of its moves may be skipped. A timeline takes 13 KiB. Beyond
 * TIMELINES_KEPT, the ones that have been idle longest are dropped. The recorder does no I/O and reads no clock.
 *
 * Thread: the owner's. It keeps no reference to a root between calls.
 */
#ifndef RK_ROLLOUTS_TIMELINE_RECORDER_H
#define RK_ROLLOUTS_TIMELINE_RECORDER_H

#include "rollouts/timeline.h"
#include "statemachine/apps/plan.h"

enum { TIMELINES_KEPT = 1000 };

/* Called for each new event, and whenever an app begins to wait for another cause. Either may be NULL. */
struct timeline_listener {
    void (*on_event)(struct rk_bytes app, const struct timeline_event *event);
    void (*on_wait)(struct rk_bytes app, const struct timeline *timeline);
};

struct timeline_recorder;

struct timeline_recorder *timeline_recorder_new(void);
void timeline_recorder_free(struct timeline_recorder *recorder);
void timeline_recorder_listen(struct timeline_recorder *recorder,
                              struct timeline_listener listener);

/* Records what has happened since the last call, and is cheap if nothing has. The expected plans must have been applied or lost.
 * The other functions use this call's time, and all but timeline_recorder_read() need its root. */
void timeline_recorder_follow(struct timeline_recorder *recorder, const struct sm_root *root,
                              uint64_t now_ms);
/* Announces a plan, whose moves become events if they take effect. */
void timeline_recorder_expect(struct timeline_recorder *recorder, const struct sm_root *root,
                              const struct sm_plan *plan);
/* WAIT_UNCHANGED keeps the previous cause. */
void timeline_recorder_note_wait(struct timeline_recorder *recorder, const struct sm_root *root,
                                 const struct sm_app *app, struct rollout_wait wait);

/* `recorder` is NULL if this leader has none yet. An active rollout always gets a cause. */
void timeline_recorder_read(const struct timeline_recorder *recorder, const struct sm_root *root,
                            const struct sm_app *app, struct timeline *ret);

#endif
