/* raft_cluster_internal.h -- shared by the files that implement raft_cluster.h. */
#ifndef RK_TESTS_SUPPORT_RAFT_CLUSTER_INTERNAL_H
#define RK_TESTS_SUPPORT_RAFT_CLUSTER_INTERNAL_H

#include "support/raft_cluster.h"

/* Writes a line to the trace, if tracing is on. */
__attribute__((format(printf, 3, 4))) void cluster_trace(struct cluster *cluster, raft_node_id id,
                                                         const char *format, ...);
void cluster_trace_message(struct cluster *cluster, const struct raft_message *message);
/* Traces the changes of the latest step and saves the new view. */
void cluster_trace_view(struct cluster *cluster, struct cluster_node *node);

/* Returns a random number in min .. max, inclusive. */
uint64_t cluster_draw(struct cluster *cluster, uint32_t min, uint32_t max);
/* Sends `message`, duplicating or dropping it at the configured rates. */
void cluster_depart(struct cluster *cluster, struct cluster_node *node,
                    const struct raft_message *message);

/* Appends `entry`, which must have the next index. */
void cluster_log_put(struct cluster_log *log, const struct cluster_entry *entry);
/* Returns the log that results from installing `snapshot`. The caller frees it. */
struct cluster_log *cluster_log_of_snapshot(struct cluster *cluster,
                                            const struct raft_snapshot *snapshot);
void cluster_log_copy(struct cluster_log *to, const struct cluster_log *from);
/* Applies the latest step's write to the core's log and queues it for the disk. */
void cluster_take_write(struct cluster *cluster, struct cluster_node *node);

#endif
