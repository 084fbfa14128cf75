/* backoff.h -- exponential backoff with jitter, so that the copies of a program do not retry together. */
#ifndef RK_CLI_APP_RUN_BACKOFF_H
#define RK_CLI_APP_RUN_BACKOFF_H

#include "base/clock.h"
#include "base/min.h"

/* Returns the delay after `failures` consecutive failures: 250 to 500 ms after the first. */
static inline uint64_t backoff_ms(uint32_t failures, uint64_t max_ms)
{
    const uint64_t half_ms = rk_min_u64(UINT64_C(250) << rk_min_u64(failures, 16), max_ms) / 2;

    return half_ms + (rk_random_u64() % (half_ms + 1));
}

#endif
