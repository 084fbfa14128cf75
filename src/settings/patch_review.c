#include "settings/patch_review.h"

#include <stdlib.h>

#include "base/buf.h"
#include "schema/text.h"
#include "settings/cursor.h"
#include "settings/spelling.h"

#define HASH_FACTOR UINT64_C(0x100000001b3)

enum { INDEX_DIGITS_MAX = 9, BYTES_PER_STEP = 8 };

/* ---- spellings ---- */

struct name {
    uint64_t hash;                   /* of the normalized path */
    const struct document_node *old; /* the name in the old document, or NULL */
};

struct names {
    enum matching matching;
    struct arena arena;
    struct rk_buf kept, added; /* struct name */
};

static void names_collect(struct names *names, const struct document_node *old,
                          const struct document_node *now, uint64_t parent)
{
    const uint32_t old_count = old != NULL && old->kind == now->kind ? old->count : 0;

    for (uint32_t i = 0; i < now->count; i++) {
        char digits[RK_U64_DIGITS_MAX];
        const struct rk_bytes form =
            now->kind == DOCUMENT_ARRAY
                ? (struct rk_bytes){(const uint8_t *)digits, rk_u64_write(i, digits)}
                : spelling_normalize(&names->arena, now->members[i].key.text, names->matching);
        uint64_t hash = (parent ^ '.') * HASH_FACTOR;
        for (uint32_t k = 0; k < form.size; k++) {
            hash = (hash ^ form.data[k]) * HASH_FACTOR;
        }
        if (now->kind == DOCUMENT_ARRAY) {
            names_collect(names, i < old_count ? &old->items[i] : NULL, &now->items[i], hash);
            continue;
        }
        const struct document_member *member = &now->members[i];
        const struct document_member *kept =
            old_count > 0 ? document_find(old, member->key.text) : NULL;
        rk_buf_append(kept != NULL ? &names->kept : &names->added,
                      &(struct name){hash, kept != NULL ? &kept->key : NULL}, sizeof(struct name));
        names_collect(names, kept != NULL ? &kept->value : NULL, &member->value, hash);
    }
}

static int name_compare(const void *left, const void *right)
{
    const struct name *a = left;
    const struct name *b = right;

    return (a->hash > b->hash) - (a->hash < b->hash);
}

const struct document_node *patch_find_respelled(const struct document_node *old,
                                                 const struct document_node *now,
                                                 enum settings_format format)
{
    struct names names = {.matching =
                              format == SETTINGS_ENV ? MATCHING_VARIABLE : MATCHING_RELAXED};

    rk_buf_init(&names.kept, SIZE_MAX);
    rk_buf_init(&names.added, SIZE_MAX);
    names_collect(&names, old, now, 0);
    const struct name *kept = (const void *)names.kept.data;
    const size_t count = names.added.size / sizeof(*kept);
    if (count > 0) {
        qsort(names.added.data, count, sizeof(*kept), name_compare);
    }
    const struct document_node *found = NULL;
    for (size_t i = 0; count > 0 && found == NULL && i < names.kept.size / sizeof(*kept); i++) {
        if (bsearch(&kept[i], names.added.data, count, sizeof(*kept), name_compare) != NULL) {
            found = kept[i].old;
        }
    }
    rk_buf_done(&names.kept);
    rk_buf_done(&names.added);
    arena_done(&names.arena);
    return found;
}

/* ---- lists of properties ---- */

struct item {
    struct rk_bytes list;
    uint32_t index;
};

static int item_compare(const void *left, const void *right)
{
    const struct item *a = left;
    const struct item *b = right;

    return a->index != b->index ? (a->index < b->index ? -1 : 1) : text_compare(a->list, b->list);
}

static void items_sort(struct rk_buf *items)
{
    if (items->size > 0) {
        qsort(items->data, items->size / sizeof(struct item), sizeof(struct item), item_compare);
    }
}

