/* actions.h -- the fields of the commands with which an operator acts on apps. Include it through command.h. */
#ifndef RK_STATEMACHINE_APPS_ACTIONS_H
#define RK_STATEMACHINE_APPS_ACTIONS_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/uuid.h"
#include "raft/types.h"

/* The values are stored on disk. */
enum sm_app_action {
    SM_APP_PROMOTE,
    SM_APP_PROMOTE_ALL,
    SM_APP_ABORT,
    SM_APP_RETRY,
    SM_APP_ROLLBACK,
    SM_APP_HOTFIX /* needs feature level 11; apps/hotfix.h builds the command */
};

/* An operator's action on the rollout of an app. Rejections: SM_KEY_MISSING (no such app), SM_STALE_INDEX (the action
 * is not possible now; the body says why). */
struct sm_command_app_control {
    enum sm_app_action action;
    struct rk_bytes name;
    uint64_t number;    /* the target of a rollback; 0: sm_app_previous_number() */
    bool is_hurried;    /* ?now: all instances switch at once; needs feature level 10 */
    bool passes_freeze; /* a promotion that is meant for a frozen app; needs feature level 11 */
    bool has_expected;
    struct rk_uuid expected; /* the rollout's version, or for a rollback the stable one */
    struct rk_uuid new_id;   /* random, for the version that a retry or a rollback creates */
    /* Empty, or what a rollback or a hotfix makes stable (sm_app_content_encode()); needs feature level 10. */
    struct rk_bytes version;
    raft_index seen_index;       /* a hotfix is rejected if the app's topic has changed since */
    struct rk_bytes held_record; /* these two replace the fields of struct sm_app_hold */
    bool has_held;
};

/* Sets or lifts a freeze (apps/freeze.h). Rejections: SM_TOO_MANY_SERVICES, or when lifting SM_KEY_MISSING. */
struct sm_command_app_freeze {
    struct rk_bytes prefix; /* of the names of apps; may be empty */
    bool is_lifted;
    uint64_t duration_ms; /* 0: until it is lifted */
    raft_index index;     /* if not 0, lifts only the freeze that was set at this index */
};

#endif
