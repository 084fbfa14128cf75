/* histogram.h -- a fixed-size histogram for percentiles that is cheap enough to update on every request.
 *
 * Buckets are log-linear: one per value below 8, then eight per power of two. A percentile therefore has a
 * relative error of at most 1/16. Values are microseconds, counts or bytes. Those from 2^27 (134 s, 128
 * MiB) upward share the last bucket. The sum and maximum are exact.
 *
 * Thread: one writer and any number of concurrent readers. Each counter is atomic, but a reader may see a
 * new value in the buckets before it is in the sum. */
#ifndef RK_BASE_HISTOGRAM_H
#define RK_BASE_HISTOGRAM_H

#include <stdatomic.h>
#include <stdint.h>

enum {
    RK_HISTOGRAM_STEPS = 8, /* buckets per power of two */
    RK_HISTOGRAM_STEPS_LOG2 = 3,
    RK_HISTOGRAM_BITS = 27, /* wider values go into the last bucket */
    RK_HISTOGRAM_BUCKETS = RK_HISTOGRAM_STEPS * (1 + RK_HISTOGRAM_BITS - RK_HISTOGRAM_STEPS_LOG2),
};

struct rk_histogram {
    _Atomic uint64_t buckets[RK_HISTOGRAM_BUCKETS];
    _Atomic uint64_t sum;
    _Atomic uint64_t max;
};

/* A copy of one histogram, or the sum of several. */
struct rk_histogram_values {
    uint64_t buckets[RK_HISTOGRAM_BUCKETS];
    uint64_t count;
    uint64_t sum;
    uint64_t max;
};

static inline uint32_t rk_histogram_bucket(uint64_t value)
{
    if (value < RK_HISTOGRAM_STEPS) {
        return (uint32_t)value;
    }
    if (value >> RK_HISTOGRAM_BITS != 0) {
        return RK_HISTOGRAM_BUCKETS - 1;
    }
    const uint32_t shift = 63 - RK_HISTOGRAM_STEPS_LOG2 - (uint32_t)__builtin_clzll(value);
    return shift * RK_HISTOGRAM_STEPS + (uint32_t)(value >> shift);
}

/* Adds to a single-writer counter. A load and a store are cheaper than a locked atomic addition. */
static inline void rk_histogram_raise(_Atomic uint64_t *counter, uint64_t by)
{
    atomic_store_explicit(counter, atomic_load_explicit(counter, memory_order_relaxed) + by,
                          memory_order_relaxed);
}

/* Records `times` occurrences of `value`. */
static inline void rk_histogram_add(struct rk_histogram *histogram, uint64_t value, uint64_t times)
{
    rk_histogram_raise(&histogram->buckets[rk_histogram_bucket(value)], times);
    rk_histogram_raise(&histogram->sum, value * times);
    if (value > atomic_load_explicit(&histogram->max, memory_order_relaxed)) {
        atomic_store_explicit(&histogram->max, value, memory_order_relaxed);
    }
}

/* Adds the histogram's current contents to *values. */
void rk_histogram_collect(const struct rk_histogram *histogram, struct rk_histogram_values *values);

/* Subtracts an earlier copy of the same histogram from *values. The maximum is then estimated from its
 * bucket, unless it is the all-time maximum. */
void rk_histogram_since(struct rk_histogram_values *values,
                        const struct rk_histogram_values *earlier);

/* Returns a percentile; `per_ten_thousand` is 1 .. 10,000, such as 9,900 for p99. The result is the
 * midpoint of a bucket, capped at the maximum, or 0 if the histogram is empty. */
uint64_t rk_histogram_percentile(const struct rk_histogram_values *values,
                                 uint32_t per_ten_thousand);

/* Counts the values below `end`. The result is exact if `end` is a power of two below 2^27. */
uint64_t rk_histogram_count_below(const struct rk_histogram_values *values, uint64_t end);

/* These estimate the minimum and standard deviation from the buckets. An empty histogram gives 0. */
uint64_t rk_histogram_least(const struct rk_histogram_values *values);
uint64_t rk_histogram_deviation(const struct rk_histogram_values *values);

#endif
