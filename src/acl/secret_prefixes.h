/* secret_prefixes.h -- the prefixes whose keys are secret.
 *
 * The list is one row of the registry's map. Its value has the form of compiled rules (rules.h), with one `key_prefix` rule
 * of level `deny` for each prefix. It is not an ACL row, because those make a node with acl = auto enforce ACLs.
 *
 * Thread: any thread may read a root that is held, and results point into that root. Only the node thread writes. */
#ifndef RK_ACL_SECRET_PREFIXES_H
#define RK_ACL_SECRET_PREFIXES_H

#include "acl/rules.h"
#include "omap/omap.h"

enum {
    SECRET_PREFIX_SIZE_MAX = 200,
    SECRET_PREFIXES_MAX = 128,
    SECRET_PREFIXES_STORED_MAX = 2 * SECRET_PREFIXES_MAX, /* a restore can join two lists */
};

struct secret_prefixes {
    struct rk_bytes rules;
    uint64_t index; /* of the last change, or 0 */
};

struct secret_prefixes secret_prefixes_get(const struct omap_node *rows);
/* Whether a row from a snapshot is a valid list. */
bool secret_prefixes_row_is_legal(const struct omap_entry *row);

/* Returns the size of the longest secret prefix of `key`, or 0 if the key is not secret. */
uint32_t secret_prefixes_match(struct rk_bytes rules, struct rk_bytes key);
/* Whether some key with the prefix is secret. */
bool secret_prefixes_overlap(struct rk_bytes rules, struct rk_bytes prefix);
/* Whether the compiled `policy` grants access to keys that it would no longer cover if `prefix` were added. */
bool secret_prefixes_would_restrict(struct rk_bytes rules, struct rk_bytes prefix,
                                    struct rk_bytes policy);

/* Adds the prefixes in `added`, which has the form of a list. Returns false, and changes nothing, if that would make more
 * than `count_max`. */
bool secret_prefixes_join(struct omap *rows, uint64_t index, struct rk_bytes added,
                          uint32_t count_max);
/* Returns false if the list is full. */
bool secret_prefixes_add(struct omap *rows, uint64_t index, struct rk_bytes prefix);
void secret_prefixes_remove(struct omap *rows, uint64_t index, struct rk_bytes prefix);

#endif
