/* invariants.h -- verifies what must hold for rollouts, assignments and vacancies after every log entry.
 *
 * Only tests and simulators call it. A failed assertion in production would stop every replica at the same entry.
 *
 * Thread: any, on a held root.
 */
#ifndef RK_STATEMACHINE_APPS_INVARIANTS_H
#define RK_STATEMACHINE_APPS_INVARIANTS_H

#include "statemachine/apps/apps.h"

/* Returns a description of the first violated invariant, or NULL. It visits all apps, assignments and vacancies. */
const char *sm_apps_violation(const struct sm_root *root);

#endif
