/* size.h -- the size of the state as max-state-size counts it, and how much a command adds.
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

#include "base/bytes.h"
#include "omap/omap.h"
#include "statemachine/query.h"

/* Tombstones count only beyond this size, which keys of up to 176 bytes cannot reach. Otherwise
 * deleting small keys would free nothing. */
enum { SM_SIZE_FREE_TOMBSTONES = 16 << 20 };

/* Excludes the key history, which shrinks to make room (sm_versions_usage()). */
uint64_t sm_size(const struct sm_root *root);

/* Returns the size after a restore of an image. `totals` is indexed by enum sm_image_type. */
uint64_t sm_size_of_image(const struct omap_total *totals);

/* Estimates how much a valid encoded command would add to the state at `root`. Returns 0 if it adds
 * nothing, and for the commands that must work in a full cluster: deletions, renewals, lock
 * releases, check results, ACL changes and the leader's own commands. */
uint64_t sm_size_growth(const struct sm_root *root, struct rk_bytes command);

#endif
