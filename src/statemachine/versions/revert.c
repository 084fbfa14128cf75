#include "statemachine/versions/revert.h"

#include "statemachine/levels.h"
#include "statemachine/versions/erased.h"
#include "statemachine/versions/rows.h"

enum sm_versions_status sm_revert_plan_init(struct sm_revert_plan *plan, const struct sm_root *root,
                                            const struct sm_command_revert *revert)
{
    const struct sm_versions_scope scope = {.key = revert->key, .is_prefix = revert->is_prefix};
    struct sm_versions_point point;

    *plan = (struct sm_revert_plan){.root = root,
                                    .revert = *revert,
                                    .is_strict = sm_rules_at(root->feature_level).reverts_strictly,
                                    .rest = revert->changes,
                                    .last_key = revert->after};
    if (revert->changes.size > 0) {
        return SM_VERSIONS_AVAILABLE;
    }
    plan->has_erased = sm_versions_erased_since(root, scope, revert->to, &point);
    return sm_versions_check(root, scope, revert->to, &point);
}

/* The result of examining one key. */
struct finding {
    struct sm_revert_change change;
    bool differs;
    bool is_conflict;
};

static bool has_value(const struct sm_kv_entry *live, struct rk_bytes value, uint64_t flags,
                      uint64_t ttl_ms)
{
    return live->flags == flags && live->ttl_ms == ttl_ms &&
           rk_bytes_compare(live->value, value) == 0;
}

/* -- changes that come from the history -- */

