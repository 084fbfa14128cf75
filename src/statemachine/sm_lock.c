#include <string.h>

#include "base/assert.h"
#include "statemachine/levels.h"
#include "statemachine/sm_internal.h"

enum { SWEEP_MAX = 256 };

/* --- held: a session's id, then a key --- */

struct held_key {
    uint8_t bytes[RK_UUID_SIZE + RK_KEY_SIZE_MAX];
    struct rk_bytes whole;
};

static struct rk_bytes id_bytes(const struct rk_uuid *id)
{
    return (struct rk_bytes){.data = id->bytes, .size = RK_UUID_SIZE};
}

static struct rk_bytes held_make(struct held_key *held, const struct rk_uuid *id,
                                 struct rk_bytes key)
{
    RK_ASSERT(key.size <= RK_KEY_SIZE_MAX);
    memcpy(held->bytes, id->bytes, RK_UUID_SIZE);
    rk_bytes_copy(held->bytes + RK_UUID_SIZE, key);
    held->whole = (struct rk_bytes){.data = held->bytes, .size = RK_UUID_SIZE + key.size};
    return held->whole;
}

uint64_t sm_lock_count(const struct sm *sm, const struct rk_uuid *id)
{
    return omap_prefix_total(sm->held.root, id_bytes(id)).count;
}

static void held_add(struct sm *sm, const struct rk_uuid *id, struct rk_bytes key, raft_index index,
                     uint64_t wall_ms)
{
    struct held_key held;

    omap_put(&sm->held, &(struct omap_entry){.key = held_make(&held, id, key),
                                             .flags = wall_ms,
                                             .modify_index = index});
}

/* The key behind a session's id in an item of `held`. */
static struct rk_bytes held_key_of(const struct omap_item *item)
{
    struct omap_entry entry;

    omap_item_read(item, &entry);
    return (struct rk_bytes){.data = entry.key.data + RK_UUID_SIZE,
                             .size = entry.key.size - RK_UUID_SIZE};
}

/* The first key of that session, if it has one. */
static struct omap_place held_first(const struct sm *sm, const struct rk_uuid *id)
{
    const struct omap_cut cut = {.key = id_bytes(id), .side = OMAP_BEFORE};

    return omap_first_after(sm->held.root, cut);
}

static bool held_is_of(const struct omap_place *place, const struct rk_uuid *id)
{
    struct omap_entry entry;

    if (place->item == NULL) {
        return false;
    }
    omap_item_read(place->item, &entry);
    return memcmp(entry.key.data, id->bytes, RK_UUID_SIZE) == 0;
}

/* --- locks --- */

bool sm_lock_holder(const struct sm *sm, struct rk_bytes key, struct rk_uuid *ret,
                    raft_index *ret_index)
{
    const struct omap_item *item = omap_find(sm->locks.root, key);
    struct omap_entry entry;

    if (item == NULL) {
        return false;
    }
    omap_item_read(item, &entry);
    RK_ASSERT(entry.value.size == RK_UUID_SIZE);
    memcpy(ret->bytes, entry.value.data, RK_UUID_SIZE);
    *ret_index = entry.create_index;
    return true;
}

bool sm_lock_next(const struct sm_root *root, struct rk_bytes after, struct sm_held_lock *ret)
{
    const struct omap_cut cut = {.key = after, .side = OMAP_AFTER};
    const struct omap_item *item = omap_first_after(root->locks, cut).item;
    struct omap_entry entry;
    struct held_key name;

    if (item != NULL) {
        omap_item_read(item, &entry);
        *ret = (struct sm_held_lock){.key = entry.key,
                                     .acquire_index = entry.create_index,
                                     .is_protected = entry.flags != 0};
        memcpy(ret->session.bytes, entry.value.data, RK_UUID_SIZE);
        omap_item_read(omap_find(root->held, held_make(&name, &ret->session, ret->key)), &entry);
        ret->acquired_wall_ms = entry.flags;
    }
    return item != NULL;
}

