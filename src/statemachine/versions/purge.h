/* purge.h -- deletes all records of a key or prefix in one log entry, however many there are.
 *
 * Thread: the node thread.
 */
#ifndef RK_STATEMACHINE_VERSIONS_PURGE_H
#define RK_STATEMACHINE_VERSIONS_PURGE_H

#include "statemachine/versions/gaps.h"

/* Deletes the records and floors of the scope. Returns the newest record, or position 0 if there was none. The records
 * are cut out in O(log n). If authors are shared, at most half of all records are read, and each author is updated once. */
struct gap_mark versions_purge(struct sm_versions *versions, struct sm_versions_scope scope);

#endif
