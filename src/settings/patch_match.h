/* patch_match.h -- finds the items that two arrays have in common.
 *
 * A merge patch replaces a whole array, but the items that it repeats should keep their text and their comments.
 */
#ifndef RK_SETTINGS_PATCH_MATCH_H
#define RK_SETTINGS_PATCH_MATCH_H

#include "schema/document.h"

#define PATCH_UNMATCHED UINT32_MAX

/* For each item of `patch`, returns the index of an equal item of `old`, or PATCH_UNMATCHED. The indexes increase. If the
 * budget is exhausted, the items may not be equal. Takes O(n log n) comparisons. Free with rk_heap_free(). */
uint32_t *patch_match(const struct document_node *old, const struct document_node *patch,
                      struct schema_budget *budget);

#endif