bool sm_lock_next_of(const struct sm_root *root, const struct rk_uuid *id, struct rk_bytes *key)
{
    struct held_key name;
    const struct omap_cut cut = {.key = held_make(&name, id, *key), .side = OMAP_AFTER};
    struct sm_kv_entry entry;

    for (struct omap_place at = omap_first_after(root->held, cut); held_is_of(&at, id);
         at = omap_next(root->held, at)) {
        *key = held_key_of(at.item);
        /* The deletion of a prefix leaves stale rows in `held`. */
        if (sm_kv_get(root, *key, &entry) && entry.is_locked && rk_uuid_equal(&entry.session, id)) {
            return true;
        }
    }
    return false;
}

static raft_index fence_of(const struct omap_node *locks, struct rk_bytes key,
                           const struct rk_uuid *id)
{
    const struct omap_item *item = omap_find(locks, key);
    struct omap_entry entry;

    if (item == NULL) {
        return 0;
    }
    omap_item_read(item, &entry);
    return memcmp(entry.value.data, id->bytes, RK_UUID_SIZE) == 0 ? entry.create_index : 0;
}

raft_index sm_lock_fence(const struct sm_root *root, struct rk_bytes key, const struct rk_uuid *id)
{
    return fence_of(root->locks, key, id);
}

bool sm_lock_is_of(const struct sm *sm, struct rk_bytes key, const struct rk_uuid *id)
{
    return fence_of(sm->locks.root, key, id) != 0;
}

static void lock_take(struct sm *sm, raft_index index, const struct sm_kv_op *op)
{
    omap_put(&sm->locks, &(struct omap_entry){.key = op->key,
                                              .value = id_bytes(&op->session),
                                              .create_index = index,
                                              .modify_index = index});
    held_add(sm, &op->session, op->key, index, sm->registry.wall_ms);
    sm_queue_acquired(sm, op->key, &op->session);
}

bool sm_lock_protect(struct sm *sm, struct rk_bytes key)
{
    struct omap_entry lock;

    omap_item_read(omap_find(sm->locks.root, key), &lock);
    if (lock.flags != 0 || !sm_rules_at(sm->feature_level).protects_queued_locks) {
        return false;
    }
    lock.flags = 1;
    omap_put(&sm->locks, &lock);
    return true;
}

/* Forgets what the session does not hold any more: a deleted prefix left it behind. So the count
 * that decides is that of true locks, on every replica, whatever a snapshot left out. */
static void held_tidy(struct sm *sm, const struct rk_uuid *id)
{
    struct omap_place at = held_first(sm, id);
    struct held_key name;

    while (held_is_of(&at, id)) {
        const struct rk_bytes key = held_key_of(at.item);
        const struct omap_cut after = {.key = held_make(&name, id, key), .side = OMAP_AFTER};
        if (!sm_lock_is_of(sm, key, id)) {
            (void)omap_delete(&sm->held, name.whole);
        }
        at = omap_first_after(sm->held.root, after);
    }
}

bool sm_lock_has_too_many(struct sm *sm, const struct rk_uuid *id, uint32_t taken)
{
    if (sm_lock_count(sm, id) + taken < SM_SESSION_LOCKS_MAX) {
        return false;
    }
    held_tidy(sm, id);
    return sm_lock_count(sm, id) + taken >= SM_SESSION_LOCKS_MAX;
}

/* --- lock-delay --- */

uint64_t sm_lock_delay_end_ms(const struct sm *sm, struct rk_bytes key)
{
    const struct omap_item *item = omap_find(sm->delays.root, key);
    struct omap_entry entry = {.flags = 0};

    if (item != NULL) {
        omap_item_read(item, &entry);
    }
    return entry.flags;
}

static void delay_forget(struct sm *sm, struct rk_bytes key)
{
    const uint64_t until_ms = sm_lock_delay_end_ms(sm, key);

    if (until_ms > 0) {
        sm_deadline_remove(
            sm, &(struct sm_deadline){.time_ms = until_ms, .kind = SM_DEADLINE_DELAY, .name = key});
        (void)omap_delete(&sm->delays, key);
    }
}

