/* process.c -- reads process metrics from the kernel. */
#include <dirent.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "metrics/metrics.h"

enum { FDS_LISTED_MAX = 1024 }; /* listing more would stall the HTTP loop */

static uint64_t cpu_us(void)
{
    struct timespec cpu;

    if (clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &cpu) != 0) {
        return METRIC_ABSENT;
    }
    return (uint64_t)cpu.tv_sec * 1000000 + (uint64_t)cpu.tv_nsec / 1000;
}

static void read_memory(uint64_t values[METRICS_COUNT])
{
    const uint64_t page_size = (uint64_t)sysconf(_SC_PAGESIZE);
    unsigned long mapped = 0;
    unsigned long resident = 0;
    FILE *file = fopen("/proc/self/statm", "re");
    /* NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): the kernel wrote it */
    const bool is_read = file != NULL && fscanf(file, "%lu %lu", &mapped, &resident) == 2;

    if (file != NULL) {
        (void)fclose(file);
    }
    values[METRIC_VIRTUAL_BYTES] = is_read ? mapped * page_size : METRIC_ABSENT;
    values[METRIC_RESIDENT_BYTES] = is_read ? resident * page_size : METRIC_ABSENT;
}

static uint64_t fds_listed(void)
{
    enum { OTHERS = 3 }; /* ".", ".." and the descriptor of opendir() itself */
    DIR *dir = opendir("/proc/self/fd");
    uint64_t count = 0;

    if (dir == NULL) {
        return METRIC_ABSENT;
    }
    while (count < FDS_LISTED_MAX && readdir(dir) != NULL) {
        count++;
    }
    (void)closedir(dir);
    return count >= OTHERS && count < FDS_LISTED_MAX ? count - OTHERS : METRIC_ABSENT;
}

/* Since Linux 6.2, the size of this directory is the number of open descriptors. */
static uint64_t fds_count(void)
{
    struct stat dir;

    return stat("/proc/self/fd", &dir) == 0 && dir.st_size > 0 ? (uint64_t)dir.st_size
                                                               : fds_listed();
}

void metrics_read_process(uint64_t values[METRICS_COUNT])
{
    struct rlimit limit;

    read_memory(values);
    values[METRIC_CPU_US] = cpu_us();
    values[METRIC_FDS] = fds_count();
    values[METRIC_FDS_MAX] = getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : METRIC_ABSENT;
}
