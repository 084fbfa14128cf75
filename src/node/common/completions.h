/* completions.h -- answered requests on their way back to the HTTP loops: gathered per loop, so that a
 * turn wakes each loop once. Thread: the node thread. */
#ifndef RK_NODE_COMMON_COMPLETIONS_H
#define RK_NODE_COMMON_COMPLETIONS_H

#include "http/server.h"
#include "node/common/client_request.h"

enum {
    COMPLETIONS_LOOPS_MAX = 64, /* HTTP loops that complete requests */
    COMPLETIONS_MAX = 256,      /* handed to one at once */
};

struct completions_of_loop {
    struct http_server *server;
    uint32_t count;
    struct http_completion items[COMPLETIONS_MAX];
};

struct completions {
    struct rk_meter *meter; /* borrowed: how long the last stage of each took */
    uint32_t loops_count;
    struct completions_of_loop loops[COMPLETIONS_LOOPS_MAX];
    struct client_list of_no_loop;
};

/* `completions` is zeroed memory; there is nothing to free. */
void completions_init(struct completions *completions, struct rk_meter *meter);

/* The request goes back with this status, at the next flush or before. */
void completions_add(struct completions *completions, struct client_request *request,
                     enum rk_status status);
void completions_flush(struct completions *completions);

#endif
