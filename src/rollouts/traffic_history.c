#include "rollouts/traffic_history.h"

#include "base/min.h"

enum { SHARE_BIAS_PPM_MAX = SM_TRAFFIC_MILLION / 50 };

void traffic_sorted_insert(double *values, uint32_t count, double value)
{
    for (; count > 0 && values[count - 1] > value; count--) {
        values[count] = values[count - 1];
    }
    values[count] = value;
}

void traffic_history_add(struct traffic_history *history, double value)
{
    history->values[history->added_count++ % TRAFFIC_HISTORY_MAX] = (float)value;
}

static uint32_t count_of(const struct traffic_history *history)
{
    return (uint32_t)rk_min_u64(history->added_count, TRAFFIC_HISTORY_MAX);
}

/* Leaves out so many values at each end. */
static double mean_of(const struct traffic_history *history, uint32_t trimmed_count)
{
    const uint32_t count = count_of(history);
    double values[TRAFFIC_HISTORY_MAX] = {0};
    double sum = 0;

    if (!traffic_history_is_known(history)) {
        return 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        traffic_sorted_insert(values, i, (double)history->values[i]);
    }
    for (uint32_t i = trimmed_count; i < count - trimmed_count; i++) {
        sum += values[i];
    }
    return sum / (count - 2 * trimmed_count);
}

double traffic_history_typical(const struct traffic_history *history)
{
    return mean_of(history, count_of(history) / 4);
}

void traffic_usual_add(struct traffic_usual *usual, const struct sm_traffic_group *group)
{
    traffic_history_add(&usual->requests, (double)rk_min_u64(group->requests_count, UINT32_MAX));
    traffic_history_add(&usual->errors_ppm, group->errors_ppm);
    traffic_history_add(&usual->latencies_us, group->latency_us);
    if (group->has_declined) {
        traffic_history_add(&usual->declined_ppm, group->declined_ppm);
    }
}

/* A float may round a value up, beyond its range. */
static uint32_t typical_up_to(const struct traffic_history *history, uint32_t max)
{
    return (uint32_t)rk_min_u64((uint64_t)traffic_history_typical(history), max);
}

/* With light traffic most intervals have no error at all, so the middle half underestimates a share. The mean does not, but
 * it is limited, because it includes every burst. */
static uint32_t share_of(const struct traffic_history *ppms)
{
    const uint64_t typical = typical_up_to(ppms, SM_TRAFFIC_MILLION);
    const uint64_t mean = (uint64_t)mean_of(ppms, 0);

    return (uint32_t)rk_max_u64(typical, rk_min_u64(mean, typical + SHARE_BIAS_PPM_MAX));
}

struct sm_traffic_group traffic_usual_typical(const struct traffic_usual *usual)
{
    return (struct sm_traffic_group){.requests_count = typical_up_to(&usual->requests, UINT32_MAX),
                                     .errors_ppm = share_of(&usual->errors_ppm),
                                     .latency_us = typical_up_to(&usual->latencies_us, UINT32_MAX),
                                     .has_declined = traffic_history_is_known(&usual->declined_ppm),
                                     .declined_ppm = share_of(&usual->declined_ppm)};
}
