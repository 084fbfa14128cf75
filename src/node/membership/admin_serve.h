/* admin_serve.h -- on the leader: what an administrator asked for is done. Each job ends when its outcome is
 * known. All that must outlive this leader is in the configuration itself. Thread: the node thread. */
#ifndef RK_NODE_MEMBERSHIP_ADMIN_SERVE_H
#define RK_NODE_MEMBERSHIP_ADMIN_SERVE_H

#include "node/common/context.h"

struct admin_job;
struct node;

/* Zeroed: none waits. One of each at a time; a second is refused with ADMIN_IN_FLIGHT. */
struct admin_serve {
    struct admin_job *change;   /* waits for its configuration */
    struct admin_job *transfer; /* waits for another leader */
};

/* Takes the job over. */
void admin_serve_begin(struct admin_serve *serve, const struct node_context *context,
                       struct admin_job *job, struct node *node);
/* In each turn, also where this node does not lead any more. */
void admin_serve_turn(struct admin_serve *serve, const struct node_context *context,
                      struct node *node);
uint64_t admin_serve_deadline_ms(const struct admin_serve *serve);
bool admin_serve_is_idle(const struct admin_serve *serve);
void admin_serve_stop(struct admin_serve *serve,
                      struct node *node); /* nobody knows what becomes of them */

#endif
