/* compile.h -- checks a schema document and converts it to its compiled form. */
#ifndef RK_SCHEMA_COMPILE_H
#define RK_SCHEMA_COMPILE_H

#include "base/buf.h"
#include "schema/arena.h"
#include "schema/compiled.h"

/* Zero-initialize before the first use. */
struct compiled {
    struct subschema *root; /* the first of a list of all subschemas */
    struct arena arena;
    struct rk_buf patterns; /* pointers to all regular expressions */
};

/* The result refers to the document. Call compiled_done() even after a failure. */
bool compile_schema(struct compiled *compiled, const struct document_node *root,
                    struct schema_budget *budget, struct schema_violation *violation);
void compiled_done(struct compiled *compiled);

#endif