/* Returns the sorted items. The name a[0].b[1] has two. */
static struct rk_buf items_collect(const struct document_node *root, struct schema_budget *budget)
{
    struct rk_buf items;

    rk_buf_init(&items, SIZE_MAX);
    for (uint32_t i = 0; i < root->count; i++) {
        const struct rk_bytes name = root->members[i].key.text;
        for (uint32_t at = 1; at < name.size; at++) {
            if (name.data[at] != '[' || !schema_budget_spend(budget, at / BYTES_PER_STEP)) {
                continue;
            }
            struct text_cursor cursor = {.rest = {name.data + at + 1, name.size - at - 1}};
            const struct rk_bytes digits = cursor_span(&cursor, CURSOR_DIGITS);
            struct item item = {.list = {name.data, at}};
            if (digits.size > 0 && digits.size <= INDEX_DIGITS_MAX && cursor_accept(&cursor, "]")) {
                for (uint32_t k = 0; k < digits.size; k++) {
                    item.index = item.index * 10 + (uint32_t)(digits.data[k] - '0');
                }
                rk_buf_append(&items, &item, sizeof(item));
            }
        }
    }
    items_sort(&items);
    return items;
}

static bool has_item(const struct rk_buf *items, struct rk_bytes list, uint32_t index)
{
    const struct item item = {list, index};

    return items->size > 0 && bsearch(&item, items->data, items->size / sizeof(item), sizeof(item),
                                      item_compare) != NULL;
}

static bool follows_gap(const struct rk_buf *items, struct item item)
{
    return item.index > 0 && !has_item(items, item.list, item.index - 1) &&
           has_item(items, item.list, item.index);
}

/* Returns an item 0 for each name that has a gap. */
static struct rk_buf maps_collect(const struct rk_buf *all)
{
    const struct item *items = (const void *)all->data;
    struct rk_buf maps;

    rk_buf_init(&maps, SIZE_MAX);
    for (size_t i = 0; i < all->size / sizeof(*items); i++) {
        if (follows_gap(all, items[i])) {
            rk_buf_append(&maps, &(struct item){.list = items[i].list}, sizeof(*items));
        }
    }
    items_sort(&maps);
    return maps;
}

/* Returns an item 0 for each name that has lost an item. */
static struct rk_buf losses_collect(const struct rk_buf *before, const struct rk_buf *after)
{
    const struct item *items = (const void *)before->data;
    struct rk_buf losses;

    rk_buf_init(&losses, SIZE_MAX);
    for (size_t i = 0; i < before->size / sizeof(*items); i++) {
        if (!has_item(after, items[i].list, items[i].index)) {
            rk_buf_append(&losses, &(struct item){.list = items[i].list}, sizeof(*items));
        }
    }
    items_sort(&losses);
    return losses;
}

bool patch_opens_gap(const struct document_node *old, const struct document_node *now,
                     struct schema_budget *budget, const struct patch_listener *listener)
{
    struct rk_buf before = items_collect(old, budget);
    struct rk_buf after = items_collect(now, budget);
    struct rk_buf maps = maps_collect(&before);
    struct rk_buf losses = losses_collect(&before, &after);
    const struct item *items = (const void *)after.data;
    bool has_gap = false;
    bool is_removal = false; /* from a list: names with an old gap may be a map, like page[404] */

    for (size_t i = 0; i < after.size / sizeof(*items); i++) {
        if (follows_gap(&after, items[i])) {
            const bool has_lost = has_item(&losses, items[i].list, 0);
            has_gap |= has_lost || !follows_gap(&before, items[i]);
            is_removal |= has_lost && !has_item(&maps, items[i].list, 0);
        }
    }
    if (has_gap && !is_removal) {
        patch_warn(listener, "the numbers in brackets have a gap or do not start at 0, so Spring "
                             "Boot cannot read them as a list");
    }
    rk_buf_done(&losses);
    rk_buf_done(&maps);
    rk_buf_done(&before);
    rk_buf_done(&after);
    return is_removal;
}
