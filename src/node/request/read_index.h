/* read_index.h -- a read index that one node asks another for: the follower's question, and the leader's
 * answer, as messages. Thread: the node thread. */
#ifndef RK_NODE_REQUEST_READ_INDEX_H
#define RK_NODE_REQUEST_READ_INDEX_H

#include "network/link.h"
#include "node/common/context.h"
#include "node/request/read_batches.h"

struct node;

/* Sends one question for all of `reads`, which travel with it: the list is empty then. Errors: RK_BUSY,
 * RK_INVALID (no such peer); the list is as it was. */
RK_MUST_USE enum rk_status read_index_ask(const struct node_context *context,
                                          struct client_list *reads, struct node *node);
/* What came back. False: no answer, or none by a leader. */
RK_MUST_USE bool read_index_answered(const struct link_result *result, raft_index *ret,
                                     struct node *node);

/* Another node's question, on the heap and the caller's; NULL: it was refused. */
struct remote_read *read_index_received(struct http_exchange *exchange, struct node *node);
/* Answers it, and frees it. `read_index` counts with RK_OK. */
void read_index_answer(const struct node_context *context, struct remote_read *remote,
                       enum rk_status status, raft_index read_index, struct node *node);

#endif
