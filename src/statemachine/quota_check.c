#include "statemachine/quota_check.h"

#include "base/min.h"
#include "statemachine/growth.h"
#include "statemachine/sm_internal.h"
#include "statemachine/versions/revert.h"

enum { MARGIN_DIVISOR = 10, FREE_RELEASE_SIZE = 1024 };

/* -- recording the changes -- */

void sm_quota_check_begin(struct sm_quota_check *check, const struct sm *sm)
{
    *check = (struct sm_quota_check){.sm = sm};
    omap_heap_init(&check->heap, 1);
    omap_init(&check->keys, &check->heap);
    omap_init(&check->trees, &check->heap);
}

static bool is_in_deleted_tree(const struct sm_quota_check *check, struct rk_bytes key)
{
    const struct omap_item *item =
        omap_last_before(check->trees.root, (struct omap_cut){.key = key, .side = OMAP_AFTER}).item;

    return item != NULL && rk_bytes_has_prefix(key, omap_item_key(item));
}

/* Returns the key's row of `keys` as the earlier operations have left it. */
static struct omap_entry change_of(const struct sm_quota_check *check, struct rk_bytes key)
{
    const struct omap_item *item = omap_find(check->keys.root, key);
    struct omap_entry entry;

    if (item != NULL) {
        omap_item_read(item, &entry);
        return (struct omap_entry){
            .key = key, .flags = entry.flags, .lock_index = entry.lock_index};
    }
    const bool exists = !is_in_deleted_tree(check, key) && sm_kv_find(check->sm, key, &entry);
    const uint64_t size = exists ? omap_size_of(key.size, entry.value.size) : 0;
    return (struct omap_entry){.key = key, .flags = size, .lock_index = size};
}

static void tree_delete(struct sm_quota_check *check, struct rk_bytes prefix)
{
    (void)omap_delete_prefix(&check->keys, prefix);
    if (!is_in_deleted_tree(check, prefix)) {
        const struct omap_total total = omap_prefix_total(check->sm->kv.root, prefix);
        (void)omap_delete_prefix(&check->trees, prefix);
        omap_put(&check->trees, &(struct omap_entry){
                                    .key = prefix, .flags = total.size, .lock_index = total.count});
    }
}

void sm_quota_check_op(struct sm_quota_check *check, const struct sm_kv_op *op)
{
    const bool is_set = op->verb == SM_KV_SET || op->verb == SM_KV_CAS;
    const bool stores = is_set || op->verb == SM_KV_LOCK || op->verb == SM_KV_UNLOCK;
    struct sm_quota quota;

    if (op->verb == SM_KV_DELETE_TREE) {
        tree_delete(check, op->key);
    } else if ((stores || op->verb == SM_KV_DELETE || op->verb == SM_KV_DELETE_CAS) &&
               sm_quota_above(check->sm->registry.rows.root, op->key, &quota)) {
        struct omap_entry change = change_of(check, op->key);
        uint64_t size = stores ? omap_size_of(op->key.size, op->value.size) : 0;
        if (op->verb == SM_KV_UNLOCK && op->value.size <= FREE_RELEASE_SIZE) {
            /* Only growth is forgiven, or emptying the key first would earn room that is not freed. */
            size = rk_min_u64(size, rk_max_u64(change.flags, change.lock_index));
        }
        check->grows_data |= is_set && op->flags != SM_SEMAPHORE_FLAGS && size > change.flags;
        change.flags = size;
        omap_put(&check->keys, &change);
    }
}

/* -- comparing them with the limits -- */

static struct omap_place first_at(const struct omap *map, struct rk_bytes prefix)
{
    return omap_first_after(map->root, (struct omap_cut){.key = prefix, .side = OMAP_BEFORE});
}

/* Reads the item at *at and advances. Returns false at the end of the prefix. */
static bool take(const struct omap *map, struct rk_bytes prefix, struct omap_place *at,
                 struct omap_entry *ret)
{
    if (at->item == NULL || !rk_bytes_has_prefix(omap_item_key(at->item), prefix)) {
        return false;
    }
    omap_item_read(at->item, ret);
    *at = omap_next(map->root, *at);
    return true;
}

static struct omap_total total_after(const struct sm_quota_check *check, struct rk_bytes prefix,
                                     struct omap_total total)
{
    struct omap_entry it;

    if (is_in_deleted_tree(check, prefix)) {
        total = (struct omap_total){.count = 0};
    } else {
        for (struct omap_place at = first_at(&check->trees, prefix);
             take(&check->trees, prefix, &at, &it);) {
            total.size -= it.flags;
            total.count -= it.lock_index;
        }
    }
    for (struct omap_place at = first_at(&check->keys, prefix);
         take(&check->keys, prefix, &at, &it);) {
        total.size = total.size + it.flags - it.lock_index;
        total.count = total.count + (it.flags > 0) - (it.lock_index > 0);
    }
    return total;
}

