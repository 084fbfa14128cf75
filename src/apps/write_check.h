/* write_check.h -- predicts whether a write would break an app that merges today.
 *
 * This is a courtesy to the writer. It sees only one root, so concurrent writes can still break an app, which then keeps
 * its last good version.
 *
 * Thread: any, on a held root. Results borrow from the root and the command.
 */
#ifndef RK_APPS_WRITE_CHECK_H
#define RK_APPS_WRITE_CHECK_H

#include "apps/changes.h"
#include "apps/merge.h"
#include "statemachine/command.h"

/* Whether a layer of any app has the key, or may have one with the prefix. */
bool app_write_check_is_used(const struct sm_root *root, struct rk_bytes key, bool is_prefix);

/* Initializes *ret with the changes that the command makes to layers if its conditions hold. ret->count is 0 if there are
 * none, and nothing is allocated then. See also app_changes_mark_deletions(). */
void app_write_check_collect(const struct sm_root *root, const struct sm_command *command,
                             struct app_changes *ret);

enum app_outcome {
    APP_UNHARMED,
    APP_UNCHECKED,    /* the work limit was reached before an app was found to break */
    APP_HELD,         /* settings of an app stay held back; merge.held has them */
    APP_STILL_BROKEN, /* an app merges neither before nor after the changes */
    APP_HARMED,       /* an app breaks, but only through changes that it cannot refuse */
    APP_REFUSED,
};

enum { APP_SET_MAX = 32 };

/* The names of a few apps. */
struct app_set {
    struct rk_bytes names[APP_SET_MAX];
    uint32_t count;
};

bool app_set_has(const struct app_set *set, struct rk_bytes name);

struct app_verdict {
    enum app_outcome outcome;
    /* From APP_HELD on: the first such app by name, and its fault. */
    struct sm_app app;
    struct app_merge merge; /* free with app_merge_done(), whatever the outcome */
    struct rk_bytes key;    /* APP_REFUSED: a guarded layer of the app, or a changed key in it */
    struct app_set others;  /* APP_HARMED: further apps that break */
};

/* Uses about `steps` of work at most (schema/budget.h), besides compiling schemas, which has its own limit. `merged` has
 * the apps that are already known to merge with the changes, and may be NULL. */
void app_write_check_judge(const struct sm_root *root, const struct app_changes *changes,
                           const struct app_set *merged, int64_t steps, struct app_verdict *ret);
/* Whether one app would refuse the changes, if the work limit lets app_write_check_judge() reach it. */
bool app_write_check_refuses(const struct sm_root *root, const struct app_changes *changes,
                             const struct sm_app_definition *definition);

#endif
