/* predecessors.h -- decides whether the predecessors of an app let its changed settings through.
 *
 * That decision is the app's gate, and `struct app_gate` holds it for one merge.
 *
 * docs/reference/rollouts.md has the rules. The keys of a predecessor are merged from the same state as those of the app, so
 * the result does not depend on which of them the leader merges first.
 *
 * Thread: any, on a held root.
 */
#ifndef RK_APPS_PREDECESSORS_H
#define RK_APPS_PREDECESSORS_H

#include "apps/compose.h"
#include "apps/held.h"

/* Call it after app_held_follow(). Updates the settings that `held` inherits. The result borrows all arguments. */
struct app_gate *app_predecessors_new(const struct app_trial *trial, const struct sm_app *app,
                                      const struct app_content *stable,
                                      const struct app_content *keys, struct app_held *held);
/* Sets attempt->gate for the attempt that `held` plans now, and frees the gate. */
void app_predecessors_finish(struct app_gate *gate, struct app_merge *attempt);

#endif
