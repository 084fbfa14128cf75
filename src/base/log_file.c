#include "base/log_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/heap.h"
#include "base/log_line.h"
#include "base/log_queue.h"
#include "base/log_rotation.h"
#include "base/min.h"
#include "base/thread.h"

enum { BATCH_SIZE = 64 * 1024, RECENT_MS = 10 * 60 * 1000 };

struct rk_log_file {
    const char *path;
    const char *subsystem;
    uint64_t size_max;
    _Atomic uint64_t lost_total;
    _Atomic uint64_t recent_until_ms; /* monotonic */
    _Atomic bool is_failing;
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t has_work;
    bool wants_reopen; /* the mutex protects this field and the next five */
    bool is_closing;
    struct log_queue queue;
    uint64_t minor_room; /* bytes that minor lines may still take */
    uint64_t size;       /* of the file, with the queued lines */
    bool is_rotated;

    /* Used only by the writer thread. */
    int fd;
    uint64_t measured_size;
    bool cannot_rotate;
    bool is_deleted;
    bool is_in_line; /* the last write ended in the middle of a line */
    uint64_t lost_count;
    char batch[BATCH_SIZE];
};

/* O_NONBLOCK keeps a pipe with a stalled reader from blocking startup or shutdown. */
static int path_open(const char *path)
{
    return open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK | O_NOCTTY, 0600);
}

/* Formats a line without the <priority> prefix for journald. */
static size_t line_make(const struct rk_log_file *file, char *line, const char *event,
                        const struct rk_log_field *fields)
{
    const size_t size = log_line_make(line, RK_LOG_INFO, file->subsystem, event, fields);
    const size_t skip = *line == '<' ? sizeof("<6>") - 1 : 0;

    memmove(line, line + skip, size - skip);
    return size - skip;
}

static void log_failure(const struct rk_log_file *file, const char *event)
{
    char cause[128];

    rk_log(RK_LOG_ERROR, file->subsystem, event, RK_TEXT("path", file->path),
           RK_TEXT("cause", strerror_r(errno, cause, sizeof(cause))), RK_END);
}

/* Returns the number of lines that were not completely written. */
static uint64_t lines_write(struct rk_log_file *file, const char *text, size_t size)
{
    const char *end = text + size;
    uint64_t count = 0;
    ssize_t written = 0;

    while (text < end && (written = write(file->fd, text, (size_t)(end - text))) > 0) {
        text += written;
        file->is_in_line = text[-1] != '\n';
    }
    if (text < end && !file->is_failing) {
        log_failure(file, "write_failed");
    }
    file->is_failing = size > 0 ? text < end : file->is_failing;
    for (; text < end; text++) {
        count += *text == '\n';
    }
    return count;
}

static void gap_write(struct rk_log_file *file)
{
    const struct rk_log_field fields[] = {RK_U64("count", file->lost_count), RK_END};
    char line[LOG_LINE_SIZE_MAX];

    if (file->lost_count > 0 && lines_write(file, "\n", file->is_in_line) == 0 &&
        lines_write(file, line, line_make(file, line, "lines_lost", fields)) == 0) {
        rk_log_write(RK_LOG_WARN, file->subsystem, "lines_lost", fields);
        file->lost_count = 0;
    }
}

static void reopen(struct rk_log_file *file)
{
    const int fd = path_open(file->path);

    if (fd < 0) {
        log_failure(file, "reopen_failed");
        return;
    }
    (void)close(file->fd);
    file->fd = fd;
    file->is_deleted = false;
}

/* Nobody can read or rotate a deleted file. Returns true only once, so that a failed reopen is logged once. */
static bool notice_deletion(struct rk_log_file *file)
{
    struct stat status;

    if (file->is_deleted || fstat(file->fd, &status) != 0) {
        return false;
    }
    file->is_deleted = S_ISREG(status.st_mode) && status.st_nlink == 0;
    return file->is_deleted;
}

static void rotate(struct rk_log_file *file)
{
    const bool has_failed = !rk_log_rotate(file->fd, NULL, file->size_max);

    if (has_failed && !file->cannot_rotate) {
        log_failure(file, "rotation_failed");
    }
    file->cannot_rotate = has_failed;
}

/* A file that has shrunk was rotated, possibly by another program, and has new room for minor lines. */
static void measure(struct rk_log_file *file)
{
    struct stat status;
    const bool is_regular = fstat(file->fd, &status) == 0 && S_ISREG(status.st_mode);
    const uint64_t size = is_regular ? (uint64_t)status.st_size : 0;

    (void)pthread_mutex_lock(&file->mutex);
    file->is_rotated = is_regular && file->size_max > 0 && !file->cannot_rotate;
    file->size = size + file->queue.size;
    if (size < file->measured_size) {
        file->minor_room = (file->size_max - rk_min_u64(size, file->size_max)) / 2;
    }
    (void)pthread_mutex_unlock(&file->mutex);
    file->measured_size = size;
}

