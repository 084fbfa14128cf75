/* app_blame.h -- finds the writes that made an app fail.
 *
 * The write that a version names is only the last one before its merge, and may be innocent. The search therefore undoes the
 * writes to the app's layers, newest first, until the layers can be merged again or a held setting has another value.
 *
 * Thread: any, on a held root. */
#ifndef RK_API_APPS_APP_BLAME_H
#define RK_API_APPS_APP_BLAME_H

#include "statemachine/apps/rollout.h"

enum { APP_BLAME_WRITES_MAX = 32 }; /* that are undone for one app */

/* Starts zeroed. */
struct app_blame {
    uint32_t count;
    struct app_blamed_write {
        raft_index index;
        bool is_certain; /* otherwise it is only the last write before the failure */
    } writes[APP_BLAME_WRITES_MAX];
};

/* Adds the writes that broke the app, or that made the settings that it holds back. All merges of the search together
 * have the work limit of one. */
void app_blame_settings(const struct sm_root *root, const struct sm_app *app,
                        struct app_blame *blame);
/* Adds the write after which an instance fails with the stable version, if there is one. */
void app_blame_instance(const struct sm_root *root, const struct sm_app *app,
                        const struct sm_app_instance *instance, uint64_t wall_ms,
                        struct app_blame *blame);

#endif
