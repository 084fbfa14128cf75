#include <stddef.h>

#include "base/assert.h"
#include "omap/omap.h"
#include "statemachine/apps/apps.h"
#include "statemachine/lookup.h"
#include "statemachine/query.h"
#include "statemachine/readable.h"
#include "statemachine/tombstones.h"

static bool is_key_absent(const struct sm_root *root, struct rk_bytes key)
{
    struct sm_kv_entry entry;

    return !sm_kv_get(root, key, &entry);
}

/* A deletion below the prefix has an index of its own: the prefix was there. */
static bool is_prefix_absent(const struct sm_root *root, struct rk_bytes prefix)
{
    return sm_kv_count(root, prefix) == 0 && sm_tombstones_index(root->tombstones, prefix) == 0 &&
           sm_tombstones_index(root->tombstones_old, prefix) == 0;
}

/* As sm_kv_index_of_prefix() would be if the hidden keys had never existed. */
static struct sm_topic_state readable_state(const struct sm_root *root,
                                            const struct sm_topic *topic)
{
    const raft_index index = sm_readable_index(root, topic->reader, topic->key);

    if (index == 0) {
        return (struct sm_topic_state){.index = root->kv_index > 0 ? root->kv_index : 1,
                                       .is_absent = true};
    }
    return (struct sm_topic_state){.index = index > root->tombstone_floor ? index
                                                                          : root->tombstone_floor};
}

static raft_index extra_index(const struct sm_root *root, enum registry_kind kind, raft_index least)
{
    const raft_index index = registry_index(&root->registry, kind);

    return index > least ? index : least;
}

static raft_index table_index(const struct sm_root *root, enum sm_topic_kind kind)
{
    if (kind == SM_TOPIC_COORDINATES) { /* they are shown as long as their nodes are there */
        return extra_index(root, REGISTRY_COORDINATE, sm_nodes_index(root));
    }
    if (kind == SM_TOPIC_EVENTS || kind == SM_TOPIC_QUERIES) {
        return extra_index(root, kind == SM_TOPIC_EVENTS ? REGISTRY_EVENT : REGISTRY_QUERY, 1);
    }
    if (kind == SM_TOPIC_ACL) {
        return root->acl_index > 0 ? root->acl_index : 1;
    }
    if (kind == SM_TOPIC_APPS) {
        return sm_apps_index(root);
    }
    if (kind == SM_TOPIC_NODES) {
        return sm_nodes_index(root);
    }
    if (kind == SM_TOPIC_CHECKS) {
        return sm_checks_index(root);
    }
    return kind == SM_TOPIC_CATALOG ? sm_catalog_index(root) : sm_session_index(root);
}

/* The match changes when a better one is removed, so the index of an inexact match includes that of the last
 * removal. The service without a name never exists and has that index. */
static struct sm_topic_state lookup_state(const struct sm_root *root, const struct sm_topic *topic)
{
    const struct rk_bytes found = sm_lookup_service(root, topic->reader, topic->key);
    struct sm_topic_state state = {.index = 0};
    bool is_absent = false;

    state.index = sm_service_index(root, found, &state.is_absent);
    if (omap_bytes_compare(found, topic->key) != 0) {
        const raft_index removed = sm_service_index(root, (struct rk_bytes){.size = 0}, &is_absent);
        state.index = removed > state.index ? removed : state.index;
    }
    return state;
}

/* The index is 0 unless the session holds the lock, or did until the key's prefix was deleted. */
static struct sm_topic_state acquired_state(const struct sm_root *root, struct rk_bytes name)
{
    const struct omap_item *item = omap_find(root->held, name);
    struct omap_entry entry = {.modify_index = 0};

    if (item != NULL) {
        omap_item_read(item, &entry);
    }
    return (struct sm_topic_state){.index = entry.modify_index};
}

struct sm_topic_state sm_topic_state(const struct sm_root *root, const struct sm_topic *topic)
{
    struct sm_topic_state state = {.index = 0};

    if (topic->kind == SM_TOPIC_SERVICE) {
        state.index = sm_service_index(root, topic->key, &state.is_absent);
        return state;
    }
    if (topic->kind == SM_TOPIC_APP) {
        return sm_app_topic_state(root, topic);
    }
    if (topic->kind == SM_TOPIC_SERVICE_LOOKUP) {
        return lookup_state(root, topic);
    }
    if (topic->kind == SM_TOPIC_KEY) {
        return (struct sm_topic_state){
            .index = sm_kv_index_of_key(root, topic->key),
            .is_absent = is_key_absent(root, topic->key),
        };
    }
    if (topic->kind == SM_TOPIC_ACQUIRED) {
        return acquired_state(root, topic->key);
    }
    if (topic->kind == SM_TOPIC_NODE || topic->kind == SM_TOPIC_NODE_HEALTH) {
        return sm_node_state(root, topic);
    }
    if (topic->kind >= SM_TOPIC_SESSIONS) {
        return (struct sm_topic_state){.index = table_index(root, topic->kind)};
    }
    RK_ASSERT(topic->kind == SM_TOPIC_PREFIX);
    if (topic->reader != NULL) {
        return readable_state(root, topic);
    }
    return (struct sm_topic_state){
        .index = sm_kv_index_of_prefix(root, topic->key),
        .is_absent = is_prefix_absent(root, topic->key),
    };
}
