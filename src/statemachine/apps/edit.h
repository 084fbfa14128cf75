/* edit.h -- the transitions of one app's rollout (transitions.c), which merges, plans and operators' actions share.
 *
 * Thread: the node thread.
 */
#ifndef RK_STATEMACHINE_APPS_EDIT_H
#define RK_STATEMACHINE_APPS_EDIT_H

#include "statemachine/apps/rows.h"
#include "statemachine/apps/store.h"

/* A working copy of one app's state, which sm_edit_store() stores. */
struct sm_edit {
    struct sm_apps *apps;
    struct rk_bytes name;
    struct sm_app app; /* as it was before */
    struct app_status status;
    struct sm_rollout rollout;
    bool wakes_readers;
    bool has_verdict; /* a rollout has ended, or a rollback has changed the stable version */
};

/* Returns false if there is no such app. */
bool sm_edit_begin(struct sm_edit *edit, struct sm_apps *apps, struct rk_bytes name);
void sm_edit_store(struct sm_edit *edit);
/* Only for a version that is in use, and therefore exists. */
struct sm_app_version sm_edit_version(const struct sm_edit *edit, uint64_t number);
void sm_edit_set_standing(const struct sm_edit *edit, uint64_t number,
                          enum sm_app_standing standing);
void sm_edit_set_state(struct sm_edit *edit, enum sm_rollout_state state,
                       enum sm_rollout_reason reason);
/* Replaces the rollout with an empty one for this version, which inherits the pace. */
void sm_edit_renew_rollout(struct sm_edit *edit, const struct sm_app_version *version);
/* Gives a renewed rollout the normal state of the app that `old` has recorded, if that still applies. */
void sm_edit_inherit_baseline(struct sm_edit *edit, const struct sm_rollout *old);
void sm_edit_end_rollout(struct sm_edit *edit, enum sm_rollout_state state,
                         enum sm_rollout_reason reason);
void sm_edit_promote(struct sm_edit *edit, enum sm_rollout_reason reason);
void sm_edit_pass_step(struct sm_edit *edit);
/* Stores the version under the next number, and sets its number and index. */
void sm_edit_put_version(struct sm_edit *edit, struct sm_app_version *version);
/* Stores the version under the next number, as a candidate or as the stable one. */
void sm_edit_add_version(struct sm_edit *edit, struct sm_app_version version);
/* control.c: makes pace.former_number stable again. */
void sm_edit_undo_rollback(struct sm_edit *edit);

/* jobs.c: forgets the run that has a candidate, so that it decides nothing. */
void sm_apps_dismiss_job(struct sm_apps *apps, struct rk_bytes name);

/* freeze.c: lets this version through the freezes that cover the app now. */
void sm_edit_give_pass(const struct sm_edit *edit, uint64_t number);

/* hold.c: stores the hold, and makes the app stale. */
void sm_edit_request_merge(struct sm_edit *edit, struct sm_app_hold hold);
/* Requests a merge if the edit has outdated the hold. */
void sm_edit_review_hold(struct sm_edit *edit);

#endif
