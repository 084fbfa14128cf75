/* check_timers.c -- see check_timers.h. */
#include "node/leader/check_timers.h"

#include <stddef.h>

#include "base/heap.h"

_Static_assert(offsetof(struct check_timer, due) == 0, "a deadline leads to its timer");

/* The value of a key. */
struct timer_link {
    struct check_timer *timer;
};

void check_timers_open(struct check_timers *timers)
{
    omap_heap_init(&timers->heap, 1);
    omap_init(&timers->by_key, &timers->heap);
    deadlines_init(&timers->by_time);
}

void check_timers_close(struct check_timers *timers)
{
    while (check_timers_first(timers) != NULL) {
        check_timers_remove(timers, check_timers_first(timers));
    }
    omap_clear(&timers->by_key);
    omap_heap_done(&timers->heap);
    deadlines_done(&timers->by_time);
}

static struct rk_bytes key_of(const struct check_timer *timer)
{
    return (struct rk_bytes){.data = timer->key, .size = timer->key_size};
}

struct check_timer *check_timers_find(const struct check_timers *timers,
                                      const struct registry_item *check)
{
    struct timer_link link = {.timer = NULL};
    struct registry_key key;
    struct omap_entry entry;

    registry_key_of(&key, REGISTRY_CHECK, check->node, check->id);
    const struct omap_item *item = omap_find(timers->by_key.root, registry_key_bytes(&key));
    if (item != NULL) {
        omap_item_read(item, &entry);
        memcpy(&link, entry.value.data, sizeof(link));
    }
    return link.timer;
}

static struct check_timer *timer_add(struct check_timers *timers, const struct registry_item *check)
{
    struct registry_key key;

    registry_key_of(&key, REGISTRY_CHECK, check->node, check->id);
    const struct timer_link link = {rk_heap_zalloc(1, sizeof(struct check_timer) + key.size)};
    link.timer->key_size = key.size;
    memcpy(link.timer->key, key.bytes, key.size);
    omap_put(&timers->by_key,
             &(struct omap_entry){.key = key_of(link.timer),
                                  .value = {.data = (const uint8_t *)&link, .size = sizeof(link)}});
    deadlines_set(&timers->by_time, &link.timer->due, 0);
    return link.timer;
}

struct check_timer *check_timers_get(struct check_timers *timers, const struct registry_item *check)
{
    struct check_timer *timer = check_timers_find(timers, check);

    return timer != NULL ? timer : timer_add(timers, check);
}

struct check_timer *check_timers_first(const struct check_timers *timers)
{
    return (struct check_timer *)deadlines_first(&timers->by_time);
}

void check_timers_set(struct check_timers *timers, struct check_timer *timer, uint64_t due_ms)
{
    deadlines_cancel(&timers->by_time, &timer->due);
    deadlines_set(&timers->by_time, &timer->due, due_ms);
}

void check_timers_set_awaited(struct check_timers *timers, struct check_timer *timer,
                              bool is_awaited)
{
    timers->awaited_count -= timer->is_awaited;
    timers->awaited_count += is_awaited;
    timer->is_awaited = is_awaited;
}

/* Nobody else reads the map, so what it retires is freed at once. */
void check_timers_remove(struct check_timers *timers, struct check_timer *timer)
{
    deadlines_cancel(&timers->by_time, &timer->due);
    check_timers_set_awaited(timers, timer, false);
    (void)omap_delete(&timers->by_key, key_of(timer));
    (void)omap_heap_reclaim(&timers->heap, timers->heap.version, UINT32_MAX);
    rk_heap_free(timer->note);
    rk_heap_free(timer);
}

bool check_timer_read(const struct check_timer *timer, const struct registry_root *root,
                      struct registry_item *ret)
{
    struct rk_bytes id = {.data = timer->key + 1, .size = timer->key_size - 1};
    const struct rk_bytes node = registry_key_take(&id);

    return registry_get(root, REGISTRY_CHECK, node, id, ret);
}

void check_timer_keep_note(struct check_timer *timer, const struct rk_bytes *note)
{
    rk_heap_free(timer->note);
    timer->note = NULL;
    if (note != NULL) {
        timer->note = rk_heap_alloc((size_t)note->size + 1); /* an empty note is one too */
        timer->note_size = note->size;
        rk_bytes_copy(timer->note, *note);
    }
}
