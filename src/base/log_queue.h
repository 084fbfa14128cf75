/* log_queue.h -- a ring buffer of unwritten log lines. Private to base/log*.c; callers hold a lock.
 *
 * It never allocates, so that an out-of-memory error can be logged. Lines that do not fit are dropped, and
 * their count is queued in their place. */
#ifndef RK_BASE_LOG_QUEUE_H
#define RK_BASE_LOG_QUEUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    LOG_QUEUE_SIZE = 1 << 20,       /* bytes */
    LOG_QUEUE_KEPT_SIZE = 64 << 10, /* part of the queue reserved for urgent lines */
};

struct log_queue {
    size_t first;
    size_t size;
    uint64_t lost_count; /* lines dropped since the last queued line */
    char bytes[LOG_QUEUE_SIZE];
};

/* Copies the line into the queue, or counts it as lost. After a loss, only urgent lines are accepted until
 * the queue is half empty, which produces one gap instead of many. */
void log_queue_put(struct log_queue *queue, const char *line, size_t size, bool is_urgent);

bool log_queue_is_empty(const struct log_queue *queue);

/* Pops a line into `line` (LOG_LINE_SIZE_MAX bytes) and returns its size, or returns 0 for a gap of
 * *lost_count lines. The queue must not be empty. */
size_t log_queue_take(struct log_queue *queue, char *line, uint64_t *lost_count);

#endif
