/* read.h -- reads nodes, service instances and checks from one root.
 *
 * Instances and checks are identified by (node, ID), so different nodes may use the same ID.
 *
 * Thread: any. Results borrow from the root, which must stay held. */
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
    struct rk_bytes id; /* empty for a node */
    struct registry_record record;
    raft_index create_index;
    raft_index modify_index;
    uint64_t stamp_ms; /* see life.h */
};

/* Returns false, leaving *ret untouched, if the item does not exist. The names need not be valid. */
bool registry_get(const struct registry_root *root, enum registry_kind kind, struct rk_bytes node,
                  struct rk_bytes id, struct registry_item *ret);

/* An iterator over items in name order. */
struct registry_walk {
    struct registry_root root;
    const struct omap_node *map;
    struct omap_place place;
    struct registry_key prefix;
};
/* Iterates over a node's instances or checks, or all if `node` is empty, ordered by node and ID. */
void registry_walk_all(struct registry_walk *walk, const struct registry_root *root,
                       enum registry_kind kind, struct rk_bytes node);
/* Iterates over the nodes after `after`, or all if it is empty. */
void registry_walk_nodes(struct registry_walk *walk, const struct registry_root *root,
                         struct rk_bytes after);
/* The instances of a service: by node, then by ID. */
void registry_walk_service(struct registry_walk *walk, const struct registry_root *root,
                           struct rk_bytes service);
/* Seeks a service walk past this instance, which need not exist. The names must be valid or empty. */
void registry_walk_service_seek(struct registry_walk *walk, struct rk_bytes node,
                                struct rk_bytes id);
/* Finds the instances that a reader of such a walk may skip if it knows the service as of the index `since`.
 * Positions have the form NODE 0 ID, and an empty one precedes all instances. Returns the last position up to which
 * nothing was added, changed or removed, or false if there is no such instance after `position`. O(log n).
 * Changes from before the state was loaded, and the maintenance of the whole service, are not taken into account. */
bool registry_walk_service_unchanged(const struct registry_walk *walk, struct rk_bytes position,
                                     raft_index since, struct rk_bytes *ret);
/* Advances *position to the next instance of the service that has changed since the index `since`, by the same rules. */
bool registry_service_next_change(const struct registry_root *root, struct rk_bytes service,
                                  raft_index since, struct rk_bytes *position);
/* The instances of a service that the node has. */
void registry_walk_on_node(struct registry_walk *walk, const struct registry_root *root,
                           struct rk_bytes service, struct rk_bytes node);
/* The checks of an instance, or those that are the node's own (`id` empty). */
void registry_walk_checks(struct registry_walk *walk, const struct registry_root *root,
                          struct rk_bytes node, struct rk_bytes id);
/* The checks with a status other than passing, ordered by node and ID. */
void registry_walk_failing(struct registry_walk *walk, const struct registry_root *root,
                           enum registry_status status);
bool registry_walk_next(struct registry_walk *walk, struct registry_item *ret);

/* Finds the next service by name, or the first if `after` is empty. Returns false at the end. */
bool registry_service_next(const struct registry_root *root, struct rk_bytes after,
                           struct rk_bytes *ret);
/* Returns the index of the last change to any item of this kind, or 0. */
raft_index registry_index(const struct registry_root *root, enum registry_kind kind);
/* Returns the index at which a check was last removed, or the maintenance of a whole service began or ended. */
raft_index registry_check_removal_index(const struct registry_root *root);
/* Returns the index of the last change to the service's instances, their nodes or their checks. If it has
 * no instances, sets *ret_is_absent and returns the index at which any service was last removed. */
raft_index registry_service_index(const struct registry_root *root, struct rk_bytes service,
                                  bool *ret_is_absent);

/* Returns the totals, without the size, of a node's row, its instances and, optionally, all checks that are listed for it.
 * index_max also covers removals from other nodes, but the digest does not. The name must be valid. */
struct omap_total registry_node_total(const struct registry_root *root, struct rk_bytes node,
                                      bool with_checks);

struct registry_counts {
    uint64_t nodes;
    uint64_t services; /* distinct service names */
    uint64_t instances;
};
struct registry_counts registry_counts(const struct registry_root *root);

/* Decodes a node, instance or check row. Returns false for other or invalid rows. */
bool registry_item_read(const struct omap_entry *row, struct registry_item *ret);

/* The effect of a changed row on the listings of services and nodes. */
enum registry_change {
    REGISTRY_NO_SERVICE,
    REGISTRY_ONE_SERVICE,  /* the service *ret_name changed */
    REGISTRY_SERVICE_WENT, /* some service was removed */
    REGISTRY_ONE_NODE,     /* the node *ret_name, or an instance or check on it, was stored */
    REGISTRY_ANY_NODE,     /* such an item was removed, or the maintenance of a service changed */
};
enum registry_change registry_change_of(const struct omap_entry *row, struct rk_bytes *ret_name);

#endif
