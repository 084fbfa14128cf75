/* query_template.h -- expands the variables of a prepared query template.
 *
 * The strings in a template's Service object may contain ${name.full}, ${name.prefix}, ${name.suffix},
 * ${match(N)} and ${agent.segment}. `$$` is a literal dollar sign.
 *
 * Thread: any; no state.
 */
#ifndef RK_API_CATALOG_QUERY_TEMPLATE_H
#define RK_API_CATALOG_QUERY_TEMPLATE_H

#include "registry/record.h"

/* Returns whether a new definition needs the field REGISTRY_QUERY_HAS_VARIABLES. */
bool query_template_has_variables(const struct registry_record *query);

/* Validates a new definition. Returns NULL, or a static error text together with the name of the invalid field. */
const char *query_template_check(const struct registry_record *query, const char **ret_field);

bool query_template_needs_expansion(const struct registry_record *query);
/* Appends the record of the query that the template yields for `name`. Returns NULL, or a static error text. */
const char *query_template_expand(const struct registry_record *query, struct rk_bytes name,
                                  struct rk_buf *record);

#endif
