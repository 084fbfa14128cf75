#include <string.h>

#include "base/assert.h"
#include "statemachine/sm_internal.h"

bool sm_kv_find(const struct sm *sm, struct rk_bytes key, struct omap_entry *ret)
{
    const struct omap_item *item = omap_find(sm->kv.root, key);

    *ret = (struct omap_entry){.key = key};
    if (item == NULL) {
        return false;
    }
    omap_item_read(item, ret);
    RK_ASSERT(ret->create_index > 0);
    return true;
}

void sm_kv_store(struct sm *sm, raft_index index, const struct omap_entry *changed,
                 const struct omap_entry *old)
{
    const bool is_new = old->create_index == 0;
    struct omap_entry entry = *changed;

    entry.create_index = is_new ? index : old->create_index;
    entry.modify_index = index;
    omap_put(&sm->kv, &entry);
    sm_tell_set(sm, &entry);
    sm_apps_key_changed(&sm->apps, index, entry.key);
    if (is_new) {
        sm_tombstones_forget_key(&sm->tombstones, changed->key);
    }
    sm->kv_index = index;
}

void sm_kv_remove(struct sm *sm, raft_index index, struct rk_bytes key)
{
    struct omap_entry old;
    const bool was_there = sm_kv_find(sm, key, &old);

    RK_ASSERT(was_there);
    sm_versions_record(sm, &old, SM_WRITE_DELETE);
    (void)omap_delete(&sm->kv, key);
    sm_tell_removed(sm, index, key);
    sm_apps_key_changed(&sm->apps, index, key);
    sm_lock_drop(sm, key, true);
    sm_ttl_set(sm, NULL, key, 0);
    sm_tombstones_add_key(&sm->tombstones, key, index);
    sm->kv_index = index;
}