static void delay_set(struct sm *sm, raft_index index, struct rk_bytes key, uint64_t until_ms)
{
    delay_forget(sm, key);
    omap_put(&sm->delays,
             &(struct omap_entry){
                 .key = key, .flags = until_ms, .create_index = index, .modify_index = index});
    sm_deadline_add(
        sm, &(struct sm_deadline){.time_ms = until_ms, .kind = SM_DEADLINE_DELAY, .name = key});
}

void sm_lock_sweep_delays(struct sm *sm, uint64_t time_ms)
{
    for (uint32_t i = 0; i < SWEEP_MAX; i++) {
        struct sm_deadline due;
        if (!sm_deadline_first(sm, SM_DEADLINE_DELAY, &due) || due.time_ms > time_ms) {
            return;
        }
        delay_forget(sm, due.name);
    }
}

/* --- the end of a lock --- */

/* The lock is about to end, although its holder has not released it. */
static void force_end(struct sm *sm, const struct omap_item *item)
{
    const struct sm_place *place = &sm->versions.entry.place;
    struct omap_entry lock;
    struct rk_uuid holder;

    omap_item_read(item, &lock);
    memcpy(holder.bytes, lock.value.data, RK_UUID_SIZE);
    const uint64_t delay_ms = lock.flags != 0 ? sm_session_delay_ms(sm, &holder) : 0;
    if (delay_ms > 0) {
        delay_set(sm, place->index, lock.key, sm_time_add(place->time_ms, delay_ms));
    }
    journal_lock_ended(sm, item);
}

void sm_lock_drop(struct sm *sm, struct rk_bytes key, bool is_forced)
{
    struct rk_uuid holder;
    struct held_key held;
    raft_index index = 0;

    if (sm_lock_holder(sm, key, &holder, &index)) {
        if (is_forced) {
            force_end(sm, omap_find(sm->locks.root, key));
        }
        (void)omap_delete(&sm->locks, key);
        (void)omap_delete(&sm->held, held_make(&held, &holder, key));
        sm_queue_freed(sm, key, is_forced ? &holder : NULL);
    }
}

void sm_lock_drop_prefix(struct sm *sm, struct rk_bytes prefix)
{
    const struct omap_cut start = {.key = prefix, .side = OMAP_BEFORE};

    sm_queue_deleting_prefix(sm, prefix);
    for (struct omap_place at = omap_first_after(sm->locks.root, start);
         at.item != NULL && rk_bytes_has_prefix(omap_item_key(at.item), prefix);
         at = omap_next(sm->locks.root, at)) {
        force_end(sm, at.item);
    }
    (void)omap_delete_prefix(&sm->locks, prefix);
}

/* --- commands --- */

enum sm_reason sm_lock_check(struct sm *sm, const struct sm_place *place, const struct sm_kv_op *op,
                             const struct rk_uuid *holder, uint32_t taken)
{
    if (!op->has_session) {
        return SM_SESSION_MISSING;
    }
    if (!sm_session_exists(sm, &op->session)) {
        return SM_SESSION_UNKNOWN;
    }
    if (holder != NULL && !rk_uuid_equal(holder, &op->session)) {
        sm_queue_refused(sm, op->key);
        return SM_LOCK_HELD;
    }
    if (holder != NULL) {
        return SM_DONE;
    }
    if (sm_lock_delay_end_ms(sm, op->key) > place->time_ms) {
        return SM_LOCK_DELAYED;
    }
    return sm_lock_has_too_many(sm, &op->session, taken) ? SM_TOO_MANY_LOCKS : SM_DONE;
}

static bool op_changes(const struct sm_kv_op *op, const struct omap_entry *old)
{
    return old->flags != op->flags || old->value.size != op->value.size ||
           (op->value.size > 0 && memcmp(old->value.data, op->value.data, op->value.size) != 0);
}

