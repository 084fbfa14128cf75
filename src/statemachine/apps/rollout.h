/* rollout.h -- reads the rollout of an app and the progress of its instances. docs/reference/rollouts.md has the rules.
 *
 * The state machine records facts: the version that is assigned to an instance, when the instance became ready with it,
 * and whether it stopped being healthy afterwards. The leader draws the conclusions (rollouts/planner.h) and proposes them
 * as plans (plan.h). All times are cluster times.
 *
 * Thread: any, on a held root. Returned bytes are valid while the root is held.
 */
#ifndef RK_STATEMACHINE_APPS_ROLLOUT_H
#define RK_STATEMACHINE_APPS_ROLLOUT_H

#include "statemachine/apps/apps.h"
#include "statemachine/apps/harm.h"
#include "statemachine/apps/traffic.h"

/* -- rollouts. The values of the enums in this file are stored on disk. -- */

enum sm_rollout_state {
    SM_ROLLOUT_NONE,
    SM_ROLLOUT_RUNNING,
    SM_ROLLOUT_WAITING,
    SM_ROLLOUT_PAUSED,
    SM_ROLLOUT_SUCCEEDED,
    SM_ROLLOUT_FAILED,
    SM_ROLLOUT_ABORTED,
    SM_ROLLOUT_ROLLED_BACK,
    SM_ROLLOUT_CANCELLED,
};

enum sm_rollout_reason {
    SM_ROLLOUT_NO_REASON,
    /* Why an instance, and with it the rollout, failed. */
    SM_ROLLOUT_REJECTED,
    SM_ROLLOUT_EXITED,
    SM_ROLLOUT_NOT_READY,
    SM_ROLLOUT_UNHEALTHY,
    SM_ROLLOUT_SILENT,
    SM_ROLLOUT_NONE_HEALTHY,
    /* Why it waits or is paused. */
    SM_ROLLOUT_NO_INSTANCES,
    SM_ROLLOUT_PAUSE_STEP,
    SM_ROLLOUT_HEALTH_UNKNOWN,
    /* Why it ended early. */
    SM_ROLLOUT_REQUESTED,
    SM_ROLLOUT_REVERTED,
    SM_ROLLOUT_POLICY_REMOVED,
    SM_ROLLOUT_RESTORED,
    /* Another failure of an instance, since SM_GUARANTEES_LEVEL. */
    SM_ROLLOUT_STOPPED,
    SM_ROLLOUT_TRAFFIC,      /* a failure of the candidate as a whole */
    SM_ROLLOUT_HARM,         /* another one, since SM_EVIDENCE_LEVEL */
    SM_ROLLOUT_INCONCLUSIVE, /* another reason for a pause, since SM_INCONCLUSIVE_LEVEL */
};

struct sm_rollout_failure {
    enum sm_rollout_reason reason;
    struct rk_bytes node;
    struct rk_bytes service_id;
};

/* What each rollout of an app inherits from the previous one. */
struct sm_pace {
    uint64_t proven_number; /* the latest candidate that passed its first step */
    /* While the instances try the target of a rollback: the version that is stable again if they fail. Otherwise 0. */
    uint64_t former_number;
    /* Assignments up to this time hold no slot. `promote` writes off the overdue ones, and a restore all of the backup. */
    uint64_t written_off_ms;
    bool is_hurried; /* the instances switch to the stable version without waiting for slots */
    bool is_stalled; /* an instance waits for a slot, and all holders are overdue */
};

/* The orderly stops of instances that ran the candidate in the first step. */
struct sm_stops {
    uint8_t weight;
    uint64_t last_ms;
    uint64_t excused_until_ms; /* other instances are leaving too */
};

