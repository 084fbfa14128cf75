/* health.h -- the leader writes down who the cluster's nodes are and how they do (statemachine/catalog.h).
 * Thread: the node thread. */
#ifndef RK_NODE_LEADER_HEALTH_H
#define RK_NODE_LEADER_HEALTH_H

#include "node/common/context.h"
#include "node/propose/leader.h"
#include "statemachine/sm.h"

enum {
    HEALTH_LOOK_MS = 200,  /* between two looks at how the nodes do */
    HEALTH_LATE_MS = 1000, /* later than that, the node itself stood still */
};

/* Zeroed: nothing was proposed, and a look is due. */
struct node_health {
    struct raft_entry_id proposed;
    uint64_t due_ms;    /* of the next look */
    uint64_t turned_ms; /* of the last turn */
    uint64_t since_ms;  /* when this node last stood still: nobody counts as silent for longer */
};

/* Proposes what differs from the table of nodes, in as many entries as there are nodes. */
void health_turn(struct node_health *health, const struct node_context *context,
                 const struct sm *sm, struct node *node);
/* Of the next look; UINT64_MAX: not before something else has happened. */
uint64_t health_deadline_ms(const struct node_health *health, const struct node_context *context);

#endif
