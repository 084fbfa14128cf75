/* completions.h -- returns finished client requests to their HTTP loops. They are batched, so that
 * an iteration of the event loop wakes each HTTP loop once. Thread: the node thread. */
#ifndef RK_NODE_COMMON_COMPLETIONS_H
#define RK_NODE_COMMON_COMPLETIONS_H

#include "http/server.h"
#include "node/common/client_request.h"

enum {
    COMPLETIONS_LOOPS_MAX = 64, /* HTTP loops that complete requests */
    COMPLETIONS_MAX = 256,      /* in one batch */
};

struct completion_batch {
    struct http_server *server;
    uint32_t count;
    struct http_completion items[COMPLETIONS_MAX];
};

struct completions {
    struct rk_meter *meter; /* borrowed; records the duration of each request's last stage */
    uint32_t batches_count;
    struct completion_batch batches[COMPLETIONS_LOOPS_MAX];
    struct client_list callbacks; /* the requests that have a `completed` callback */
};

/* `completions` must be zeroed. It owns nothing that has to be freed. */
void completions_init(struct completions *completions, struct rk_meter *meter);

/* Completes the request with `status`, at the next flush at the latest. */
void completions_add(struct completions *completions, struct client_request *request,
                     enum rk_status status);
void completions_flush(struct completions *completions);

#endif