struct sm_rollout {
    enum sm_rollout_state state;
    enum sm_rollout_reason reason;
    uint64_t number; /* of the candidate, or of the version that a rollback withdrew */
    struct rk_uuid id;
    raft_index cause_index;
    uint64_t first_number;     /* it replaced the rollouts of the versions from this one on */
    struct sm_app_steps steps; /* empty after the rollback of a stable version */
    uint32_t step;             /* from 0 */
    uint64_t step_ms;          /* when the step began, or the rollout ended */
    uint64_t filled_ms;        /* when the step first had all its instances; 0: not yet */
    /* The counts no longer change once the rollout has ended. */
    uint32_t chosen_count;
    uint32_t ready_count;
    uint32_t failures_count;
    /* Failed instances that have left the catalog; they still count as chosen. */
    uint32_t lost_count;
    struct sm_rollout_failure failure; /* the latest one, or zeros */
    raft_index modify_index;

    /* The remaining fields are stored since SM_GUARANTEES_LEVEL. Before, all but pace.proven_number are zero. */
    uint64_t began_ms;   /* since when candidates have replaced each other without a verdict */
    bool defers_changes; /* stays set after the end; see sm_rollout_defers_changes() */
    struct sm_stops stops;
    struct sm_pace pace;
    struct sm_traffic traffic; /* as of the last plan */

    /* These are stored since SM_EVIDENCE_LEVEL. */
    struct sm_harm harm;
    uint64_t exchanged_ms; /* only leaders of release 0.5.0 use it */
};

/* Returns the current or last rollout. Its state is SM_ROLLOUT_NONE if there is none. O(log n). */
struct sm_rollout sm_rollout_get(const struct sm_root *root, struct rk_bytes name);

static inline bool sm_rollout_is_active(const struct sm_rollout *rollout)
{
    return rollout->state >= SM_ROLLOUT_RUNNING && rollout->state <= SM_ROLLOUT_PAUSED;
}

/* Whether no instance should run the candidate for now, although the rollout goes on. */
static inline bool sm_rollout_has_stepped_back(const struct sm_rollout *rollout)
{
    return sm_rollout_is_active(rollout) && sm_harm_has_stepped_back(&rollout->harm);
}

/* Whether `promote` continues the rollout. */
static inline bool sm_rollout_awaits_person(const struct sm_rollout *rollout)
{
    return rollout->reason == SM_ROLLOUT_PAUSE_STEP || rollout->reason == SM_ROLLOUT_INCONCLUSIVE;
}

/* A pause belongs to the step before it. */
bool sm_rollout_is_in_first_step(const struct sm_rollout *rollout);

/* The bake time of the current step. */
uint64_t sm_rollout_bake_ms(const struct sm_rollout *rollout, const struct sm_app_policy *policy);
/* Like sm_app_round_ms(), but for the current step, and including the time to judge its traffic. */
uint64_t sm_rollout_round_ms(const struct sm_rollout *rollout, const struct sm_app_policy *policy);

/* Whether changes of the keys must wait, because they have postponed the verdict of the first step for too long. */
static inline bool sm_rollout_defers_changes(const struct sm_rollout *rollout)
{
    return rollout->defers_changes && sm_rollout_is_active(rollout);
}

/* Whether no rollout is active, and settings of the keys are held back (apps/held.h). */
static inline bool sm_rollout_holds_back(const struct sm_rollout *rollout, const struct sm_app *app)
{
    return (app->unpromoted_number != 0 || app->hold.has_held) && !sm_rollout_is_active(rollout);
}

/* The fields State, Reason and Message of the API. */
const char *sm_rollout_state_text(enum sm_rollout_state state);
const char *sm_rollout_reason_text(enum sm_rollout_reason reason);
const char *sm_rollout_message(const struct sm_rollout *rollout);
/* Says which evidence an inconclusive step lacks. */
const char *sm_rollout_doubt_message(const struct sm_rollout *rollout);

/* "stable", "candidate" or "old". */
const char *sm_app_stage_text(const struct sm_root *root, const struct sm_app *app,
                              uint64_t number);
/* The default target of a rollback, or 0. During a rollout, it is the stable version. */
uint64_t sm_app_previous_number(const struct sm_root *root, const struct sm_app *app);

