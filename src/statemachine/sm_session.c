#include <string.h>

#include "base/assert.h"
#include "statemachine/sm_internal.h"

enum { NS_PER_MS = 1000000 };

static struct rk_bytes id_bytes(const struct rk_uuid *id)
{
    return (struct rk_bytes){.data = id->bytes, .size = RK_UUID_SIZE};
}

bool sm_session_find(const struct sm *sm, const struct rk_uuid *id, struct omap_entry *ret)
{
    const struct omap_item *item = omap_find(sm->sessions.root, id_bytes(id));

    if (item != NULL) {
        omap_item_read(item, ret);
    }
    return item != NULL;
}

bool sm_session_exists(const struct sm *sm, const struct rk_uuid *id)
{
    return omap_find(sm->sessions.root, id_bytes(id)) != NULL;
}

static struct session_record record_of(const struct omap_entry *entry)
{
    struct session_record record;
    const enum rk_status status = session_record_decode(entry->value, &record);

    RK_ASSERT(status == RK_OK); /* looked at when it came in */
    return record;
}

/* Clients halve what they mean, because the original ends a session after two TTLs (contract 4.3):
 * so does this one, unless the session wants it exact. 0: never. */
static uint64_t ends_at(const struct session_record *record, uint64_t time_ms)
{
    if (record->ttl_ms == 0) {
        return 0;
    }
    return sm_time_add(time_ms, record->is_exact ? record->ttl_ms : 2 * record->ttl_ms);
}

uint64_t sm_session_ends_ms(const struct omap_entry *entry, uint64_t time_ms)
{
    const struct session_record record = record_of(entry);

    return entry->flags == SM_SESSION_OVERDUE ? SM_SESSION_OVERDUE : ends_at(&record, time_ms);
}

static void deadline_set(struct sm *sm, const struct rk_uuid *id, uint64_t before_ms,
                         uint64_t after_ms)
{
    struct sm_deadline deadline = {.kind = SM_DEADLINE_SESSION, .name = id_bytes(id)};

    if (before_ms > 0) {
        deadline.time_ms = before_ms;
        sm_deadline_remove(sm, &deadline);
    }
    if (after_ms > 0) {
        deadline.time_ms = after_ms;
        sm_deadline_add(sm, &deadline);
    }
}

void sm_session_put(struct sm *sm, const struct omap_entry *entry, uint64_t before_ms)
{
    struct rk_uuid id;

    memcpy(id.bytes, entry->key.data, RK_UUID_SIZE);
    omap_put(&sm->sessions, entry);
    deadline_set(sm, &id, before_ms, entry->flags);
}

void sm_session_set_overdue(struct sm *sm, const struct rk_uuid *id)
{
    struct omap_entry entry;

    if (sm_session_find(sm, id, &entry) && entry.flags != SM_SESSION_OVERDUE) {
        const uint64_t before_ms = entry.flags;
        entry.flags = SM_SESSION_OVERDUE;
        sm_session_put(sm, &entry, before_ms);
    }
}

uint64_t sm_session_delay_ms(const struct sm *sm, const struct rk_uuid *id)
{
    struct omap_entry entry;

    return sm_session_find(sm, id, &entry)
               ? (record_of(&entry).lock_delay_ns + NS_PER_MS - 1) / NS_PER_MS
               : 0;
}

static const char *loss_cause(const struct sm *sm, const struct omap_entry *entry,
                              struct rk_bytes name)
{
    struct registry_item node;
    struct sm_node member;

    if (sm->cause == SM_CAUSE_EXPIRE && entry->flags != SM_SESSION_OVERDUE) {
        return "ttl_expired";
    }
    const struct sm_root root = sm_view(sm);
    return sm_node_get(&root, name, &member) ||
                   registry_get(&root.registry, REGISTRY_NODE, name, rk_bytes_of(""), &node)
               ? "check_failed"
               : "node_removed";
}

static void loss_note(struct sm *sm, const struct omap_entry *entry, uint64_t locks_count)
{
    const struct session_record record = record_of(entry);
    struct sm_lost_session lost = {.cause = sm->journal.loss_cause, .locks_count = locks_count};

    memcpy(lost.id.bytes, entry->key.data, RK_UUID_SIZE);
    rk_bytes_copy(lost.host, record.host.size > 0 ? record.host : record.node);
    rk_buf_append(&sm->losses.sessions, &lost, sizeof(lost));
    sm->losses.sessions_count++;
}

void sm_session_end(struct sm *sm, const struct sm_place *place, const struct rk_uuid *id)
{
    struct omap_entry entry;

    if (!sm_session_find(sm, id, &entry)) {
        return;
    }
    const struct session_record record = record_of(&entry);
    const uint64_t delay_ms = sm_session_delay_ms(sm, id);
    const uint64_t locks_before = omap_total(sm->locks.root).count;

    if (sm->cause != SM_CAUSE_SESSION_DESTROY) {
        sm->journal.loss_cause = loss_cause(sm, &entry, record.node);
    }
    sm_queue_end_session(sm, id);
    sm_lock_drop_all(sm, place->index, id, record.behavior == SESSION_DELETE,
                     delay_ms > 0 ? sm_time_add(place->time_ms, delay_ms) : 0);
    const uint64_t locks_count = locks_before - omap_total(sm->locks.root).count;
    if (locks_count > 0 && sm->cause != SM_CAUSE_SESSION_DESTROY) {
        loss_note(sm, &entry, locks_count);
    }
    sm->journal.loss_cause = NULL;
    deadline_set(sm, id, entry.flags, 0);
    sm_ties_remove(sm, &record, id);
    (void)omap_delete(&sm->sessions, id_bytes(id));
    sm->session_index = place->index;
    sm_queries_drop(sm, place->index, id);
}

/* --- what the leader proposes --- */

void sm_session_find_expired(const struct sm *sm, const struct sm_place *now, struct rk_buf *items,
                             struct sm_command_expire *ret)
{
    struct sm_deadline due;
    struct omap_entry entry;
    uint64_t locks = 0;

    *ret = (struct sm_command_expire){.term = now->term};
    for (bool is_there = sm_deadline_first(sm, SM_DEADLINE_SESSION, &due);
         is_there && due.time_ms <= now->time_ms && ret->count < SM_EXPIRE_ITEMS_MAX &&
         locks < SM_SESSION_LOCKS_MAX;
         is_there = sm_deadline_next(sm, &due, &due)) {
        struct sm_expire_item item;
        memcpy(item.id.bytes, due.name.data, RK_UUID_SIZE);
        const bool exists = sm_session_find(sm, &item.id, &entry);
        RK_ASSERT(exists);
        item.renew_index = entry.lock_index;
        sm_expire_item_append(&item, items);
        ret->count++;
        locks += sm_lock_count(sm, &item.id);
    }
    ret->items = rk_buf_bytes(items);
}
