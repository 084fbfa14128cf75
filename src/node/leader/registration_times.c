#include "node/leader/registration_times.h"

#include "base/min.h"

void registration_times_add(struct registration_times *times, raft_index index, uint64_t time_ms)
{
    const uint64_t number = time_ms / REGISTRATION_PERIOD_MS;
    struct registration_period *period = &times->periods[number % REGISTRATION_PERIODS_MAX];

    if (period->first_index == 0 || period->number != number) {
        *period = (struct registration_period){.number = number, .first_index = index};
    }
}

raft_index registration_times_first_since(const struct registration_times *times, uint64_t time_ms)
{
    raft_index first = UINT64_MAX;

    for (uint32_t i = 0; i < REGISTRATION_PERIODS_MAX; i++) {
        const struct registration_period *period = &times->periods[i];
        if (period->first_index != 0 && period->number >= time_ms / REGISTRATION_PERIOD_MS) {
            first = rk_min_u64(first, period->first_index);
        }
    }
    return first;
}
