/* renames.h -- finds the earlier names of keys.
 *
 * A rename leaves the key's versions under its old name, where the last record holds the value that was moved. That
 * record is linked to the new key only by its position.
 *
 * Thread: any, on a held root.
 */
#ifndef RK_STATEMACHINE_VERSIONS_RENAMES_H
#define RK_STATEMACHINE_VERSIONS_RENAMES_H

#include "statemachine/versions/versions.h"

typedef void sm_versions_name_visit(void *context, struct rk_bytes name);

/* Visits the keys outside the scope that still have versions and were renamed into the scope, directly or in several
 * steps. A name is visited once for each such rename. The work is linear in the size of the history. */
void sm_versions_visit_earlier_names(const struct sm_root *root, struct sm_versions_scope scope,
                                     sm_versions_name_visit *visit, void *context);

#endif
