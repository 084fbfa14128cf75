#include "base/log.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <time.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/log_line.h"
#include "base/log_queue.h"
#include "base/log_recent.h"
#include "base/log_tap.h"
#include "base/thread.h"

enum { LAST_WAIT_MS = 500 };

static _Atomic int level_least = RK_LOG_INFO;
static _Atomic uint64_t made_counts[RK_LOG_ERROR + 1];
static _Atomic uint64_t lost_total;

/* What the writer's thread is to write. It alone may have to wait for a reader. */
static struct {
    pthread_mutex_t mutex;
    pthread_cond_t filled;
    pthread_cond_t written;
    bool is_writing; /* a line that is not in the queue any more */
    struct log_queue queue;
} outbox = {.mutex = PTHREAD_MUTEX_INITIALIZER,
            .filled = PTHREAD_COND_INITIALIZER,
            .written = PTHREAD_COND_INITIALIZER};

static _Atomic bool has_writer;
static _Thread_local bool is_writer;

static bool wait_for_room(int timeout_ms)
{
    struct pollfd out = {.fd = STDERR_FILENO, .events = POLLOUT};

    return poll(&out, 1, timeout_ms) > 0;
}

/* Whoever shares the open file may have made it one that does not wait; it is not ours to change. */
static bool write_whole(const char *text, size_t size)
{
    while (size > 0) {
        const ssize_t written = write(STDERR_FILENO, text, size);
        if (written >= 0) {
            text += written;
            size -= (size_t)written;
        } else if (errno == EAGAIN) {
            (void)wait_for_room(-1);
        } else if (errno != EINTR) {
            return false;
        }
    }
    return true;
}

/* ---- the writer's thread ---- */

static bool write_gap(uint64_t lost_count)
{
    char line[LOG_LINE_SIZE_MAX];
    const struct rk_log_field fields[] = {RK_U64("count", lost_count), RK_END};

    return write_whole(line, log_line_make(line, RK_LOG_WARN, "log", "lines_lost", fields));
}

/* Waits for something to write: a line of the size that is returned, or, 0, a gap. */
static size_t take_next(char *line, uint64_t *lost_count)
{
    (void)pthread_mutex_lock(&outbox.mutex);
    outbox.is_writing = false;
    while (log_queue_is_empty(&outbox.queue)) {
        (void)pthread_cond_broadcast(&outbox.written);
        (void)pthread_cond_wait(&outbox.filled, &outbox.mutex);
    }
    const size_t size = log_queue_take(&outbox.queue, line, lost_count);
    outbox.is_writing = true;
    (void)pthread_mutex_unlock(&outbox.mutex);
    return size;
}

/* A line that could not be written (nobody reads, the disk is full) is lost like one that found no room. */
static void *writer_main(void *unused)
{
    char line[LOG_LINE_SIZE_MAX];
    uint64_t unsaid_count = 0;

    is_writer = true;
    while (unused == NULL) {
        uint64_t lost_count = 0;
        const size_t size = take_next(line, &lost_count);
        unsaid_count += lost_count;
        atomic_fetch_add(&lost_total, lost_count);
        if (unsaid_count > 0 && write_gap(unsaid_count)) {
            unsaid_count = 0;
        }
        if (size > 0 && (unsaid_count > 0 || !write_whole(line, size))) {
            unsaid_count++;
            atomic_fetch_add(&lost_total, 1);
        }
    }
    return NULL;
}

enum rk_status rk_log_start(void)
{
    pthread_t thread;

    RK_ASSERT(!atomic_load(&has_writer));
    const enum rk_status status = rk_thread_start(&thread, "rk-log", writer_main, NULL);
    atomic_store(&has_writer, status == RK_OK);
    return status;
}

/* ---- everybody's side ---- */

static void hand_over_locked(const char *line, size_t size, bool is_urgent)
{
    log_queue_put(&outbox.queue, line, size, is_urgent);
    (void)pthread_cond_signal(&outbox.filled);
}

/* What cannot be written without a writer is lost: there is nobody left to tell. */
static void say(const char *line, size_t size, bool is_urgent)
{
    if (!atomic_load(&has_writer) || is_writer) {
        const bool is_said = write_whole(line, size);
        RK_MAYBE(!is_said);
        return;
    }
    (void)pthread_mutex_lock(&outbox.mutex);
    hand_over_locked(line, size, is_urgent);
    (void)pthread_mutex_unlock(&outbox.mutex);
}

