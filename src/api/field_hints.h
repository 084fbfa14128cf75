/* field_hints.h -- names the field that the author of a rejected request probably meant.
 *
 * Thread: the one that has the request. */
#ifndef RK_API_FIELD_HINTS_H
#define RK_API_FIELD_HINTS_H

#include "api/api.h"
#include "base/text/json_usage.h"

/* Appends a hint to the error text if the body has an unknown field that resembles a known one. */
void field_hints_explain(const struct api_call *call, const struct rk_json_usage *usage,
                         struct http_response *response);

extern const char *const field_hints_parts[];    /* names for an instance or a check of a node */
extern const char *const field_hints_prefixes[]; /* names for a key or a prefix */

/* Whether `name` is within one typo of one of `names`, which are in lower case and end with NULL. */
bool field_hints_is_like(struct rk_bytes name, const char *const *names);
/* Whether `object` has such a field, neither empty nor a boolean. With `needs_path`, it must be an array, or a string of more than slashes. */
bool field_hints_has_like(const struct rk_json_value *object, const char *const *names,
                          bool needs_path);

#endif
