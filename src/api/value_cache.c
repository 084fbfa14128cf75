#include "api/value_cache.h"

#include "base/equal.h"
#include "base/heap.h"

enum { ENTRIES_MAX = 64 };

struct entry {
    struct entry *older;
    struct settings_source source; /* points into `bytes` */
    struct parsed_value parsed;
    uint8_t bytes[];
};

struct value_cache {
    size_t size_max;
    struct entry *newest;
};

static void drop_from(struct entry **link)
{
    while (*link != NULL) {
        struct entry *entry = *link;
        *link = entry->older;
        settings_value_done(&entry->parsed.value);
        rk_heap_free(entry);
    }
}

struct value_cache *value_cache_new(size_t size_max)
{
    struct value_cache *cache = rk_heap_zalloc(1, sizeof(*cache));

    cache->size_max = size_max;
    return cache;
}

void value_cache_free(struct value_cache *cache)
{
    drop_from(&cache->newest);
    rk_heap_free(cache);
}

static struct entry *entry_new(const struct settings_source *source)
{
    struct entry *entry = rk_heap_zalloc(1, sizeof(*entry) + source->key.size + source->text.size);
    struct schema_budget budget = {SCHEMA_BUDGET_STEPS};
    struct parsed_value *parsed = &entry->parsed;

    entry->source = *source;
    entry->source.key.data = entry->bytes;
    entry->source.text.data = entry->bytes + source->key.size;
    rk_bytes_copy(entry->bytes, source->key);
    rk_bytes_copy(entry->bytes + source->key.size, source->text);
    parsed->status = settings_value_parse(source, &budget, &parsed->value, &parsed->violation);
    return entry;
}

/* Returns an entry that is not in the list. */
static struct entry *entry_take(struct value_cache *cache, const struct settings_source *source)
{
    for (struct entry **link = &cache->newest; *link != NULL; link = &(*link)->older) {
        struct entry *entry = *link;
        if (entry->source.format == source->format &&
            rk_bytes_equal(entry->source.key, source->key) &&
            rk_bytes_equal(entry->source.text, source->text)) {
            *link = entry->older;
            return entry;
        }
    }
    return entry_new(source);
}

static size_t entry_size(const struct entry *entry)
{
    return entry->source.text.size + entry->parsed.value.arena.size;
}

const struct parsed_value *value_cache_get(struct value_cache *cache,
                                           const struct settings_source *source)
{
    struct entry *entry = entry_take(cache, source);
    struct entry **link = &entry->older;
    size_t size = entry_size(entry);

    entry->older = cache->newest;
    cache->newest = entry;
    for (uint32_t count = 1;
         *link != NULL && count < ENTRIES_MAX && size + entry_size(*link) <= cache->size_max;
         count++) {
        size += entry_size(*link);
        link = &(*link)->older;
    }
    drop_from(link);
    return &entry->parsed;
}
