/* member_health.h -- the leader's view of the members: reachability, ability to vote, and catch-up.
 *
 * A member catches up in rounds (dissertation 4.2.1), each of which replicates the log as it was when the round
 * began. After a round shorter than an election timeout, the member would delay commits no longer than an
 * election does. Thread: the node thread. */
#ifndef RK_NODE_PEER_MEMBER_HEALTH_H
#define RK_NODE_PEER_MEMBER_HEALTH_H

#include "node/common/context.h"

struct node_peers;

struct member_fact {
    bool is_alive;     /* it is this node, or responded within an election timeout */
    bool may_vote;     /* it is alive, its log is intact and its state has not diverged */
    bool is_there;     /* it is alive, and no other node has responded at its address since */
    bool is_caught_up; /* making it a voter would not delay commits */
    raft_index match_index;
};

/* members[i] describes context->membership.members[i]. */
struct member_facts {
    raft_index config_index;
    bool is_config_committed;
    raft_index last_index;
    struct member_fact members[RAFT_MEMBERS_MAX];
};

/* Updates the catch-up rounds and liveness of the peers. The leader calls it in every iteration. */
void member_facts_turn(struct node_peers *peers, const struct node_context *context);
/* Meaningful only on the leader. */
void member_facts_make(const struct node_context *context, const struct node_peers *peers,
                       struct member_facts *ret);
/* Whether this node is the leader, and `id` is this node or responded within an election timeout. */
bool member_is_reachable(const struct node_context *context, raft_node_id id);
/* Whether this node leads, the member `id` has yet to be recorded, and all others encrypt their files. Such a member is sent no
 * data, and is recorded only if it encrypts too. A member that does not respond counts as encrypting. */
bool member_needs_key(const struct node_context *context, const struct node_peers *peers,
                      raft_node_id id);
/* How many more voters may fail without loss of quorum; 0 if this node is not the leader. */
uint32_t member_failure_tolerance(const struct node_context *context,
                                  const struct node_peers *peers);

struct member_votes {
    uint32_t voters; /* in a joint configuration, only the new voters */
    uint32_t able;   /* the voters that could vote now */
};

/* Counts the voters of `next`. All of them must be members of `now`, which `facts` describes. */
struct member_votes member_votes_count(const struct membership *next, const struct membership *now,
                                       const struct member_facts *facts);

#endif
