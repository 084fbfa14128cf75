#include "acl/links.h"

#include <string.h>

#include "acl/identity.h"

enum { HEAD_SIZE = 4, TARGET_SIZE_MAX = UINT8_MAX };

struct link_key {
    uint8_t bytes[HEAD_SIZE + TARGET_SIZE_MAX + RK_UUID_SIZE];
};

static struct rk_bytes key_of(struct link_key *key, enum acl_table table, struct acl_link link,
                              const struct rk_uuid *id)
{
    const uint32_t size = link.target.size < TARGET_SIZE_MAX ? link.target.size : TARGET_SIZE_MAX;
    const uint8_t head[HEAD_SIZE] = {ACL_ROW, (uint8_t)table, (uint8_t)link.kind, (uint8_t)size};

    memcpy(key->bytes, head, HEAD_SIZE);
    rk_bytes_copy(key->bytes + HEAD_SIZE,
                  (struct rk_bytes){.data = link.target.data, .size = size});
    memcpy(key->bytes + HEAD_SIZE + size, id->bytes, RK_UUID_SIZE);
    return (struct rk_bytes){.data = key->bytes, .size = HEAD_SIZE + size + RK_UUID_SIZE};
}

static void link_set(struct omap *orders, const struct acl_item *item, struct acl_link link,
                     bool is_present)
{
    struct link_key room;
    const struct rk_bytes key = key_of(&room, item->table, link, &item->id);

    if (is_present) {
        omap_put(orders, &(struct omap_entry){.key = key});
    } else {
        (void)omap_delete(orders, key);
    }
}

static void ids_set(struct omap *orders, const struct acl_item *item, enum acl_link_kind kind,
                    bool is_present)
{
    const struct rk_bytes ids =
        item->fields[kind == ACL_LINK_POLICY ? ACL_POLICY_LINKS : ACL_TOKEN_ROLES];

    for (uint32_t at = 0; at < ids.size; at += RK_UUID_SIZE) {
        const struct rk_bytes id = {.data = ids.data + at, .size = RK_UUID_SIZE};
        link_set(orders, item, (struct acl_link){kind, id}, is_present);
    }
}

void acl_links_set(struct omap *orders, const struct acl_item *item, bool is_present)
{
    const struct rk_bytes method = item->fields[ACL_TOKEN_METHOD];
    struct rk_bytes identities = item->fields[ACL_IDENTITIES];
    struct acl_identity identity;

    if (item->table == ACL_TOKENS || item->table == ACL_ROLES) {
        ids_set(orders, item, ACL_LINK_POLICY, is_present);
    }
    if (item->table != ACL_TOKENS) {
        return;
    }
    ids_set(orders, item, ACL_LINK_ROLE, is_present);
    if (method.size > 0) {
        link_set(orders, item, (struct acl_link){ACL_LINK_METHOD, method}, is_present);
    }
    while (acl_identity_next(&identities, &identity)) {
        if (acl_identity_is_of_service(identity.kind)) {
            link_set(orders, item, (struct acl_link){ACL_LINK_SERVICE, identity.name}, is_present);
        }
    }
}

bool acl_links_find_next(const struct omap_node *orders, enum acl_table table, struct acl_link link,
                         struct rk_uuid *id)
{
    struct link_key room;
    const struct omap_cut after = {.key = key_of(&room, table, link, id), .side = OMAP_AFTER};
    const struct rk_bytes prefix = {.data = room.bytes, .size = after.key.size - RK_UUID_SIZE};
    const struct omap_item *next = omap_first_after(orders, after).item;

    if (next == NULL || !rk_bytes_has_prefix(omap_item_key(next), prefix)) {
        return false;
    }
    memcpy(id->bytes, omap_item_key(next).data + prefix.size, RK_UUID_SIZE);
    return true;
}
