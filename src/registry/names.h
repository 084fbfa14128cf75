/* names.h -- finds nodes and services by a name in any case, and nodes by their ID.
 *
 * The indexes are derived from the rows, so they are in no snapshot. Only ASCII letters have a case.
 *
 * Thread: any, on a held root. Returned names are valid as long as the root.
 */
#ifndef RK_REGISTRY_NAMES_H
#define RK_REGISTRY_NAMES_H

#include "registry/read.h"

enum { REGISTRY_SPELLINGS_MAX = 64 };

/* Iterates over the names that equal a given name if case is ignored. */
struct registry_spellings {
    const struct omap_node *orders;
    struct omap_place place;
    struct registry_key prefix;
    uint32_t count;
};

/* `kind` is REGISTRY_NODE or REGISTRY_SERVICE. `name` may be any bytes. */
void registry_spellings_begin(struct registry_spellings *spellings,
                              const struct registry_root *root, enum registry_kind kind,
                              struct rk_bytes name);
/* Returns at most REGISTRY_SPELLINGS_MAX names, in descending byte order, so lower case comes first. */
bool registry_spellings_next(struct registry_spellings *spellings, struct rk_bytes *ret);

bool registry_equal_in_any_case(struct rk_bytes a, struct rk_bytes b);
/* Appends the name in lower case and a 0. */
void registry_key_add_folded(struct registry_key *key, struct rk_bytes name);

/* Returns the name of the node whose ID begins with `prefix`. The name is empty unless exactly one node matches:
 * earlier releases allowed several nodes to have the same ID. */
struct rk_bytes registry_node_by_id(const struct registry_root *root, struct rk_bytes prefix);

#endif
