#include "base/log_tap.h"

#include <pthread.h>
#include <stdatomic.h>

#include "base/heap.h"
#include "base/log_line.h"
#include "base/log_queue.h"

enum { NO_LEVEL = RK_LOG_ERROR + 1 };

struct log_tap {
    enum rk_log_level level;
    enum rk_log_format format;
    void (*wake)(void *context);
    void *context;
    uint32_t slot;
    bool is_waiting;
    struct log_queue queue;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct log_tap *taps[LOG_TAPS_MAX];
static _Atomic int lowest_level = NO_LEVEL;
static _Atomic bool is_stopped;

static void update_level_locked(void)
{
    int lowest = NO_LEVEL;

    for (uint32_t i = 0; i < LOG_TAPS_MAX; i++) {
        if (taps[i] != NULL && (int)taps[i]->level < lowest) {
            lowest = (int)taps[i]->level;
        }
    }
    atomic_store(&lowest_level, lowest);
}

struct log_tap *log_tap_open(enum rk_log_level level, enum rk_log_format format,
                             void (*wake)(void *context), void *context)
{
    struct log_tap *tap = rk_heap_zalloc(1, sizeof(*tap));

    tap->level = level;
    tap->format = format;
    tap->wake = wake;
    tap->context = context;
    (void)pthread_mutex_lock(&mutex);
    while (tap->slot < LOG_TAPS_MAX && taps[tap->slot] != NULL) {
        tap->slot++;
    }
    if (tap->slot < LOG_TAPS_MAX) {
        taps[tap->slot] = tap;
        update_level_locked();
    }
    (void)pthread_mutex_unlock(&mutex);
    if (tap->slot == LOG_TAPS_MAX) {
        rk_heap_free(tap);
        return NULL;
    }
    return tap;
}

void log_tap_close(struct log_tap *tap)
{
    (void)pthread_mutex_lock(&mutex);
    taps[tap->slot] = NULL;
    update_level_locked();
    (void)pthread_mutex_unlock(&mutex);
    rk_heap_free(tap);
}

/* ---- reading ---- */

static void append_line(const struct log_tap *tap, const char *event, struct rk_log_field field,
                        struct rk_buf *lines)
{
    const struct rk_log_field fields[] = {field, RK_END};
    char line[LOG_LINE_SIZE_MAX];

    rk_buf_append(lines, line,
                  log_line_make_as(line, tap->format, RK_LOG_WARN, "log", event, fields));
}

/* The lock is taken for each line, so that the buffer grows without it. */
void log_tap_read(struct log_tap *tap, struct rk_buf *lines)
{
    char line[LOG_LINE_SIZE_MAX];

    while (lines->size + sizeof(line) <= LOG_TAP_READ_SIZE_MAX) {
        uint64_t lost_count = 0;
        (void)pthread_mutex_lock(&mutex);
        const bool is_empty = log_queue_is_empty(&tap->queue);
        const size_t size = is_empty ? 0 : log_queue_take(&tap->queue, line, &lost_count);
        (void)pthread_mutex_unlock(&mutex);
        if (is_empty) {
            return;
        }
        if (size == 0) {
            append_line(tap, "lines_lost", RK_U64("count", lost_count), lines);
        }
        rk_buf_append(lines, line, size);
    }
}

void log_tap_end_line(const struct log_tap *tap, const char *reason, struct rk_buf *lines)
{
    append_line(tap, "monitor_ended", RK_TEXT("reason", reason), lines);
}

/* ---- waiting ---- */

static void wake_locked(struct log_tap *tap)
{
    if (tap != NULL && tap->is_waiting) {
        tap->is_waiting = false;
        tap->wake(tap->context);
    }
}

void log_tap_wait(struct log_tap *tap)
{
    (void)pthread_mutex_lock(&mutex);
    tap->is_waiting = true;
    if (atomic_load(&is_stopped) || !log_queue_is_empty(&tap->queue)) {
        wake_locked(tap);
    }
    (void)pthread_mutex_unlock(&mutex);
}

void log_tap_wake(struct log_tap *tap)
{
    (void)pthread_mutex_lock(&mutex);
    wake_locked(tap);
    (void)pthread_mutex_unlock(&mutex);
}

void log_taps_wake(void)
{
    (void)pthread_mutex_lock(&mutex);
    for (uint32_t i = 0; i < LOG_TAPS_MAX; i++) {
        wake_locked(taps[i]);
    }
    (void)pthread_mutex_unlock(&mutex);
}

void log_taps_stop(void)
{
    atomic_store(&is_stopped, true);
    log_taps_wake();
}

bool log_taps_are_stopped(void)
{
    return atomic_load(&is_stopped);
}

/* ---- writing ---- */

bool log_taps_want(enum rk_log_level level)
{
    return (int)level >= atomic_load_explicit(&lowest_level, memory_order_relaxed);
}

void log_taps_write(enum rk_log_level level, const char *subsystem, const char *event,
                    const struct rk_log_field *fields)
{
    char lines[RK_LOG_JSON + 1][LOG_LINE_SIZE_MAX];
    const size_t sizes[] = {
        [RK_LOG_LOGFMT] =
            log_line_make_as(lines[RK_LOG_LOGFMT], RK_LOG_LOGFMT, level, subsystem, event, fields),
        [RK_LOG_JSON] =
            log_line_make_as(lines[RK_LOG_JSON], RK_LOG_JSON, level, subsystem, event, fields),
    };

    (void)pthread_mutex_lock(&mutex);
    for (uint32_t i = 0; i < LOG_TAPS_MAX; i++) {
        struct log_tap *tap = taps[i];
        if (tap != NULL && level >= tap->level) {
            log_queue_put(&tap->queue, lines[tap->format], sizes[tap->format],
                          level == RK_LOG_ERROR);
            wake_locked(tap);
        }
    }
    (void)pthread_mutex_unlock(&mutex);
}
