/* backoff.h -- random retry delays, so that the clients of a failed node do not reconnect together. */
#ifndef RK_CLI_BACKOFF_H
#define RK_CLI_BACKOFF_H

#include "base/clock.h"
#include "base/min.h"

/* Returns a random delay between half of `max_ms` and `max_ms`. */
static inline uint32_t jitter_ms(uint32_t max_ms)
{
    return (max_ms / 2) + (uint32_t)(rk_random_u64() % ((max_ms / 2) + 1));
}

/* Returns the delay after `failures` consecutive failures: 250 to 500 ms after the first. */
static inline uint64_t backoff_ms(uint32_t failures, uint64_t max_ms)
{
    return jitter_ms((uint32_t)rk_min_u64(UINT64_C(250) << rk_min_u64(failures, 16), max_ms));
}

#endif
