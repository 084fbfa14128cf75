/* repair.h -- sends the listings that comparison.h needs, and the requests that reconcile.h chooses, one at a time.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROXY_REPAIR_H
#define RK_CLI_PROXY_REPAIR_H

#include "cli/proxy/comparison.h"
#include "cli/proxy/errand.h"

struct proxy_repair {
    struct proxy *proxy;
    struct proxy_errand errand;
    struct proxy_comparison comparison;
    struct proxy_view *view;       /* that is being filled in, or NULL */
    struct proxy_listing *listing; /* of that view, or NULL */
    uint64_t due_ms;               /* of the next round */
    char doubted[RK_IP_TEXT_SIZE]; /* the last new address that has ended a round */
    bool may_send; /* the last round was complete, and members have responded since */
};

void proxy_repair_done(struct proxy_repair *repair);
void proxy_repair_tick(struct proxy_repair *repair, uint64_t now_ms);

#endif
