/* patch_flat.h -- edits the assignments of a .properties or .env file. */
#ifndef RK_SETTINGS_PATCH_FLAT_H
#define RK_SETTINGS_PATCH_FLAT_H

#include "settings/patch_listener.h"
#include "settings/reading.h"

/* Turns `patch` into one object of strings and nulls, in value->arena. For .properties, nested names are joined as in
 * db.hosts[0], and the old items of a list that the patch names are removed. Returns false with the cause in *violation. */
bool patch_flatten(struct settings_value *value, const struct document_node *patch,
                   struct schema_budget *budget, struct document_node *ret,
                   struct schema_violation *violation);

/* Appends the edited text to `out`. `parts` is patch_split() of a flattened patch. The caller must verify the result.
 * Returns false, with the cause in *violation, if a value cannot be written. */
bool patch_flat_edit(const struct settings_notation *notation, const struct settings_value *value,
                     const struct document_node *parts, const struct patch_listener *listener,
                     struct rk_buf *out, struct schema_violation *violation);

#endif
