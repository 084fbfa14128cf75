/* merge.h -- merges the layers of an app into one JSON document, and validates it against the app's schema.
 *
 * docs/reference/apps.md defines the rules. The result depends only on the definition and the keys.
 *
 * Thread: any, on a held root. Uses the thread's schema cache (schema/cache.h), and begins a new series in it.
 * Memory: rk_heap; app_merge_done() frees. The result does not refer to the root or the definition.
 */
#ifndef RK_APPS_MERGE_H
#define RK_APPS_MERGE_H

#include "apps/paths.h"
#include "apps/warnings.h"
#include "base/buf.h"
#include "schema/budget.h"
#include "schema/types.h"
#include "schema/violation.h"
#include "statemachine/apps/apps.h"

enum {
    APP_MERGE_STEPS = 4 * SCHEMA_BUDGET_STEPS, /* to read, merge and validate one app */
    APP_PATHS_SIZE_MAX = 8 << 20,              /* the full names of all settings together */
};

struct app_merge {
    enum sm_app_fault fault;
    /* Names the key, line, column and path, as far as they are known, and the cause. NUL-terminated UTF-8. */
    char detail[SM_APP_DETAIL_SIZE_MAX];
    /* Both are empty after a fault. */
    struct rk_buf document; /* minified JSON object, by default sorted bytewise */
    struct rk_buf sources;  /* see sources.h; at most SM_APP_SOURCES_SIZE_MAX bytes */

    uint64_t paths_size; /* see APP_PATHS_SIZE_MAX; 0 with Spring's rules */

    /* The parts of `detail`. */
    struct rk_buf key;                 /* empty if no single key is at fault */
    struct schema_violation violation; /* the line is 0 if the fault has no position in `key` */
    /* The only layer about which the fault reveals anything, or SM_APP_LAYERS_MAX if it involves the others. */
    uint32_t layer;

    const struct app_changes *changes; /* those of the trial, borrowed; may be NULL */

    /* Empty until app_attempt_make(). */
    struct app_paths held;
    struct rk_buf record; /* see struct sm_app_hold */
    struct {
        bool is_closed; /* the document has to wait for a predecessor */
        bool inherits;
        bool retracts; /* the running candidate must not go on while the document waits */
        struct rk_buf report;
    } gate;
};

void app_merge(const struct sm_root *root, const struct sm_app_definition *definition,
               struct app_merge *ret);
void app_merge_done(struct app_merge *merge);

/* The inputs of a trial merge. */
struct app_trial {
    const struct sm_root *root;
    const struct app_changes *changes; /* applied on top of `root`; may be NULL */
    bool is_refusable_only;            /* applies only the refusable changes of guarded layers */
    struct schema_budget budget;       /* negative afterwards if the verdict is unknown */
    int64_t compile_steps;             /* increases if the schema was not in the cache */
    /* If not NULL, the merge adds its warnings. That takes more work, so it may reach the limit sooner. */
    struct app_warnings *warnings;
    bool is_partial;        /* the definition lacks layers that the caller may not read */
    bool has_hidden_schema; /* and a schema, which might convert strings */
    /* If not 0, further stored keys of a folder are left out. */
    uint32_t folder_keys_max;
    bool has_left_out_keys; /* set if a folder exceeds that limit */
    bool skips_validation;  /* the schema only converts strings; not for Spring's rules */
    /* Saves work by omitting parser warnings of the files that `changes` leaves alone. */
    bool is_quiet_on_unchanged_files;
};

/* Like app_merge(), with `changes` applied on top of `root`. */
void app_merge_changed(const struct sm_root *root, const struct app_changes *changes,
                       const struct sm_app_definition *definition, struct app_merge *ret);
/* Like app_merge(), but within trial->budget, and without sources. */
void app_merge_try(struct app_trial *trial, const struct sm_app_definition *definition,
                   struct app_merge *ret);

/* Returns the line on which a file layer now has the setting at `path`, or 0. */
uint32_t app_merge_find_line(const struct sm_root *root, const struct sm_app_layer *layer,
                             struct rk_bytes profile, const struct schema_path *path);

/* For a document that is not merged from keys: initializes an empty result, gives it a fault, and validates its document. */
void app_merge_init(struct app_merge *merge);
void app_merge_fail(struct app_merge *merge, enum sm_app_fault fault, const char *detail);
void app_merge_validate(struct app_trial *trial, const struct sm_app_definition *definition,
                        struct app_merge *merge);

#endif
