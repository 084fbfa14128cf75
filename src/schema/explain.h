/* explain.h -- describes a failed rule to the user. */
#ifndef RK_SCHEMA_EXPLAIN_H
#define RK_SCHEMA_EXPLAIN_H

#include "schema/validate.h"

/* The message never quotes a value of the document, because the reader may lack permission to see it. */
void explain_failure(const struct failure *failure, const struct document_node *root,
                     struct schema_violation *violation);

#endif
