/* silent_count.h -- counts the instances that fell silent with a candidate, a slice at a time. The candidate may have
 * caused that, so they are no evidence of a network fault.
 *
 * Thread: the node thread. */
#ifndef RK_NODE_APPS_SILENT_COUNT_H
#define RK_NODE_APPS_SILENT_COUNT_H

#include "registry/outage.h"
#include "statemachine/query.h"

/* Starts zeroed. */
struct silent_count {
    uint64_t total; /* of the last complete round */
    uint64_t partial;
    uint64_t due_ms;
    struct outage_name app; /* the last instance that was visited */
    struct outage_name node;
    struct outage_name id;
};

/* Counts one slice if it is due. */
void silent_count_continue(struct silent_count *count, const struct sm_root *root, uint64_t now_ms);

#endif
