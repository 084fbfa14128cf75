/* compare.h -- a total order of JSON values, for `const`, `enum` and `uniqueItems`.
 *
 * Equality is that of JSON Schema: 1 equals 1.0, and the order of an object's members does not matter. All results
 * are meaningless once the budget is exhausted.
 */
#ifndef RK_SCHEMA_COMPARE_H
#define RK_SCHEMA_COMPARE_H

#include "schema/document.h"

int compare_nodes(const struct document_node *a, const struct document_node *b,
                  struct schema_budget *budget);

/* Returns the indexes of the array's items in sort order. Equal items keep their order. Free with rk_heap_free(). */
uint32_t *compare_sort(const struct document_node *array, struct schema_budget *budget);

/* Whether `array` has an item that equals `node`. `order` is the result of compare_sort(). */
bool compare_contains(const struct document_node *array, const uint32_t *order,
                      const struct document_node *node, struct schema_budget *budget);

/* An arbitrary order for looking up objects by identity. */
static inline int compare_addresses(const void *a, const void *b)
{
    return ((uintptr_t)a > (uintptr_t)b) - ((uintptr_t)a < (uintptr_t)b);
}

/* The value of a DOCUMENT_BOOLEAN, which may be written as true, True or TRUE. */
static inline bool compare_is_true(const struct document_node *node)
{
    return node->text.size == strlen("true");
}

#endif
