/* changes.h -- iterates over the checks that were registered or changed since the previous iteration.
 *
 * The caller may pause after any check and resume at a later root. Every check is returned at least once
 * after its last change. Removed checks are not reported.
 *
 * Thread: the owner's. Results borrow from the root, which must stay held. */
#ifndef RK_REGISTRY_CHANGES_H
#define RK_REGISTRY_CHANGES_H

#include "registry/read.h"

/* Zero the struct to start with all checks. */
struct registry_changes {
    raft_index seen;          /* all changes up to this index have been returned */
    raft_index pass;          /* the value of `seen` after the current pass */
    struct registry_key last; /* the last key returned; size 0 between passes */
};

/* Returns false once all changes in `root` have been returned. `root` must not be older than in the last
 * call. */
bool registry_changes_next(struct registry_changes *changes, const struct registry_root *root,
                           struct registry_item *ret);

#endif
