#include "settings/patch_match.h"

#include "base/heap.h"
#include "schema/compare.h"

#define UNMATCHED UINT32_MAX

enum { ITEM_STEPS = 16, PAIR_STEPS = 2, LOOKUP_STEPS = 12 };

struct matcher {
    const struct document_node *old;
    const struct document_node *patch;
    struct schema_budget *pairing;
    /* For each item of the patch, an index of an old item, or UNMATCHED: */
    uint32_t *sources; /* the item that it equals or resembles */
    uint32_t *places;  /* the item that it replaces; these increase */
    bool *is_source;   /* for each old item */
};

/* The items between two that stay in place. */
struct gap {
    uint32_t old_start;
    uint32_t old_end;
    uint32_t start; /* in the patch */
    uint32_t end;
};

/* The item of the other array that an item resembles most. */
struct favorite {
    uint32_t score;
    uint32_t index; /* UNMATCHED after a tie */
};

/* Matches the first occurrence of a value in `patch` with the first one in `old`, and so on. Adds `offset` to the
 * indexes. */
static void match_equal(const struct document_node *old, const struct document_node *patch,
                        struct schema_budget *budget, uint32_t offset, uint32_t *matches)
{
    uint32_t *old_order = compare_sort(old, budget);
    uint32_t *patch_order = compare_sort(patch, budget);

    for (uint32_t i = 0, k = 0; i < old->count && k < patch->count && budget->steps >= 0;) {
        const int order =
            compare_nodes(&old->items[old_order[i]], &patch->items[patch_order[k]], budget);
        if (order == 0) {
            matches[patch_order[k]] = offset + old_order[i];
        }
        i += order <= 0 ? 1 : 0;
        k += order >= 0 ? 1 : 0;
    }
    rk_heap_free(old_order);
    rk_heap_free(patch_order);
}

/* Keeps a longest increasing subsequence of the matches. */
static void keep_increasing(uint32_t *matches, uint32_t count)
{
    /* ends[n] is the position of the smallest match that ends a subsequence of n + 1 matches. */
    uint32_t *ends = rk_heap_zalloc(count + 1, sizeof(*ends));
    uint32_t *previous = rk_heap_zalloc(count + 1, sizeof(*previous));
    uint32_t length = 0;

    for (uint32_t i = 0; i < count; i++) {
        uint32_t low = 0;
        if (matches[i] == UNMATCHED) {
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
        previous[i] = low > 0 ? ends[low - 1] : UNMATCHED;
        ends[low] = i;
        length += low == length ? 1 : 0;
    }
    for (uint32_t i = count, kept = length > 0 ? ends[length - 1] : UNMATCHED; i-- > 0;) {
        matches[i] = i == kept ? matches[i] : UNMATCHED;
        kept = i == kept ? previous[i] : kept;
    }
    rk_heap_free(ends);
    rk_heap_free(previous);
}

/* Returns the index of an equal old item for each item of the patch. */
static uint32_t *equals_find(const struct document_node *old, const struct document_node *patch,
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
        match_equal(&old_rest, &patch_rest, budget, first, matches + first);
    }
    return matches;
}

/* ---- pairing the items that differ ---- */

/* Counts the equal members. Strings and the first member count more, because they tend to identify an item. */
static uint32_t resemblance(const struct document_node *old, const struct document_node *item,
                            struct schema_budget *budget)
{
    const bool are_mappings = old->kind == DOCUMENT_OBJECT && item->kind == DOCUMENT_OBJECT;
    uint32_t score = 0;

    for (uint32_t i = 0; are_mappings && i < old->count && budget->steps >= 0; i++) {
        const struct document_member *member = &old->members[i];
        const struct document_member *found = document_find(item, member->key.text);
        (void)schema_budget_spend(budget, LOOKUP_STEPS + member->key.text.size / 16);
        if (found != NULL && compare_nodes(&member->value, &found->value, budget) == 0) {
            score += (member->value.kind == DOCUMENT_STRING ? 2U : 1U) + (i == 0 ? 1U : 0U);
        }
    }
    return score;
}

static void favorite_update(struct favorite *favorite, uint32_t score, uint32_t index)
{
    if (score >= favorite->score) {
        *favorite = (struct favorite){score, score > favorite->score ? index : UNMATCHED};
    }
}

