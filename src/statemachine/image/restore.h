/* restore.h -- replaces the whole state with a backup, through the Raft log.
 *
 * A restore is a `begin` entry with the count and digest of the records, one entry per record, and an
 * `end` entry. They must be consecutive and in one term. Any other entry, such as a write or a new
 * leader's no-op, aborts the restore on every replica. The index of `end` is therefore known from the
 * start.
 *
 * That index becomes the create and modify index of all restored data, and the fencing token of every
 * lock, so it exceeds all earlier tokens. Sessions get their full TTL again, and other expiring items keep
 * their remaining time. No tombstones are needed, because no lower index is reported afterwards. The
 * cluster's members, feature level and journal are kept.
 *
 * The `begin` entry chooses whether the ACL objects and the machines are kept too. A restored session expires at once if it
 * depends on a machine or a check that is gone or critical.
 *
 * The backup's key history can still be listed, but no key can be read at an index before `end`.
 *
 * The records are loaded into a separate state machine while the current one keeps serving. After `end`,
 * the caller of sm_apply() swaps it in.
 *
 * Thread: the node thread. */
#ifndef RK_STATEMACHINE_IMAGE_RESTORE_H
#define RK_STATEMACHINE_IMAGE_RESTORE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "statemachine/sm.h"

/* Returns true if records of this type are restored. Cluster-specific tables are not. */
bool sm_restore_takes(uint8_t type);

/* Extends the running digest with one record. `before` is 0 for the first. */
uint64_t sm_restore_digest(uint64_t before, uint8_t type, struct rk_bytes body);

/* True between begin and end. No snapshot may be taken then, because it would lack the records loaded so
 * far. */
bool sm_is_restoring(const struct sm *sm);

/* After the last record, copies one slice of the ACL objects, machines and journal that the restore keeps. Returns true if more remain.
 * The end copies whatever remains, so calling this only spreads the work and never changes the result. */
bool sm_restore_prepare(struct sm *sm);

/* After sm_apply(): returns the state machine that replaces this one, or NULL. The caller takes ownership. */
struct sm *sm_take_successor(struct sm *sm);

/* Returns the partial state of an aborted restore, or NULL. The caller frees it, which may be slow. */
struct sm *sm_take_discarded(struct sm *sm);

/* For an offline recovery, in which no root is held: skips to `place`, and empties the event buffer, so that no stream
 * resumes from an entry that was lost. */
void sm_restart_at(struct sm *sm, const struct sm_place *place);

#endif
