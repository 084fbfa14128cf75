/* migration.h -- the state of `raftkv migrate consul`, and the steps of a pass.
 *
 * A pass reads the entire source before it writes anything, so a failed read changes nothing.
 * A function that returns false has put an error in the report. Thread: the main one.
 */
#ifndef RK_CLI_MIGRATE_MIGRATION_H
#define RK_CLI_MIGRATE_MIGRATION_H

#include "cli/migrate/endpoint.h"
#include "cli/migrate/inventory.h"
#include "cli/migrate/key_spool.h"

struct migration {
    struct report report;
    struct endpoint source; /* has no nodes if the source is a file */
    struct endpoint target;
    char target_id[CLUSTER_ID_SIZE];
    bool want_overwrite;
    /* The target is as strict as the source only if it has the source's anonymous token. */
    bool needs_anonymous_token;
    bool has_source_regressed; /* the source went back to an older state; --follow must stop */
    /* What was read from the source. */
    struct key_spool keys;
    struct inventory objects;
    /* What the previous pass applied. */
    struct key_spool baseline_keys;
    struct inventory baseline_objects;
};

void migration_init(struct migration *migration, const struct cli *cli);
void migration_done(struct migration *migration);

/* Reads the keys of a running source, and its objects too if `is_full`. */
bool migration_read(struct migration *migration, bool is_full);

/* Applies what was read, which then becomes the baseline. A pass that is not full handles only keys, and reports
 * only those that changed. After a failure, the caller may call this function again. */
bool migration_apply(struct migration *migration, bool is_full);

#endif
