/* traffic_history.h -- the latest values of a quantity, from which a baseline is taken.
 *
 * Thread: any; no state.
 */
#ifndef RK_ROLLOUTS_TRAFFIC_HISTORY_H
#define RK_ROLLOUTS_TRAFFIC_HISTORY_H

#include "statemachine/apps/rollout.h"

enum { TRAFFIC_HISTORY_MAX = 24, TRAFFIC_HISTORY_MIN = 3 };

struct traffic_history {
    float values[TRAFFIC_HISTORY_MAX];
    uint64_t added_count;
};

static inline bool traffic_history_is_known(const struct traffic_history *history)
{
    return history->added_count >= TRAFFIC_HISTORY_MIN;
}

void traffic_history_add(struct traffic_history *history, double value);
/* Returns the mean of the middle half, or 0 unless the history is known. */
double traffic_history_typical(const struct traffic_history *history);

/* The intervals of an app's stable version. */
struct traffic_usual {
    struct traffic_history requests;
    struct traffic_history errors_ppm;
    struct traffic_history declined_ppm;
    struct traffic_history latencies_us;
};

void traffic_usual_add(struct traffic_usual *usual, const struct sm_traffic_group *group);
/* The result has no requests if there are too few intervals. */
struct sm_traffic_group traffic_usual_typical(const struct traffic_usual *usual);

/* Inserts a value after `count` sorted ones. */
void traffic_sorted_insert(double *values, uint32_t count, double value);

#endif
