/* traffic_flow.h -- finds requests that hang or vanish, which no counter of responses shows.
 *
 * The candidate's instances then complete fewer requests than they used to. That also happens if a load balancer sends the
 * requests elsewhere, but then the other instances complete more.
 *
 * Thread: any; no state.
 */
#ifndef RK_ROLLOUTS_TRAFFIC_FLOW_H
#define RK_ROLLOUTS_TRAFFIC_FLOW_H

#include "rollouts/traffic_history.h"
#include "rollouts/traffic_series.h"

/* One instance. Initialize with zeros. */
struct traffic_rate {
    /* The open period, including any warm-up. */
    uint64_t requests;
    uint64_t span_ms;

    bool has_active;
    uint64_t active;
    uint64_t active_peak;

    /* Between rollouts. */
    struct traffic_history per_second;
    struct traffic_history actives;
};

/* Adds the open period to the baseline, unless it may only reflect when the counts arrived. */
void traffic_rate_learn(struct traffic_rate *rate, uint64_t interval_ms);
/* Records the number of requests in progress, and returns how many more of them than before seem to hang. */
uint64_t traffic_rate_note_active(struct traffic_rate *rate, uint64_t active);

/* Whether the instance used to complete so many requests that chance cannot explain `silence_ms` without any. */
bool traffic_rate_is_busy(const struct traffic_rate *rate, uint64_t silence_ms);
/* Whether its requests in progress must be hanging, if it has completed none for so long. */
bool traffic_rate_is_blocked(const struct traffic_rate *rate, uint64_t silence_ms);

/* Adds an instance's open period to a flow, which starts as zeros. */
void traffic_flow_add(struct traffic_flow *flow, const struct traffic_rate *rate,
                      bool is_candidate);
/* Appends a flow to the series. Returns false if the period must stay open, because it is too short to show a loss. */
bool traffic_flow_append(struct traffic_series *series, struct traffic_flow flow);

struct traffic_loss {
    uint32_t score; /* the periods with a loss, less those without; 0 unless requests may be lost */
    bool is_proven;
    uint64_t requests_count;
    uint64_t expected_count;
};

/* Tests every run of the flows after `since_ms` that ends with the latest one, and returns the worst. */
struct traffic_loss traffic_loss_since(const struct traffic_series *series,
                                       const struct sm_app_policy *policy, uint64_t since_ms);

#endif
