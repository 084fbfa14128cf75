/* links.h -- finds the tokens and roles that refer to a policy, a role, an auth method or a service.
 *
 * The index is derived from the rows of store.h, so it is in no snapshot. It is kept in the registry's second map:
 *
 *   a TABLE KIND SIZE TARGET ID
 *
 * Thread: any thread may read a root that is held. Only the node thread writes.
 */
#ifndef RK_ACL_LINKS_H
#define RK_ACL_LINKS_H

#include "acl/store.h"

enum acl_link_kind { ACL_LINK_POLICY, ACL_LINK_ROLE, ACL_LINK_METHOD, ACL_LINK_SERVICE };

struct acl_link {
    enum acl_link_kind kind;
    struct rk_bytes target; /* the bytes of an ID, or a name */
};

/* Adds the links of an item to the index, or removes them. */
void acl_links_set(struct omap *orders, const struct acl_item *item, bool is_present);

/* Advances *id to the next item of the table that has the link. The zero ID precedes all others. Returns false at the
 * end. Only the first 255 bytes of a name are compared. */
bool acl_links_find_next(const struct omap_node *orders, enum acl_table table, struct acl_link link,
                         struct rk_uuid *id);

#endif
