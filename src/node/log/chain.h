/* chain.h -- how entries join those that are here: an own one gets its header, a leader's is checked, and where a
 * leader's log differs the end goes. Thread: the node thread. */
#ifndef RK_NODE_LOG_CHAIN_H
#define RK_NODE_LOG_CHAIN_H

#include "network/wire.h"
#include "node/log/tail.h"
#include "raft/types.h"
#include "statemachine/cluster_time.h"

/* Gives an entry of this node's own, the next behind the tail, its header, into the memory that the frame points
 * to. Returns its chain. */
uint64_t chain_seal(const struct tail *tail, struct cluster_time *time, uint64_t now_ms,
                    const struct raft_entry *entry);

/* Whether an entry from the leader, the next behind the tail, follows what is here: a chain that does not is a
 * history that split although term and index agree. */
RK_MUST_USE bool chain_follows(const struct tail *tail, struct cluster_time *time, uint64_t now_ms,
                               const struct raft_entry *entry, uint64_t *ret_chain);

/* Drops the entries from `from` on, whose place those of `append` take. */
void chain_cut(struct tail *tail, raft_index from, const struct wire_message *append);

#endif
