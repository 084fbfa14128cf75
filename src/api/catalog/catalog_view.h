/* catalog_view.h -- nodes, services and checks as one catalog: what clients registered, and the cluster's own
 * members, each with its service `consul` and its check `serfHealth` (statemachine/catalog.h).
 *
 * What a member has is given the form of what is registered, so that all of it is shown alike.
 *
 * Thread: any, on a root that somebody holds; what is lent lives as long.
 */
#ifndef RK_API_CATALOG_CATALOG_VIEW_H
#define RK_API_CATALOG_CATALOG_VIEW_H

#include "registry/read.h"
#include "statemachine/query.h"

/* < 0, 0, > 0: in the order of names. */
int catalog_bytes_compare(struct rk_bytes a, struct rk_bytes b);

/* Points into itself: not to be copied. */
struct catalog_node {
    struct registry_item item; /* node and record; its indexes */
    bool is_member;
    struct sm_node member;
    uint16_t port; /* of the peer side */
    char id[RK_U64_DIGITS_MAX];
};

/* False: no such node; *ret is then undefined. */
bool catalog_node_get(const struct sm_root *root, struct rk_bytes name, struct catalog_node *ret);
/* The node after `after` in the order of names; empty: the first. False: there is none. */
bool catalog_node_next(const struct sm_root *root, struct rk_bytes after, struct catalog_node *ret);

/* A member's own service and its check. */
struct catalog_own {
    struct registry_item item;
    uint8_t number[2];
};
void catalog_member_service(const struct catalog_node *node, struct catalog_own *ret);
void catalog_member_check(const struct sm_node *member, struct catalog_own *ret);

/* The instances of a service, by node, then by ID. */
struct catalog_instances {
    struct registry_walk walk;
    struct registry_item next; /* that is registered */
    bool has_next;
    bool has_members; /* it is `consul`, and members are left: those after `member` */
    struct rk_bytes member;
};
struct catalog_instance {
    struct catalog_node node;
    struct catalog_own own;
    struct registry_item service;
    bool is_own; /* a member's `consul`, which nobody registered */
};
void catalog_instances_begin(struct catalog_instances *instances, const struct sm_root *root,
                             struct rk_bytes service);
/* Goes behind this instance, which need not exist, and the node's own. `node` is borrowed. */
void catalog_instances_seek(struct catalog_instances *instances, struct rk_bytes node,
                            struct rk_bytes id);
bool catalog_instances_next(struct catalog_instances *instances, const struct sm_root *root,
                            struct catalog_instance *ret);

#endif
