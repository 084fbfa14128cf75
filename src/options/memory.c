#include "options/memory.h"

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/min.h"
#include "base/os/cgroup.h"

enum {
    MIB = 1 << 20,
    /* The program, connections, the log cache, writes in flight and the history of changes. */
    RESERVED_BYTES = 64 * MIB,
    /* Restoring a backup or installing a snapshot builds a second state beside the first. The
     * third share covers old versions that snapshots and readers hold, and fragmentation. */
    STATE_SHARES = 3,
    STATE_MIB_MIN = 8,
    LIBRARY_BYTES = 24 * MIB,
    OTHER_THREADS = 7, /* node, disk, snapshots, checks, DNS, log, resolver */
};

uint64_t options_state_size_for(uint64_t memory)
{
    const uint64_t mib = (memory - rk_min_u64(memory, RESERVED_BYTES)) / STATE_SHARES / MIB;

    return (mib > STATE_MIB_MIN ? mib : STATE_MIB_MIN) * MIB;
}

static uint64_t ram_size(void)
{
    const long pages = sysconf(_SC_PHYS_PAGES);

    return pages > 0 ? (uint64_t)pages * (uint64_t)sysconf(_SC_PAGESIZE) : UINT32_MAX;
}

static uint64_t stack_size(void)
{
    pthread_attr_t defaults;
    size_t size = 0;

    if (pthread_attr_init(&defaults) == 0) {
        (void)pthread_attr_getstacksize(&defaults, &size);
        (void)pthread_attr_destroy(&defaults);
    }
    return size;
}

static uint64_t resource_limit(unsigned resource)
{
    struct rlimit limit;

    return getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY ? limit.rlim_cur
                                                                               : UINT64_MAX;
}

uint64_t options_memory_usable(uint32_t http_threads)
{
    const uint64_t mapped = LIBRARY_BYTES + (http_threads + OTHER_THREADS) * stack_size();
    const uint64_t mappable = rk_min_u64(resource_limit(RLIMIT_AS), resource_limit(RLIMIT_DATA));

    return rk_min_u64(rk_min_u64(ram_size(), rk_cgroup_memory_limit()),
                      mappable - rk_min_u64(mappable, mapped));
}
