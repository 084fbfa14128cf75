/* member_facts.h -- what the leader sees of the members. Thread: the node thread. */
#ifndef RK_NODE_PEER_MEMBER_FACTS_H
#define RK_NODE_PEER_MEMBER_FACTS_H

#include "node/common/context.h"

struct node;
struct node_peers;

struct member_fact {
    bool is_alive;     /* this node, or answered within an election timeout */
    bool may_vote;     /* is alive, and gives votes: its log is whole, its state the others' */
    bool is_there;     /* the same, and nobody else has answered at its address since */
    bool is_caught_up; /* 4.2.1: a vote of its would not hold commits up */
    raft_index match_index;
};

/* members[i] is about membership->members[i]. */
struct member_facts {
    raft_index config_index;
    bool is_config_committed;
    raft_index last_index;
    struct member_fact members[RAFT_MEMBERS_MAX];
};

/* In each turn of a leader: who has caught up, and since when each answers, or does not. */
void member_facts_turn(struct node_peers *peers, const struct node_context *context,
                       struct node *node);
/* On the leader. */
void member_facts_make(const struct node_context *context, struct member_facts *ret,
                       struct node *node);
/* Whether it is this node, which leads, or has answered it within an election timeout. */
bool member_answers(const struct node_context *context, raft_node_id id, const struct node *node);
/* So many voters more may fail, and the cluster still decides; 0 also where this node does not lead. */
uint32_t member_failure_tolerance(const struct node_context *context, struct node *node);

#endif
