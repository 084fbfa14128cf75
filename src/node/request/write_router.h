/* write_router.h -- on the leader, passes each write to the module that handles its command. Writes of
 * local clients and forwarded ones meet here. Thread: the node thread. */
#ifndef RK_NODE_REQUEST_WRITE_ROUTER_H
#define RK_NODE_REQUEST_WRITE_ROUTER_H

#include "node/leader/check_expiry.h"
#include "node/propose/pending.h"
#include "node/propose/proposals.h"
#include "node/request/acl_bootstrap.h"
#include "node/request/reads.h"
#include "node/request/ttl_updates.h"

struct write_router {
    struct proposals *proposals; /* borrowed */
    struct ttl_updates ttl_updates;
    struct acl_bootstrap acl_bootstrap;
};

void write_router_open(struct write_router *router, struct proposals *proposals,
                       struct node_reads *reads, struct check_expiry *expiry);

/* Handles the write in `frame`, whose outcome is then reported to `origin`. The frame is taken over,
 * unless the write is rejected or answered at once. */
void write_router_submit(struct write_router *router, struct rk_buf *frame, struct origin origin);

/* Finishes the writes that were waiting for a confirmation of the leadership. */
void write_router_turn(struct write_router *router);
bool write_router_is_due(const struct write_router *router);

bool write_router_is_idle(const struct write_router *router);
void write_router_stop(struct write_router *router);

#endif
