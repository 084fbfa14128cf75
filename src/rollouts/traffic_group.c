#include "rollouts/traffic_group.h"

#include "base/min.h"

enum {
    OUTLIER_DEVIATIONS = 3,
    /* The past counts of an instance may include any old trouble, so they excuse only so much. */
    PAST_OFFSET_PPM_MAX = 7 * TRAFFIC_PPM_PER_PERCENT,
    PAST_FACTOR_MAX = 2,
    PAST_BURSTS_PPM = TRAFFIC_PPM_PER_PERCENT, /* of errors, which a baseline would leave out */
    OUTAGE_SLOWDOWN = 10,
    OUTAGE_LATENCY_US_MIN = 100 * 1000,
};

/* They are also less exact than a baseline, so even a host that was fast gets some allowance. */
#define PAST_FACTOR_MIN 1.15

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

bool traffic_fails(const struct sm_traffic_group *group)
{
    return group->errors_ppm >= TRAFFIC_OUTAGE_PPM;
}

bool traffic_is_harmed(const struct sm_traffic_group *group, const struct sm_traffic_group *usual)
{
    return traffic_fails(group) ||
           (usual->latency_us > 0 &&
            group->latency_us >
                rk_max_u64(OUTAGE_SLOWDOWN * (uint64_t)usual->latency_us, OUTAGE_LATENCY_US_MIN));
}

bool traffic_harms_candidate(const struct sm_traffic_group *group,
                             const struct sm_traffic_group *usual,
                             const struct sm_app_policy *policy)
{
    const uint64_t errors_max =
        usual->errors_ppm + policy->error_margin_percent * TRAFFIC_PPM_PER_PERCENT;
    const uint64_t latency_max = usual->latency_us * (100 + policy->latency_margin_percent) / 100;

    return traffic_is_harmed(group, usual) &&
           (group->errors_ppm > errors_max || group->latency_us > latency_max ||
            traffic_fails(usual));
}

struct sm_traffic_group traffic_worse_of(const struct sm_traffic_group *a,
                                         const struct sm_traffic_group *b)
{
    return (struct sm_traffic_group){
        .requests_count = rk_max_u64(a->requests_count, b->requests_count),
        .errors_ppm = (uint32_t)rk_max_u64(a->errors_ppm, b->errors_ppm),
        .latency_us = (uint32_t)rk_max_u64(a->latency_us, b->latency_us),
        .has_declined = a->has_declined || b->has_declined,
        .declined_ppm = (uint32_t)rk_max_u64(a->declined_ppm, b->declined_ppm)};
}

/* -- one instance -- */

static double ppm_of(uint64_t part, const struct traffic_counts *counts)
{
    return (double)part * (double)SM_TRAFFIC_MILLION / (double)counts->requests;
}

static double latency_us_of(const struct traffic_counts *counts)
{
    return (double)rk_min_u64(counts->time_us / counts->requests, UINT32_MAX);
}

struct sm_traffic_group traffic_counts_summarize(const struct traffic_counts *counts,
                                                 bool has_declined)
{
    if (counts->requests == 0) {
        return (struct sm_traffic_group){.requests_count = 0};
    }
    return (struct sm_traffic_group){
        .requests_count = counts->requests,
        .errors_ppm = (uint32_t)ppm_of(counts->errors, counts),
        .latency_us = (uint32_t)latency_us_of(counts),
        .has_declined = has_declined,
        .declined_ppm = has_declined ? (uint32_t)ppm_of(counts->declined, counts) : 0};
}

