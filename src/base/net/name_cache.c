#include "base/net/name_cache.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/crc32c.h"
#include "base/heap.h"

struct name_cache {
    struct resolver *resolver;
    struct name_entry *entries;
    uint32_t count;
};

bool name_needs_lookup(const char *host)
{
    uint8_t address[RK_IP_SIZE];
    const size_t size = strlen(host);
    const char *dot = strrchr(host, '.');

    if (host[0] == '[' && host[size - 1] == ']') {
        return !rk_ip_parse(host + 1, size - 2, address);
    }
    return !rk_ip_parse(host, size, address) &&
           strcasecmp(dot != NULL && dot != host ? dot + 1 : host, "localhost") != 0;
}

struct name_cache *name_cache_new(resolver_function resolve)
{
    struct resolver *resolver = resolver_new(resolve, NAME_CACHE_NAMES_MAX);

    if (resolver == NULL) {
        return NULL;
    }
    struct name_cache *cache = rk_heap_zalloc(1, sizeof *cache);
    cache->resolver = resolver;
    return cache;
}

void name_cache_free(struct name_cache *cache)
{
    if (cache != NULL) {
        resolver_free(cache->resolver);
        rk_heap_free(cache->entries);
        rk_heap_free(cache);
    }
}

static struct name_entry *find(struct name_cache *cache, const char *name)
{
    for (uint32_t i = 0; i < cache->count; i++) {
        if (strcmp(cache->entries[i].name, name) == 0) {
            return &cache->entries[i];
        }
    }
    return NULL;
}

static struct name_entry *make_room(struct name_cache *cache)
{
    if (cache->count < NAME_CACHE_NAMES_MAX) {
        cache->entries =
            rk_heap_realloc(cache->entries, (cache->count + 1) * sizeof *cache->entries);
        return &cache->entries[cache->count++];
    }
    struct name_entry *oldest = cache->entries;
    for (uint32_t i = 1; i < cache->count; i++) {
        if (cache->entries[i].used_ms < oldest->used_ms) {
            oldest = &cache->entries[i];
        }
    }
    return oldest;
}

const struct name_entry *name_cache_get(struct name_cache *cache, const char *name,
                                        uint32_t age_max_ms)
{
    const uint64_t now_ms = rk_monotonic_ms();
    struct name_entry *entry = find(cache, name);
    const bool is_new = entry == NULL;

    if (is_new) {
        entry = make_room(cache);
        memset(entry, 0, sizeof *entry);
        (void)snprintf(entry->name, sizeof entry->name, "%s", name);
    }
    if (is_new || (!entry->is_pending && now_ms - entry->started_ms >= age_max_ms)) {
        entry->started_ms = now_ms;
        entry->is_pending = resolver_start_lookup(cache->resolver, name);
    }
    entry->used_ms = now_ms;
    return entry;
}

int name_cache_fd(const struct name_cache *cache)
{
    return resolver_fd(cache->resolver);
}

static int compare_addresses(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct target_address));
}

static uint32_t checksum_of(struct resolver_answer set)
{
    qsort(set.at, set.count, sizeof set.at[0], compare_addresses);
    return rk_crc32c(0, set.at, set.count * sizeof set.at[0]);
}

static bool are_all_link_local(const struct resolver_answer *found)
{
    for (uint32_t i = 0; i < found->count; i++) {
        if (found->at[i].bytes[0] != 0xfe || (found->at[i].bytes[1] & 0xc0) != 0x80) {
            return false;
        }
    }
    return true;
}

static void store_addresses(struct name_entry *entry, const struct resolver_answer *found)
{
    const uint32_t checksum = checksum_of(*found);
    size_t size = 0;

    for (uint32_t i = 0; i < found->count; i++) {
        char text[RK_IP_TEXT_SIZE];
        rk_ip_write(found->at[i].bytes, text);
        size +=
            (size_t)snprintf(entry->addresses + size, sizeof entry->addresses - size,
                             strchr(text, ':') != NULL ? "%s[%s]" : "%s%s", i > 0 ? "," : "", text);
    }
    entry->has_changed = entry->has_failed || checksum != entry->checksum;
    entry->checksum = checksum;
    entry->needs_zone = are_all_link_local(found);
    entry->has_failed = false;
}

const struct name_entry *name_cache_collect(struct name_cache *cache)
{
    struct resolver_answer answer;
    struct name_entry *entry = NULL;

    while (entry == NULL) {
        if (!resolver_take(cache->resolver, &answer)) {
            return NULL;
        }
        entry = find(cache, answer.name);
    }
    entry->is_pending = false;
    if (answer.count > 0) {
        store_addresses(entry, &answer);
    } else {
        entry->has_changed = !entry->has_failed;
        entry->has_failed = true;
    }
    return entry;
}
