#include "storage/sync_thread.h"

#include <errno.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/thread.h"

struct sync_thread {
    int fd;
    pthread_t id;
    sem_t begun;
    sem_t finished;
    bool is_in_flight; /* the owner has yet to take `finished` */
    bool is_stopping;
    _Atomic int error;
    _Atomic uint64_t busy_since_ms;
};

static void take(sem_t *semaphore)
{
    while (sem_wait(semaphore) != 0) {
        RK_ASSERT(errno == EINTR);
    }
}

static void post(sem_t *semaphore)
{
    const int failed = sem_post(semaphore);

    RK_ASSERT(failed == 0);
}

static void *sync_main(void *context)
{
    struct sync_thread *thread = context;

    for (take(&thread->begun); !thread->is_stopping; take(&thread->begun)) {
        if (fdatasync(thread->fd) != 0) {
            atomic_store(&thread->error, errno);
        }
        atomic_store(&thread->busy_since_ms, 0);
        post(&thread->finished);
    }
    return NULL;
}

struct sync_thread *sync_thread_start(int fd)
{
    struct sync_thread *thread = rk_heap_zalloc(1, sizeof(*thread));
    const bool is_ready =
        sem_init(&thread->begun, 0, 0) == 0 && sem_init(&thread->finished, 0, 0) == 0;

    RK_ASSERT(is_ready);
    thread->fd = fd;
    rk_thread_need(&thread->id, "rk-sync", sync_main, thread);
    return thread;
}

void sync_thread_stop(struct sync_thread *thread)
{
    if (thread == NULL) {
        return;
    }
    sync_thread_wait(thread);
    thread->is_stopping = true;
    post(&thread->begun);
    const int failed = pthread_join(thread->id, NULL);
    RK_ASSERT(failed == 0);
    (void)sem_destroy(&thread->begun);
    (void)sem_destroy(&thread->finished);
    rk_heap_free(thread);
}

void sync_thread_begin(struct sync_thread *thread)
{
    RK_ASSERT(!thread->is_in_flight && sync_thread_error(thread) == 0);
    thread->is_in_flight = true;
    atomic_store(&thread->busy_since_ms, rk_monotonic_ms());
    post(&thread->begun);
}

void sync_thread_wait(struct sync_thread *thread)
{
    if (thread->is_in_flight) {
        take(&thread->finished);
        thread->is_in_flight = false;
    }
}

int sync_thread_error(const struct sync_thread *thread)
{
    return atomic_load(&thread->error);
}

uint64_t sync_thread_busy_since_ms(const struct sync_thread *thread)
{
    return atomic_load(&thread->busy_since_ms);
}
