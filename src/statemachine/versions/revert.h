/* revert.h -- plans a revert. The API shows the plan, and SM_COMMAND_KV_REVERT executes it.
 *
 * Thread: any, on a held root. All returned bytes are valid while the root is held.
 */
#ifndef RK_STATEMACHINE_VERSIONS_REVERT_H
#define RK_STATEMACHINE_VERSIONS_REVERT_H

#include "statemachine/versions/versions.h"

/* The limits of one revert, which is applied in one event-loop iteration. They are part of the command's effect. */
enum {
    SM_REVERT_CHANGES_MAX = 16384,
    SM_REVERT_KEYS_MAX = 65536,     /* keys that were written since, even if they need no change */
    SM_REVERT_BYTES_MAX = 32 << 20, /* of the keys and values to write */
};

enum sm_revert_action {
    SM_REVERT_CREATE,
    SM_REVERT_UPDATE,
    SM_REVERT_DELETE,
    /* The key differs but is left alone: it is locked, or it was locked or had a TTL at the target index. */
    SM_REVERT_SKIP,
};

struct sm_revert_change {
    enum sm_revert_action action;
    struct rk_bytes key;
    struct rk_bytes value; /* to write, for SM_REVERT_CREATE and SM_REVERT_UPDATE */
    uint64_t flags;
    raft_index index; /* at which that value was written; 0 if unknown */
};

struct sm_revert_plan {
    const struct sm_root *root;
    struct sm_command_revert revert;
    struct rk_bytes last_key; /* the last key examined; `after` of the next batch */
    uint32_t changes_count;   /* so far, without SM_REVERT_SKIP */
    uint32_t keys_count;
    uint64_t bytes;
    bool has_more;    /* at the end: a limit was reached, and keys after last_key remain */
    bool is_conflict; /* an examined key has a recorded write after revert.guard */
};

/* sm_versions_check() must have returned SM_VERSIONS_AVAILABLE for revert->to. `root` is borrowed. */
void sm_revert_plan_init(struct sm_revert_plan *plan, const struct sm_root *root,
                         const struct sm_command_revert *revert);
/* Returns the next change in key order, or false at the end of the scope or at a limit. */
bool sm_revert_plan_next(struct sm_revert_plan *plan, struct sm_revert_change *ret);
/* The same, but examines only one key, so that the caller can bound its work. *ret is valid if *ret_differs. */
bool sm_revert_plan_step(struct sm_revert_plan *plan, struct sm_revert_change *ret,
                         bool *ret_differs);

/* The body of the result of an accepted revert. */
struct sm_revert_outcome {
    uint32_t changes_count;
    uint32_t skipped_count;
    struct rk_bytes continue_after; /* empty: the revert is complete */
};
void sm_revert_outcome_encode(const struct sm_revert_outcome *outcome, struct rk_buf *buf);
/* *ret points into `body`. Errors: RK_CORRUPT. */
RK_MUST_USE enum rk_status sm_revert_outcome_decode(struct rk_bytes body,
                                                    struct sm_revert_outcome *ret);

#endif
