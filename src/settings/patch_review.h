/* patch_review.h -- finds patches that are exact, but whose result a framework would misread. Thread: any. */
#ifndef RK_SETTINGS_PATCH_REVIEW_H
#define RK_SETTINGS_PATCH_REVIEW_H

#include "settings/patch_listener.h"

/* Returns a name of the document `old` that `now` keeps, and to which it adds another spelling, or NULL. */
const struct document_node *patch_find_respelled(const struct document_node *old,
                                                 const struct document_node *now,
                                                 enum settings_format format);

/* Whether a list in the properties `now` has lost an item of `old` and has a gap. Warns of any other new gap, and of a removal
 * that leaves an old one. The answer is meaningless once the budget is exhausted. */
bool patch_opens_gap(const struct document_node *old, const struct document_node *now,
                     struct schema_budget *budget, const struct patch_listener *listener);

#endif
