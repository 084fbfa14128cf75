/* chain.h -- relates an app to its predecessors: the app that its `after` names, the predecessor of that app, and so on.
 *
 * Thread: any, on a held root.
 */
#ifndef RK_STATEMACHINE_APPS_CHAIN_H
#define RK_STATEMACHINE_APPS_CHAIN_H

#include "statemachine/apps/apps.h"

/* A chain can still grow longer at its start. Only the nearest predecessors count in that case. */
enum { SM_APP_CHAIN_MAX = 8 };

struct sm_app_chain {
    uint32_t count;
    struct rk_bytes names[SM_APP_CHAIN_MAX]; /* nearest first; the last app may be missing */
    bool is_valid;                           /* it is complete, and does not lead back to the app */
};
struct sm_app_chain sm_app_chain_of(const struct sm_root *root,
                                    const struct sm_app_definition *definition);

/* The last change of a predecessor, or 0 if the app has no undecided change that it could affect. */
raft_index sm_app_chain_index(const struct sm_root *root, const struct sm_app *app);

/* layers.c: visits the apps that come directly after this one, or after any app if `name` is empty. */
bool sm_apps_visit_successors(const struct sm_root *root, struct rk_bytes name,
                              bool (*visit)(void *context, struct rk_bytes app_name),
                              void *context);

#endif
