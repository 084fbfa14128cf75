/* forward_response.h -- the leader's response to a batch of forwarded writes. It is sent when the
 * outcome of every write is known. Thread: the node thread. */
#ifndef RK_NODE_PROPOSE_FORWARD_RESPONSE_H
#define RK_NODE_PROPOSE_FORWARD_RESPONSE_H

#include "node/peer/transport.h"
#include "statemachine/result.h"

struct forward_in;

enum { FORWARDED_RESULTS_MAX = 6 << 20 }; /* bytes; further results are reported as RK_UNKNOWN */

/* Begins the response to `count` writes from the peer `from`. */
struct forward_in *forward_response_new(struct transport *transport, struct http_exchange *exchange,
                                        raft_node_id from, uint32_t count);

/* Records the outcome of write `item`. `result` may be NULL; it is sent with RK_OK, and with RK_BEHIND,
 * where it holds the error text. */
void forward_response_set(struct forward_in *response, uint32_t item, enum rk_status status,
                          const struct sm_result *result);

/* Drops the creator's reference. Once all outcomes are recorded, the response is sent and freed. */
void forward_response_release(struct forward_in *response);

#endif
