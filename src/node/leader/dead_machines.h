/* dead_machines.h -- marks the instances of a machine with a named proxy once it has died, and removes the marks when a proxy
 * has its name again. See "Dead machines" in docs/internals/proxy.md.
 *
 * A machine has died if its proxy's check has expired, and then its host check has failed or another machine's proxy has its
 * address. With local checks, the expiry suffices. The expired check is deleted, so every member remembers it for the case that it becomes the leader.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_LEADER_DEAD_MACHINES_H
#define RK_NODE_LEADER_DEAD_MACHINES_H

#include "node/propose/proposals.h"
#include "omap/omap.h"
#include "registry/read.h"

struct dead_machines {
    struct proposals *proposals; /* borrowed */
    struct omap_heap heap;
    /* By host: the notes of the expired check, the index of its removal, and in `flags` whether it had local checks. */
    struct omap lost;
    uint32_t lost_count;
    /* By registry key: the instances of lost hosts that have registered again without a change. */
    struct omap confirmed;
    struct omap due;               /* on the leader, the hosts that may need an entry */
    struct raft_entry_id proposed; /* the latest entry */
    uint64_t retry_ms;
};

void dead_machines_open(struct dead_machines *machines, struct proposals *proposals);
void dead_machines_close(struct dead_machines *machines);

/* Must be called on every member before it applies the command of the entry `id`. */
void dead_machines_applying(struct dead_machines *machines, struct raft_entry_id id,
                            struct rk_bytes command);

/* Must be called on every member after it has applied a registration of this instance. */
void dead_machines_registered(struct dead_machines *machines, struct rk_bytes node,
                              struct rk_bytes id);

/* On the leader: takes each check that has changed, and all checks at the start of a term. */
void dead_machines_follow(struct dead_machines *machines, const struct registry_item *check);

void dead_machines_turn(struct dead_machines *machines);
uint64_t dead_machines_deadline_ms(const struct dead_machines *machines); /* UINT64_MAX: none */

#endif
