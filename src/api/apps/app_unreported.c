#include "api/apps/app_unreported.h"

#include "base/crc32c.h"
#include "base/equal.h"
#include "base/heap.h"

enum { BUCKETS_COUNT = 1024 };

struct unreported_service {
    struct unreported_service *next;
    struct rk_bytes name;
    struct app_counts counts;
};

struct app_counts *app_unreported_of(struct app_unreported *unreported, struct rk_bytes service,
                                     bool *ret_is_new)
{
    struct unreported_service **link = &unreported->first;

    if (*link != NULL && !rk_bytes_equal((*link)->name, service)) {
        if (unreported->buckets == NULL) {
            unreported->buckets =
                rk_heap_zalloc(BUCKETS_COUNT, sizeof(struct unreported_service *));
        }
        link = &unreported->buckets[rk_crc32c(0, service.data, service.size) % BUCKETS_COUNT];
    }
    while (*link != NULL && !rk_bytes_equal((*link)->name, service)) {
        link = &(*link)->next;
    }
    *ret_is_new = *link == NULL;
    if (*ret_is_new) {
        *link = rk_heap_zalloc(1, sizeof(**link));
        (*link)->name = service;
    }
    return &(*link)->counts;
}

void app_unreported_done(struct app_unreported *unreported)
{
    for (uint32_t i = 0; unreported->buckets != NULL && i < BUCKETS_COUNT; i++) {
        while (unreported->buckets[i] != NULL) {
            struct unreported_service *first = unreported->buckets[i];
            unreported->buckets[i] = first->next;
            rk_heap_free(first);
        }
    }
    rk_heap_free(unreported->buckets);
    rk_heap_free(unreported->first);
}
