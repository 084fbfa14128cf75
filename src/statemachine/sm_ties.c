/* sm_ties.c -- ends sessions when a check that they depend on becomes critical or is removed, or when
 * their node is deregistered. sm_catalog.c handles the serfHealth checks of members. */
#include "registry/check.h"
#include "statemachine/levels.h"
#include "statemachine/sm_internal.h"

_Static_assert((int)SESSION_HOST_SIZE_MAX == (int)REGISTRY_NAME_SIZE_MAX,
               "any host may have a session");

/* A key of sm->ties is one of: a check's or node's row key, 0, session ID; `lost`, session ID;
 * `lost_node`, node name. The last two exist only while an entry is applied. */
static const uint8_t lost = 0;
static const uint8_t lost_node = 1;

static void ties_of(struct registry_key *key, struct rk_bytes node, struct rk_bytes check)
{
    registry_key_of(key, REGISTRY_CHECK, node, check);
    registry_key_part(key);
}

static struct rk_bytes tie_key(struct registry_key *key, const struct session_record *record,
                               uint32_t i, const struct rk_uuid *id)
{
    ties_of(key, session_set_has(record->on_host, i) ? record->host : record->node,
            record->checks[i]);
    registry_key_add(key, (struct rk_bytes){.data = id->bytes, .size = RK_UUID_SIZE});
    return registry_key_bytes(key);
}

static void ties_of_node(struct registry_key *key, struct rk_bytes node)
{
    registry_key_of(key, REGISTRY_NODE, node, (struct rk_bytes){.size = 0});
    registry_key_part(key);
}

static struct rk_bytes node_tie_key(struct registry_key *key, const struct session_record *record,
                                    const struct rk_uuid *id)
{
    ties_of_node(key, record->node);
    registry_key_add(key, (struct rk_bytes){.data = id->bytes, .size = RK_UUID_SIZE});
    return registry_key_bytes(key);
}

bool sm_ties_has_member(const struct session_record *record)
{
    return record->in_registry != (1U << record->checks_count) - 1;
}

void sm_ties_add(struct sm *sm, const struct session_record *record, const struct rk_uuid *id)
{
    struct registry_key key;

    sm_placed_add(sm, record->node, id);
    if (sm_ties_has_member(record)) {
        sm_catalog_tie(sm, record->node, id);
    }
    if (record->host.size > 0) { /* true for every session that was created on a registered node */
        omap_put(&sm->ties, &(struct omap_entry){.key = node_tie_key(&key, record, id)});
    }
    for (uint32_t i = 0; i < record->checks_count; i++) {
        if (session_set_has(record->in_registry, i)) {
            omap_put(&sm->ties, &(struct omap_entry){.key = tie_key(&key, record, i, id)});
        }
    }
}

void sm_ties_remove(struct sm *sm, const struct session_record *record, const struct rk_uuid *id)
{
    struct registry_key key;

    sm_placed_remove(sm, record->node, id);
    if (sm_ties_has_member(record)) {
        sm_catalog_untie(sm, record->node, id);
    }
    if (record->host.size > 0) {
        (void)omap_delete(&sm->ties, node_tie_key(&key, record, id));
    }
    for (uint32_t i = 0; i < record->checks_count; i++) {
        if (session_set_has(record->in_registry, i)) {
            (void)omap_delete(&sm->ties, tie_key(&key, record, i, id));
        }
    }
}

/* --- a new session --- */

static enum sm_reason check_find(const struct sm *sm, struct session_record *record, uint32_t i,
                                 bool prefers_host)
{
    const struct registry_root root = sm_registry(sm);
    struct registry_item check;
    struct registry_key key;

    if ((prefers_host &&
         registry_get(&root, REGISTRY_CHECK, record->host, record->checks[i], &check)) ||
        !registry_get(&root, REGISTRY_CHECK, record->node, record->checks[i], &check)) {
        record->on_host |= (uint16_t)(1U << i);
        if (!registry_get(&root, REGISTRY_CHECK, record->host, record->checks[i], &check)) {
            return SM_CHECK_UNKNOWN;
        }
    }
    if (registry_check_status(&check) == REGISTRY_CRITICAL) {
        return SM_CHECK_IS_CRITICAL;
    }
    ties_of(&key, check.node, check.id);
    return omap_prefix_total(sm->ties.root, registry_key_bytes(&key)).count < SM_CHECK_SESSIONS_MAX
               ? SM_DONE
               : SM_TOO_MANY_SESSIONS;
}

enum sm_reason sm_ties_find(const struct sm *sm, struct session_record *record, bool prefers_host,
                            struct rk_buf *ret_check)
{
    record->on_host = 0;
    for (uint32_t i = 0; i < record->checks_count; i++) {
        const enum sm_reason reason = session_set_has(record->in_registry, i)
                                          ? check_find(sm, record, i, prefers_host)
                                          : SM_DONE;
        if (reason != SM_DONE) {
            rk_buf_append(ret_check, record->checks[i].data, record->checks[i].size);
            return reason;
        }
    }
    return SM_DONE;
}

/* --- a check fails --- */

