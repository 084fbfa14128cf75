/* freeze.h -- reads the freezes, which keep the apps with a name prefix from getting new versions and from taking further steps.
 *
 * A freeze is in force until a command lifts it, which the leader proposes when its time is up. The merges of a frozen app
 * defer its changes (struct sm_app_hold). A promotion gives one version a pass, which any later freeze of the app voids.
 *
 * Thread: any, on a held root. Returned bytes are valid while the root is held.
 */
#ifndef RK_STATEMACHINE_APPS_FREEZE_H
#define RK_STATEMACHINE_APPS_FREEZE_H

#include "statemachine/apps/apps.h"

/* From feature level 12 on, the freeze of all apps does not count towards the limit, and a command shortens a freeze only
 * if it has that freeze's `index`. Otherwise it is rejected with SM_KEY_EXISTS, or for another index with SM_STALE_INDEX. */
enum { SM_FREEZES_MAX = 64 };
#define SM_FREEZE_DURATION_MS_MAX (INT64_C(365) * 24 * 60 * 60 * 1000)

struct sm_freeze {
    struct rk_bytes prefix;
    struct sm_app_cause cause; /* the author's message is the reason */
    uint64_t duration_ms;      /* 0: until it is lifted */
    /* The cluster time at which it ends. 0 without a duration, and if it came with a backup, whose cluster time means nothing here. */
    uint64_t ends_ms;
};

/* Whether the name of an app can begin with this. The empty prefix covers all apps. */
bool sm_freeze_prefix_is_valid(struct rk_bytes prefix);
/* Replaces *freeze, which starts zeroed, with the next one by prefix. Returns false at the end. */
bool sm_freeze_next(const struct sm_root *root, struct sm_freeze *freeze);
/* Finds the newest freeze that covers the app. `ret` may be NULL. */
bool sm_freeze_of(const struct sm_root *root, struct rk_bytes name, struct sm_freeze *ret);
uint64_t sm_freezes_count(const struct sm_root *root);
/* The index at which a freeze was last set or lifted, or 0. */
raft_index sm_freezes_index(const struct sm_root *root);

/* Whether a freeze covers the app, and its candidate, or without one its stable version, has no pass. */
bool sm_app_is_frozen(const struct sm_root *root, const struct sm_app *app);
/* Whether the freezes let the app have a version with the changes up to `cause_index`. They always allow the first version. */
bool sm_app_admits_version(const struct sm_root *root, const struct sm_app *app,
                           raft_index cause_index);

#endif
