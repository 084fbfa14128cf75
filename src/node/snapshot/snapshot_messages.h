/* snapshot_messages.h -- InstallSnapshot's messages between two nodes: made, and judged when they come.
 * Thread: the node thread. */
#ifndef RK_NODE_SNAPSHOT_SNAPSHOT_MESSAGES_H
#define RK_NODE_SNAPSHOT_SNAPSHOT_MESSAGES_H

#include "network/link.h"
#include "network/wire.h"
#include "node/snapshot/sending.h"
#include "snapshots/work.h"

struct http_exchange;
struct node;

/* The leader's offer of `info` with a piece of its file, for peer `to`. `ret` is the caller's. */
void snapshot_question_make(const struct node_sending *sending, const struct snap_info *info,
                            raft_node_id to, struct rk_bytes piece, struct rk_buf *ret,
                            struct node *node);
/* One comes in. What *ret points to is the exchange's. False: it was refused, and answered so. */
RK_MUST_USE bool snapshot_question_read(struct http_exchange *exchange, struct wire_snapshot *ret,
                                        struct membership *ret_membership, struct node *node);
/* What came back from peer `from`. False: no answer, or none that counts. */
RK_MUST_USE bool snapshot_answer_read(const struct link_result *result, raft_node_id from,
                                      struct wire_snapshot_answer *ret, struct node *node);

#endif
