/* report.h -- what a member has found out about checks, many items in one entry (SM_COMMAND_CHECK_REPORT).
 *
 * An item about a check counts only while the check is as the member saw it. So a report that comes late,
 * or twice, undoes nothing that a client or another member has said since.
 *
 * Thread: any; registry_report_apply() on the node thread.
 */
#ifndef RK_REGISTRY_REPORT_H
#define RK_REGISTRY_REPORT_H

#include "registry/registry.h"

enum {
    REGISTRY_REPORT_ITEMS_MAX = 128, /* of an entry: it is applied in one turn */
    REGISTRY_REPORT_SIZE_MAX =
        REGISTRY_REPORT_ITEMS_MAX *
        (32 + REGISTRY_NAME_SIZE_MAX + REGISTRY_CHECK_ID_SIZE_MAX + REGISTRY_TEXT_SIZE_MAX),
};

/* Values on disk. */
enum registry_verb {
    REGISTRY_REPORT_STATUS = 1, /* the check has `status` and `output` */
    REGISTRY_REPORT_REAP =
        2, /* its instance is removed; of a host's check, the instances without any */
    REGISTRY_REPORT_DOUBT = 3, /* records the doubt named `node`: checks/confirm.h */
    REGISTRY_REPORT_TRUST = 4, /* withdraws it */
    REGISTRY_REPORT_OVER =
        5, /* this maintenance has lasted its time; without `id` that of the service `node` */
};

struct registry_report {
    enum registry_verb verb;
    struct rk_bytes node;
    struct rk_bytes id;      /* of the check */
    raft_index modify_index; /* of the check, as it was seen */
    enum registry_status status;
    struct rk_bytes output; /* at most REGISTRY_TEXT_SIZE_MAX bytes */
};

/* Appends one item. */
void registry_report_put(struct rk_buf *items, const struct registry_report *report);
/* Takes one off the front; its texts are lent. False: there is none, or it is not legal. */
bool registry_report_next(struct rk_bytes *items, struct registry_report *ret);

void registry_report_apply(struct registry *registry, raft_index index,
                           const struct registry_report *report);

/* Returns the index at which the doubt was last recorded, or 0 if it does not exist. */
raft_index registry_doubt_index(const struct registry_root *root, struct rk_bytes name);
/* The same for the first doubt whose name sorts after `after`, which may be empty. *ret_name is borrowed. */
raft_index registry_doubt_next(const struct registry_root *root, struct rk_bytes after,
                               struct rk_bytes *ret_name);

#endif
