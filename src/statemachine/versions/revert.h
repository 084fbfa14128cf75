/* revert.h -- plans a revert. The API shows the plan, and SM_COMMAND_KV_REVERT executes it.
 *
 * A revert that is too large for one log entry is sent as SM_COMMAND_KV_REVERT_BATCH commands. They contain the planned
 * changes, because the first batch, or any other write, may evict the versions that later batches restore. The client
 * therefore reads all changes first.
 *
 * Copying the values of a large revert could outlast the election timeout, so a node spreads the writes over several
 * event-loop iterations with sm_apply_slice(). Readers and snapshots see the previous state until the last write, and
 * later entries wait.
 *
 * Thread: any, on a held root. All returned bytes are valid while the root is held.
 */
#ifndef RK_STATEMACHINE_VERSIONS_REVERT_H
#define RK_STATEMACHINE_VERSIONS_REVERT_H

#include "statemachine/versions/versions.h"

/* The limits of one revert. They affect the replicated state and must not change. */
enum {
    SM_REVERT_CHANGES_MAX = 16384,
    SM_REVERT_KEYS_MAX = 65536,     /* keys written after the target index, even if unchanged */
    SM_REVERT_BYTES_MAX = 32 << 20, /* total size of the keys and values to write */
    /* A batch is applied in one event-loop iteration. Its limit includes the values that it copies to the history. */
    SM_REVERT_BATCH_BYTES_MAX = 8 << 20,
};

/* The first three values are part of the encoding of a change. */
enum sm_revert_action {
    SM_REVERT_CREATE,
    SM_REVERT_UPDATE,
    SM_REVERT_DELETE,
    /* The key is left alone: it is locked, it was locked or had a TTL at the target index, or its history was erased.
     * In a batch: it was written after the plan. */
    SM_REVERT_SKIP,
};

struct sm_revert_change {
    enum sm_revert_action action;
    struct rk_bytes key;
    struct rk_bytes value; /* the new value, for SM_REVERT_CREATE and SM_REVERT_UPDATE */
    uint64_t flags;
    raft_index index;       /* index at which that value was written; 0 if unknown */
    uint32_t replaced_size; /* size of the current value; set by a plan */
    bool is_erased;         /* the reason for SM_REVERT_SKIP */
    bool is_prefix;         /* `key` is an erased prefix */
};

struct sm_revert_plan {
    const struct sm_root *root;
    struct sm_command_revert revert;
    /* Whether the rules of SM_REVERT_LEVEL apply. The caller may set it before the first step. */
    bool is_strict;
    bool has_erased;
    struct rk_bytes rest;     /* the unread part of revert.changes */
    struct rk_bytes last_key; /* the last key examined; `after` of the next batch */
    uint32_t changes_count;   /* so far, without SM_REVERT_SKIP */
    uint32_t keys_count;
    uint64_t bytes;
    bool has_more;    /* at the end: a limit was reached, and keys after last_key remain */
    bool is_conflict; /* an examined key was written after revert.guard */
};

/* Returns as sm_versions_check(). The plan can be used only after SM_VERSIONS_AVAILABLE. `root` is borrowed. */
enum sm_versions_status sm_revert_plan_init(struct sm_revert_plan *plan, const struct sm_root *root,
                                            const struct sm_command_revert *revert);
/* Returns the next change in key order, or false at the end of the scope or at a limit. */
bool sm_revert_plan_next(struct sm_revert_plan *plan, struct sm_revert_change *ret);
/* The same, but examines only one key, so that the caller can bound its work. *ret is valid if *ret_differs. */
bool sm_revert_plan_step(struct sm_revert_plan *plan, struct sm_revert_change *ret,
                         bool *ret_differs);

/* Returns the bytes that the change adds to the state, or removes from it. */
int64_t sm_revert_change_growth(const struct sm_root *root, const struct sm_revert_change *change);

/* -- batches -- */

enum {
    SM_REVERT_CHANGE_FIXED_SIZE = 16,
    SM_REVERT_BATCH_SIZE_MAX = 768 << 10, /* size of the encoded changes */
};
/* Appends a change that is not SM_REVERT_SKIP. */
void sm_revert_change_encode(const struct sm_revert_change *change, struct rk_buf *buf);
/* Removes the first change from `rest`. Returns false at the end, and at a malformed change. */
bool sm_revert_change_next(struct rk_bytes *rest, struct sm_revert_change *ret);
/* Whether revert->changes are well-formed changes of distinct keys in the revert's prefix, in key order. */
bool sm_revert_batch_is_legal(const struct sm_command_revert *revert);

/* -- results -- */

/* The body of the result of an accepted revert. */
struct sm_revert_outcome {
    uint32_t changes_count;
    uint32_t skipped_count;
    struct rk_bytes continue_after; /* empty: the revert is complete */
    struct rk_bytes skipped_keys;   /* the first keys that a batch skipped, each after a NUL */
};
/* *ret points into `body`. Errors: RK_CORRUPT. */
RK_MUST_USE enum rk_status sm_revert_outcome_decode(struct rk_bytes body,
                                                    struct sm_revert_outcome *ret);

#endif
