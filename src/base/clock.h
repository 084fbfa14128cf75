/* clock.h -- clocks and randomness. Deterministic ("pure") modules must not include this header. */
#ifndef RK_BASE_CLOCK_H
#define RK_BASE_CLOCK_H

#include <stdint.h>

#include "base/le.h"
#include "base/uuid.h"

uint64_t rk_monotonic_ms(void); /* CLOCK_MONOTONIC: timers and elections */
uint64_t rk_monotonic_us(void);
uint64_t rk_boottime_ms(void); /* CLOCK_BOOTTIME: includes suspend; for leases */
uint64_t rk_wall_ms(void);     /* CLOCK_REALTIME: Unix time, for display only */
uint64_t rk_random_u64(void);  /* getrandom(); never 0 */

static inline struct rk_uuid rk_random_uuid(void)
{
    struct rk_uuid id;

    rk_le_put_u64(id.bytes, rk_random_u64());
    rk_le_put_u64(id.bytes + sizeof(uint64_t), rk_random_u64());
    return id;
}

#endif
