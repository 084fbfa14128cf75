/* patch_match.h -- finds the old item that each item of a new array comes from.
 *
 * A merge patch replaces a whole array, but the items that it repeats or edits should keep their text and their comments.
 */
#ifndef RK_SETTINGS_PATCH_MATCH_H
#define RK_SETTINGS_PATCH_MATCH_H

#include "schema/document.h"

/* Enough to compare about a hundred changed mappings with as many others. */
enum { PATCH_PAIRING_STEPS = SCHEMA_BUDGET_STEPS / 4 };

struct patch_origin {
    uint32_t index; /* of the old item; meaningless unless one of the flags is set */
    bool is_equal;
    bool is_in_place; /* the item replaces the old one; the indexes of such items increase */
};

/* Returns the origin of each item of `patch`. Equal items are matched first, with O(n log n) comparisons. Between them,
 * mappings are paired by their members, and the remaining items by position. Pairing by members takes quadratic work, which
 * is charged to both budgets and is left out if `pairing` cannot pay for it. The result is meaningless once `budget` is
 * exhausted. Free with rk_heap_free(). */
struct patch_origin *patch_match(const struct document_node *old, const struct document_node *patch,
                                 struct schema_budget *budget, struct schema_budget *pairing);

#endif
