/* plan.h -- a list of changes to keys, and its output in dry runs and in `kv sync`.
 *
 * Thread: the main one. Memory: rk_heap; plan_done() frees. A plan borrows from the key sets that it compares.
 */
#ifndef RK_CLI_KV_PLAN_H
#define RK_CLI_KV_PLAN_H

#include "cli/kv/key_set.h"

struct plan_change {
    struct rk_bytes key;
    const struct key_record *live; /* NULL: the key is created */
    const struct key_item *wanted; /* NULL: the key is deleted */
    bool is_kept;                  /* the change would undo a rollback, and is not to be made */
};

struct plan {
    /* The writes in key order, and then the deletions. If a sync in batches is interrupted, a renamed key
     * therefore exists under at least one name. */
    struct plan_change *changes;
    uint32_t count;
    uint32_t creates_count;
    uint32_t updates_count;
    uint32_t deletes_count;
    uint32_t extras_count;    /* keys that --delete would delete, if it was not given */
    struct plan_change *kept; /* not part of `changes` or of the counts above */
    uint32_t kept_count;
    bool is_adoption; /* the keys keep their values, and only get a new version (sync/hotfix.h) */
    bool is_copy;     /* each `wanted` is another key, which also supplies the flags */
};

void plan_done(struct plan *plan);

/* Names on cli->err the file or key that supplied a value which was rejected. */
void plan_report_origin(const struct cli *cli, const struct key_item *wanted);

/* Prints a diff, which omits the values if the key is secret. */
void plan_print_change(const struct plan_change *change, const struct secrets *secrets, FILE *out);
void plan_print_summary(const struct plan *plan, FILE *out);
/* Prints a diff of each change, and a summary. */
void plan_print(const struct plan *plan, const struct secrets *secrets, FILE *out);
/* Leaves the object open. */
void plan_print_json(const struct plan *plan, uint32_t applied_count, FILE *out);

#endif
