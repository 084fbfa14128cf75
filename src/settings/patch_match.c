#include "settings/patch_match.h"

#include "base/heap.h"
#include "schema/compare.h"

enum { ITEM_STEPS = 16 };

/* Matches the first occurrence of a value in `patch` with the first one in `old`, and so on. */
static void match_equal(const struct document_node *old, const struct document_node *patch,
                        struct schema_budget *budget, uint32_t *matches)
{
    uint32_t *old_order = compare_sort(old, budget);
    uint32_t *patch_order = compare_sort(patch, budget);

    for (uint32_t i = 0, k = 0; i < old->count && k < patch->count && budget->steps >= 0;) {
        const int order =
            compare_nodes(&old->items[old_order[i]], &patch->items[patch_order[k]], budget);
        if (order == 0) {
            matches[patch_order[k]] = old_order[i];
        }
        i += order <= 0 ? 1 : 0;
        k += order >= 0 ? 1 : 0;
    }
    rk_heap_free(old_order);
    rk_heap_free(patch_order);
}

/* Keeps a longest increasing subsequence of the matches, and adds `offset` to them. */
static void keep_increasing(uint32_t *matches, uint32_t count, uint32_t offset)
{
    /* ends[n] is the position of the smallest match that ends a subsequence of n + 1 matches. */
    uint32_t *ends = rk_heap_zalloc(count, sizeof(*ends));
    uint32_t *previous = rk_heap_zalloc(count, sizeof(*previous));
    uint32_t length = 0;

    for (uint32_t i = 0; i < count; i++) {
        uint32_t low = 0;
        if (matches[i] == PATCH_UNMATCHED) {
            continue;
        }
        for (uint32_t high = length; low < high;) {
            const uint32_t middle = low + (high - low) / 2;
            if (matches[ends[middle]] < matches[i]) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        previous[i] = low > 0 ? ends[low - 1] : PATCH_UNMATCHED;
        ends[low] = i;
        length += low == length ? 1 : 0;
    }
    for (uint32_t i = count, kept = length > 0 ? ends[length - 1] : PATCH_UNMATCHED; i-- > 0;) {
        matches[i] = i == kept ? matches[i] + offset : PATCH_UNMATCHED;
        kept = i == kept ? previous[i] : kept;
    }
    rk_heap_free(ends);
    rk_heap_free(previous);
}

uint32_t *patch_match(const struct document_node *old, const struct document_node *patch,
                      struct schema_budget *budget)
{
    uint32_t *matches = rk_heap_zalloc(patch->count + 1, sizeof(*matches));
    struct document_node old_rest = *old;
    struct document_node patch_rest = *patch;
    uint32_t first = 0;

    memset(matches, 0xff, patch->count * sizeof(*matches));
    /* Most patches change few items, so taking off the common beginning and ending saves most of the sorting. */
    while (old_rest.count > 0 && patch_rest.count > 0) {
        if (compare_nodes(old_rest.items, patch_rest.items, budget) == 0) {
            matches[first] = first;
            first++;
            old_rest.items++;
            patch_rest.items++;
        } else if (compare_nodes(&old_rest.items[old_rest.count - 1],
                                 &patch_rest.items[patch_rest.count - 1], budget) == 0) {
            matches[first + patch_rest.count - 1] = first + old_rest.count - 1;
        } else {
            break;
        }
        old_rest.count--;
        patch_rest.count--;
    }
    if (old_rest.count > 0 && patch_rest.count > 0 && old_rest.count + patch_rest.count > 2 &&
        schema_budget_spend(budget, (uint64_t)patch_rest.count * ITEM_STEPS)) {
        match_equal(&old_rest, &patch_rest, budget, matches + first);
        keep_increasing(matches + first, patch_rest.count, first);
    }
    return matches;
}
