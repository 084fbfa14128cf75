#include "schema/compare.h"

#include "base/heap.h"
#include "base/min.h"
#include "schema/number.h"
#include "schema/text.h"

static bool is_positive_integer(struct rk_bytes text)
{
    for (uint32_t i = 0; i < text.size; i++) {
        if (text.data[i] < (i == 0 ? '1' : '0') || text.data[i] > '9') {
            return false;
        }
    }
    return true;
}

static int compare_numbers(struct rk_bytes a, struct rk_bytes b, struct schema_budget *budget)
{
    struct number left;
    struct number right;

    (void)schema_budget_spend(budget, (a.size + b.size) / 12);
    if (is_positive_integer(a) && is_positive_integer(b)) {
        return text_compare(a, b);
    }
    number_parse(a, budget, &left);
    number_parse(b, budget, &right);
    return number_compare(&left, &right);
}

static int compare_children(const struct document_node *a, const struct document_node *b,
                            struct schema_budget *budget)
{
    int order = (a->count > b->count) - (a->count < b->count);

    for (uint32_t i = 0; order == 0 && i < a->count && budget->steps >= 0; i++) {
        if (a->kind == DOCUMENT_ARRAY) {
            order = compare_nodes(&a->items[i], &b->items[i], budget);
            continue;
        }
        order = compare_nodes(&a->sorted[i]->key, &b->sorted[i]->key, budget);
        if (order == 0) {
            order = compare_nodes(&a->sorted[i]->value, &b->sorted[i]->value, budget);
        }
    }
    return order;
}

int compare_nodes(const struct document_node *a, const struct document_node *b,
                  struct schema_budget *budget)
{
    (void)schema_budget_spend(budget, 2);
    if (a->kind != b->kind) {
        return a->kind < b->kind ? -1 : 1;
    }
    switch (a->kind) {
    case DOCUMENT_NULL:
        return 0;
    case DOCUMENT_BOOLEAN:
        return (int)compare_is_true(a) - (int)compare_is_true(b);
    case DOCUMENT_NUMBER:
        return compare_numbers(a->text, b->text, budget);
    case DOCUMENT_STRING:
        (void)schema_budget_spend(budget, a->text.size == b->text.size ? a->text.size / 64 : 0);
        return text_compare(a->text, b->text);
    case DOCUMENT_ARRAY:
    case DOCUMENT_OBJECT:
        break;
    }
    return compare_children(a, b, budget);
}

/* A merge sort, because qsort() cannot be interrupted and its number of comparisons depends on the C library. */
uint32_t *compare_sort(const struct document_node *array, struct schema_budget *budget)
{
    const uint32_t count = array->count;
    uint32_t *from = rk_heap_alloc(count * sizeof(*from));
    uint32_t *to = rk_heap_alloc(count * sizeof(*to));

    (void)schema_budget_spend(budget, 8);
    for (uint32_t i = 0; i < count; i++) {
        from[i] = i;
    }
    for (uint32_t width = 1; width < count && budget->steps >= 0; width *= 2) {
        for (uint32_t start = 0; start < count; start += 2 * width) {
            const uint32_t middle = (uint32_t)rk_min_u64(start + width, count);
            const uint32_t end = (uint32_t)rk_min_u64(middle + width, count);
            for (uint32_t i = start, left = start, right = middle; i < end; i++) {
                const bool takes_right =
                    left == middle || (right < end && schema_budget_spend(budget, 5) &&
                                       compare_nodes(&array->items[from[left]],
                                                     &array->items[from[right]], budget) > 0);
                to[i] = takes_right ? from[right++] : from[left++];
            }
        }
        uint32_t *const merged = to;
        to = from;
        from = merged;
    }
    rk_heap_free(to);
    return from;
}

bool compare_contains(const struct document_node *array, const uint32_t *order,
                      const struct document_node *node, struct schema_budget *budget)
{
    for (uint32_t low = 0, high = array->count; low < high;) {
        const uint32_t middle = low + (high - low) / 2;
        const int result = compare_nodes(node, &array->items[order[middle]], budget);
        if (result == 0) {
            return true;
        }
        if (result < 0) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return false;
}
