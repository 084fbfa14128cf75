/* key_comparison.h -- reads the two folders or keys of `kv diff` and `kv copy`, and finds their differences.
 *
 * Thread: the main one. Memory: rk_heap; key_comparison_done() frees.
 */
#ifndef RK_CLI_SYNC_KEY_COMPARISON_H
#define RK_CLI_SYNC_KEY_COMPARISON_H

#include "cli/sync/exclusions.h"
#include "schema/arena.h"

struct key_comparison_side {
    struct key_folder name; /* of the folder, or of the only key */
    struct key_set keys;
    struct exclusions exclusions;
    bool is_partial;    /* the token may not read every key in the folder */
    bool is_incomplete; /* not all of the hidden keys are secret */
};

/* A name whose value, flags or existence differs between the sides. */
struct key_difference {
    const struct key_item *first;  /* NULL if the key is missing */
    const struct key_item *second; /* likewise */
    struct rk_bytes second_key;    /* also if it is missing, and may then be too long for a key */
};

struct key_comparison {
    const struct cli *cli;
    const struct args *args;
    struct key_comparison_side first;
    struct key_comparison_side second;
    bool is_folder;
    bool has_unused_pattern; /* an --exclude is known to match no key of either side */
    struct secrets secrets;
    struct key_difference *differences; /* in key order, without excluded keys and folder markers */
    uint32_t count;
    struct arena arena;
};

/* Takes the names from the two operands. They are folders if the first one ends with a slash, or with --recurse. Returns
 * false, with the cause on cli->err, if the command line is invalid. key_comparison_done() is then not needed. */
RK_MUST_USE bool key_comparison_init(struct key_comparison *comparison, const struct cli *cli,
                                     const struct args *args);
void key_comparison_done(struct key_comparison *comparison);

/* Reads both sides and finds the differences. Returns false, with the cause on cli->err, if a side cannot be read. */
RK_MUST_USE bool key_comparison_read(struct key_comparison *comparison);

/* Reads the current keys of one side into an empty set. Fails in the same way. */
RK_MUST_USE bool key_comparison_reread(const struct key_comparison *comparison,
                                       const struct key_comparison_side *side, struct key_set *ret);

/* Reports on cli->err that the side has no keys. */
void key_comparison_report_empty(const struct key_comparison *comparison,
                                 const struct key_comparison_side *side);

/* Whether the values must be masked, because one of the two keys is secret. */
bool key_comparison_hides(const struct key_comparison *comparison,
                          const struct key_difference *difference);

/* Prints a unified diff. Either item may be NULL. */
void key_comparison_print(FILE *out, const struct key_item *before, const struct key_item *after,
                          bool is_masked);

#endif
