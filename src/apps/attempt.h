/* attempt.h -- turns the merged keys of an app into the document to try next, by leaving out what is held back.
 *
 * Thread: any, on a held root.
 */
#ifndef RK_APPS_ATTEMPT_H
#define RK_APPS_ATTEMPT_H

#include "apps/merge.h"

/* Replaces *merge, which has no fault, with that document or with a fault, and sets merge->record and merge->held. The app
 * must have a stable version. *ret_layers borrows from the root. With `has_gate`, *merge must have sources, and the
 * predecessors are merged outside the budget of `trial`. Without it, the inherited settings stay as they are. */
void app_attempt_make(struct app_trial *trial, const struct sm_app *app, bool has_gate,
                      struct app_merge *merge, struct sm_app_layers *ret_layers);

#endif
