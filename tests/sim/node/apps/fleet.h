/* fleet.h -- a model of an app's instances after each committed entry.
 *
 * It takes the leader's decisions from the replica: the rollout, and the version that is assigned to each instance.
 * The grounds for those decisions are derived a second time, from reports, check results and the times of entries. */
#ifndef RK_TESTS_SIM_NODE_APPS_FLEET_H
#define RK_TESTS_SIM_NODE_APPS_FLEET_H

#include "sim/node/apps/internal.h"
#include "statemachine/apps/plan.h"

/* The history of an instance since a version was last assigned to it. */
struct trial {
    const struct known_version *version; /* NULL: none is assigned */
    uint64_t assigned_ms;
    bool was_healthy;
    /* A bit for each check that has passed since the report of the version. */
    uint32_t passed_checks;
    bool is_ready;
    uint64_t ready_ms;
    bool has_lapsed; /* the leader must notice this */
    /* It has lapsed, or had trouble that the leader can miss between two looks. */
    bool may_be_blamed;
};

/* All zeros unless the instance is in the catalog and has a report. */
struct member_model {
    bool is_reporting;
    bool is_healthy;
    bool is_in_maintenance;
    bool is_live; /* steps count it */
    const struct known_version *applied;
    const struct known_version *rejected;
    bool has_run_stable; /* `applied` has been the stable version while the instance reported it */
    bool has_slot;       /* as the replica records it */
    /* The plan that told it to switch while it was healthy; 0 once it may have recovered, or was written off. */
    raft_index stopped_index;
    struct trial trial;
};

struct fleet {
    struct sm_app_policy policy;
    struct sm_rollout rollout;             /* the names in it are not valid */
    const struct known_version *candidate; /* NULL unless the rollout is active */
    uint64_t timers_ms;                    /* start of the term */
    /* Chosen instances that have left the catalog during this rollout. */
    bool has_lost_instance; /* it was in trouble, or was removed as failed */
    uint32_t stops_count;
    struct member_model members[INSTANCES_MAX];
};

/* Returns the model after the last committed entry, whose command may be NULL. */
const struct fleet *fleet_advance(struct world *world, const struct sm_root *root,
                                  const struct app *app, const struct sm_command *command);
/* Whether `duration_ms` has passed since both `since_ms` and the last restart of the timers. */
bool fleet_has_waited(const struct fleet *fleet, uint64_t since_ms, uint64_t duration_ms);

static inline bool trial_is_overdue(const struct fleet *fleet, const struct trial *trial)
{
    return !trial->is_ready &&
           fleet_has_waited(fleet, trial->assigned_ms, fleet->policy.ready_timeout_ms);
}

static inline bool fleet_has_chosen(const struct fleet *fleet, uint32_t number)
{
    return fleet->candidate != NULL && fleet->members[number].trial.version == fleet->candidate;
}

static inline bool command_is(const struct sm_command *command, enum sm_command_type type)
{
    return command != NULL && command->type == type;
}

/* oracle_rollouts.c */
void rollout_require(bool condition, const struct app *app, const char *fault);

/* oracle_plans.c. The last committed entry has a plan for the app, which the leader made at `seen_index`. */
void oracle_plan_committed(struct world *world, const struct app *app, raft_index seen_index);

#endif
