#include "base/cpu_quota.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/parse.h"

/* Returns the first or second word of a file as a number, or 0. "No quota" is written "max" or "-1". */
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

static uint64_t group_cores(const char *mount, const char *group, bool is_v2)
{
    char path[PATH_MAX];

    if (snprintf(path, sizeof path, "%s%s%s", mount, is_v2 ? "" : "/cpu", group) >= PATH_MAX) {
        return RK_CPU_QUOTA_NONE;
    }
    const uint64_t quota = read_number(path, is_v2 ? "cpu.max" : "cpu.cfs_quota_us", 0);
    const uint64_t period =
        is_v2 ? read_number(path, "cpu.max", 1) : read_number(path, "cpu.cfs_period_us", 0);
    return quota > 0 && period > 0 ? (quota - 1) / period + 1 : RK_CPU_QUOTA_NONE;
}

static bool lists_cpu(char *controllers)
{
    while (controllers != NULL) {
        if (strcmp(strsep(&controllers, ","), "cpu") == 0) {
            return true;
        }
    }
    return false;
}

/* Lowers `cores` to the quotas along the path in `line`, which is "ID:CONTROLLERS:PATH". */
static uint32_t apply_hierarchy(const char *mount, char *line, uint32_t cores)
{
    (void)strsep(&line, ":");
    char *controllers = strsep(&line, ":");
    if (line == NULL) {
        return cores;
    }
    const bool is_v2 = controllers[0] == '\0';
    if (!is_v2 && !lists_cpu(controllers)) {
        return cores;
    }
    for (char *end = line + strcspn(line, "\n"); end != NULL; end = strrchr(line, '/')) {
        *end = '\0';
        const uint64_t limit = group_cores(mount, line, is_v2);
        cores = limit < cores ? (uint32_t)limit : cores;
    }
    return cores;
}

uint32_t rk_cpu_quota_read(const char *groups, const char *mount)
{
    char line[PATH_MAX];
    FILE *file = fopen(groups, "re");
    uint32_t cores = RK_CPU_QUOTA_NONE;

    if (file == NULL) {
        return cores;
    }
    while (fgets(line, sizeof line, file) != NULL) {
        cores = apply_hierarchy(mount, line, cores);
    }
    (void)fclose(file);
    return cores;
}

uint32_t rk_cpu_quota_cores(void)
{
    return rk_cpu_quota_read("/proc/self/cgroup", "/sys/fs/cgroup");
}
