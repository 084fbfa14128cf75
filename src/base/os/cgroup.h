/* cgroup.h -- the CPU quota and the memory limit of this process's control group, as set by
 * systemd, Docker or Kubernetes.
 *
 * Thread: any.
 */
#ifndef RK_BASE_OS_CGROUP_H
#define RK_BASE_OS_CGROUP_H

#include <stdint.h>

#define RK_CPU_QUOTA_NONE UINT32_MAX

/* Returns the smallest quota of the process's cgroup (v1 or v2) and its ancestors, rounded up to whole
 * cores, or RK_CPU_QUOTA_NONE. Files that cannot be read are ignored. */
uint32_t rk_cpu_quota_cores(void);

/* The same, with `groups` in place of /proc/self/cgroup and `mount` in place of /sys/fs/cgroup. */
uint32_t rk_cpu_quota_read(const char *groups, const char *mount);

/* Returns the smallest memory limit of the cgroup and its ancestors in bytes, or UINT64_MAX.
 * memory.high counts as a limit, because the kernel throttles a process that exceeds it. */
uint64_t rk_cgroup_memory_limit(void);
uint64_t rk_cgroup_memory_read(const char *groups, const char *mount);

#endif
