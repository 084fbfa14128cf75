/* amount.h -- arithmetic on numbers of instances, for the planner. */
#ifndef RK_ROLLOUTS_AMOUNT_H
#define RK_ROLLOUTS_AMOUNT_H

#include "statemachine/apps/apps.h"

enum rounding { ROUND_DOWN = 0, ROUND_UP = 99 };

/* Converts a number or a percentage of `total` to a number. */
static inline uint32_t amount_of(struct sm_app_amount amount, uint32_t total,
                                 enum rounding rounding)
{
    return amount.unit == SM_APP_PERCENT
               ? (uint32_t)(((uint64_t)total * amount.value + rounding) / 100)
               : amount.value;
}

/* How many of `total` instances MaxFailures tolerates. */
static inline uint32_t tolerated_count(uint32_t total, const struct sm_app_policy *policy)
{
    return amount_of(policy->max_failures, total, ROUND_DOWN);
}

static inline bool is_much_of(uint32_t count, uint32_t total)
{
    return count > total / 3;
}

static inline uint32_t excess(uint32_t count, uint32_t limit)
{
    return count > limit ? count - limit : 0;
}

#endif
