/* size.h -- the size of the state as max-state-size counts it.
 *
 * The size estimates memory from the replicated tables alone. So it is the same on all replicas and
 * for a backup, and it falls as soon as a deletion is applied. Applying a command never depends on
 * it: the leader uses it to decide what to propose (node/propose/quota.h).
 *
 * Thread: any, on a held root.
 */
#ifndef RK_STATEMACHINE_SIZE_H
#define RK_STATEMACHINE_SIZE_H

#include <stdint.h>

#include "omap/omap.h"
#include "statemachine/query.h"

/* Tombstones count only beyond this size, which keys of up to 176 bytes cannot reach. Otherwise
 * deleting small keys would free nothing. */
enum { SM_SIZE_FREE_TOMBSTONES = 16 << 20 };

/* Excludes the key history, which shrinks to make room (sm_versions_usage()). */
uint64_t sm_size(const struct sm_root *root);

/* Returns the size after a restore of an image. `totals` is indexed by enum sm_image_type. */
uint64_t sm_size_of_image(const struct omap_total *totals);

/* About the size of a snapshot of the current state. Thread: the one that owns `sm`. */
struct sm;
uint64_t sm_size_on_disk(const struct sm *sm);

/* The part of sm_size() that sessions, locks and lock delays take, without the locked keys. */
uint64_t sm_size_of_locks(const struct sm_root *root);

/* The factor by which a table's size is multiplied to allow for its indexes. `type` is an enum
 * sm_image_type. */
uint64_t sm_size_weight(uint32_t type);

#endif
