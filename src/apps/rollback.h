/* rollback.h -- finds the secrets that a rollback keeps, and builds the version that has them.
 *
 * Thread: any, on a held root. The result borrows from the root.
 */
#ifndef RK_APPS_ROLLBACK_H
#define RK_APPS_ROLLBACK_H

#include "apps/merge.h"

enum app_secrets {
    APP_SECRETS_ROTATED, /* keeps those that changed on their own, unless only secrets are rolled back */
    APP_SECRETS_KEEP,
    APP_SECRETS_RESTORE,
};

struct app_rollback {
    struct app_paths kept;
    /* Unless `kept` is empty: the target with those settings of the stable version, or a fault. */
    struct app_merge merge;
    struct sm_app_layers layers;
};

/* Whether the versions differ, and only in secrets. */
bool app_rollback_is_of_secrets(const struct sm_root *root, const struct sm_app_version *a,
                                const struct sm_app_version *b);
/* Returns the newest former stable version, from `number` back, that differs from `stable` in more than secrets, or 0. */
uint64_t app_rollback_skip_rotations(const struct sm_root *root, struct rk_bytes name,
                                     const struct sm_app_version *stable, uint64_t number);

void app_rollback_plan(const struct sm_root *root, const struct sm_app *app,
                       const struct sm_app_version *stable, const struct sm_app_version *target,
                       enum app_secrets secrets, struct app_rollback *ret);
void app_rollback_done(struct app_rollback *rollback);

#endif
