/* config.h -- cluster configurations (dissertation 4), and tracking of the current one.
 *
 * A node uses the latest configuration in its log, committed or not (4.1). A leader appends a
 * configuration only after the previous one has committed. A truncation can therefore undo at most one
 * configuration, so only one previous configuration is kept. */
#ifndef RK_RAFT_CONFIG_H
#define RK_RAFT_CONFIG_H

#include <stdbool.h>

#include "raft/types.h"

/* Checks that IDs are nonzero and strictly ascending, counts are within their limits, no learner is a
 * voter, and a joint configuration has new voters. The empty configuration is valid. */
bool config_is_valid(const struct raft_config *config);

/* Whether there are no voters. */
bool config_is_empty(const struct raft_config *config);

/* Whether decisions need a majority of both the old and the new voters (4.3). */
bool config_is_joint(const struct raft_config *config);

/* Whether `id` is among the old or the new voters. */
bool config_is_voter(const struct raft_config *config, raft_node_id id);

/* Whether `id` is a voter or a learner. */
bool config_is_member(const struct raft_config *config, raft_node_id id);

/* Whether `id` is the only voter, counting both halves of a joint configuration. */
bool config_is_alone(const struct raft_config *config, raft_node_id id);

/* Whether `next` may be proposed after `now`. It must change only learners, enter a joint configuration
 * whose old voters are the current voters, or leave a joint configuration. Every change of voters thus
 * uses joint consensus, so the quorums of successive configurations overlap. */
bool config_may_follow(const struct raft_config *now, const struct raft_config *next);

/* The current configuration, and the previous one for rollback. Invariant: former_index <= index. */
struct config_log {
    struct raft_config now;
    raft_index index; /* log index of `now`; the log's base if `now` came from there */
    struct raft_config former;
    raft_index former_index;
};

void config_log_init(struct config_log *log, const struct raft_config *config, raft_index index);

/* Makes `config` current. Its `index` must be above that of the current one (asserted). */
void config_log_append(struct config_log *log, const struct raft_config *config, raft_index index);

/* Handles the removal of entries >= `from`, which must be above former_index (asserted). Returns true if
 * the configuration was rolled back. */
bool config_log_truncate(struct config_log *log, raft_index from);

#endif
