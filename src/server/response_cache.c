#include "server/response_cache.h"

#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/crc32c.h"
#include "base/heap.h"

enum { BODIES_MIN = 4 };

void response_cache_init(struct response_cache *cache, size_t size_max)
{
    *cache = (struct response_cache){.size_max = size_max};
    TAILQ_INIT(&cache->used);
}

void response_cache_done(struct response_cache *cache)
{
    struct cached_response *next = NULL;

    for (struct cached_response *entry = TAILQ_FIRST(&cache->used); entry != NULL; entry = next) {
        next = TAILQ_NEXT(entry, by_use);
        response_cache_remove(entry);
    }
    RK_ASSERT(cache->size == 0);
}

struct cached_response *response_cache_hold(struct cached_response *entry)
{
    entry->references++;
    return entry;
}

void response_cache_release(struct cached_response *entry)
{
    if (entry == NULL || --entry->references > 0) {
        return;
    }
    entry->cache->size -= entry->size;
    http_response_done(&entry->head);
    rk_buf_done(&entry->body);
    rk_buf_done(&entry->compressed);
    rk_heap_free(entry);
}

static void owner_release(struct http_body_owner *owner)
{
    response_cache_release((struct cached_response *)(void *)owner);
}

static struct cached_bucket *bucket_of(struct response_cache *cache, uint32_t hash)
{
    return &cache->buckets[hash % RK_COUNT_OF(cache->buckets)];
}

struct cached_response *response_cache_find(struct response_cache *cache, struct rk_bytes identity)
{
    const uint32_t hash = rk_crc32c(0, identity.data, identity.size);

    for (struct cached_response *entry = LIST_FIRST(bucket_of(cache, hash)); entry != NULL;
         entry = LIST_NEXT(entry, in_bucket)) {
        if (entry->hash == hash && entry->identity.size == identity.size &&
            memcmp(entry->identity.data, identity.data, identity.size) == 0) {
            TAILQ_REMOVE(&cache->used, entry, by_use);
            TAILQ_INSERT_TAIL(&cache->used, entry, by_use);
            return entry;
        }
    }
    return NULL;
}

void response_cache_remove(struct cached_response *entry)
{
    if (entry == NULL || entry->identity.size == 0) {
        return;
    }
    LIST_REMOVE(entry, in_bucket);
    TAILQ_REMOVE(&entry->cache->used, entry, by_use);
    entry->cache->count--;
    rk_buf_done(&entry->identity);
    response_cache_release(entry);
}

struct cached_response *response_cache_add(struct response_cache *cache, struct rk_bytes identity)
{
    struct cached_response *entry = rk_heap_zalloc(1, sizeof(*entry));

    entry->owner.release = owner_release;
    entry->cache = cache;
    entry->references = 1;
    entry->expires_ms = UINT64_MAX;
    http_response_init(&entry->head, 0);
    rk_buf_init(&entry->body, cache->size_max / BODIES_MIN);
    TAILQ_INIT(&entry->waiters);
    if (identity.size == 0) {
        return entry;
    }
    response_cache_remove(response_cache_find(cache, identity));
    if (cache->count == RESPONSE_CACHE_ENTRIES_MAX) {
        response_cache_remove(TAILQ_FIRST(&cache->used));
    }
    rk_buf_init(&entry->identity, identity.size);
    rk_buf_append(&entry->identity, identity.data, identity.size);
    entry->hash = rk_crc32c(0, identity.data, identity.size);
    LIST_INSERT_HEAD(bucket_of(cache, entry->hash), entry, in_bucket);
    TAILQ_INSERT_TAIL(&cache->used, entry, by_use);
    cache->count++;
    return response_cache_hold(entry);
}

/* Evicting an entry that is in use would free nothing. */
bool response_cache_fit(struct cached_response *entry)
{
    struct response_cache *cache = entry->cache;
    struct cached_response *next = NULL;

    cache->size -= entry->size;
    entry->size = sizeof(*entry) + entry->identity.capacity + entry->head.long_value.capacity +
                  entry->body.capacity + entry->compressed.capacity;
    cache->size += entry->size;
    for (struct cached_response *victim = TAILQ_FIRST(&cache->used);
         victim != NULL && cache->size > cache->size_max; victim = next) {
        next = TAILQ_NEXT(victim, by_use);
        if (victim->references == 1) {
            response_cache_remove(victim);
        }
    }
    return cache->size <= cache->size_max;
}
