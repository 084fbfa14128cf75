/* quorum.h -- all majority calculations.
 *
 * Elections, commits, CheckQuorum and read confirmation all need the highest value that a quorum has
 * reached. They share one function so that none can forget the old voters of a joint configuration (4.3). */
#ifndef RK_RAFT_QUORUM_H
#define RK_RAFT_QUORUM_H

#include <stdint.h>

#include "raft/types.h"

/* Returns a voter's value, such as its match_index, its last response time, or 1 for a granted vote. */
typedef uint64_t quorum_value(const void *context, raft_node_id voter);

/* Returns the size of a majority of `voters_count` voters. */
uint32_t quorum_size(uint32_t voters_count);

/* The greatest value that a quorum of `config` has reached: a majority of voters and, while the
 * configuration is joint, a majority of old_voters too. 0 when nobody votes. */
uint64_t quorum_reached(const struct raft_config *config, quorum_value *value, const void *context);

#endif