void sm_lock_take(struct sm *sm, const struct sm_place *place, const struct sm_kv_op *op,
                  struct sm_result *ret)
{
    const raft_index index = place->index;
    struct rk_uuid holder;
    struct omap_entry old;
    const bool is_held = sm_lock_holder(sm, op->key, &holder, &ret->fence);

    (void)sm_kv_find(sm, op->key, &old);
    ret->modify_index = old.modify_index;
    if (is_held) {
        sm_queue_acquired(sm, op->key, &op->session);
    }
    if (is_held && !op_changes(op, &old) && sm_ttl_of(sm, op->key) == 0) {
        return;
    }
    sm_versions_record(sm, &old, SM_WRITE_LOCK);
    if (!is_held) {
        delay_forget(sm, op->key);
        lock_take(sm, index, op);
        ret->fence = index;
    }
    sm_kv_store(sm, index,
                &(struct omap_entry){.key = op->key,
                                     .value = op->value,
                                     .flags = op->flags,
                                     .lock_index = old.lock_index + (is_held ? 0 : 1)},
                &old);
    sm_ttl_set(sm, place, op->key, 0);
    ret->modify_index = index;
}

void sm_lock_give_back(struct sm *sm, const struct sm_place *place, const struct sm_kv_op *op,
                       struct sm_result *ret)
{
    struct omap_entry old;
    const bool exists = sm_kv_find(sm, op->key, &old);

    RK_ASSERT(exists); /* what is locked is there */
    sm_versions_record(sm, &old, SM_WRITE_LOCK);
    sm_lock_drop(sm, op->key, false);
    sm_queue_released(sm, op->key, &op->session);
    sm_kv_store(
        sm, place->index,
        &(struct omap_entry){
            .key = op->key, .value = op->value, .flags = op->flags, .lock_index = old.lock_index},
        &old);
    sm_ttl_set(sm, place, op->key, 0);
    ret->modify_index = place->index;
}

static void let_go(struct sm *sm, raft_index index, struct rk_bytes key, bool is_forced)
{
    struct omap_entry old;
    const bool exists = sm_kv_find(sm, key, &old);

    RK_ASSERT(exists);
    sm_versions_record(sm, &old,
                       sm_ttl_of(sm, key) > 0 ? SM_WRITE_LOCK | SM_WRITE_TTL : SM_WRITE_LOCK);
    sm_lock_drop(sm, key, is_forced);
    sm_kv_store(sm, index, &old, &old);
}

void sm_lock_let_go(struct sm *sm, raft_index index, struct rk_bytes key)
{
    if (omap_find(sm->locks.root, key) != NULL) {
        let_go(sm, index, key, false);
    }
}

void sm_lock_drop_all(struct sm *sm, raft_index index, const struct rk_uuid *id, bool deletes_keys,
                      uint64_t delay_until_ms)
{
    held_tidy(sm, id);
    for (struct omap_place at = held_first(sm, id); held_is_of(&at, id); at = held_first(sm, id)) {
        const struct rk_bytes key = held_key_of(at.item);
        if (deletes_keys) {
            sm_kv_remove(sm, index, key);
        } else {
            let_go(sm, index, key, true);
        }
        if (delay_until_ms > 0) {
            delay_set(sm, index, key, delay_until_ms);
        }
    }
}

void sm_lock_follow(struct sm *sm, const struct omap_entry *lock)
{
    struct rk_uuid id;

    memcpy(id.bytes, lock->value.data, RK_UUID_SIZE);
    held_add(sm, &id, lock->key, lock->create_index, 0);
}

void sm_lock_rebuild(struct sm *sm)
{
    const struct omap_cut start = {.side = OMAP_BEFORE};
    struct omap_entry entry;

    for (struct omap_place at = omap_first_after(sm->locks.root, start); at.item != NULL;
         at = omap_next(sm->locks.root, at)) {
        omap_item_read(at.item, &entry);
        sm_lock_follow(sm, &entry);
    }
}
