#include "server/threads.h"

#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/log.h"
#include "base/os/busy_poll.h"
#include "base/os/cgroup.h"
#include "base/thread.h"
#include "http/loops.h"

enum {
    OWN_COUNT = 6,        /* log, node, disk, snapshots, checks and name resolver */
    HEAP_SIZE = 16 << 20, /* about 6 MiB for a new node, plus room for large values */
    CONNECTION_SIZE = 64, /* bytes per connection in each HTTP thread's queues */
    MIB = 1 << 20,
};

struct memory {
    uint64_t mapped; /* bytes */
    uint64_t data;
};

static struct memory memory_used(void)
{
    unsigned long long mapped = 0;
    unsigned long long data = 0;
    const uint64_t page_size = (uint64_t)sysconf(_SC_PAGESIZE);
    FILE *file = fopen("/proc/self/statm", "re");

    if (file != NULL) {
        /* NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): the kernel wrote it */
        const int count = fscanf(file, "%llu %*u %*u %*u %*u %llu", &mapped, &data);
        RK_MAYBE(count != 2); /* unparsed values stay 0 */
        (void)fclose(file);
    }
    return (struct memory){.mapped = mapped * page_size, .data = data * page_size};
}

static uint64_t stack_size(void)
{
    pthread_attr_t attributes;
    size_t size = 0;

    (void)pthread_attr_init(&attributes);
    (void)pthread_attr_getstacksize(&attributes, &size);
    (void)pthread_attr_destroy(&attributes);
    return size;
}

static enum rk_status try_limit(uint32_t resource, uint64_t needed, const char *names,
                                char *message, size_t message_size)
{
    struct rlimit limit = {.rlim_cur = RLIM_INFINITY};

    if (getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY ||
        limit.rlim_cur >= needed) {
        return RK_OK;
    }
    (void)snprintf(
        message, message_size,
        "only %llu MiB of memory are allowed, and a node needs %llu MiB to start: raise the "
        "limit (%s)",
        (unsigned long long)limit.rlim_cur / MIB, (unsigned long long)(needed + MIB - 1) / MIB,
        names);
    return RK_BUSY;
}

static enum rk_status try_memory(const struct options *options, uint32_t threads_count,
                                 char *message, size_t message_size)
{
    const struct memory used = memory_used();
    const uint64_t more =
        threads_count * stack_size() + HEAP_SIZE +
        (uint64_t)options->http_threads * options->max_connections * CONNECTION_SIZE;
    const enum rk_status status =
        try_limit(RLIMIT_AS, used.mapped + more, "ulimit -v, LimitAS", message, message_size);

    return status != RK_OK ? status
                           : try_limit(RLIMIT_DATA, used.data + more, "ulimit -d, LimitDATA",
                                       message, message_size);
}

static void *wait_at(void *gate)
{
    (void)pthread_mutex_lock(gate);
    (void)pthread_mutex_unlock(gate);
    return NULL;
}

/* Returns how many of `wanted` threads could be running at the same time. */
static uint32_t try_threads(uint32_t wanted)
{
    pthread_mutex_t gate = PTHREAD_MUTEX_INITIALIZER;
    pthread_t threads[OWN_COUNT + HTTP_LOOPS_MAX];
    uint32_t count = 0;

    (void)pthread_mutex_lock(&gate);
    while (count < wanted && rk_thread_start(&threads[count], "rk-try", wait_at, &gate) == RK_OK) {
        count++;
    }
    (void)pthread_mutex_unlock(&gate);
    for (uint32_t i = 0; i < count; i++) {
        const int failed = pthread_join(threads[i], NULL);
        RK_ASSERT(failed == 0);
    }
    return count;
}

enum rk_status threads_try(const struct options *options, uint32_t running_count, char *message,
                           size_t message_size)
{
    const uint32_t needed = OWN_COUNT + options->http_threads;
    const uint32_t wanted = needed - running_count;

    RK_ASSERT(options->http_threads <= HTTP_LOOPS_MAX && running_count <= OWN_COUNT);
    const enum rk_status status = try_memory(options, wanted, message, message_size);
    if (status != RK_OK) {
        return status;
    }
    const uint32_t count = try_threads(wanted);
    if (count < wanted) {
        (void)snprintf(message, message_size,
                       "only %u threads can be started, and a node needs %u: raise the limit "
                       "(ulimit -u, TasksMax)",
                       (unsigned)(running_count + count), (unsigned)needed);
        return RK_BUSY;
    }
    return RK_OK;
}

/* Returns a reason not to busy-poll, or NULL. */
static const char *against_polling(void)
{
    cpu_set_t cores;

    if (sched_getaffinity(0, sizeof(cores), &cores) == 0 && CPU_COUNT(&cores) == 1) {
        return "one core";
    }
    return rk_cpu_quota_cores() != RK_CPU_QUOTA_NONE ? "a CPU quota" : NULL;
}

void threads_allow_polling(const struct options *options)
{
    if (!options->busy_poll) {
        return;
    }
    const char *cause = against_polling();
    if (cause == NULL) {
        rk_busy_poll_enable();
    } else {
        rk_log(RK_LOG_INFO, "node", "busy_poll_unused", RK_TEXT("cause", cause), RK_END);
    }
}
