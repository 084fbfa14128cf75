#include "node/apps/merge_queue.h"

#include "base/crc32c.h"
#include "base/equal.h"
#include "base/heap.h"

void merge_queue_init(struct merge_queue *queue)
{
    TAILQ_INIT(&queue->waiting);
    TAILQ_INIT(&queue->parked);
    TAILQ_INIT(&queue->resting);
}

void merge_queue_clear(struct merge_queue *queue)
{
    TAILQ_CONCAT(&queue->waiting, &queue->parked, in_list);
    TAILQ_CONCAT(&queue->waiting, &queue->resting, in_list);
    for (struct queued_app *app = TAILQ_FIRST(&queue->waiting), *next; app != NULL; app = next) {
        next = TAILQ_NEXT(app, in_list);
        merge_queue_finish(queue, app, 0);
    }
}

static uint32_t bucket_of(struct rk_bytes name)
{
    return rk_crc32c(0, name.data, name.size) % MERGE_QUEUE_BUCKETS;
}

struct queued_app *merge_queue_find(const struct merge_queue *queue, struct rk_bytes name)
{
    struct queued_app *app = LIST_FIRST(&queue->buckets[bucket_of(name)]);

    while (app != NULL && !rk_bytes_equal(app->name, name)) {
        app = LIST_NEXT(app, in_bucket);
    }
    return app;
}

static struct queued_app *app_new(struct merge_queue *queue, struct rk_bytes name)
{
    struct queued_app *app = rk_heap_zalloc(1, sizeof(*app) + name.size);
    const uint32_t bucket = bucket_of(name);

    rk_bytes_copy(app->name_bytes, name);
    app->name = (struct rk_bytes){.data = app->name_bytes, .size = name.size};
    LIST_INSERT_HEAD(&queue->buckets[bucket], app, in_bucket);
    queue->count++;
    return app;
}

void merge_queue_add(struct merge_queue *queue, struct rk_bytes name)
{
    struct queued_app *app = app_new(queue, name);

    TAILQ_INSERT_TAIL(&queue->waiting, app, in_list);
}

void merge_queue_add_resting(struct merge_queue *queue, struct rk_bytes name, uint64_t due_ms)
{
    struct queued_app *app = app_new(queue, name);

    app->due_ms = due_ms;
    TAILQ_INSERT_TAIL(&queue->resting, app, in_list);
}

uint64_t merge_queue_wake(struct merge_queue *queue, uint64_t now_ms)
{
    uint64_t due_ms = UINT64_MAX;

    for (struct queued_app *app = TAILQ_FIRST(&queue->resting), *next; app != NULL; app = next) {
        next = TAILQ_NEXT(app, in_list);
        if (app->due_ms <= now_ms) {
            TAILQ_REMOVE(&queue->resting, app, in_list);
            TAILQ_INSERT_TAIL(&queue->waiting, app, in_list);
        } else if (app->due_ms < due_ms) {
            due_ms = app->due_ms;
        }
    }
    return due_ms;
}

void merge_queue_unpark(struct merge_queue *queue, struct queued_app *app)
{
    app->parked_size = 0;
    TAILQ_REMOVE(&queue->parked, app, in_list);
    TAILQ_INSERT_TAIL(&queue->waiting, app, in_list);
}

struct queued_app *merge_queue_next(const struct merge_queue *queue)
{
    return queue->takes_newest ? TAILQ_LAST(&queue->waiting, queued_apps)
                               : TAILQ_FIRST(&queue->waiting);
}

void merge_queue_finish(struct merge_queue *queue, struct queued_app *app, uint32_t parked_size)
{
    queue->takes_newest = !queue->takes_newest;
    TAILQ_REMOVE(&queue->waiting, app, in_list);
    if (parked_size > 0) {
        app->parked_size = parked_size;
        TAILQ_INSERT_TAIL(&queue->parked, app, in_list);
        return;
    }
    LIST_REMOVE(app, in_bucket);
    queue->count--;
    rk_heap_free(app);
}
