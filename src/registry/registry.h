/* registry.h -- writes to the catalog (the "registry"): adds, updates and removes nodes, instances and
 * checks.
 *
 * This is a deterministic part of the state machine, which passes in the log index. A write that changes
 * nothing advances no index. Each service has its own modify index, which advances exactly when its
 * instances, their checks or their nodes change.
 *
 * Thread: the node thread. */
#ifndef RK_REGISTRY_REGISTRY_H
#define RK_REGISTRY_REGISTRY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "omap/omap.h"
#include "raft/types.h"
#include "registry/read.h"
#include "registry/record.h"

enum {
    REGISTRY_SERVICES_MAX = 1 << 20, /* instances */
    REGISTRY_NODES_MAX = 1 << 18,
    REGISTRY_NODE_SERVICES_MAX = 1 << 11, /* bounds the work of applying one node change */
    REGISTRY_CHECKS_MAX = 64,             /* per instance, and for the node's own checks */
};

/* Both maps are allocated from the state machine's heap. */
struct registry {
    struct omap rows; /* see key.h */
    struct omap orders;
    bool has_touched;     /* see registry_entry_end() */
    bool has_quotas;      /* some row is a quota (quota_row.h); saves each write a search */
    raft_index acl_index; /* index of the last ACL change; 0 before ACL bootstrap */
    uint64_t wall_ms;     /* Unix time of the entry that is being applied; 0: unknown */
    uint64_t epoch_ms; /* wall_ms less cluster time, which downtime and steps of the clock change */
    /* Cluster time of the entry, for the rules of life.h. It is 0 at the feature levels that lack them. */
    uint64_t time_ms;
    /* Called when a check is stored as critical or is removed. It must not modify the registry. May be
     * NULL. */
    void (*on_check_lost)(void *owner, const struct registry_item *check);
    /* The same when an instance is removed or moves to another service. */
    void (*on_instance_left)(void *owner, const struct registry_item *instance);
    /* The same after a check was stored with any status. */
    void (*on_check_stored)(void *owner, const struct registry_item *check);
    void *owner;
};

static inline struct registry_root registry_view(const struct registry *registry)
{
    return (struct registry_root){.rows = registry->rows.root, .orders = registry->orders.root};
}

/* A second instance in a registration: sidecar.h. */
struct registry_sidecar {
    struct rk_bytes id; /* empty: none */
    struct rk_bytes record;
    struct rk_bytes checks;
};

/* All fields are borrowed. Records are encoded and valid. */
struct registry_registration {
    struct rk_bytes node;
    bool has_node; /* if false, the node is left unchanged */
    struct rk_bytes node_record;
    bool is_node_known;             /* the node is a member, so it needs no row */
    struct rk_bytes member_address; /* empty if not a member, or unknown */
    uint64_t time_ms;               /* cluster time */
    struct rk_bytes service_id;     /* empty: none */
    struct rk_bytes service_record;
    struct registry_sidecar sidecar;
    struct rk_bytes checks; /* a sequence encoded by registry_check_put() */
    bool keeps_status;      /* existing checks keep their status and output */
    bool adds_only;         /* existing checks are left unchanged */
    bool replaces_checks;   /* remove the instance's other checks */
    bool moves_host;        /* node_record's address counts even if the instance has its own */
    bool guards_checks;     /* the rules of check_owner.h apply */
};

/* A part is encoded as a u32 size followed by the bytes. */
void registry_part_put(struct rk_buf *buf, struct rk_bytes part);
bool registry_part_take(struct rk_bytes *rest, struct rk_bytes *ret);

void registry_check_put(struct rk_buf *buf, struct rk_bytes id, struct rk_bytes record);
/* Consumes one check from *rest. Returns false at the end or if it is invalid. */
bool registry_check_next(struct rk_bytes *rest, struct rk_bytes *ret_id,
                         struct rk_bytes *ret_record);

enum registry_refusal {
    REGISTRY_NODE_UNKNOWN,
    REGISTRY_SERVICE_UNKNOWN, /* `check` refers to the missing instance `service` */
    REGISTRY_TOO_MANY,        /* one of the limits above would be exceeded */
    REGISTRY_CHECK_TAKEN,     /* `check` belongs to the instance `service`, or to the node */
};
struct registry_fault {
    enum registry_refusal refusal;
    struct rk_bytes service;
    struct rk_bytes check;
};

/* Applies the registration atomically. On failure, changes nothing and sets *ret_fault. */
bool registry_register(struct registry *registry, raft_index index,
                       const struct registry_registration *registration,
                       struct registry_fault *ret_fault);

/* Returns true if it would change an existing node, or create one that outlives its services. Thread: any. */
bool registry_defines_node(const struct registry_root *root,
                           const struct registry_registration *registration);

/* Sets the status and output of an existing check. */
void registry_check_set(struct registry *registry, raft_index index,
                        const struct registry_item *check, enum registry_status status,
                        struct rk_bytes output);
/* Raises the modify index of an existing check, as if it had changed. */
void registry_check_touch(struct registry *registry, raft_index index, struct rk_bytes node,
                          struct rk_bytes id);
/* Makes an existing check critical and without a result, as if it had just been registered. */
void registry_check_reset(struct registry *registry, raft_index index, struct rk_bytes node,
                          struct rk_bytes id);

/* Removes an instance with its checks, a check, or a node with everything on it. Returns false if the item
 * does not exist. An implicit host is removed with its last service or check. */
bool registry_deregister(struct registry *registry, raft_index index, enum registry_kind kind,
                         struct rk_bytes node, struct rk_bytes id);

/* Copies a member's address, unless it is empty, to its node row, if there is one, so that its services keep
 * the address after the member leaves the cluster. */
void registry_node_move(struct registry *registry, raft_index index, struct rk_bytes name,
                        struct rk_bytes address);

/* Gives the node of a former member a host check that has been answered before. If the member was unreachable, the check is
 * critical, and begins with its `peer_port`. Returns false if the node is not an implicit host, and so gets none. */
bool registry_host_adopt(struct registry *registry, raft_index index, struct rk_bytes name,
                         bool is_alive, uint16_t peer_port);

/* Removes the node's instances that have no check, since nothing else would detect their failure. */
void registry_unchecked_remove(struct registry *registry, raft_index index, struct rk_bytes node);

/* Marks all services on the node as changed, because data that is listed with them has changed. */
void registry_touch_node(struct registry *registry, raft_index index, struct rk_bytes node);

/* Raises every index to at least `index`. Used after a restore, which may have removed anything. */
void registry_touch_all(struct registry *registry, raft_index index);

/* Call this after each log entry to clear the set of touched nodes. */
void registry_entry_end(struct registry *registry);

/* --- loading snapshots --- */

/* Validates a row from a snapshot. Any set of valid rows forms a valid registry. */
bool registry_row_is_legal(const struct omap_entry *row);
/* Returns true if the row's flags, unless 0, are an expiry in cluster time. */
bool registry_row_may_end(const struct omap_entry *row);
/* Updates the derived data for a loaded row, which the caller inserts itself. */
void registry_follow(struct registry *registry, const struct omap_entry *row);
void registry_rebuild(struct registry *registry);

#endif
