/* patch_edit.h -- decides which entries of a document a merge patch changes, and edits their text. */
#ifndef RK_SETTINGS_PATCH_EDIT_H
#define RK_SETTINGS_PATCH_EDIT_H

#include "schema/layout.h"
#include "settings/value.h"

/* The likely cause if the edited text is not the patched document. */
struct patch_obstacle {
    const struct document_node *node; /* NULL if no cause is known */
    const char *reason;               /* static */
};

/* Appends the edited text to `out`. The caller must verify it: an edit can also change the aliases of an anchor, and
 * an edit that the text cannot express is left out. `parts` is the result of patch_split(). */
struct patch_obstacle patch_edit(const struct layout *layout, const struct settings_value *value,
                                 const struct document_node *parts, struct schema_budget *budget,
                                 struct rk_buf *out);

/* Whether applying `patch` to `old`, which may be NULL, gives `result`. Meaningless once the budget is exhausted. */
bool patch_is_result(const struct document_node *old, const struct document_node *patch,
                     const struct document_node *result, struct schema_budget *budget);

#endif
