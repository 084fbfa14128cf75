/* quota_check.h -- refuses a command that would grow a folder beyond its quota (quotas.h). Private to src/statemachine.
 *
 * A command runs the check after its own conditions have passed, and before it changes anything. Only the net effect on each
 * folder counts, and a limit never refuses a command that does not increase its figure. A command may exceed the limits by a
 * tenth if it is urgent, or if only its locks and semaphores grow keys. A release with a short value counts as no growth.
 *
 * These are rules of the state machine: changing one needs a feature level. Thread: the one that owns `sm`. */
#ifndef RK_STATEMACHINE_QUOTA_CHECK_H
#define RK_STATEMACHINE_QUOTA_CHECK_H

#include "statemachine/command.h"
#include "statemachine/result.h"

struct sm;
struct sm_revert_change;

struct sm_quota_check {
    const struct sm *sm;
    struct omap_heap heap;
    /* The changed keys that have a quota. flags: the new size; lock_index: the old one. A size of 0 is a missing key. */
    struct omap keys;
    /* The deleted prefixes, never nested. flags: their size; lock_index: their number of keys. */
    struct omap trees;
    bool grows_data; /* an operation other than a lock's grows a key */
};

/* Call these only if sm->registry.has_quotas. Report the operations in the order in which the command applies them. */
void sm_quota_check_begin(struct sm_quota_check *check, const struct sm *sm);
void sm_quota_check_op(struct sm_quota_check *check, const struct sm_kv_op *op);
/* Frees the check. Returns false, with SM_QUOTA_EXCEEDED and its body in *ret, if the command must be rejected. */
bool sm_quota_check_end(struct sm_quota_check *check, bool is_urgent, struct sm_result *ret);

/* The whole check of a single operation, which may be called without quotas too. */
bool sm_quotas_admit(const struct sm *sm, const struct sm_kv_op *op, bool is_urgent,
                     struct sm_result *ret);
/* The same for the planned changes of a revert, which is urgent. They are sorted by key, and none is skipped. */
bool sm_quotas_admit_revert(const struct sm *sm, const struct sm_revert_change *changes,
                            uint32_t count, struct sm_result *ret);

#endif
