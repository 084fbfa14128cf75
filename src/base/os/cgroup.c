#include "base/os/cgroup.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/min.h"
#include "base/text/parse.h"

/* Returns the first or second word of a file as a number, or 0. "No limit" is written "max" or "-1". */
static uint64_t read_number(const char *directory, const char *name, int index)
{
    char path[PATH_MAX];
    char words[2][24];
    uint64_t number = 0;
    const int size = snprintf(path, sizeof path, "%s/%s", directory, name);
    FILE *file = size < (int)sizeof path ? fopen(path, "re") : NULL;

    if (file == NULL) {
        return 0;
    }
    const int count = fscanf(file, "%23s %23s", words[0], words[1]);
    (void)fclose(file);
    return index < count && rk_parse_u64(words[index], &number) == RK_OK ? number : 0;
}

static uint64_t group_cores(const char *path, bool is_v2)
{
    const uint64_t quota = read_number(path, is_v2 ? "cpu.max" : "cpu.cfs_quota_us", 0);
    const uint64_t period =
        is_v2 ? read_number(path, "cpu.max", 1) : read_number(path, "cpu.cfs_period_us", 0);
    return quota > 0 && period > 0 ? (quota - 1) / period + 1 : UINT64_MAX;
}

static uint64_t group_memory(const char *path, bool is_v2)
{
    const uint64_t max = read_number(path, is_v2 ? "memory.max" : "memory.limit_in_bytes", 0);
    const uint64_t high = is_v2 ? read_number(path, "memory.high", 0) : 0;

    return rk_min_u64(max > 0 ? max : UINT64_MAX, high > 0 ? high : UINT64_MAX);
}

struct controller {
    const char *name; /* in version 1, also its directory below the mount point */
    uint64_t (*read_limit)(const char *path, bool is_v2); /* limit of one group; UINT64_MAX: none */
};

static bool is_listed(char *controllers, const char *name)
{
    while (controllers != NULL) {
        if (strcmp(strsep(&controllers, ","), name) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the smallest limit along the path in `line`, which is "ID:CONTROLLERS:PATH". */
static uint64_t hierarchy_limit(const struct controller *controller, const char *mount, char *line)
{
    char path[PATH_MAX];
    uint64_t limit = UINT64_MAX;

    (void)strsep(&line, ":");
    char *controllers = strsep(&line, ":");
    if (line == NULL) {
        return limit;
    }
    const bool is_v2 = controllers[0] == '\0';
    if (!is_v2 && !is_listed(controllers, controller->name)) {
        return limit;
    }
    for (char *end = line + strcspn(line, "\n"); end != NULL; end = strrchr(line, '/')) {
        *end = '\0';
        if (snprintf(path, sizeof path, "%s/%s%s", mount, is_v2 ? "" : controller->name, line) <
            PATH_MAX) {
            limit = rk_min_u64(limit, controller->read_limit(path, is_v2));
        }
    }
    return limit;
}

static uint64_t process_limit(const struct controller *controller, const char *groups,
                              const char *mount)
{
    char line[PATH_MAX];
    FILE *file = fopen(groups, "re");
    uint64_t limit = UINT64_MAX;

    if (file == NULL) {
        return limit;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        limit = rk_min_u64(limit, hierarchy_limit(controller, mount, line));
    }
    (void)fclose(file);
    return limit;
}

uint32_t rk_cpu_quota_read(const char *groups, const char *mount)
{
    const struct controller cpu = {.name = "cpu", .read_limit = group_cores};

    return (uint32_t)rk_min_u64(process_limit(&cpu, groups, mount), RK_CPU_QUOTA_NONE);
}

uint32_t rk_cpu_quota_cores(void)
{
    return rk_cpu_quota_read("/proc/self/cgroup", "/sys/fs/cgroup");
}

uint64_t rk_cgroup_memory_read(const char *groups, const char *mount)
{
    const struct controller memory = {.name = "memory", .read_limit = group_memory};

    return process_limit(&memory, groups, mount);
}

uint64_t rk_cgroup_memory_limit(void)
{
    return rk_cgroup_memory_read("/proc/self/cgroup", "/sys/fs/cgroup");
}
