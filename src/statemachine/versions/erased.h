/* erased.h -- marks the keys and prefixes whose history was erased on purpose.
 *
 * A gap (gaps.h) makes every prefix that overlaps it unreadable. The mark of an erasure names its key or prefix exactly,
 * so a revert of the enclosing folder can skip those keys and restore the others. It does not skip a key whose state at
 * the target index a later record proves. When there are too many marks, the oldest become gaps.
 *
 * Thread: erased_add() the node thread; the others any, on a held root.
 */
#ifndef RK_STATEMACHINE_VERSIONS_ERASED_H
#define RK_STATEMACHINE_VERSIONS_ERASED_H

#include "statemachine/versions/gaps.h"
#include "statemachine/versions/timeline.h"

/* Records that the scope's writes up to `newest` were erased. Below SM_REVERT_LEVEL, this adds a gap. */
void erased_add(struct sm_versions *versions, struct sm_versions_scope scope,
                struct gap_mark newest);

/* Returns the mark of an erasure that included the whole scope, or position 0 if there is none. */
struct gap_mark erased_covering(const struct sm_versions_root *versions,
                                struct sm_versions_scope scope);

/* Finds the first erased key or prefix that starts with `prefix`, sorts after `after`, and lost a write after
 * `position`. */
bool erased_next(const struct sm_versions_root *versions, struct rk_bytes prefix,
                 struct rk_bytes after, uint64_t position, struct sm_versions_scope *ret);

/* Returns the position of the last mark inside the prefix that precedes `time`, or `position` if that is later. */
uint64_t erased_last_before(const struct sm_versions_root *versions, struct rk_bytes prefix,
                            uint64_t position, const struct timeline_cut *time);

#endif
