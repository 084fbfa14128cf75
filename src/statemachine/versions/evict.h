/* evict.h -- enforces the retention limits of the key history.
 *
 * All decisions depend only on the rows and the log entry, never on the shape of a tree. So a replica that loaded a
 * snapshot evicts the same records as one that replayed the log.
 *
 * Thread: the node thread.
 */
#ifndef RK_STATEMACHINE_VERSIONS_EVICT_H
#define RK_STATEMACHINE_VERSIONS_EVICT_H

#include "statemachine/versions/gaps.h"
#include "statemachine/versions/rows.h"

/* Enforces max_versions for the key of a new record. */
void evict_after_write(struct sm_versions *versions, const struct undo_record *record);

/* Evicts until the history fits its size limit or the work limit of one log entry is reached. */
void evict_to_limit(struct sm_versions *versions);

/* A sweep enforces max_age_ms and max_versions for all keys. evict_sweep() processes one slice of keys, and starts a
 * sweep if the oldest record is due at `wall_ms`. */
void evict_start_sweep(struct sm_versions *versions);
void evict_sweep(struct sm_versions *versions, uint64_t wall_ms);

/* Deletes the records and floors of the scope. Returns the newest record, or position 0 if there was none. */
struct gap_mark evict_scope(struct sm_versions *versions, struct sm_versions_scope scope);

#endif