struct sm_app_target {
    uint64_t number; /* the version that an instance is served, or 0 if the app has none */
    /* With a policy: the instance should keep the version that it runs instead, because it has no report, or waits for its
     * turn with a version that it cannot be served. */
    bool must_wait;
};
/* The names need not be valid. */
struct sm_app_target sm_app_target(const struct sm_root *root, const struct sm_app *app,
                                   struct rk_bytes node, struct rk_bytes service_id);
struct sm_app_assignment;
/* The same, for a caller that has the instance's report for this app and its assignment. */
struct sm_app_target sm_app_target_of_report(const struct sm_root *root, const struct sm_app *app,
                                             const struct sm_app_report *report,
                                             const struct sm_app_assignment *assignment);

/* Finds the next app with a policy that has an active rollout, a rollback on trial, a vacancy, or an instance that is not on
 * the stable version. An empty `after` finds the first. */
bool sm_app_next_unsettled(const struct sm_root *root, struct rk_bytes after, struct rk_bytes *ret);
bool sm_app_is_unsettled(const struct sm_root *root, struct rk_bytes name);

/* -- instances -- */

/* The unwell_ms of an instance that has ignored a candidate. It lasts until the instance applies another version. */
#define SM_APP_HUNG (UINT64_C(1) << 62)

enum sm_app_health { SM_APP_PASSING, SM_APP_WARNING, SM_APP_CRITICAL, SM_APP_MAINTENANCE };

enum sm_app_progress {
    SM_APP_UNASSIGNED,
    SM_APP_SWITCHING,
    SM_APP_READY,  /* it has applied the version, and its checks have passed since */
    SM_APP_LAPSED, /* it rejected the version, or did not stay healthy with a candidate */
    SM_APP_FAILED, /* the leader has counted it as a failure of the rollout */
};

/* An assignment stays until the next one, or until the instance or the policy is removed. */
struct sm_app_assignment {
    uint64_t number;
    enum sm_app_progress progress;
    enum sm_rollout_reason reason;    /* why it lapsed or failed */
    enum sm_app_health health_before; /* only a version that made it worse is blamed */
    /* Not 0 if the instance took one of the MaxUnavailable slots, perhaps with an earlier assignment. The value is the size
     * of the fleet at that time, which shows when another instance has replaced it. See sm_app_slot_is_open(). */
    uint32_t slot;
    bool has_stopped; /* it has left the catalog once with this version before it was ready */
    /* It held a slot and was down when it was chosen, so a liveness probe may stop it for an earlier version. Since
     * SM_EVIDENCE_LEVEL. */
    bool is_stop_due;
    bool was_chosen; /* its previous assignment was the candidate of an active rollout */
    bool is_job;     /* it never switches, and only its exit status can pass a step */
    /* When it was assigned, relapsed, or last made progress as a chosen instance. */
    uint64_t since_ms;
    /* While it is switching, only check results after this index are evidence. */
    raft_index modify_index;
};

/* Reads only the names in `report`. Returns zeros if the instance has no assignment. */
struct sm_app_assignment sm_app_assignment_get(const struct sm_root *root,
                                               const struct sm_app_report *report);

static inline bool sm_rollout_has_chosen(const struct sm_rollout *rollout,
                                         const struct sm_app_assignment *assignment)
{
    return sm_rollout_is_active(rollout) && assignment->number == rollout->number;
}

static inline bool sm_app_was_healthy(const struct sm_app_assignment *assignment)
{
    return assignment->health_before <= SM_APP_WARNING;
}

/* The slot of an assignment or a move that was written below SM_GUARANTEES_LEVEL. */
static inline uint32_t sm_app_implied_slot(enum sm_app_health health_before)
{
    return health_before <= SM_APP_WARNING ? UINT32_MAX : 0;
}

/* Whether the instance took a slot, and neither its recovery nor a write-off has been recorded. */
static inline bool sm_app_slot_is_open(const struct sm_rollout *rollout,
                                       const struct sm_app_assignment *assignment)
{
    return assignment->slot != 0 && assignment->progress != SM_APP_READY &&
           assignment->since_ms > rollout->pace.written_off_ms;
}