/* Finds the first key that begins with `prefix` and is greater than `after`. */
static bool tie_next(const struct sm *sm, struct rk_bytes prefix, struct rk_bytes after,
                     struct rk_bytes *ret)
{
    const struct omap_place first =
        omap_first_after(sm->ties.root, (struct omap_cut){.key = after, .side = OMAP_AFTER});
    struct omap_entry tie;

    if (first.item == NULL) {
        return false;
    }
    omap_item_read(first.item, &tie);
    *ret = tie.key;
    return rk_bytes_has_prefix(tie.key, prefix);
}

static struct rk_uuid session_of(struct rk_bytes tie)
{
    struct rk_uuid id;

    memcpy(id.bytes, tie.data + tie.size - RK_UUID_SIZE, RK_UUID_SIZE);
    return id;
}

/* Removes the first key that begins with `prefix`. Returns false if there is none. */
static bool take_first(struct sm *sm, struct rk_bytes prefix, struct rk_bytes *ret)
{
    return tie_next(sm, prefix, prefix, ret) && omap_delete(&sm->ties, *ret);
}

/* Queues a session or node for sm_ties_end_lost(). Sessions must not end during a command, because a
 * transaction checks all its locks before its first change. */
static void remember(struct sm *sm, uint8_t list, struct rk_bytes name)
{
    struct registry_key key;

    registry_key_begin(&key, list);
    registry_key_add(&key, name);
    omap_put(&sm->ties, &(struct omap_entry){.key = registry_key_bytes(&key)});
}

void sm_ties_lose(void *context, const struct registry_item *check)
{
    struct registry_key ties;
    struct rk_bytes tie;

    ties_of(&ties, check->node, check->id);
    while (take_first(context, registry_key_bytes(&ties), &tie)) {
        const struct rk_uuid id = session_of(tie);
        remember(context, lost, (struct rk_bytes){.data = id.bytes, .size = RK_UUID_SIZE});
    }
}

void sm_ties_lose_node(struct sm *sm, struct rk_bytes node)
{
    const struct sm_root root = sm_view(sm);
    struct sm_node member;

    if (!sm_node_get(&root, node, &member)) {
        remember(sm, lost_node, node);
    }
}

static void tied_expire(struct sm *sm, const struct registry_key *ties, const struct sm *spared)
{
    for (struct rk_bytes tie = registry_key_bytes(ties);
         tie_next(sm, registry_key_bytes(ties), tie, &tie);) {
        const struct rk_uuid id = session_of(tie);
        if (spared == NULL || !sm_session_exists(spared, &id)) {
            sm_session_set_overdue(sm, &id);
        }
    }
}

void sm_ties_expire(void *context, const struct registry_item *check)
{
    struct registry_key ties;

    ties_of(&ties, check->node, check->id);
    tied_expire(context, &ties, NULL);
}

void sm_ties_expire_node(struct sm *sm, struct rk_bytes node, const struct sm *present)
{
    struct registry_key ties;

    ties_of_node(&ties, node);
    tied_expire(sm, &ties, present);
}

/* The sessions that an entry has ended. */
struct endings {
    uint64_t locks_before;
    uint32_t count;
};

static struct endings endings_begin(const struct sm *sm)
{
    return (struct endings){.locks_before = omap_total(sm->locks.root).count};
}

/* The sessions may hold any number of locks, so one entry ends only as many as an expiry entry would. The leader
 * expires the others. sm_lock_count() cannot decide this, because it may differ between replicas. */
static void end_or_postpone(struct sm *sm, const struct sm_place *place, const struct rk_uuid *id,
                            struct endings *endings)
{
    if (endings->count < SM_EXPIRE_ITEMS_MAX &&
        endings->locks_before - omap_total(sm->locks.root).count < SM_SESSION_LOCKS_MAX) {
        sm->cause = SM_CAUSE_CHECK;
        sm_session_end(sm, place, id);
        endings->count++;
    } else {
        sm_session_set_overdue(sm, id);
    }
}

static void lost_nodes_end(struct sm *sm, const struct sm_place *place)
{
    struct endings endings = endings_begin(sm);
    struct registry_key ties;
    struct rk_bytes node;

    while (take_first(sm, (struct rk_bytes){.data = &lost_node, .size = 1}, &node)) {
        ties_of_node(&ties, (struct rk_bytes){.data = node.data + 1, .size = node.size - 1});
        for (struct rk_bytes tie = registry_key_bytes(&ties);
             tie_next(sm, registry_key_bytes(&ties), tie, &tie);) {
            const struct rk_uuid id = session_of(tie);
            end_or_postpone(sm, place, &id, &endings);
        }
    }
}

void sm_ties_end_lost(struct sm *sm, const struct sm_place *place)
{
    struct rk_bytes tie;

    if (sm->ties.root == NULL) {
        return;
    }
    struct endings endings = endings_begin(sm);
    while (take_first(sm, (struct rk_bytes){.data = &lost, .size = 1}, &tie)) {
        const struct rk_uuid id = session_of(tie);
        if (!sm_rules_at(sm->feature_level).postpones_sessions) {
            endings = endings_begin(sm); /* older versions end all of these sessions at once */
        }
        end_or_postpone(sm, place, &id, &endings);
    }
    lost_nodes_end(sm, place);
}
