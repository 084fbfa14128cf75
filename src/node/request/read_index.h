/* read_index.h -- the ReadIndex RPC, with which a follower obtains a read index from the leader.
 * Thread: the node thread. */
#ifndef RK_NODE_REQUEST_READ_INDEX_H
#define RK_NODE_REQUEST_READ_INDEX_H

#include "node/peer/transport.h"
#include "node/request/read_batches.h"

/* Sends one request for all of `reads` and moves them to the transport.
 * Errors: those of transport_post(); `reads` is unchanged. */
RK_MUST_USE enum rk_status read_index_request(struct transport *transport,
                                              struct client_list *reads);
/* Returns false unless `result` is a valid response from a leader. */
RK_MUST_USE bool read_index_decode_response(struct transport *transport,
                                            const struct link_result *result, raft_index *ret);

/* Validates a follower's request. Returns NULL if it was refused, which sends the response. */
struct remote_read *read_index_accept(struct transport *transport, struct http_exchange *exchange);
/* Sends the response and frees `remote`. `read_index` is meaningful only with RK_OK. */
void read_index_respond(struct transport *transport, struct remote_read *remote,
                        enum rk_status status, raft_index read_index);

#endif
