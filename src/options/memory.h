/* memory.h -- the default of max-state-size, derived from the memory that this process may use.
 *
 * Thread: any.
 */
#ifndef RK_OPTIONS_MEMORY_H
#define RK_OPTIONS_MEMORY_H

#include <stdint.h>

/* Returns the state size, in whole MiB, that fits into `memory` bytes. */
uint64_t options_state_size_for(uint64_t memory);

/* Returns the smallest of RAM, the cgroup's limit, RLIMIT_AS and RLIMIT_DATA. The resource limits
 * are reduced by the address space that libraries and thread stacks occupy. */
uint64_t options_memory_usable(uint32_t http_threads);

#endif
