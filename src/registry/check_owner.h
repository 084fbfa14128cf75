/* check_owner.h -- decides what happens when a registration uses the ID of a check that belongs to something else.
 *
 * Check IDs are unique on a node, so the check would move. Its former owner would then count as healthy whatever its state.
 * Replicated commands depend on these results, so a change needs a new feature level.
 *
 * Thread: any thread that holds the root. */
#ifndef RK_REGISTRY_CHECK_OWNER_H
#define RK_REGISTRY_CHECK_OWNER_H

#include "registry/registry.h"

enum registry_move {
    REGISTRY_MOVE_NONE,    /* the check is new or keeps its owner, or `guards_checks` is off */
    REGISTRY_MOVE_ALLOWED, /* the former owner must get REGISTRY_MARK_UNCHECKED */
    REGISTRY_MOVE_REFUSED,
};

/* Examines one check of the registration. For a move, sets *ret_owner to the instance that has the check, or only its
 * ID to nothing if the check is the node's own. */
enum registry_move registry_check_move(const struct registry_root *root,
                                       const struct registry_registration *it, struct rk_bytes id,
                                       const struct registry_record *check,
                                       struct registry_item *ret_owner);

/* Finds a check ID that an instance and its sidecar both use. */
bool registry_checks_overlap(const struct registry_registration *it, struct rk_bytes *ret_id);

#endif
