/* read.h -- what is registered, at one root: nodes, the instances of services, and checks.
 *
 * An instance is (node, its ID), a check (node, its ID): the same ID on two nodes is two things.
 *
 * Thread: any, on a root that somebody holds; what is lent lives as long.
 */
#ifndef RK_REGISTRY_READ_H
#define RK_REGISTRY_READ_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "omap/omap.h"
#include "raft/types.h"
#include "registry/key.h"
#include "registry/record.h"

struct registry_root {
    const struct omap_node *rows; /* see key.h */
    const struct omap_node *orders;
};

struct registry_item {
    struct rk_bytes node;
    struct rk_bytes id; /* of a node empty */
    struct registry_record record;
    raft_index create_index;
    raft_index modify_index;
};

/* False: there is none; *ret is then untouched. Any name may be asked for. */
bool registry_get(const struct registry_root *root, enum registry_kind kind, struct rk_bytes node,
                  struct rk_bytes id, struct registry_item *ret);

/* Goes through items in the order of their names. */
struct registry_walk {
    struct registry_root root;
    const struct omap_node *map;
    struct omap_place place;
    struct registry_key prefix;
};
/* Instances or checks: all there are (`node` empty), or those of a node; by node, then by ID. */
void registry_walk_all(struct registry_walk *walk, const struct registry_root *root,
                       enum registry_kind kind, struct rk_bytes node);
/* The nodes after this one; empty: all. */
void registry_walk_nodes(struct registry_walk *walk, const struct registry_root *root,
                         struct rk_bytes after);
/* The instances of a service: by node, then by ID. */
void registry_walk_service(struct registry_walk *walk, const struct registry_root *root,
                           struct rk_bytes service);
/* Moves such a walk behind this instance, which need not exist. The names are legal or empty. */
void registry_walk_service_seek(struct registry_walk *walk, struct rk_bytes node,
                                struct rk_bytes id);
/* Finds the instances that a reader of such a walk may skip if it knows the service as of the index `since`.
 * Positions have the form NODE 0 ID, and an empty one precedes all instances. Returns the last position up to which
 * nothing was added, changed or removed, or false if there is no such instance after `position`. O(log n).
 * Changes from before the state was loaded, and the maintenance of the whole service, are not taken into account. */
bool registry_walk_service_unchanged(const struct registry_walk *walk, struct rk_bytes position,
                                     raft_index since, struct rk_bytes *ret);
/* The instances of a service that the node has. */
void registry_walk_on_node(struct registry_walk *walk, const struct registry_root *root,
                           struct rk_bytes service, struct rk_bytes node);
/* The checks of an instance, or those that are the node's own (`id` empty). */
void registry_walk_checks(struct registry_walk *walk, const struct registry_root *root,
                          struct rk_bytes node, struct rk_bytes id);
bool registry_walk_next(struct registry_walk *walk, struct registry_item *ret);

/* The service after `after` in the order of names; empty: the first. False: there is none. */
bool registry_service_next(const struct registry_root *root, struct rk_bytes after,
                           struct rk_bytes *ret);
/* The index of the last change of all that are of the kind; 0: there was none. */
raft_index registry_index(const struct registry_root *root, enum registry_kind kind);
/* That of anything that is shown with an instance of the service. *ret_is_absent: it has no instance,
 * and the index is that of the last service that went. */
raft_index registry_service_index(const struct registry_root *root, struct rk_bytes service,
                                  bool *ret_is_absent);

struct registry_counts {
    uint64_t nodes;
    uint64_t services; /* their names */
    uint64_t instances;
};
struct registry_counts registry_counts(const struct registry_root *root);

/* What a row says. False: it is none of a node, an instance or a check, or not legal. */
bool registry_item_read(const struct omap_entry *row, struct registry_item *ret);

/* Of a row that has changed: what is shown otherwise since. */
enum registry_change {
    REGISTRY_NO_SERVICE,
    REGISTRY_ONE_SERVICE,  /* *ret_service */
    REGISTRY_SERVICE_WENT, /* one that is not there any more */
};
enum registry_change registry_change_of(const struct omap_entry *row, struct rk_bytes *ret_service);

#endif