/* Pairs two mappings if each resembles the other more than any other item. */
static void pair_by_members(struct matcher *matcher, struct gap gap)
{
    const uint32_t old_count = gap.old_end - gap.old_start;
    const uint32_t count = gap.end - gap.start;
    const int64_t steps = (int64_t)old_count * count * PAIR_STEPS;

    if (steps <= PAIR_STEPS || steps > matcher->pairing->steps) {
        return;
    }
    struct favorite *of_old = rk_heap_zalloc((size_t)old_count + count, sizeof(*of_old));
    struct favorite *of_new = of_old + old_count;
    (void)schema_budget_spend(matcher->pairing, (uint64_t)steps);
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t k = 0; k < old_count && matcher->sources[gap.start + i] == UNMATCHED; k++) {
            const uint32_t score =
                matcher->is_source[gap.old_start + k]
                    ? 0
                    : resemblance(&matcher->old->items[gap.old_start + k],
                                  &matcher->patch->items[gap.start + i], matcher->pairing);
            favorite_update(&of_old[k], score, i);
            favorite_update(&of_new[i], score, k);
        }
    }
    for (uint32_t i = 0; i < count && matcher->pairing->steps >= 0; i++) {
        const uint32_t k = of_new[i].index;
        if (of_new[i].score > 0 && k != UNMATCHED && of_old[k].index == i) {
            matcher->sources[gap.start + i] = matcher->places[gap.start + i] = gap.old_start + k;
            matcher->is_source[gap.old_start + k] = true;
        }
    }
    keep_increasing(matcher->places + gap.start, count);
    rk_heap_free(of_old);
}

/* Leaves out the items that have moved, whose comments would otherwise go to another item. */
static void pair_by_position(struct matcher *matcher, struct gap gap)
{
    for (uint32_t i = gap.start, k = gap.old_start; i < gap.end; i++) {
        while (k < gap.old_end && matcher->is_source[k]) {
            k++;
        }
        if (k < gap.old_end && matcher->sources[i] == UNMATCHED) {
            matcher->places[i] = k++;
        }
    }
}

static void gaps_pair(struct matcher *matcher, void (*pair)(struct matcher *, struct gap))
{
    const uint32_t count = matcher->patch->count;

    for (struct gap gap = {.start = 0}; gap.start < count;) {
        gap.end = gap.start;
        while (gap.end < count && matcher->places[gap.end] == UNMATCHED) {
            gap.end++;
        }
        gap.old_end = gap.end < count ? matcher->places[gap.end] : matcher->old->count;
        pair(matcher, gap);
        gap = (struct gap){.old_start = gap.old_end + 1, .start = gap.end + 1};
    }
}

struct patch_origin *patch_match(const struct document_node *old, const struct document_node *patch,
                                 struct schema_budget *budget, struct schema_budget *pairing)
{
    struct patch_origin *origins = rk_heap_zalloc(patch->count + 1, sizeof(*origins));
    const int64_t pairing_steps = pairing->steps;
    struct matcher matcher = {
        .old = old,
        .patch = patch,
        .pairing = pairing,
        .sources = equals_find(old, patch, budget),
        .places = rk_heap_zalloc(patch->count + 1, sizeof(uint32_t)),
        .is_source = rk_heap_zalloc(old->count + 1, sizeof(bool)),
    };

    for (uint32_t i = 0; i < patch->count; i++) {
        const uint32_t source = matcher.sources[i];
        origins[i] = (struct patch_origin){.index = source, .is_equal = source != UNMATCHED};
        matcher.places[i] = source;
        if (source != UNMATCHED) {
            matcher.is_source[source] = true;
        }
    }
    keep_increasing(matcher.places, patch->count);
    gaps_pair(&matcher, pair_by_members);
    gaps_pair(&matcher, pair_by_position);
    (void)schema_budget_spend(budget, (uint64_t)(pairing_steps - pairing->steps));
    for (uint32_t i = 0; i < patch->count; i++) {
        origins[i].is_in_place = matcher.places[i] != UNMATCHED;
        origins[i].index = origins[i].is_in_place ? matcher.places[i] : origins[i].index;
    }
    rk_heap_free(matcher.sources);
    rk_heap_free(matcher.places);
    rk_heap_free(matcher.is_source);
    return origins;
}
