/* history_upkeep.h -- the leader's part in the key history (statemachine/versions/versions.h).
 *
 * In a cluster that this process helped to bootstrap, the leader enables history before the first write. An upgraded
 * cluster is left alone, so that it can still be downgraded. While history is enabled, the leader proposes a trim when
 * versions are too old or too large, when the room under max-state-size changes, and when the history's clock is late.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_LEADER_HISTORY_UPKEEP_H
#define RK_NODE_LEADER_HISTORY_UPKEEP_H

#include "node/propose/proposals.h"
#include "statemachine/cluster_time.h"

struct history_upkeep {
    struct proposals *proposals; /* borrowed, like the next one */
    const struct cluster_time *time;
    bool is_new_cluster; /* and history has not been configured yet */
    struct raft_entry_id proposed;
    uint64_t due_ms; /* of the next check; UINT64_MAX: none until the state changes */
    uint64_t pause_until_ms;
};

/* Also maintains context->awaits_history. Call it before anything else is proposed in an iteration. */
void history_upkeep_turn(struct history_upkeep *upkeep);
uint64_t history_upkeep_deadline_ms(const struct history_upkeep *upkeep);

#endif
