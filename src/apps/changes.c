#include "apps/changes.h"

#include <stdlib.h>

#include "base/equal.h"

void app_changes_init(struct app_changes *changes)
{
    *changes = (struct app_changes){.count = 0};
    rk_buf_init(&changes->keys, SIZE_MAX);
    rk_buf_init(&changes->prefixes, SIZE_MAX);
}

void app_changes_done(struct app_changes *changes)
{
    rk_buf_done(&changes->keys);
    rk_buf_done(&changes->prefixes);
}

void app_changes_add(struct app_changes *changes, struct app_change change)
{
    change.order = ++changes->count;
    rk_buf_append(change.is_prefix ? &changes->prefixes : &changes->keys, &change, sizeof(change));
}

static size_t count_of(const struct rk_buf *list)
{
    return list->size / sizeof(struct app_change);
}

/* Returns a deletion of a prefix of `key` that comes after the change with this order, or NULL. */
static const struct app_change *prefix_find(const struct app_changes *changes, struct rk_bytes key,
                                            uint32_t order)
{
    const struct app_change *prefixes = (const void *)changes->prefixes.data;

    for (size_t i = 0; i < count_of(&changes->prefixes); i++) {
        if (prefixes[i].order > order && rk_bytes_has_prefix(key, prefixes[i].key)) {
            return &prefixes[i];
        }
    }
    return NULL;
}

static int change_compare(const void *left, const void *right)
{
    const struct app_change *a = left;
    const struct app_change *b = right;
    const int order = rk_bytes_compare(a->key, b->key);

    return order != 0 ? order : (a->order > b->order) - (a->order < b->order);
}

void app_changes_seal(struct app_changes *changes)
{
    struct app_change *keys = (void *)changes->keys.data;
    const size_t count = count_of(&changes->keys);
    size_t kept_count = 0;

    if (count > 0) {
        qsort(keys, count, sizeof(*keys), change_compare);
    }
    for (size_t i = 0; i < count; i++) {
        const bool is_last = i + 1 == count || !rk_bytes_equal(keys[i].key, keys[i + 1].key);
        if (is_last && prefix_find(changes, keys[i].key, keys[i].order) == NULL) {
            keys[kept_count++] = keys[i];
        }
    }
    changes->keys.size = kept_count * sizeof(*keys);
}

const struct app_change *app_changes_next(const struct app_changes *changes, struct rk_bytes prefix,
                                          const struct app_change *previous)
{
    const struct app_change *keys = (const void *)changes->keys.data;
    const size_t count = count_of(&changes->keys);
    size_t low = previous != NULL ? (size_t)(previous - keys) + 1 : 0;

    for (size_t high = previous != NULL ? low : count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (rk_bytes_compare(keys[middle].key, prefix) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < count && rk_bytes_has_prefix(keys[low].key, prefix) ? &keys[low] : NULL;
}

const struct app_change *app_changes_find(const struct app_changes *changes, struct rk_bytes key)
{
    const struct app_change *first = app_changes_next(changes, key, NULL);

    return first != NULL && first->key.size == key.size ? first : prefix_find(changes, key, 0);
}

static uint32_t deletions_mark(struct rk_buf *list, bool is_refusable)
{
    struct app_change *changes = (void *)list->data;
    uint32_t count = 0;

    for (size_t i = 0; i < count_of(list); i++) {
        changes[i].is_refusable = is_refusable || !changes[i].is_deletion;
        count += changes[i].is_deletion;
    }
    return count;
}

bool app_changes_mark_deletions(struct app_changes *changes, bool are_refusable)
{
    return deletions_mark(&changes->keys, are_refusable) +
               deletions_mark(&changes->prefixes, are_refusable) >
           0;
}
