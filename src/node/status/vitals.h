/* vitals.h -- collects the measurements and settings that only the findings need (api/findings/rules.h).
 *
 * Thread: the node thread. */
#ifndef RK_NODE_STATUS_VITALS_H
#define RK_NODE_STATUS_VITALS_H

#include "api/node_port.h"
#include "node/common/context.h"

/* Starts zeroed. */
struct vitals_sampler {
    struct node_vitals vitals;
    struct rk_histogram_values syncs; /* the totals at the end of the last full window */
    uint64_t window_median_us;
    uint64_t window_count;
    struct rk_histogram_values before_streak; /* all later syncs were very slow */
};

void vitals_sample(struct vitals_sampler *sampler, const struct node_context *context,
                   struct rk_meters *meters);

#endif