/* A warning removes an instance from `?passing` lookups, so it suffices only if the instance was not passing before. */
static inline bool sm_app_health_suffices(const struct sm_app_assignment *assignment,
                                          enum sm_app_health health)
{
    return health <= SM_APP_WARNING && health <= assignment->health_before;
}

struct sm_app_instance {
    struct registry_item item;
    enum sm_app_health health; /* as in service discovery, which includes the checks of its node */
    struct rk_bytes output;    /* of the worst of those checks */
    /* What rollouts judge. A candidate is not to blame for the checks of a node. */
    enum sm_app_health own_health;
    bool is_checked; /* it has a TTL, HTTP, TCP or gRPC check that can give evidence */
    bool is_silent;  /* a TTL has expired, or it is critical on an unreachable host */
    bool is_cut_off; /* it is silent, and its node is a member that the leader cannot reach */

    bool is_reporting;
    struct sm_app_report report; /* zeros unless it is reporting */
    uint64_t applied_number;     /* 0: none, or an unknown version */
    uint64_t rejected_number;
    uint64_t target_number;
    struct sm_app_assignment assignment; /* zeros if it has none */
    bool is_chosen;                      /* for the active rollout */
    bool must_wait;                      /* see struct sm_app_target */
    bool is_canary; /* it runs or is assigned a candidate that has not passed its first step */
};

/* Whether the instance counts against MaxUnavailable. `is_overdue`: the ready timeout of its assignment has passed. */
static inline bool sm_app_holds_slot(const struct sm_rollout *rollout,
                                     const struct sm_app_instance *instance, bool is_overdue)
{
    return sm_app_slot_is_open(rollout, &instance->assignment) &&
           (instance->own_health == SM_APP_CRITICAL ||
            (instance->assignment.progress == SM_APP_SWITCHING && !is_overdue));
}

/* Whether the steps of a rollout count the instance. */
static inline bool sm_app_instance_counts(const struct sm_app_instance *instance)
{
    return instance->is_reporting && instance->is_checked && !instance->is_silent &&
           instance->own_health != SM_APP_MAINTENANCE;
}

/* The fields Health and Progress of the API. */
const char *sm_app_health_text(enum sm_app_health health);
const char *sm_app_progress_text(const struct sm_app_instance *instance);

/* Reads an instance of the app's service. Use registry_walk_service() to find them. */
void sm_app_instance_read(const struct sm_root *root, const struct sm_app *app,
                          const struct sm_rollout *rollout, const struct registry_item *item,
                          struct sm_app_instance *ret);

/* Whether the instance of a service belongs to an app, and has yet to prove the version that it was assigned. */
bool sm_app_instance_is_switching(const struct sm_root *root, const struct registry_item *instance);
/* Whether a result of this check that is not critical must be logged even if it changes nothing. */
bool sm_app_awaits_check(const struct sm_root *root, const struct registry_item *check);

/* -- vacancies -- */

struct sm_apps;
/* Call this before a process registers. If an instance of another app has its ID, that instance loses its assignment, so that the
 * health of the newcomer does not count against its candidate. Thread: the node thread. */
void sm_apps_displace(struct sm_apps *apps, const struct sm_app_report *newcomer);

/* The slot of an instance that has left the catalog. The instance takes it again if it returns. */
struct sm_app_vacancy {
    struct rk_bytes node;
    struct rk_bytes service_id;
    uint64_t left_ms;   /* 0 unless it was deregistered by request, and may have been scaled in */
    uint64_t joined_ms; /* of a starting instance that left on its way to the candidate, or 0 */
    /* SM_APP_SWITCHING, or SM_APP_FAILED if it had failed with the version, which may no longer exist. */
    struct sm_app_assignment assignment;
};

/* Replaces *vacancy, which starts zeroed, with the app's next one. Returns false at the end. */
bool sm_app_vacancy_next(const struct sm_root *root, struct rk_bytes name,
                         struct sm_app_vacancy *vacancy);

#endif
