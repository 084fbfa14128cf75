/* types.h -- finds the types that a schema allows at one place of a document, whatever the rest of it is.
 *
 * Thread: any.
 */
#ifndef RK_SCHEMA_TYPES_H
#define RK_SCHEMA_TYPES_H

#include "schema/schema.h"

struct schema_step {
    bool is_item;
    uint32_t index;       /* of an item */
    struct rk_bytes name; /* of a member */
};

struct schema_path {
    uint32_t count;
    struct schema_step steps[DOCUMENT_DEPTH_MAX];
};

/* Returns a set with the bit 1 << kind for each `enum document_kind` that a valid document may have at `path`. The set
 * may be too large, because it follows only from `type`, `const` and `enum`. A `const` or `enum` allows strings only if
 * it has `string`. The result is meaningless once the budget is exhausted. */
uint32_t schema_kinds_at(const struct schema *schema, const struct schema_path *path,
                         const struct document_node *string, struct schema_budget *budget);

#endif
