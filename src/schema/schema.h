/* schema.h -- compiles a JSON Schema (draft 7) and validates values against it.
 *
 * docs/reference/schemas.md lists the supported keywords and the limits.
 *
 * Thread: any. A compiled schema is immutable, so threads may share it.
 */
#ifndef RK_SCHEMA_SCHEMA_H
#define RK_SCHEMA_SCHEMA_H

#include "schema/document.h"

struct schema;

/* Compiles a schema written in JSON or YAML. The result does not refer to `text`.
 * Errors, described in *violation with a position in `text`: RK_INVALID (rule "syntax" or "schema"), RK_TOO_LARGE
 * (rule "limit": the budget is exhausted). */
RK_MUST_USE enum rk_status schema_compile(struct rk_bytes text, struct schema_budget *budget,
                                          struct schema **ret, struct schema_violation *violation);
void schema_free(struct schema *schema); /* accepts NULL */

/* Parses `value` and validates it.
 * Errors, described in *violation: RK_INVALID (rule "syntax", or the keyword that failed), RK_TOO_LARGE (rule "limit":
 * the budget is exhausted or subschemas nest too deeply, so it is unknown whether the value is valid). */
RK_MUST_USE enum rk_status schema_validate(const struct schema *schema, struct rk_bytes value,
                                           enum document_format format,
                                           struct schema_budget *budget,
                                           struct schema_violation *violation);

#endif
