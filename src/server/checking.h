/* checking.h -- connects the health check thread (checks/checker.h) to this node. Supplies state roots,
 * readiness and the cluster's own ports, and proposes check results to the Raft log.
 *
 * Thread: the main one. */
#ifndef RK_SERVER_CHECKING_H
#define RK_SERVER_CHECKING_H

#include "node/node.h"

/* All are borrowed. */
struct checking_options {
    const struct options *options;
    struct node *node;
    struct root_board *board;
    uint32_t slot; /* a board slot reserved for this module */
    uint32_t probes_max;
};

struct checking;

/* Errors: RK_IO (out of descriptors), RK_BUSY (no thread). They set `message` and leave *ret unchanged. */
RK_MUST_USE enum rk_status checking_start(const struct checking_options *with,
                                          struct checking **ret, char *message,
                                          size_t message_size);
/* Stop before node_stop(), but free after it, as the node may still hold a report. NULL is allowed. */
void checking_stop(struct checking *checking);
void checking_free(struct checking *checking);

#endif
