#include "cli/first_read.h"

#include "base/clock.h"
#include "base/min.h"
#include "cli/backoff.h"

enum {
    PAUSE_MS = 500,
    ATTEMPT_MIN_MS = 1000, /* with less time, a healthy node could appear to hang */
};

uint64_t first_read_begin(uint64_t timeout_ms)
{
    const uint64_t now_ms = rk_monotonic_ms();

    if (timeout_ms > 0) {
        client_set_deadline(now_ms + (timeout_ms > ATTEMPT_MIN_MS ? timeout_ms : ATTEMPT_MIN_MS));
    }
    return now_ms + timeout_ms;
}

bool first_read_may_retry(uint64_t until_ms, const struct client_response *failure)
{
    return client_may_pass(failure) && rk_monotonic_ms() < until_ms;
}

bool first_read_pause(uint64_t until_ms, const int interrupts[CLIENT_INTERRUPTS_MAX])
{
    const uint64_t now_ms = rk_monotonic_ms();

    return now_ms < until_ms &&
           client_rest(interrupts, rk_min_u64(until_ms - now_ms, jitter_ms(PAUSE_MS))) &&
           rk_monotonic_ms() < until_ms;
}
