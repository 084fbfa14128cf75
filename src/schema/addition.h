/* addition.h -- proves that a valid document stays valid when one member is added or replaced, without seeing all of it.
 *
 * Thread: any.
 */
#ifndef RK_SCHEMA_ADDITION_H
#define RK_SCHEMA_ADDITION_H

#include "schema/types.h"

struct schema_addition {
    /* Has only names, and at least one. The objects along it existed before, and have lost no members. */
    const struct schema_path *path;
    /* A part of the new document. It has the whole value at `path`. */
    const struct document_node *root;
    uint64_t omitted_count; /* no object along the path lacks more members than this */
};

/* Returns true if the new document is valid provided that the old one was, and false if only validating all of it can tell.
 * Several simultaneous additions are safe if each one is. */
bool schema_addition_is_safe(const struct schema *schema, const struct schema_addition *addition,
                             struct schema_budget *budget);

#endif
