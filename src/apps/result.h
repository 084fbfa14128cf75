/* result.h -- turns the result of a merge into an item of SM_COMMAND_APP_MERGED.
 *
 * Thread: any, on a held root.
 */
#ifndef RK_APPS_RESULT_H
#define RK_APPS_RESULT_H

#include "apps/merge.h"

/* `merge` is the result of app_merge() for `app` in `root`, and *ret borrows from all three. A new version gets the random
 * `id`, and `wall_ms` if its cause has no time. ret->keep is SM_APP_VERSIONS_MAX. Settings that are held back are removed
 * from *merge. */
void app_result_make(const struct sm_root *root, const struct sm_app *app, struct app_merge *merge,
                     const struct rk_uuid *id, uint64_t wall_ms, struct sm_app_merged *ret);

#endif