struct work {
    size_t size;         /* bytes in the batch */
    uint64_t lost_count; /* lines dropped after the batch */
    bool reopens;
    bool is_last;
};

static struct work work_take(struct rk_log_file *file)
{
    (void)pthread_mutex_lock(&file->mutex);
    while (log_queue_is_empty(&file->queue) && !file->wants_reopen && !file->is_closing) {
        (void)pthread_cond_wait(&file->has_work, &file->mutex);
    }
    struct work work = {.reopens = file->wants_reopen};
    while (!log_queue_is_empty(&file->queue) && work.lost_count == 0 &&
           work.size <= BATCH_SIZE - LOG_LINE_SIZE_MAX) {
        work.size += log_queue_take(&file->queue, file->batch + work.size, &work.lost_count);
    }
    work.is_last = file->is_closing && log_queue_is_empty(&file->queue);
    file->wants_reopen = false;
    (void)pthread_mutex_unlock(&file->mutex);
    return work;
}

static void *writer_main(void *context)
{
    struct rk_log_file *file = context;

    for (struct work work = {.is_last = false}; !work.is_last;) {
        work = work_take(file);
        if (notice_deletion(file) || work.reopens) {
            reopen(file);
        }
        rotate(file);
        gap_write(file);
        work.lost_count += lines_write(file, file->batch, work.size);
        file->lost_count += work.lost_count;
        rk_log_lost_add(work.lost_count);
        if (work.lost_count > 0) {
            atomic_fetch_add(&file->lost_total, work.lost_count);
            file->recent_until_ms = rk_monotonic_ms() + RECENT_MS;
        }
        gap_write(file);
        measure(file);
    }
    return NULL;
}

struct rk_log_file *rk_log_file_open(const char *path, const char *subsystem, uint64_t size_max)
{
    const int fd = path_open(path);

    if (fd < 0) {
        return NULL;
    }
    struct rk_log_file *file = rk_heap_zalloc(1, sizeof(*file));
    file->path = path;
    file->subsystem = subsystem;
    file->size_max = size_max;
    file->fd = fd;
    file->measured_size = UINT64_MAX;
    (void)pthread_mutex_init(&file->mutex, NULL);
    (void)pthread_cond_init(&file->has_work, NULL);
    rotate(file);
    measure(file);
    rk_thread_need(&file->thread, "rk-log-file", writer_main, file);
    return file;
}

static void flag_raise(struct rk_log_file *file, bool *flag)
{
    (void)pthread_mutex_lock(&file->mutex);
    *flag = true;
    (void)pthread_cond_signal(&file->has_work);
    (void)pthread_mutex_unlock(&file->mutex);
}

void rk_log_file_close(struct rk_log_file *file)
{
    if (file != NULL) {
        flag_raise(file, &file->is_closing);
        (void)pthread_join(file->thread, NULL);
        (void)close(file->fd);
        (void)pthread_cond_destroy(&file->has_work);
        (void)pthread_mutex_destroy(&file->mutex);
        rk_heap_free(file);
    }
}

void rk_log_file_reopen(struct rk_log_file *file)
{
    flag_raise(file, &file->wants_reopen);
}

uint64_t rk_log_file_recent_losses(const struct rk_log_file *file)
{
    return file->is_failing || rk_monotonic_ms() < file->recent_until_ms ? file->lost_total : 0;
}

bool rk_log_file_is_behind(struct rk_log_file *file)
{
    (void)pthread_mutex_lock(&file->mutex);
    const bool is_behind = file->queue.size > LOG_QUEUE_SIZE / 4;
    (void)pthread_mutex_unlock(&file->mutex);
    return is_behind;
}

bool rk_log_file_write(struct rk_log_file *file, const char *event,
                       const struct rk_log_field *fields, bool is_minor)
{
    char line[LOG_LINE_SIZE_MAX];
    const size_t size = line_make(file, line, event, fields);

    (void)pthread_mutex_lock(&file->mutex);
    const bool fills = file->size < file->size_max && file->size + size >= file->size_max;
    const bool fits = !is_minor || !file->is_rotated || (size <= file->minor_room && !fills);
    if (fits) {
        file->size += size;
        file->minor_room = is_minor ? file->minor_room - rk_min_u64(size, file->minor_room)
                                    : rk_min_u64(file->minor_room + size, file->size_max / 2);
        log_queue_put(&file->queue, line, size, false);
        (void)pthread_cond_signal(&file->has_work);
    }
    (void)pthread_mutex_unlock(&file->mutex);
    return fits;
}
