/* forwarded.h -- batches of writes that followers send on, at the leader: each write is proposed like a
 * client's own, and a batch is answered once the fate of all of them is known. Thread: the node thread. */
#ifndef RK_NODE_REQUEST_FORWARDED_H
#define RK_NODE_REQUEST_FORWARDED_H

#include "node/common/context.h"
#include "node/request/large.h"
#include "statemachine/result.h"

struct forward_in; /* a batch under way */
struct http_exchange;
struct node;

enum {
    FORWARDED_RESULTS_MAX = 6 << 20, /* bytes of results in an answer; past it: RK_UNKNOWN */
};

/* A batch comes in. One of large writes may have to wait in `large`. */
void forwarded_received(struct large_writes *large, const struct node_context *context,
                        struct http_exchange *exchange, struct node *node);
/* One that has waited there: `status` RK_OK, its turn has come; else none of it is done. */
void forwarded_take(const struct node_context *context, struct http_exchange *exchange,
                    enum rk_status status, struct node *node);

/* What became of write `item`. `result`, which may be NULL, counts with RK_OK, and with RK_BEHIND, where it
 * says why. With the last of them the batch is answered and gone. */
void forwarded_done(struct forward_in *forward, uint32_t item, enum rk_status status,
                    const struct sm_result *result);

#endif
