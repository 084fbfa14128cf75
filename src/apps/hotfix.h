/* hotfix.h -- builds the command that makes a few settings of one key stable at once, without the other pending changes.
 *
 * Thread: any, on a held root. The result borrows from the root.
 */
#ifndef RK_APPS_HOTFIX_H
#define RK_APPS_HOTFIX_H

#include "apps/merge.h"
#include "settings/value.h"

struct app_hotfix {
    struct app_merge merge; /* only its fault and detail are for the caller */
    bool is_used;    /* the app takes one of the settings from the key, or the patch deletes one */
    bool is_partial; /* the app will not serve all values of the patch */
    struct sm_command command; /* to be proposed if is_used and there is no fault */
    struct rk_buf content;
};

/* `patch` is a JSON merge patch that has already been applied to the key. The version takes the values that
 * the app's keys have now. NULL stands for the whole value of a key in a folder layer. Call app_hotfix_done() in any case. */
void app_hotfix_plan(const struct sm_root *root, const struct sm_app *app,
                     const struct settings_source *source, const struct document_node *patch,
                     const struct rk_uuid *new_id, struct app_hotfix *ret);
void app_hotfix_done(struct app_hotfix *hotfix);

#endif
