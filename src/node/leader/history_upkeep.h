/* history_upkeep.h -- the leader's part in the key history (statemachine/versions/versions.h).
 *
 * In a new cluster, the leader enables history before the first write. A cluster that began without history is left alone,
 * because it would start to keep overwritten secrets that nobody has asked for.
 *
 * While history is enabled, the leader proposes a trim when versions are too old or too large, when the room under
 * max-state-size changes, and when the history's clock differs from its own. Until the timeline has begun, trims wait
 * for the time of a quorum.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_LEADER_HISTORY_UPKEEP_H
#define RK_NODE_LEADER_HISTORY_UPKEEP_H

#include "node/propose/proposals.h"
#include "statemachine/cluster_time.h"

struct history_upkeep {
    struct proposals *proposals; /* borrowed, like the next one */
    const struct cluster_time *time;
    struct raft_entry_id proposed;
    uint64_t due_ms; /* time of the next check; UINT64_MAX: none until the state changes */
    uint64_t pause_until_ms;
};

/* Also maintains context->awaits_history. Call it before anything else is proposed in an iteration. */
void history_upkeep_turn(struct history_upkeep *upkeep);
uint64_t history_upkeep_deadline_ms(const struct history_upkeep *upkeep);

#endif
