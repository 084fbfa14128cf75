/* sm_ties.c -- sessions that end with a check: with a member's serfHealth (sm_catalog.c), or with a check of
 * the registry, in the entry that makes it critical or removes it. */
#include "registry/check.h"
#include "statemachine/sm_internal.h"

_Static_assert((int)SESSION_HOST_SIZE_MAX == (int)REGISTRY_NAME_SIZE_MAX,
               "any host may have a session");

/* Keys of sm->ties: the row of a check, 0, a session's id; the same with the row of a node; or `lost`
 * and a session's id. */
static const uint8_t lost = 0;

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

/* Takes the first key with this beginning out. False: there is none. */
static bool take_first(struct sm *sm, struct rk_bytes prefix, struct rk_uuid *ret)
{
    const struct omap_place first =
        omap_first_after(sm->ties.root, (struct omap_cut){.key = prefix, .side = OMAP_BEFORE});
    struct omap_entry tie;

    if (first.item == NULL) {
        return false;
    }
    omap_item_read(first.item, &tie);
    memcpy(ret->bytes, tie.key.data + tie.key.size - RK_UUID_SIZE, RK_UUID_SIZE);
    return registry_begins_with(tie.key, prefix) && omap_delete(&sm->ties, tie.key);
}

/* They end after the command: a transaction has checked all its locks before its first change. */
static void lose(struct sm *sm, const struct registry_key *ties)
{
    struct registry_key key;
    struct rk_uuid id;

    while (take_first(sm, registry_key_bytes(ties), &id)) {
        registry_key_begin(&key, lost);
        registry_key_add(&key, (struct rk_bytes){.data = id.bytes, .size = RK_UUID_SIZE});
        omap_put(&sm->ties, &(struct omap_entry){.key = registry_key_bytes(&key)});
    }
}

void sm_ties_lose(void *context, const struct registry_item *check)
{
    struct registry_key ties;

    ties_of(&ties, check->node, check->id);
    lose(context, &ties);
}

void sm_ties_lose_node(struct sm *sm, struct rk_bytes node)
{
    const struct sm_root root = sm_view(sm);
    struct registry_key ties;
    struct sm_node member;

    if (!sm_node_get(&root, node, &member)) {
        ties_of_node(&ties, node);
        lose(sm, &ties);
    }
}

void sm_ties_end_lost(struct sm *sm, const struct sm_place *place)
{
    struct rk_uuid id;

    while (sm->ties.root != NULL &&
           take_first(sm, (struct rk_bytes){.data = &lost, .size = 1}, &id)) {
        sm->cause = SM_CAUSE_CHECK;
        sm_session_end(sm, place, &id);
    }
}