/* Finds the first record after the target index of the next key that has one. */
static bool next_changed(const struct sm_revert_plan *plan, struct undo_record *ret)
{
    const struct sm_versions_root *versions = &plan->root->versions;
    const uint64_t position = versions_position(&versions->state, plan->revert.to);
    struct row_key row;

    if (!plan->revert.is_prefix) {
        return rk_bytes_compare(plan->last_key, plan->revert.key) < 0 &&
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

/* Whether an erasure has removed the key's state at the target index. */
static bool is_erased(const struct sm_revert_plan *plan, const struct undo_record *record)
{
    const struct sm_versions_root *versions = &plan->root->versions;
    const bool is_known =
        (record->bits & UNDO_HAS_BEFORE) != 0 && record->before.modify_index <= plan->revert.to;

    return plan->has_erased && !is_known &&
           erased_covering(versions, (struct sm_versions_scope){.key = record->key}).position >
               versions_position(&versions->state, plan->revert.to);
}

/* `live` is zero if the key does not exist. Returns false if the key needs no change. */
static bool decide(const struct sm_revert_plan *plan, const struct undo_record *record,
                   const struct sm_kv_entry *live, struct sm_revert_change *ret)
{
    const struct sm_kv_entry *old = &record->before;
    const bool exists = live->create_index != 0;

    *ret = (struct sm_revert_change){
        .action = SM_REVERT_SKIP, .key = record->key, .is_erased = is_erased(plan, record)};
    if (ret->is_erased) {
        return true;
    }
    if ((record->bits & UNDO_HAS_BEFORE) == 0 || old->create_index > plan->revert.to) {
        ret->action = live->is_locked ? SM_REVERT_SKIP : SM_REVERT_DELETE;
        return exists;
    }
    if (old->modify_index > plan->revert.to) {
        return true; /* its value at the target index was not recorded */
    }
    if (exists && has_value(live, old->value, old->flags, old->ttl_ms)) {
        return false;
    }
    if (!live->is_locked && !old->is_locked && old->ttl_ms == 0) {
        ret->action = exists ? SM_REVERT_UPDATE : SM_REVERT_CREATE;
        ret->value = old->value;
        ret->flags = old->flags;
        /* The end of a session changes the modify index of its keys without writing a value. */
        ret->index = old->lock_index == 0 ? old->modify_index : 0;
    }
    return true;
}

static bool has_record_after_guard(const struct sm_revert_plan *plan, struct rk_bytes key)
{
    const struct sm_versions_root *versions = &plan->root->versions;
    struct undo_record record;

    return plan->revert.guard < plan->root->last_applied &&
           undo_find_after(versions->records, key,
                           versions_position(&versions->state, plan->revert.guard), &record);
}

static void examine_record(const struct sm_revert_plan *plan, const struct undo_record *record,
                           struct finding *ret)
{
    struct sm_kv_entry live = {.create_index = 0};

    (void)sm_kv_get(plan->root, record->key, &live);
    ret->differs = decide(plan, record, &live, &ret->change);
    ret->change.replaced_size = live.value.size;
    /* Writes to locks and TTL keys leave no records, so detect them by index. A skipped key conflicts only
     * if it was created after the guard, because a lock's holder may write it constantly. */
    const raft_index written =
        ret->change.action == SM_REVERT_SKIP ? live.create_index : live.modify_index;
    ret->is_conflict = has_record_after_guard(plan, record->key) ||
                       (plan->is_strict && ret->differs && written > plan->revert.guard);
}

static bool examine_history(const struct sm_revert_plan *plan, struct finding *ret)
{
    const struct sm_versions_root *versions = &plan->root->versions;
    struct sm_versions_scope erased;
    struct undo_record record;
    const bool has_record = next_changed(plan, &record);

    if (plan->has_erased &&
        erased_next(versions, plan->revert.key, plan->last_key,
                    versions_position(&versions->state, plan->revert.to), &erased) &&
        (!has_record || rk_bytes_compare(erased.key, record.key) <= 0)) {
        *ret = (struct finding){.change = {.action = SM_REVERT_SKIP,
                                           .key = erased.key,
                                           .is_erased = true,
                                           .is_prefix = erased.is_prefix},
                                .differs = true};
        return true;
    }
    if (has_record) {
        examine_record(plan, &record, ret);
    }
    return has_record;
}

/* -- changes that come with the command -- */

/* Earlier batches cannot be taken back, so a key that was written after the plan does not fail the batch. It keeps its
 * newer state, as if the whole revert had preceded that write. */
static bool examine_batch(struct sm_revert_plan *plan, struct finding *ret)
{
    struct sm_revert_change *change = &ret->change;
    struct sm_kv_entry live = {.create_index = 0};

    if (!sm_revert_change_next(&plan->rest, change)) {
        return false;
    }
    const bool exists = sm_kv_get(plan->root, change->key, &live);
    ret->differs = change->action == SM_REVERT_DELETE
                       ? exists
                       : !exists || !has_value(&live, change->value, change->flags, 0);
    ret->is_conflict = plan->root->versions.state.restored_index > plan->revert.guard;
    change->replaced_size = live.value.size;
    if (live.modify_index > plan->revert.guard || live.is_locked ||
        exists == (change->action == SM_REVERT_CREATE)) {
        change->action = SM_REVERT_SKIP;
    }
    return true;
}

/* -- steps -- */

bool sm_revert_plan_step(struct sm_revert_plan *plan, struct sm_revert_change *ret,
                         bool *ret_differs)
{
    const uint32_t limit = plan->revert.limit > 0 ? plan->revert.limit : SM_REVERT_CHANGES_MAX;
    const bool is_batch = plan->revert.changes.size > 0;
    struct finding found;

    if (!(is_batch ? examine_batch(plan, &found) : examine_history(plan, &found))) {
        return false;
    }
    *ret = found.change;
    *ret_differs = found.differs;
    const bool writes = found.differs && ret->action != SM_REVERT_SKIP;
    const uint32_t size = ret->key.size + ret->value.size + (is_batch ? ret->replaced_size : 0);
    const uint64_t bytes = plan->bytes + (writes ? size : 0);
    if (plan->keys_count == SM_REVERT_KEYS_MAX || (writes && plan->changes_count == limit) ||
        bytes > (is_batch ? SM_REVERT_BATCH_BYTES_MAX : SM_REVERT_BYTES_MAX)) {
        plan->has_more = true;
        return false;
    }
    plan->last_key = ret->key;
    plan->keys_count++;
    plan->changes_count += writes;
    plan->bytes = bytes;
    plan->is_conflict = plan->is_conflict || found.is_conflict;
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

int64_t sm_revert_change_growth(const struct sm_root *root, const struct sm_revert_change *change)
{
    struct sm_kv_entry live;
    int64_t growth = 0;

    if (change->action == SM_REVERT_CREATE || change->action == SM_REVERT_UPDATE) {
        growth += (int64_t)omap_size_of(change->key.size, change->value.size);
    }
    if (change->action != SM_REVERT_SKIP && sm_kv_get(root, change->key, &live)) {
        growth -= (int64_t)omap_size_of(live.key.size, live.value.size);
    }
    return growth;
}
