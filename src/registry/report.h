/* report.h -- a member's check results, batched into one log entry (SM_COMMAND_CHECK_REPORT).
 *
 * An item applies only if its check is unchanged since the member read it. A late or duplicate report
 * therefore never overwrites a newer update from a client or another member.
 *
 * Thread: any; registry_report_apply() on the node thread. */
#ifndef RK_REGISTRY_REPORT_H
#define RK_REGISTRY_REPORT_H

#include "registry/registry.h"

enum {
    REGISTRY_REPORT_ITEMS_MAX = 128, /* bounds the time to apply one entry */
    REGISTRY_REPORT_SIZE_MAX =
        REGISTRY_REPORT_ITEMS_MAX *
        (32 + REGISTRY_NAME_SIZE_MAX + REGISTRY_CHECK_ID_SIZE_MAX + REGISTRY_TEXT_SIZE_MAX),
};

/* These values are stored on disk. */
enum registry_verb {
    REGISTRY_REPORT_STATUS = 1, /* sets the check's `status` and `output` */
    REGISTRY_REPORT_REAP = 2,   /* removes the check's instance, or those of a dead host */
    REGISTRY_REPORT_DOUBT = 3,  /* records a suspected failure named `node`: checks/confirm.h */
    REGISTRY_REPORT_TRUST = 4,  /* withdraws that suspicion */
    REGISTRY_REPORT_OVER = 5,   /* ends expired maintenance; without `id`, `node` names a service */
};

struct registry_report {
    enum registry_verb verb;
    struct rk_bytes node;
    struct rk_bytes id;      /* the check's ID */
    raft_index modify_index; /* the check's index when the member read it */
    enum registry_status status;
    struct rk_bytes output; /* at most REGISTRY_TEXT_SIZE_MAX bytes */
};

void registry_report_put(struct rk_buf *items, const struct registry_report *report);
/* Consumes one item, whose strings point into `items`. Returns false at the end or if it is invalid. */
bool registry_report_next(struct rk_bytes *items, struct registry_report *ret);

void registry_report_apply(struct registry *registry, raft_index index,
                           const struct registry_report *report);

/* Returns the index of the last REGISTRY_REPORT_DOUBT for `name`, or 0 if none is in effect. */
raft_index registry_doubt_index(const struct registry_root *root, struct rk_bytes name);
/* The same for the first doubt whose name sorts after `after`, which may be empty. *ret_name is borrowed. */
raft_index registry_doubt_next(const struct registry_root *root, struct rk_bytes after,
                               struct rk_bytes *ret_name);

#endif
