/* catalog_view.h -- a merged view of the catalog: the items that clients registered, plus the cluster
 * members, each with its `consul` service and `serfHealth` check (statemachine/catalog.h).
 *
 * Member data is converted to registry items, so that the same code renders both.
 *
 * Thread: any. Results borrow from the root, which must stay held. */
#ifndef RK_API_CATALOG_CATALOG_VIEW_H
#define RK_API_CATALOG_CATALOG_VIEW_H

#include "registry/read.h"
#include "statemachine/query.h"

/* Self-referential: do not copy. */
struct catalog_node {
    struct registry_item item; /* the node's name, record and indexes */
    bool is_member;
    struct sm_node member;
    uint16_t port; /* a member's peer port */
    char id[RK_U64_DIGITS_MAX];
};

/* Returns false, leaving *ret undefined, if the node does not exist. */
bool catalog_node_get(const struct sm_root *root, struct rk_bytes name, struct catalog_node *ret);
/* Finds the next node by name, or the first if `after` is empty. Returns false at the end. */
bool catalog_node_next(const struct sm_root *root, struct rk_bytes after, struct catalog_node *ret);

/* Storage for a member's built-in `consul` instance or `serfHealth` check. */
struct catalog_own {
    struct registry_item item;
    uint8_t number[2];
};
void catalog_member_service(const struct catalog_node *node, struct catalog_own *ret);
void catalog_member_check(const struct sm_node *member, struct catalog_own *ret);

/* Iterates over the instances of a service, ordered by node and then by ID. */
struct catalog_instances {
    struct registry_walk walk;
    struct registry_item next; /* the next registered instance */
    bool has_next;
    bool has_members; /* the service is `consul`, and members after `member` remain */
    struct rk_bytes member;
};
struct catalog_instance {
    struct catalog_node node;
    struct catalog_own own;
    struct registry_item service;
    bool is_own; /* a member's built-in `consul` instance */
};
void catalog_instances_begin(struct catalog_instances *instances, const struct sm_root *root,
                             struct rk_bytes service);
/* Seeks past this instance, which need not exist, and past the node's built-in one. `node` is borrowed. */
void catalog_instances_seek(struct catalog_instances *instances, struct rk_bytes node,
                            struct rk_bytes id);
bool catalog_instances_next(struct catalog_instances *instances, const struct sm_root *root,
                            struct catalog_instance *ret);

/* For the files in scripts/unlinted. */
#define catalog_bytes_compare rk_bytes_compare

#endif
