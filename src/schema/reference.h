/* reference.h -- records identifiers and anchors, and finds the targets of `$ref`. */
#ifndef RK_SCHEMA_REFERENCE_H
#define RK_SCHEMA_REFERENCE_H

#include "schema/compiler.h"

/* Sets the scope of a subschema from its `$schema` and `$id`, and records the names that it declares. */
bool reference_declare(struct compiler *compiler, struct subschema *subschema);

/* Tries to resolve the subschema's `$ref`, which may queue more subschemas or load a file. All queued subschemas must
 * have been compiled. A missing target is an error only if `is_final`, because another file may still declare it. */
bool reference_resolve(struct compiler *compiler, const struct subschema *subschema, bool is_final);

#endif