void rk_log_write_line(const char *line, size_t size)
{
    if (size > 0) {
        say(line, size < LOG_LINE_SIZE_MAX ? size : LOG_LINE_SIZE_MAX, false);
    }
}

/* Of the clock that the functions of pthread wait by. */
static struct timespec last_deadline(void)
{
    struct timespec deadline = {0};

    (void)clock_gettime(CLOCK_REALTIME, &deadline);
    deadline.tv_nsec += LAST_WAIT_MS * 1000000L;
    deadline.tv_sec += deadline.tv_nsec / 1000000000;
    deadline.tv_nsec %= 1000000000;
    return deadline;
}

static void wait_until_written_locked(const struct timespec *deadline)
{
    int failed = 0;

    while (failed == 0 && (outbox.is_writing || !log_queue_is_empty(&outbox.queue))) {
        failed = pthread_cond_timedwait(&outbox.written, &outbox.mutex, deadline);
    }
}

void rk_log_finish(void)
{
    const struct timespec deadline = last_deadline();

    if (atomic_load(&has_writer) && !is_writer) {
        (void)pthread_mutex_lock(&outbox.mutex);
        wait_until_written_locked(&deadline);
        (void)pthread_mutex_unlock(&outbox.mutex);
    }
}

/* The process may be broken: the lock may be held by this very thread, or by one that is no more. */
void rk_log_last_words(const char *text)
{
    char line[LOG_LINE_SIZE_MAX];
    const size_t size = log_line_plain(line, text);
    const struct timespec deadline = last_deadline();

    if (!atomic_load(&has_writer) || is_writer) {
        say(line, size, true);
    } else if (pthread_mutex_timedlock(&outbox.mutex, &deadline) == 0) {
        hand_over_locked(line, size, true);
        wait_until_written_locked(&deadline);
        (void)pthread_mutex_unlock(&outbox.mutex);
    } else if (wait_for_room(0)) {
        const bool is_said = write_whole(line, size);
        RK_MAYBE(!is_said);
    }
}

void rk_log_setup(enum rk_log_level level, enum rk_log_format format, const char *node_name)
{
    rk_log_set_level(level);
    log_line_setup(format, node_name);
}

void rk_log_set_level(enum rk_log_level level)
{
    RK_ASSERT(level <= RK_LOG_ERROR);
    atomic_store_explicit(&level_least, (int)level, memory_order_relaxed);
}

void rk_log_set_priorities(bool is_on)
{
    log_line_set_priorities(is_on);
}

static bool stderr_wants(enum rk_log_level level)
{
    return (int)level >= atomic_load_explicit(&level_least, memory_order_relaxed);
}

bool rk_log_wants(enum rk_log_level level)
{
    return stderr_wants(level) || log_taps_want(level);
}

uint64_t rk_log_count(enum rk_log_level level)
{
    return atomic_load(&made_counts[level]);
}

void rk_log_lost_add(uint64_t count)
{
    atomic_fetch_add(&lost_total, count);
}

uint64_t rk_log_lost_count(void)
{
    return atomic_load(&lost_total);
}

void rk_log_write_untapped(enum rk_log_level level, const char *subsystem, const char *event,
                           const struct rk_log_field *fields)
{
    const int errno_before = errno; /* the caller may be about to look at it */
    char line[LOG_LINE_SIZE_MAX];

    say(line, log_line_make(line, level, subsystem, event, fields), level == RK_LOG_ERROR);
    atomic_fetch_add(&made_counts[level], 1);
    errno = errno_before;
}

void rk_log_write(enum rk_log_level level, const char *subsystem, const char *event,
                  const struct rk_log_field *fields)
{
    const int errno_before = errno;

    if (stderr_wants(level)) {
        rk_log_write_untapped(level, subsystem, event, fields);
        log_recent_write(level, subsystem, event, fields);
    }
    if (log_taps_want(level)) {
        log_taps_write(level, subsystem, event, fields);
    }
    errno = errno_before;
}
