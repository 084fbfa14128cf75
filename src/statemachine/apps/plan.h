/* plan.h -- the leader's decisions about one app, which are the items of SM_COMMAND_APP_PLAN.
 *
 * Thread: any; no state. The values of the enums are stored on disk.
 */
#ifndef RK_STATEMACHINE_APPS_PLAN_H
#define RK_STATEMACHINE_APPS_PLAN_H

#include "statemachine/apps/rollout.h"

enum { SM_PLAN_MOVES_MAX = 256 }; /* bounds the time to apply a plan */

enum sm_move_kind {
    SM_MOVE_TO_STABLE,
    SM_MOVE_TO_CANDIDATE, /* an instance that is already chosen must become ready again */
    SM_MOVE_FAIL,
    SM_MOVE_RELEASE, /* frees the slot of a vacancy or an instance; needs SM_GUARANTEES_LEVEL */
};

/* A move is skipped if the instance's assignment has changed after the plan's seen_index, or its health differs. */
struct sm_move {
    enum sm_move_kind kind;
    struct rk_bytes node;
    struct rk_bytes service_id;
    enum sm_app_health own_health;
    enum sm_app_health health_before; /* of the new assignment, like `slot` */
    uint32_t slot;                    /* any but sm_app_implied_slot() needs SM_GUARANTEES_LEVEL */
    enum sm_rollout_reason reason;    /* of SM_MOVE_FAIL */
};

enum sm_plan_verdict {
    SM_PLAN_KEEP,    /* applies the moves, and leaves the state of the rollout as it is */
    SM_PLAN_RUN,     /* the same, but a rollout that was waiting or suspended is running again */
    SM_PLAN_WAIT,    /* there are no instances */
    SM_PLAN_SUSPEND, /* the cluster cannot judge health */
    SM_PLAN_BLAME, /* fails the rollout if it has more than tolerated_count failures after the moves */
    /* These two are skipped if any assignment has changed after seen_index, or ready_count differs. */
    SM_PLAN_PASS,
    SM_PLAN_GIVE_UP, /* no instance is healthy with the candidate, and none is left to try */
    /* The remaining ones need SM_GUARANTEES_LEVEL. */
    SM_PLAN_YIELD,  /* the rollout no longer defers changes */
    SM_PLAN_SETTLE, /* ends the trial of a rollback, and the effect of ?now */
    SM_PLAN_UNDO,   /* the rollback has failed on the instances of the SM_MOVE_FAIL moves */
    /* These need SM_EVIDENCE_LEVEL. */
    SM_PLAN_WITHDRAW, /* fails the rollout, because harm has returned with the candidate */
    SM_PLAN_EXCHANGE, /* only leaders of release 0.5.0 propose it */
    SM_PLAN_ASK,      /* pauses the rollout as inconclusive; needs SM_INCONCLUSIVE_LEVEL */
};

/* A plan is skipped if the app's definition, stable version or rollout has changed after seen_index, or if another
 * plan has been applied since. */
struct sm_plan {
    struct rk_bytes name;
    raft_index seen_index;
    enum sm_plan_verdict verdict;
    bool is_filled;  /* with these moves, the step has all its instances */
    bool is_stalled; /* needs SM_GUARANTEES_LEVEL */
    uint32_t ready_count;
    uint32_t tolerated_count;
    struct rk_bytes moves;
    /* Replaces that of the rollout, unless its state is SM_TRAFFIC_NONE. A failure ends the rollout. */
    struct sm_traffic traffic;
    struct sm_harm harm; /* replaces that of the rollout, unless its phase is SM_HARM_NONE */
};

void sm_move_append(const struct sm_move *move, struct rk_buf *moves);
void sm_plan_append(const struct sm_plan *plan, struct rk_buf *plans);
/* These consume one item from *rest. They return false at the end, or if the item is invalid. */
bool sm_move_next(struct rk_bytes *rest, struct sm_move *ret);
bool sm_plan_next(struct rk_bytes *rest, struct sm_plan *ret);

#endif
