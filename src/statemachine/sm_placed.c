/* sm_placed.c -- the index of sessions by node. It is derived from the sessions, so it is in no snapshot. */
#include <string.h>

#include "base/assert.h"
#include "statemachine/sm_internal.h"

struct placed_key {
    uint8_t bytes[1 + RK_NODE_NAME_SIZE_MAX + RK_UUID_SIZE];
};

/* The size comes first because the name of a session's node may contain any byte. */
static struct rk_bytes key_of(struct placed_key *key, struct rk_bytes node,
                              const struct rk_uuid *id)
{
    RK_ASSERT(node.size <= RK_NODE_NAME_SIZE_MAX);
    key->bytes[0] = (uint8_t)node.size;
    rk_bytes_copy(key->bytes + 1, node);
    memcpy(key->bytes + 1 + node.size, id->bytes, RK_UUID_SIZE);
    return (struct rk_bytes){.data = key->bytes, .size = 1 + node.size + RK_UUID_SIZE};
}

void sm_placed_add(struct sm *sm, struct rk_bytes node, const struct rk_uuid *id)
{
    struct placed_key key;

    omap_put(&sm->placed, &(struct omap_entry){.key = key_of(&key, node, id)});
}

void sm_placed_remove(struct sm *sm, struct rk_bytes node, const struct rk_uuid *id)
{
    struct placed_key key;

    (void)omap_delete(&sm->placed, key_of(&key, node, id));
}

bool sm_session_next_on(const struct sm_root *root, struct rk_bytes node, const struct rk_uuid *id,
                        struct sm_session *ret)
{
    struct rk_uuid next = id != NULL ? *id : (struct rk_uuid){.bytes = {0}};
    struct placed_key key;
    const struct omap_cut cut = {.key = key_of(&key, node, &next),
                                 .side = id != NULL ? OMAP_AFTER : OMAP_BEFORE};
    const struct rk_bytes prefix = {.data = key.bytes, .size = cut.key.size - RK_UUID_SIZE};
    const struct omap_item *item = omap_first_after(root->placed, cut).item;

    if (item == NULL || !rk_bytes_has_prefix(omap_item_key(item), prefix)) {
        return false;
    }
    memcpy(next.bytes, omap_item_key(item).data + prefix.size, RK_UUID_SIZE);
    const bool exists = sm_session_get(root, &next, ret);
    RK_ASSERT(exists);
    return true;
}
