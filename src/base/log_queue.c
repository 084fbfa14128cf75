#include "base/log_queue.h"

#include <string.h>

#include "base/assert.h"
#include "base/log_line.h"

/* The header of a queued line. A size of 0 marks a gap. */
struct mark {
    uint64_t lost_count;
    size_t size;
};

static void bytes_put(struct log_queue *queue, const void *bytes, size_t size)
{
    const size_t at = (queue->first + queue->size) % LOG_QUEUE_SIZE;
    const size_t to_end = LOG_QUEUE_SIZE - at;
    const size_t first = size < to_end ? size : to_end;

    memcpy(&queue->bytes[at], bytes, first);
    memcpy(queue->bytes, (const char *)bytes + first, size - first);
    queue->size += size;
}

static void bytes_take(struct log_queue *queue, void *bytes, size_t size)
{
    const size_t to_end = LOG_QUEUE_SIZE - queue->first;
    const size_t first = size < to_end ? size : to_end;

    memcpy(bytes, &queue->bytes[queue->first], first);
    memcpy((char *)bytes + first, queue->bytes, size - first);
    queue->size -= size;
    /* Rewind an empty queue, so that only as many pages are touched as the backlog needs. */
    queue->first = queue->size == 0 ? 0 : (queue->first + size) % LOG_QUEUE_SIZE;
}

static bool has_room(const struct log_queue *queue, size_t size, bool is_urgent)
{
    const size_t ordinary =
        queue->lost_count > 0 ? LOG_QUEUE_SIZE / 2 : LOG_QUEUE_SIZE - LOG_QUEUE_KEPT_SIZE;
    const size_t room = is_urgent ? LOG_QUEUE_SIZE : ordinary;

    return queue->size + 2 * sizeof(struct mark) + size <= room;
}

void log_queue_put(struct log_queue *queue, const char *line, size_t size, bool is_urgent)
{
    RK_ASSERT(size > 0 && size <= LOG_LINE_SIZE_MAX);
    if (!has_room(queue, size, is_urgent)) {
        queue->lost_count++;
        return;
    }
    if (queue->lost_count > 0) {
        bytes_put(queue, &(struct mark){.lost_count = queue->lost_count}, sizeof(struct mark));
        queue->lost_count = 0;
    }
    bytes_put(queue, &(struct mark){.size = size}, sizeof(struct mark));
    bytes_put(queue, line, size);
}

bool log_queue_is_empty(const struct log_queue *queue)
{
    return queue->size == 0 && queue->lost_count == 0;
}

size_t log_queue_take(struct log_queue *queue, char *line, uint64_t *lost_count)
{
    struct mark mark = {.lost_count = queue->lost_count};

    RK_ASSERT(!log_queue_is_empty(queue));
    if (queue->size == 0) {
        queue->lost_count = 0; /* the gap is at the end of the queue */
    } else {
        bytes_take(queue, &mark, sizeof(mark));
        bytes_take(queue, line, mark.size);
    }
    *lost_count = mark.lost_count;
    return mark.size;
}
