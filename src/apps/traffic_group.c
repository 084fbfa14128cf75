#include "apps/traffic_group.h"

#include "base/min.h"

enum { OUTLIER_DEVIATIONS = 3 };

/* Inserts a value after `count` sorted ones. */
static void sorted_insert(double *values, uint32_t count, double value)
{
    for (; count > 0 && values[count - 1] > value; count--) {
        values[count] = values[count - 1];
    }
    values[count] = value;
}

static double sorted_median(const double *values, uint32_t count)
{
    return count > 0 ? (values[(count - 1) / 2] + values[count / 2]) / 2 : 0;
}

bool traffic_exceeds_chance(double errors, double expected, double deviations)
{
    const double excess = errors - expected;

    /* The added 1 keeps a few errors from being significant where none are expected. */
    return excess > 0 && excess * excess > deviations * deviations * (expected + 1);
}

/* -- one instance -- */

void traffic_history_add(struct traffic_history *history, double value)
{
    history->values[history->added_count++ % TRAFFIC_HISTORY_MAX] = (float)value;
}

double traffic_history_typical(const struct traffic_history *history)
{
    const uint32_t count = (uint32_t)rk_min_u64(history->added_count, TRAFFIC_HISTORY_MAX);
    const uint32_t quarter = count / 4;
    double values[TRAFFIC_HISTORY_MAX] = {0};
    double sum = 0;

    if (count < TRAFFIC_HISTORY_MIN) {
        return 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        sorted_insert(values, i, (double)history->values[i]);
    }
    for (uint32_t i = quarter; i < count - quarter; i++) {
        sum += values[i];
    }
    return sum / (count - 2 * quarter);
}

static double errors_ppm_of(const struct traffic_counts *counts)
{
    return (double)counts->errors * SM_TRAFFIC_MILLION / (double)counts->requests;
}

static double latency_us_of(const struct traffic_counts *counts)
{
    return (double)rk_min_u64(counts->time_us / counts->requests, UINT32_MAX);
}

void traffic_member_learn(struct traffic_member *member, const struct sm_traffic_group *stable)
{
    if (member->counts.requests > 0) {
        traffic_history_add(&member->errors_offsets_ppm,
                            errors_ppm_of(&member->counts) - stable->errors_ppm);
        traffic_history_add(&member->latency_factors,
                            (latency_us_of(&member->counts) + 1) / (stable->latency_us + 1.0));
    }
}

/* -- groups -- */

void traffic_group_add(struct traffic_group *group, const struct traffic_member *member)
{
    group->requests_count += member->counts.requests;
    if (member->counts.requests > 0 && group->members_count < TRAFFIC_MEMBERS_MAX) {
        group->members[group->members_count++] = member;
    }
}

/* With few requests the median error rate is 0, so the result is the rate of all instances that are not clearly above it. */
struct sm_traffic_group traffic_group_typical(const struct traffic_group *group)
{
    double rates_ppm[TRAFFIC_MEMBERS_MAX] = {0};
    double latencies_us[TRAFFIC_MEMBERS_MAX] = {0};
    struct traffic_counts sum = {.requests = 0};

    for (uint32_t i = 0; i < group->members_count; i++) {
        sorted_insert(rates_ppm, i, errors_ppm_of(&group->members[i]->counts));
        sorted_insert(latencies_us, i, latency_us_of(&group->members[i]->counts));
    }
    const double rate = sorted_median(rates_ppm, group->members_count) / SM_TRAFFIC_MILLION;
    for (uint32_t i = 0; i < group->members_count; i++) {
        const struct traffic_counts *counts = &group->members[i]->counts;
        if (!traffic_exceeds_chance((double)counts->errors, rate * (double)counts->requests,
                                    OUTLIER_DEVIATIONS)) {
            sum.requests += counts->requests;
            sum.errors += counts->errors;
        }
    }
    return (struct sm_traffic_group){
        .requests_count = group->requests_count,
        .errors_ppm = sum.requests > 0 ? (uint32_t)errors_ppm_of(&sum) : 0,
        .latency_us = (uint32_t)sorted_median(latencies_us, group->members_count)};
}

struct baseline {
    double errors_offset_ppm;
    double latency_factor; /* 0: no member has a baseline */
};

static struct baseline baseline_of(const struct traffic_group *group)
{
    double offsets_ppm[TRAFFIC_MEMBERS_MAX] = {0};
    double factors[TRAFFIC_MEMBERS_MAX] = {0};
    uint32_t count = 0;

    for (uint32_t i = 0; i < group->members_count; i++) {
        const struct traffic_member *member = group->members[i];
        if (member->latency_factors.added_count >= TRAFFIC_HISTORY_MIN) {
            sorted_insert(offsets_ppm, count, traffic_history_typical(&member->errors_offsets_ppm));
            sorted_insert(factors, count, traffic_history_typical(&member->latency_factors));
            count++;
        }
    }
    return (struct baseline){sorted_median(offsets_ppm, count), sorted_median(factors, count)};
}

struct traffic_interval traffic_groups_compare(const struct traffic_group *candidate,
                                               const struct traffic_group *stable)
{
    const struct baseline own = baseline_of(candidate);
    const struct baseline other = baseline_of(stable);

    return (struct traffic_interval){
        .candidate = traffic_group_typical(candidate),
        .stable = traffic_group_typical(stable),
        .errors_offset_ppm = own.errors_offset_ppm - other.errors_offset_ppm,
        .latency_factor = other.latency_factor > 0 ? own.latency_factor / other.latency_factor : 0};
}