/* If the limit was set below the folder's use, the margin begins at that use, or it would leave no room for an incident. */
static bool exceeds(uint64_t limit, uint64_t found, bool has_margin, uint64_t before,
                    uint64_t after)
{
    const uint64_t base = rk_max_u64(limit, found);
    const uint64_t ceiling =
        has_margin ? base + (base + MARGIN_DIVISOR - 1) / MARGIN_DIVISOR : limit;

    return limit > 0 && after > before && after > ceiling;
}

static bool quota_holds(const struct sm_quota *quota, struct omap_total before,
                        struct omap_total after, bool has_margin, struct sm_result *ret)
{
    const bool is_of_keys =
        exceeds(quota->max_keys, quota->found_keys, has_margin, before.count, after.count);

    if (!is_of_keys &&
        !exceeds(quota->max_size, quota->found_size, has_margin, before.size, after.size)) {
        return true;
    }
    const struct sm_quota_excess excess = {.prefix = quota->prefix,
                                           .is_of_keys = is_of_keys,
                                           .had_margin = has_margin,
                                           .limit = is_of_keys ? quota->max_keys : quota->max_size,
                                           .used = is_of_keys ? before.count : before.size,
                                           .added = is_of_keys ? after.count - before.count
                                                               : after.size - before.size};
    ret->reason = SM_QUOTA_EXCEEDED;
    rk_buf_reset(&ret->body);
    sm_quota_excess_encode(&excess, &ret->body);
    return false;
}

/* Checks the quotas above `key`, from the inside out. Those that are also above `checked` have passed already. */
static bool quotas_hold(const struct sm_quota_check *check, struct rk_bytes key,
                        struct rk_bytes checked, bool has_margin, struct sm_result *ret)
{
    struct sm_quota quota;

    while (sm_quota_above(check->sm->registry.rows.root, key, &quota) &&
           !rk_bytes_has_prefix(checked, quota.prefix)) {
        const struct omap_total before = omap_prefix_total(check->sm->kv.root, quota.prefix);
        if (!quota_holds(&quota, before, total_after(check, quota.prefix, before), has_margin,
                         ret)) {
            return false;
        }
        key.size = quota.prefix.size - 1;
    }
    return true;
}

bool sm_quota_check_end(struct sm_quota_check *check, bool is_urgent, struct sm_result *ret)
{
    const struct rk_bytes all = rk_bytes_of("");
    struct rk_bytes checked = all;
    struct omap_entry change;
    bool holds = true;

    for (struct omap_place at = first_at(&check->keys, all);
         holds && take(&check->keys, all, &at, &change);) {
        if (change.flags > change.lock_index) {
            holds = quotas_hold(check, change.key, checked, is_urgent || !check->grows_data, ret);
            checked = change.key;
        }
    }
    omap_clear(&check->keys);
    omap_clear(&check->trees);
    omap_heap_done(&check->heap);
    return holds;
}

bool sm_quotas_admit(const struct sm *sm, const struct sm_kv_op *op, bool is_urgent,
                     struct sm_result *ret)
{
    struct sm_quota_check check;

    if (!sm->registry.has_quotas) {
        return true;
    }
    sm_quota_check_begin(&check, sm);
    sm_quota_check_op(&check, op);
    return sm_quota_check_end(&check, is_urgent, ret);
}

/* -- reverts -- */

static uint32_t first_change_at(const struct sm_revert_change *changes, uint32_t count,
                                struct rk_bytes prefix)
{
    uint32_t low = 0;

    while (low < count) {
        const uint32_t middle = low + (count - low) / 2;
        if (omap_bytes_compare(changes[middle].key, prefix) < 0) {
            low = middle + 1;
        } else {
            count = middle;
        }
    }
    return low;
}

/* A revert can have so many changes that a search for each would take too long. Its plan has the old sizes already. */
bool sm_quotas_admit_revert(const struct sm *sm, const struct sm_revert_change *changes,
                            uint32_t count, struct sm_result *ret)
{
    struct sm_quota quota = {.max_size = 0};

    while (sm->registry.has_quotas && sm_quota_next(sm->registry.rows.root, &quota)) {
        const struct omap_total before = omap_prefix_total(sm->kv.root, quota.prefix);
        struct omap_total after = before;
        for (const struct sm_revert_change *it =
                 changes + first_change_at(changes, count, quota.prefix);
             it < changes + count && rk_bytes_has_prefix(it->key, quota.prefix); it++) {
            if (it->action != SM_REVERT_DELETE) {
                after.size += omap_size_of(it->key.size, it->value.size);
                after.count++;
            }
            if (it->action != SM_REVERT_CREATE) {
                after.size -= omap_size_of(it->key.size, it->replaced_size);
                after.count--;
            }
        }
        if (!quota_holds(&quota, before, after, true, ret)) {
            return false;
        }
    }
    return true;
}
