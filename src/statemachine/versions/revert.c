#include "statemachine/versions/revert.h"

#include "statemachine/versions/rows.h"

void sm_revert_plan_init(struct sm_revert_plan *plan, const struct sm_root *root,
                         const struct sm_command_revert *revert)
{
    *plan = (struct sm_revert_plan){.root = root, .revert = *revert, .last_key = revert->after};
}

/* Finds the first record after the target index of the next key that has one. */
static bool next_changed(const struct sm_revert_plan *plan, struct undo_record *ret)
{
    const struct sm_versions_root *versions = &plan->root->versions;
    const uint64_t position = versions_position(&versions->state, plan->revert.to);
    struct row_key row;

    if (!plan->revert.is_prefix) {
        return omap_bytes_compare(plan->last_key, plan->revert.key) < 0 &&
               undo_find_after(versions->records, plan->revert.key, position, ret);
    }
    const struct omap_cut cut = {.key = undo_row_key(&row, plan->last_key, UINT64_MAX),
                                 .side = OMAP_AFTER};
    const struct omap_item *item =
        undo_next_changed(versions->records, plan->revert.key, cut, position);
    if (item != NULL) {
        undo_read(item, ret);
    }
    return item != NULL;
}

/* Returns false if the key needs no change. */
static bool decide(const struct sm_revert_plan *plan, const struct undo_record *record,
                   struct sm_revert_change *ret)
{
    const struct sm_kv_entry *old = &record->before;
    struct sm_kv_entry live = {.is_locked = false};
    const bool exists = sm_kv_get(plan->root, record->key, &live);

    *ret = (struct sm_revert_change){.action = SM_REVERT_SKIP, .key = record->key};
    if ((record->bits & UNDO_HAS_BEFORE) == 0 || old->create_index > plan->revert.to) {
        ret->action = live.is_locked ? SM_REVERT_SKIP : SM_REVERT_DELETE;
        return exists;
    }
    if (old->modify_index > plan->revert.to) {
        return true; /* its value at the target index was not recorded */
    }
    if (exists && live.flags == old->flags && live.ttl_ms == old->ttl_ms &&
        omap_bytes_compare(live.value, old->value) == 0) {
        return false;
    }
    if (!live.is_locked && !old->is_locked && old->ttl_ms == 0) {
        ret->action = exists ? SM_REVERT_UPDATE : SM_REVERT_CREATE;
        ret->value = old->value;
        ret->flags = old->flags;
        /* The end of a session changes the modify index of its keys without writing a value. */
        ret->index = old->lock_index == 0 ? old->modify_index : 0;
    }
    return true;
}

static bool is_written_after_guard(const struct sm_revert_plan *plan, struct rk_bytes key)
{
    const struct sm_versions_root *versions = &plan->root->versions;
    struct undo_record record;

    return plan->revert.guard < plan->root->last_applied &&
           undo_find_after(versions->records, key,
                           versions_position(&versions->state, plan->revert.guard), &record);
}

bool sm_revert_plan_step(struct sm_revert_plan *plan, struct sm_revert_change *ret,
                         bool *ret_differs)
{
    const uint32_t limit = plan->revert.limit > 0 ? plan->revert.limit : SM_REVERT_CHANGES_MAX;
    struct undo_record record;

    if (!next_changed(plan, &record)) {
        return false;
    }
    *ret_differs = decide(plan, &record, ret);
    const bool writes = *ret_differs && ret->action != SM_REVERT_SKIP;
    const uint64_t bytes = writes ? (uint64_t)ret->key.size + ret->value.size : 0;
    if (plan->keys_count == SM_REVERT_KEYS_MAX || (writes && plan->changes_count == limit) ||
        plan->bytes + bytes > SM_REVERT_BYTES_MAX) {
        plan->has_more = true;
        return false;
    }
    plan->last_key = record.key;
    plan->keys_count++;
    plan->changes_count += writes;
    plan->bytes += bytes;
    plan->is_conflict = plan->is_conflict || is_written_after_guard(plan, record.key);
    return true;
}

bool sm_revert_plan_next(struct sm_revert_plan *plan, struct sm_revert_change *ret)
{
    bool differs = false;

    while (sm_revert_plan_step(plan, ret, &differs)) {
        if (differs) {
            return true;
        }
    }
    return false;
}
