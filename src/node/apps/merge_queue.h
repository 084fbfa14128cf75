/* merge_queue.h -- the apps that wait to be merged, each at most once.
 *
 * The queue alternates between its oldest and its newest app. No app starves, and a change to one app does not wait
 * behind a change to thousands. Apps whose new version did not fit are parked until there is room. An app that changes
 * faster than it is merged rests between its merges.
 *
 * Thread: the owner's. */
#ifndef RK_NODE_APPS_MERGE_QUEUE_H
#define RK_NODE_APPS_MERGE_QUEUE_H

#include <sys/queue.h>

#include "base/bytes.h"

enum { MERGE_QUEUE_BUCKETS = 2048 };

struct queued_app {
    LIST_ENTRY(queued_app) in_bucket;
    TAILQ_ENTRY(queued_app) in_list;
    uint32_t parked_size; /* of the version that did not fit; 0: the app is not parked */
    uint64_t due_ms;      /* when a resting app may be merged again */
    struct rk_bytes name;
    uint8_t name_bytes[];
};
TAILQ_HEAD(queued_apps, queued_app);

/* Points into itself and must not be copied. */
struct merge_queue {
    LIST_HEAD(, queued_app) buckets[MERGE_QUEUE_BUCKETS];
    struct queued_apps waiting;
    struct queued_apps parked;
    struct queued_apps resting;
    uint32_t count; /* of all lists */
    bool takes_newest;
};

void merge_queue_init(struct merge_queue *queue); /* must be zeroed */
void merge_queue_clear(struct merge_queue *queue);

struct queued_app *merge_queue_find(const struct merge_queue *queue, struct rk_bytes name);
/* Copies `name`, which must not be in the queue. */
void merge_queue_add(struct merge_queue *queue, struct rk_bytes name);
/* Like merge_queue_add(), but the app rests until `due_ms`. */
void merge_queue_add_resting(struct merge_queue *queue, struct rk_bytes name, uint64_t due_ms);
/* Ends the rests that are over. Returns the end of the next one, or UINT64_MAX. */
uint64_t merge_queue_wake(struct merge_queue *queue, uint64_t now_ms);
void merge_queue_unpark(struct merge_queue *queue, struct queued_app *app);

/* Returns the app to merge next, or NULL. */
struct queued_app *merge_queue_next(const struct merge_queue *queue);
/* Parks that app, or frees it if `parked_size` is 0. */
void merge_queue_finish(struct merge_queue *queue, struct queued_app *app, uint32_t parked_size);

#endif
