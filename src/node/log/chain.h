/* chain.h -- maintains the log's hash chain as entries are appended or truncated. The chain hash of
 * an entry covers all entries before it. Thread: the node thread. */
#ifndef RK_NODE_LOG_CHAIN_H
#define RK_NODE_LOG_CHAIN_H

#include "network/wire.h"
#include "node/log/tail.h"
#include "raft/types.h"
#include "statemachine/cluster_time.h"

/* Writes the header of this leader's next entry into the entry's frame. Returns its chain hash. */
uint64_t chain_seal(const struct tail *tail, struct cluster_time *time, uint64_t now_ms,
                    const struct raft_entry *entry);

/* Verifies that the next entry from a leader continues the local chain. If it does not, the two logs
 * have diverged although their terms and indexes match. */
RK_MUST_USE bool chain_follows(const struct tail *tail, struct cluster_time *time, uint64_t now_ms,
                               const struct raft_entry *entry, uint64_t *ret_chain);

/* Truncates the tail from index `from` on, to make room for the entries of `append`. */
void chain_truncate(struct tail *tail, raft_index from, const struct wire_message *append);

#endif
