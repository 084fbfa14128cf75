/* history_upkeep.h -- the leader's part in the key history (statemachine/versions/versions.h).
 *
 * In a new cluster, the leader enables history before the first write. An upgraded cluster is left alone, so that it can
 * still be downgraded. The log does not distinguish the two, so every member keeps context->is_new_cluster until history
 * is enabled. A node sets the flag when it bootstraps, or copies it from a member when it joins. A marker file preserves
 * the flag across restarts.
 *
 * While history is enabled, the leader proposes a trim when versions are too old or too large, when the room under
 * max-state-size changes, and when the history's clock differs from its own. It raises the feature level of an upgraded
 * cluster whose history is frozen in the future. Until the timeline has begun, trims wait for the time of a quorum.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_LEADER_HISTORY_UPKEEP_H
#define RK_NODE_LEADER_HISTORY_UPKEEP_H

#include "node/propose/proposals.h"
#include "statemachine/cluster_time.h"

struct history_upkeep {
    struct proposals *proposals; /* borrowed, like the next one */
    const struct cluster_time *time;
    const char *marker_path; /* borrowed; NULL: the flag is not persisted */
    bool has_marker;
    struct raft_entry_id proposed;
    uint64_t due_ms; /* time of the next check; UINT64_MAX: none until the state changes */
    uint64_t pause_until_ms;
};

/* Sets context->is_new_cluster if a file exists at `marker_path`, which may be NULL. */
void history_upkeep_open(struct history_upkeep *upkeep, struct proposals *proposals,
                         const struct cluster_time *time, const char *marker_path);

/* Also maintains context->awaits_history. Call it before anything else is proposed in an iteration. */
void history_upkeep_turn(struct history_upkeep *upkeep);
uint64_t history_upkeep_deadline_ms(const struct history_upkeep *upkeep);

#endif
