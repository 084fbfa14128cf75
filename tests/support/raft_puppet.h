/* raft_puppet.h -- tests one real core, node 1, against peers that the test scripts.
 *
 * `cluster` is driven manually. Node 1's messages stay in flight, and the test fakes the responses. */
#ifndef RK_TESTS_SUPPORT_RAFT_PUPPET_H
#define RK_TESTS_SUPPORT_RAFT_PUPPET_H

#include "support/raft_cluster.h"

/* The cluster of the running test. */
extern struct cluster *cluster;

/* `nodes_count` voters, the election timeout 1000 ms, the heartbeat interval 100 ms. */
void puppet_start(uint32_t nodes_count);
void puppet_stop(void);

/* Restarts node 1 with a log of these terms. The last is its current term. */
void puppet_log(const raft_term *terms, uint32_t count);
/* Node 1 wins an election by the vote of node 3; its no-op is durable on its own disk. */
void puppet_lead(void);

struct raft_view view(void);             /* of node 1 */
const struct raft_message *answer(void); /* what node 1 sent last in its latest step */
uint32_t answers_count(void);            /* how many messages its latest step sent */
raft_term term_at(raft_index index);     /* in node 1's log; 0 past its end */

/* These deliver a request from `from` to node 1. `terms` gives the term of each entry. */
void say_heartbeat(raft_node_id from, raft_term term, raft_index commit);
void say_append(raft_node_id from, raft_term term, struct raft_entry_id previous,
                const raft_term *terms, uint32_t count);
void say_append_commit(raft_node_id from, raft_term term, struct raft_entry_id previous,
                       raft_index commit);
void say_vote(raft_node_id from, raft_term term, struct raft_entry_id last);
void say_pre_vote(raft_node_id from, raft_term term, struct raft_entry_id last);
/* Offers a snapshot, with the given sequence number. */
void say_snapshot(raft_node_id from, raft_term term, const struct raft_snapshot *snapshot,
                  uint64_t sequence);
void say_timeout_now(raft_node_id from, raft_term term);

/* These respond to node 1's latest matching request to `from`, which must be in flight. */
void grant(raft_node_id from);
void accept(raft_node_id from, raft_index match);
void refuse(raft_node_id from, struct raft_entry_id hint);
/* Reports node 1's latest snapshot offer as installed or rejected. */
void install(raft_node_id from, bool is_accepted);
void confirm(raft_node_id from); /* the latest heartbeat round */

/* The latest message of that type that node 1 sent to `to` and that is in flight; NULL: none. */
const struct raft_message *sent(enum raft_message_type type, raft_node_id to);
/* Forgets all that is in flight. */
void clear_flight(void);

/* A Check fixture with three voters. */
void puppet_start_three(void);

/* Node 1 leads, nodes 2 and 3 have accepted its no-op, and no message is in flight. */
void puppet_lead_settled(void);

/* Delivers `message` to node 1. */
void say(struct raft_message message);

/* Responds to a heartbeat that need not be in flight. The log of `from` ends at `last`. */
void say_confirmed(raft_node_id from, raft_term term, uint64_t round, raft_index last);

/* Node 2, the leader of term 1, sends the first entry of the log. */
void say_entry(enum raft_entry_type type, const struct raft_config *config);

#endif
