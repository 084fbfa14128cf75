/* convert.h -- converts a string of an untyped layer to the type that the app's schema or an earlier layer gives it. */
#ifndef RK_APPS_CONVERT_H
#define RK_APPS_CONVERT_H

#include "schema/types.h"

/* Returns the converted value, or NULL to keep the string: the schema allows it at `path`, or it does not spell a value
 * of an allowed type. The result is meaningless once the budget is exhausted. Free it with document_free(). */
struct document *convert_string(const struct schema *schema, const struct schema_path *path,
                                const struct document_node *string, struct schema_budget *budget);

/* For a string that overrides a boolean: returns "true" or "false" if it spells one and the schema, which may be NULL, does not
 * restrict the type at `path`. Otherwise returns NULL. */
const char *convert_override(const struct schema *schema, const struct schema_path *path,
                             const struct document_node *string, struct schema_budget *budget);

#endif
