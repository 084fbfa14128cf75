#include "server/read_summaries.h"

#include <pthread.h>

#include "base/crc32c.h"
#include "base/equal.h"
#include "base/heap.h"

enum { PLACES_TRIED = 8 };

struct summary {
    uint64_t due_ms;
    uint64_t count;       /* reads that have not been reported */
    struct rk_bytes read; /* points to `room` */
    uint8_t room[];
};

struct read_summaries {
    read_summaries_report *report;
    void *context;
    pthread_mutex_t lock;
    struct summary *places[READ_SUMMARIES_MAX];
};

struct read_summaries *read_summaries_new(read_summaries_report *report, void *context)
{
    struct read_summaries *summaries = rk_heap_zalloc(1, sizeof(*summaries));

    summaries->report = report;
    summaries->context = context;
    pthread_mutex_init(&summaries->lock, NULL);
    return summaries;
}

void read_summaries_free(struct read_summaries *summaries)
{
    if (summaries == NULL) {
        return;
    }
    read_summaries_tick(summaries, UINT64_MAX - READ_SUMMARIES_INTERVAL_MS);
    for (uint32_t i = 0; i < READ_SUMMARIES_MAX; i++) {
        rk_heap_free(summaries->places[i]);
    }
    pthread_mutex_destroy(&summaries->lock);
    rk_heap_free(summaries);
}

/* Returns the place of the read, or else a free place, or else NULL. */
static struct summary **place_find(struct read_summaries *summaries, struct rk_bytes read)
{
    const uint64_t first = rk_crc32c(0, read.data, read.size);
    struct summary **unused = NULL;

    for (uint32_t i = 0; i < PLACES_TRIED; i++) {
        struct summary **place = &summaries->places[(first + i) % READ_SUMMARIES_MAX];
        if (*place == NULL) {
            unused = unused != NULL ? unused : place;
        } else if (rk_bytes_equal((*place)->read, read)) {
            return place;
        }
    }
    return unused;
}

void read_summaries_add(struct read_summaries *summaries, struct rk_bytes read, uint64_t now_ms)
{
    pthread_mutex_lock(&summaries->lock);
    struct summary **place = place_find(summaries, read);
    const bool is_repeated = place != NULL && *place != NULL;
    if (is_repeated) {
        (*place)->count++;
    } else if (place != NULL) {
        *place = rk_heap_zalloc(1, sizeof(**place) + read.size);
        (*place)->due_ms = now_ms + READ_SUMMARIES_INTERVAL_MS;
        (*place)->read = (struct rk_bytes){.data = (*place)->room, .size = read.size};
        rk_bytes_copy((*place)->room, read);
    }
    pthread_mutex_unlock(&summaries->lock);
    if (!is_repeated) {
        summaries->report(summaries->context, read, 1);
    }
}

void read_summaries_tick(struct read_summaries *summaries, uint64_t now_ms)
{
    for (uint32_t i = 0; i < READ_SUMMARIES_MAX; i++) {
        pthread_mutex_lock(&summaries->lock);
        struct summary *summary = summaries->places[i];
        const bool is_due = summary != NULL && summary->due_ms <= now_ms;
        if (is_due && summary->count > 0) {
            summaries->report(summaries->context, summary->read, summary->count);
            summary->count = 0;
            summary->due_ms = now_ms + READ_SUMMARIES_INTERVAL_MS;
        } else if (is_due) {
            rk_heap_free(summary);
            summaries->places[i] = NULL;
        }
        pthread_mutex_unlock(&summaries->lock);
    }
}
