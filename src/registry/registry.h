/* registry.h -- the registry's write side: nodes, instances of services and checks come, change and go.
 *
 * Pure: a part of the replicated state machine, which hands it the index of the entry. What changes nothing
 * gets no new index. A service has an index of its own: it moves with whatever is shown with its instances,
 * which are their checks and their nodes too, and with nothing else.
 *
 * Thread: the node thread.
 */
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
    REGISTRY_NODE_SERVICES_MAX = 1 << 11, /* a change of a node is one of all on it, in one turn */
    REGISTRY_CHECKS_MAX = 64,             /* of an instance, or of a node itself */
};

/* Two maps of the state machine's heap. */
struct registry {
    struct omap rows; /* see key.h */
    struct omap orders;
    bool has_touched;     /* see registry_entry_end() */
    raft_index acl_index; /* of the last change of a token or policy; 0: never bootstrapped */
    /* Told of each check that is put as critical, or removed; it must not change the registry. May be NULL. */
    void (*on_check_lost)(void *owner, const struct registry_item *check);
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

/* Everything is borrowed. Records are encoded, and legal. */
struct registry_registration {
    struct rk_bytes node;
    bool has_node; /* else the node stays as it is */
    struct rk_bytes node_record;
    bool is_node_known;             /* a member: it needs no row to have services */
    struct rk_bytes member_address; /* where that is; empty: it is none, or does not say */
    uint64_t time_ms;               /* cluster time */
    struct rk_bytes service_id;     /* empty: none */
    struct rk_bytes service_record;
    struct registry_sidecar sidecar;
    struct rk_bytes checks; /* encoded, one behind the other: registry_check_put() */
    bool keeps_status;      /* a check that is there keeps status and output */
    bool adds_only;         /* a check that is there stays as it is */
    bool replaces_checks;   /* the instance's other checks go */
};

/* u32 size, and so many bytes. */
void registry_part_put(struct rk_buf *buf, struct rk_bytes part);
bool registry_part_take(struct rk_bytes *rest, struct rk_bytes *ret);

void registry_check_put(struct rk_buf *buf, struct rk_bytes id, struct rk_bytes record);
/* Takes one off the front; false: there is none, or it is not legal. */
bool registry_check_next(struct rk_bytes *rest, struct rk_bytes *ret_id,
                         struct rk_bytes *ret_record);

enum registry_refusal {
    REGISTRY_NODE_UNKNOWN,
    REGISTRY_SERVICE_UNKNOWN, /* `check` is of `service` */
    REGISTRY_TOO_MANY,        /* past a limit above */
};
struct registry_fault {
    enum registry_refusal refusal;
    struct rk_bytes service;
    struct rk_bytes check;
};

/* All of it; or nothing, and *ret_fault says why. */
bool registry_register(struct registry *registry, raft_index index,
                       const struct registry_registration *registration,
                       struct registry_fault *ret_fault);

/* Whether it would change a node that is there, or make one that outlives what is on it. Thread: any. */
bool registry_defines_node(const struct registry_root *root,
                           const struct registry_registration *registration);

/* The check, which is there, has another status and output. */
void registry_check_set(struct registry *registry, raft_index index,
                        const struct registry_item *check, enum registry_status status,
                        struct rk_bytes output);

/* An instance with its checks, a check, or all of the node. False: there was none. A host goes with the last
 * that it had. */
bool registry_deregister(struct registry *registry, raft_index index, enum registry_kind kind,
                         struct rk_bytes node, struct rk_bytes id);

/* A member is at this address (empty: it does not say). The row of the node, if it has one, says so too: its
 * services are still there when it is a member no more. */
void registry_node_move(struct registry *registry, raft_index index, struct rk_bytes name,
                        struct rk_bytes address);

/* The node is a member no more, and was silent before: those of its instances that no check looks at go, as
 * nobody would learn that they have ended. */
void registry_unchecked_remove(struct registry *registry, raft_index index, struct rk_bytes node);

/* What is shown of the node elsewhere has changed. */
void registry_touch_node(struct registry *registry, raft_index index, struct rk_bytes node);

/* All that was there may be gone, as after a restore: every index is at least this. */
void registry_touch_all(struct registry *registry, raft_index index);

/* After each entry: forgets which nodes it has touched. */
void registry_entry_end(struct registry *registry);

/* --- the image --- */

/* Whether an image may have this row. Any set of such rows is a registry. */
bool registry_row_is_legal(const struct omap_entry *row);
/* Whether its flags, unless 0, are a cluster time. */
bool registry_row_may_end(const struct omap_entry *row);
/* A row that was read is put in by the caller; this is what follows from it. */
void registry_follow(struct registry *registry, const struct omap_entry *row);
void registry_rebuild(struct registry *registry);

#endif
