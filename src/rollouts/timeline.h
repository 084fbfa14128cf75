/* timeline.h -- the recent events of an app's rollouts and the cause of its current wait, as plain data.
 *
 * timeline_recorder.h produces it on the leader, and the API and the log show it. Times are cluster times.
 *
 * Thread: any; no state.
 */
#ifndef RK_ROLLOUTS_TIMELINE_H
#define RK_ROLLOUTS_TIMELINE_H

#include "rollouts/traffic_series.h"
#include "rollouts/wait.h"

enum {
    TIMELINE_EVENTS_MAX = 40,
    TIMELINE_NAMES_MAX = 3, /* of the instances of one event; the others are only counted */
    TIMELINE_NAMES_SIZE = 256,
    TIMELINE_TEXT_SIZE_MAX = 1024, /* of a message or an advice */
};

enum timeline_kind {
    TIMELINE_STARTED,
    TIMELINE_STEP,
    TIMELINE_CHOSEN,
    TIMELINE_PASSED,
    TIMELINE_FAILURE,  /* of instances; the rollout may tolerate it */
    TIMELINE_REPLACED, /* by a newer candidate */
    TIMELINE_ENDED,
    TIMELINE_RETURNED, /* instances were told to leave the version for the stable one */
    TIMELINE_SWITCHED, /* instances were told to switch to the version after its promotion */
    TIMELINE_STEPPED_BACK,
    TIMELINE_RESUMED,
};

struct timeline_event {
    enum timeline_kind kind;
    uint64_t time_ms;
    uint64_t number;             /* the version of the rollout */
    uint64_t other_number;       /* the version that replaced it, or to which instances returned */
    uint32_t step;               /* from 1; 0 in the rollback of a stable version */
    struct sm_app_amount amount; /* of TIMELINE_STEP */
    enum sm_rollout_state state; /* of TIMELINE_ENDED */
    enum sm_rollout_reason reason; /* of that, and of TIMELINE_FAILURE */
    const char *cause;             /* of a step back; a constant */
    bool is_cure; /* of TIMELINE_CHOSEN: the instances were down, and are extra to the step */
    uint32_t instances_count;
    uint32_t names_count;
    uint32_t names_size;
    char names[TIMELINE_NAMES_SIZE]; /* a node and an ID for each, all ending with NUL */
};

/* Why the beginning of the current rollout is missing. */
enum timeline_gap { TIMELINE_COMPLETE, TIMELINE_NEW_LEADER, TIMELINE_DROPPED };

struct timeline {
    uint64_t number; /* the version of the current or last rollout, or 0 */
    enum timeline_gap gap;
    struct rollout_wait wait;
    uint64_t waiting_since_ms;
    bool may_be_older; /* the wait may have begun under an earlier leader */
    uint32_t events_count;
    struct timeline_event events[TIMELINE_EVENTS_MAX]; /* oldest first */
};

/* All that only the leader knows about an app. */
struct leader_notes {
    struct traffic_series traffic;
    struct timeline timeline;
};

/* Counts an instance, and names it if there is room. */
void timeline_event_add_instance(struct timeline_event *event, struct rk_bytes node,
                                 struct rk_bytes service_id);

struct timeline_name {
    struct rk_bytes node;
    struct rk_bytes service_id;
};
/* `place` is below names_count. The result borrows from the event. */
struct timeline_name timeline_event_name(const struct timeline_event *event, uint32_t place);

/* The fields Kind and Incomplete of the API. */
const char *timeline_kind_text(enum timeline_kind kind);
const char *timeline_gap_text(enum timeline_gap gap);
/* Appends one sentence. Names are appended as they are, so the caller must escape the result. */
void timeline_event_describe(const struct timeline_event *event, bool has_names,
                             struct rk_buf *out);

#endif
