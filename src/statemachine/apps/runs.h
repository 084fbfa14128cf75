/* runs.h -- records whether instances have started with a version, and how often they exited while it was stable.
 *
 * A reload shows only that a running process survives a version, and a slow fault appears after the rollout. Neither fact
 * decides a rollout, but the status reports both. The records exist since SM_EVIDENCE_LEVEL.
 *
 * Thread: the node thread. The readers work on any thread that holds the root. */
#ifndef RK_STATEMACHINE_APPS_RUNS_H
#define RK_STATEMACHINE_APPS_RUNS_H

#include "omap/omap.h"
#include "statemachine/apps/apps.h"

struct sm_apps;

/* The values are stored on disk. A version's value never decreases. */
enum sm_app_start {
    SM_APP_START_UNKNOWN, /* no instance has said how it got the version */
    SM_APP_RELOADED_ONLY,
    SM_APP_STARTED, /* a process has started with the version, and was healthy afterwards */
};

struct sm_app_runs {
    enum sm_app_start start;
    uint64_t exits_count;
    uint64_t last_exit_wall_ms;
};

/* Returns zeros if there is no record. */
struct sm_app_runs sm_app_runs_get(const struct sm_root *root, struct rk_bytes name,
                                   const struct rk_uuid *id);
/* Also counts a start with another version that has the same document, such as the target of a rollback. */
enum sm_app_start sm_app_start_of(const struct sm_root *root, struct rk_bytes name,
                                  const struct sm_app_version *version);
bool sm_app_runs_row_is_legal(const struct omap_entry *row);

/* Also drops the records of versions that the app no longer has. */
void sm_apps_put_runs(struct sm_apps *apps, struct rk_bytes name, const struct rk_uuid *id,
                      struct sm_app_runs runs);

#endif
