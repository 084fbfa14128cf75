/* burst.h -- detects the end of a burst of work, when free memory should be returned to the system.
 *
 * It samples the process's CPU time once a second. Returning pages holds the allocator's locks for
 * milliseconds, so it should happen only when the process is mostly idle.
 *
 * Thread: the owner's. */
#ifndef RK_SERVER_BURST_H
#define RK_SERVER_BURST_H

#include <stdbool.h>
#include <stdint.h>

struct burst {
    uint64_t cpu_us;      /* process CPU time at the last sample */
    uint64_t greatest_us; /* peak usage per interval since the last burst ended */
};

/* Call at regular intervals with the process's total CPU time. Returns true once per burst: when the usage
 * per interval has peaked at 100 ms or more and then fallen to an eighth of that peak. */
bool burst_is_over(struct burst *burst, uint64_t cpu_us);

#endif
