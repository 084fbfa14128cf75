/* cpu_quota.h -- the CPU quota of this process's control group (CPUQuota, --cpus, limits.cpu).
 *
 * Thread: any.
 */
#ifndef RK_BASE_CPU_QUOTA_H
#define RK_BASE_CPU_QUOTA_H

#include <stdint.h>

#define RK_CPU_QUOTA_NONE UINT32_MAX

/* Returns the smallest quota of the process's cgroup (v1 or v2) and its ancestors, rounded up to whole
 * cores, or RK_CPU_QUOTA_NONE. Files that cannot be read are ignored. */
uint32_t rk_cpu_quota_cores(void);

/* The same, with `groups` in place of /proc/self/cgroup and `mount` in place of /sys/fs/cgroup. */
uint32_t rk_cpu_quota_read(const char *groups, const char *mount);

#endif