void traffic_member_learn(struct traffic_member *member, const struct sm_traffic_group *stable)
{
    const struct traffic_counts *counts = &member->counts;

    if (counts->requests == 0) {
        return;
    }
    traffic_history_add(&member->errors_offsets_ppm,
                        ppm_of(counts->errors, counts) - stable->errors_ppm);
    traffic_history_add(&member->latency_factors,
                        (latency_us_of(counts) + 1) / (stable->latency_us + 1.0));
    if (member->has_declined && stable->has_declined) {
        traffic_history_add(&member->declined_offsets_ppm,
                            ppm_of(counts->declined, counts) - stable->declined_ppm);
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

struct share {
    uint64_t part;
    uint64_t requests;
};

/* With few requests the median share is 0, so the result is that of all instances that are not clearly above it. */
static uint32_t typical_ppm(const struct share *shares, uint32_t count)
{
    double rates[TRAFFIC_MEMBERS_MAX] = {0};
    struct traffic_counts sum = {.requests = 0};
    uint64_t part = 0;

    for (uint32_t i = 0; i < count; i++) {
        traffic_sorted_insert(rates, i, (double)shares[i].part / (double)shares[i].requests);
    }
    const double rate = sorted_median(rates, count);
    for (uint32_t i = 0; i < count; i++) {
        if (!traffic_exceeds_chance((double)shares[i].part, rate * (double)shares[i].requests,
                                    OUTLIER_DEVIATIONS)) {
            sum.requests += shares[i].requests;
            part += shares[i].part;
        }
    }
    return sum.requests > 0 ? (uint32_t)ppm_of(part, &sum) : 0;
}

struct sm_traffic_group traffic_group_typical(const struct traffic_group *group)
{
    double latencies_us[TRAFFIC_MEMBERS_MAX] = {0};
    struct share errors[TRAFFIC_MEMBERS_MAX] = {{0}};
    struct share declined[TRAFFIC_MEMBERS_MAX] = {{0}};
    uint32_t declined_count = 0;

    if (group->members_count == 0) {
        return (struct sm_traffic_group){.requests_count = 0};
    }
    for (uint32_t i = 0; i < group->members_count; i++) {
        const struct traffic_counts *counts = &group->members[i]->counts;
        traffic_sorted_insert(latencies_us, i, latency_us_of(counts));
        errors[i] = (struct share){counts->errors, counts->requests};
        declined[declined_count] = (struct share){counts->declined, counts->requests};
        declined_count += group->members[i]->has_declined;
    }
    return (struct sm_traffic_group){
        .requests_count = group->requests_count,
        .errors_ppm = typical_ppm(errors, group->members_count),
        .latency_us = (uint32_t)sorted_median(latencies_us, group->members_count),
        .has_declined = declined_count > 0,
        .declined_ppm = typical_ppm(declined, declined_count)};
}

struct baseline {
    double errors_offset_ppm;
    double declined_offset_ppm;
    double latency_factor; /* 0: no member has a baseline */
};

static struct baseline baseline_of(const struct traffic_group *group)
{
    double errors_ppm[TRAFFIC_MEMBERS_MAX] = {0};
    double declined_ppm[TRAFFIC_MEMBERS_MAX] = {0};
    double factors[TRAFFIC_MEMBERS_MAX] = {0};
    uint32_t count = 0;

    for (uint32_t i = 0; i < group->members_count; i++) {
        const struct traffic_member *it = group->members[i];
        if (traffic_history_is_known(&it->latency_factors)) {
            traffic_sorted_insert(errors_ppm, count,
                                  traffic_history_typical(&it->errors_offsets_ppm));
            traffic_sorted_insert(declined_ppm, count,
                                  traffic_history_typical(&it->declined_offsets_ppm));
            traffic_sorted_insert(factors, count, traffic_history_typical(&it->latency_factors));
            count++;
        }
    }
    return (struct baseline){sorted_median(errors_ppm, count), sorted_median(declined_ppm, count),
                             sorted_median(factors, count)};
}

/* Returns the median rates in the past counts of the members, or zeros if none has any. */
static struct baseline past_of(const struct traffic_group *group)
{
    double errors_ppm[TRAFFIC_MEMBERS_MAX] = {0};
    double declined_ppm[TRAFFIC_MEMBERS_MAX] = {0};
    double latencies_us[TRAFFIC_MEMBERS_MAX] = {0};
    uint32_t count = 0;

    for (uint32_t i = 0; i < group->members_count; i++) {
        const struct traffic_counts *it = &group->members[i]->past;
        if (it->requests > 0) {
            traffic_sorted_insert(errors_ppm, count, ppm_of(it->errors, it));
            traffic_sorted_insert(declined_ppm, count, ppm_of(it->declined, it));
            traffic_sorted_insert(latencies_us, count, latency_us_of(it) + 1);
            count++;
        }
    }
    return (struct baseline){sorted_median(errors_ppm, count), sorted_median(declined_ppm, count),
                             sorted_median(latencies_us, count)};
}

static struct baseline difference_of(struct baseline own, struct baseline other)
{
    return (struct baseline){own.errors_offset_ppm - other.errors_offset_ppm,
                             own.declined_offset_ppm - other.declined_offset_ppm,
                             other.latency_factor > 0 ? own.latency_factor / other.latency_factor
                                                      : 0};
}

static double clamp(double value, double min, double max)
{
    const double capped = value < max ? value : max;

    return capped > min ? capped : min;
}

static struct baseline hosts_compare(const struct traffic_group *candidate,
                                     const struct traffic_group *stable)
{
    const struct baseline watched = difference_of(baseline_of(candidate), baseline_of(stable));

    if (watched.latency_factor > 0) {
        return watched;
    }
    const struct baseline past = difference_of(past_of(candidate), past_of(stable));
    if (past.latency_factor <= 0) {
        return watched;
    }
    return (struct baseline){
        clamp(past.errors_offset_ppm - (double)PAST_BURSTS_PPM, 0, PAST_OFFSET_PPM_MAX),
        clamp(past.declined_offset_ppm, 0, PAST_OFFSET_PPM_MAX),
        clamp(past.latency_factor, PAST_FACTOR_MIN, PAST_FACTOR_MAX)};
}

struct traffic_interval traffic_groups_compare(const struct traffic_group *candidate,
                                               const struct traffic_group *stable)
{
    const struct baseline hosts = hosts_compare(candidate, stable);

    return (struct traffic_interval){.candidate = traffic_group_typical(candidate),
                                     .stable = traffic_group_typical(stable),
                                     .errors_offset_ppm = hosts.errors_offset_ppm,
                                     .declined_offset_ppm = hosts.declined_offset_ppm,
                                     .latency_factor = hosts.latency_factor};
}

struct traffic_interval traffic_group_compare_usual(const struct traffic_group *candidate,
                                                    const struct sm_traffic_group *usual)
{
    const struct baseline own = baseline_of(candidate);

    return (struct traffic_interval){.candidate = traffic_group_typical(candidate),
                                     .stable = *usual,
                                     .errors_offset_ppm = own.errors_offset_ppm,
                                     .declined_offset_ppm = own.declined_offset_ppm,
                                     .latency_factor = own.latency_factor,
                                     .is_against_usual = true};
}
