#include "schema/cache.h"

#include <pthread.h>

#include "base/heap.h"

struct entry {
    uint64_t version;
    struct schema *schema;
    uint8_t *text;
    uint32_t text_size;
    uint64_t used_at;
    const uint8_t *address; /* address of the caller's text at `used_at`; never dereferenced */
};

struct schema_cache {
    uint64_t clock; /* counts uses */
    uint64_t series_start;
    bool has_overflowed;
    size_t size;
    uint32_t count;
    struct entry entries[SCHEMA_CACHE_ENTRIES_MAX];
};

static pthread_key_t thread_key;

static void evict_oldest(struct schema_cache *cache)
{
    struct entry *oldest = &cache->entries[0];

    for (uint32_t i = 1; i < cache->count; i++) {
        if (cache->entries[i].used_at < oldest->used_at) {
            oldest = &cache->entries[i];
        }
    }
    cache->has_overflowed |= oldest->used_at > cache->series_start;
    cache->size -= schema_size(oldest->schema) + oldest->text_size;
    schema_free(oldest->schema);
    rk_heap_free(oldest->text);
    *oldest = cache->entries[--cache->count];
}

static void cache_free(void *context)
{
    struct schema_cache *cache = context;

    while (cache->count > 0) {
        evict_oldest(cache);
    }
    rk_heap_free(cache);
}

static void create_thread_key(void)
{
    if (pthread_key_create(&thread_key, cache_free) != 0) {
        rk_heap_exhausted("schema cache");
    }
}

struct schema_cache *schema_cache_begin(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    (void)pthread_once(&once, create_thread_key);
    struct schema_cache *cache = pthread_getspecific(thread_key);
    if (cache == NULL) {
        cache = rk_heap_zalloc(1, sizeof(*cache));
        if (pthread_setspecific(thread_key, cache) != 0) {
            rk_heap_exhausted("schema cache");
        }
    }
    cache->series_start = cache->clock;
    cache->has_overflowed = false;
    return cache;
}

bool schema_cache_has_overflowed(const struct schema_cache *cache)
{
    return cache->has_overflowed;
}

const struct schema *schema_cache_find(struct schema_cache *cache, uint64_t version,
                                       struct rk_bytes text)
{
    for (uint32_t i = 0; i < cache->count; i++) {
        struct entry *entry = &cache->entries[i];
        if (entry->version != version || entry->text_size != text.size) {
            continue;
        }
        if ((entry->used_at > cache->series_start && entry->address == text.data) ||
            memcmp(entry->text, text.data, text.size) == 0) {
            entry->used_at = ++cache->clock;
            entry->address = text.data;
            return entry->schema;
        }
    }
    return NULL;
}

void schema_cache_add(struct schema_cache *cache, uint64_t version, struct rk_bytes text,
                      struct schema *schema)
{
    cache->size += schema_size(schema) + text.size;
    while (cache->count == SCHEMA_CACHE_ENTRIES_MAX ||
           (cache->count > 0 && cache->size > SCHEMA_CACHE_SIZE_MAX)) {
        evict_oldest(cache);
    }
    cache->entries[cache->count++] =
        (struct entry){.version = version,
                       .schema = schema,
                       .text = memcpy(rk_heap_alloc(text.size), text.data, text.size),
                       .text_size = text.size,
                       .used_at = ++cache->clock,
                       .address = text.data};
}
