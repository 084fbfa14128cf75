/* sm_catalog.c -- the cluster's own nodes, as the leader writes them down, and what ends with them. */
#include <string.h>

#include "base/assert.h"
#include "statemachine/catalog.h"
#include "statemachine/levels.h"
#include "statemachine/sm_internal.h"

/* A session that is tied to its node's check stands in `checked` as the node's name, a 0, its id. */
struct tie {
    uint8_t bytes[RK_NODE_NAME_SIZE_MAX + 1 + RK_UUID_SIZE];
    uint32_t size;
};

static struct rk_bytes tie_bytes(const struct tie *tie)
{
    return (struct rk_bytes){.data = tie->bytes, .size = tie->size};
}

/* Without an id: what all ties of the node begin with. */
static void tie_make(struct tie *tie, struct rk_bytes node, const struct rk_uuid *id)
{
    RK_ASSERT(node.size > 0 && node.size <= RK_NODE_NAME_SIZE_MAX);
    rk_bytes_copy(tie->bytes, node);
    tie->bytes[node.size] = 0;
    tie->size = node.size + 1;
    if (id != NULL) {
        memcpy(tie->bytes + tie->size, id->bytes, RK_UUID_SIZE);
        tie->size += RK_UUID_SIZE;
    }
}

void sm_catalog_tie(struct sm *sm, struct rk_bytes node, const struct rk_uuid *id)
{
    struct tie tie;

    tie_make(&tie, node, id);
    omap_put(&sm->checked, &(struct omap_entry){.key = tie_bytes(&tie)});
}

void sm_catalog_untie(struct sm *sm, struct rk_bytes node, const struct rk_uuid *id)
{
    struct tie tie;

    tie_make(&tie, node, id);
    const bool was_there = omap_delete(&sm->checked, tie_bytes(&tie));
    RK_ASSERT(was_there);
}

void sm_catalog_follow(struct sm *sm, const struct omap_entry *session)
{
    struct session_record record;
    struct rk_uuid id;
    const enum rk_status status = session_record_decode(session->value, &record);

    RK_ASSERT(status == RK_OK); /* looked at when it was read */
    memcpy(id.bytes, session->key.data, RK_UUID_SIZE);
    sm_ties_add(sm, &record, &id);
}

void sm_catalog_rebuild(struct sm *sm)
{
    const struct omap_cut start = {.side = OMAP_BEFORE};
    struct omap_entry entry;

    for (struct omap_place at = omap_first_after(sm->sessions.root, start); at.item != NULL;
         at = omap_next(sm->sessions.root, at)) {
        omap_item_read(at.item, &entry);
        sm_catalog_follow(sm, &entry);
    }
}

bool sm_catalog_is_critical(const struct sm *sm, struct rk_bytes node)
{
    const struct sm_root root = sm_view(sm);
    struct sm_node found;

    return sm_node_get(&root, node, &found) && found.status == SM_CHECK_CRITICAL;
}

uint64_t sm_tied_count(const struct sm *sm, struct rk_bytes node)
{
    struct tie tie;

    tie_make(&tie, node, NULL);
    return omap_prefix_total(sm->checked.root, tie_bytes(&tie)).count;
}

bool sm_tied_next(const struct sm *sm, struct rk_bytes after, struct rk_bytes *ret_node)
{
    struct omap_cut cut = {.side = OMAP_BEFORE};
    struct omap_entry entry;
    struct tie tie;

    if (after.size > 0) {
        tie_make(&tie, after, NULL);
        cut = (struct omap_cut){.key = tie_bytes(&tie), .side = OMAP_AFTER_PREFIX};
    }
    const struct omap_place place = omap_first_after(sm->checked.root, cut);
    if (place.item == NULL) {
        return false;
    }
    omap_item_read(place.item, &entry);
    *ret_node = (struct rk_bytes){.data = entry.key.data,
                                  .size = (uint32_t)strlen((const char *)entry.key.data)};
    return true;
}

/* So many that their ends are one entry and one turn, as with those whose time is over. */
void sm_catalog_end_tied(struct sm *sm, const struct sm_place *place, struct rk_bytes node)
{
    struct tie tie;
    uint64_t locks = 0;

    tie_make(&tie, node, NULL);
    for (uint32_t i = 0; i < SM_EXPIRE_ITEMS_MAX && locks < SM_SESSION_LOCKS_MAX; i++) {
        const struct omap_cut start = {.key = tie_bytes(&tie), .side = OMAP_BEFORE};
        const struct omap_place first = omap_first_after(sm->checked.root, start);
        struct omap_entry entry;
        struct rk_uuid id;
        if (first.item == NULL) {
            return;
        }
        omap_item_read(first.item, &entry);
        if (entry.key.size != tie.size + RK_UUID_SIZE ||
            memcmp(entry.key.data, tie.bytes, tie.size) != 0) {
            return;
        }
        memcpy(id.bytes, entry.key.data + tie.size, RK_UUID_SIZE);
        const uint64_t estimate = sm_lock_count(sm, &id);
        const uint64_t locks_before = omap_total(sm->locks.root).count;
        sm_session_end(sm, place, &id);
        /* sm_lock_count() includes locks that a recursive delete removed, unless the replica has loaded a snapshot since.
         * Replicas could therefore end different sessions. Older log entries must still be replayed with that count. */
        locks += sm_rules_at(sm->feature_level).counts_locks_exactly
                     ? locks_before - omap_total(sm->locks.root).count
                     : estimate;
    }
}
