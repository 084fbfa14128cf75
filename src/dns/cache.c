#include "dns/cache.h"

#include <string.h>

#include "base/assert.h"
#include "base/crc32c.h"
#include "base/equal.h"

enum {
    ENTRY_SIZE_MAX = 2 * DNS_NAME_SIZE_MAX +
                     DNS_SERVICE_INSTANCES_MAX * (DNS_SRV_NUMBERS_SIZE + DNS_NAME_SIZE_MAX),
};

struct filling {
    struct dns_cache *cache;
    const char *datacenter;
    struct dns_endpoints endpoints;
};

void dns_cache_clear(struct dns_cache *cache)
{
    cache->generation++;
    cache->endpoints_count = 0;
    cache->bytes_size = 0;
}

/* Makes room for the largest possible service, since the actual size is known only after iterating. */
static void make_room(struct dns_cache *cache)
{
    if (cache->endpoints_count + DNS_SERVICE_INSTANCES_MAX > DNS_CACHE_ENDPOINTS ||
        cache->bytes_size + ENTRY_SIZE_MAX > DNS_CACHE_SIZE) {
        dns_cache_clear(cache);
    }
}

static struct rk_bytes keep(struct dns_cache *cache, struct rk_bytes bytes)
{
    uint8_t *copy = cache->bytes + cache->bytes_size;

    RK_ASSERT(cache->bytes_size + bytes.size <= DNS_CACHE_SIZE);
    rk_bytes_copy(copy, bytes);
    cache->bytes_size += bytes.size;
    return (struct rk_bytes){.data = copy, .size = bytes.size};
}

static struct dns_endpoint encode(const struct filling *filling,
                                  const struct dns_instance *instance)
{
    const struct dns_address address = dns_address_parse(instance->address);
    struct dns_endpoint endpoint = {
        .addresses = {
            [DNS_USE_SRV] = address,
            [DNS_USE_A] = dns_address_choose(&address, instance->tagged, DNS_A),
            [DNS_USE_AAAA] = dns_address_choose(&address, instance->tagged, DNS_AAAA),
        }};
    struct dns_data data = {.size = 0};

    dns_data_u16(&data, instance->priority);
    dns_data_u16(&data, instance->weight);
    dns_data_u16(&data, instance->port);
    if (address.type == DNS_CNAME) {
        dns_data_name(&data, instance->address);
    } else {
        dns_address_put_name(&address, filling->datacenter, &data);
    }
    if (!data.is_bad) {
        endpoint.srv =
            keep(filling->cache, (struct rk_bytes){.data = data.bytes, .size = data.size});
    }
    return endpoint;
}

static void take(void *of, const struct dns_instance *instance)
{
    struct filling *filling = of;
    struct dns_endpoints *endpoints = &filling->endpoints;
    uint32_t place = endpoints->count++;

    RK_ASSERT(filling->cache->endpoints_count < DNS_CACHE_ENDPOINTS);
    filling->cache->endpoints_count++;
    if (instance->is_preferred) {
        endpoints->all[place] = endpoints->all[endpoints->preferred_count];
        place = endpoints->preferred_count++;
    }
    endpoints->all[place] = encode(filling, instance);
}

static struct dns_cache_entry fill(struct dns_cache *cache, const struct dns_catalog *catalog,
                                   struct dns_cache_key key, const uint8_t *client)
{
    struct filling filling = {.cache = cache, .datacenter = catalog->datacenter};

    make_room(cache);
    filling.endpoints.all = &cache->endpoints[cache->endpoints_count];
    if (key.definition_index == 0) {
        catalog->instances(catalog->context, key.name, key.variant, take, &filling);
    } else {
        catalog->prepared_instances(catalog->context, client, take, &filling);
    }
    key.name = keep(cache, key.name);
    key.variant = keep(cache, key.variant);
    return (struct dns_cache_entry){
        .generation = cache->generation, .key = key, .endpoints = filling.endpoints};
}

static struct dns_endpoints get(struct dns_cache *cache, const struct dns_catalog *catalog,
                                struct dns_cache_key key, const uint8_t *client)
{
    /* A prepared query often has the name of its service, and the two must not evict each other. */
    const uint32_t name_hash = rk_crc32c(key.definition_index != 0, key.name.data, key.name.size);
    const uint32_t hash = rk_crc32c(name_hash, key.variant.data, key.variant.size);
    struct dns_cache_entry *entry = &cache->entries[hash % DNS_CACHE_ENTRIES];

    if (entry->generation != cache->generation || entry->key.service_index != key.service_index ||
        entry->key.definition_index != key.definition_index ||
        !rk_bytes_equal(entry->key.name, key.name) ||
        !rk_bytes_equal(entry->key.variant, key.variant)) {
        *entry = fill(cache, catalog, key, client);
    }
    return entry->endpoints;
}

struct dns_endpoints dns_cache_get(struct dns_cache *cache, const struct dns_catalog *catalog,
                                   struct rk_bytes service, struct rk_bytes tag)
{
    const struct dns_cache_key key = {.name = service,
                                      .variant = tag,
                                      .service_index =
                                          catalog->service_index(catalog->context, service, tag)};

    if (key.service_index == 0) {
        return (struct dns_endpoints){.all = NULL, .count = 0};
    }
    return get(cache, catalog, key, NULL);
}

struct dns_endpoints dns_cache_get_prepared(struct dns_cache *cache,
                                            const struct dns_catalog *catalog, struct rk_bytes name,
                                            const struct dns_prepared *prepared,
                                            const uint8_t client[RK_IP_SIZE])
{
    const struct dns_cache_key key = {
        .name = name,
        .variant = {.data = client, .size = prepared->depends_on_client ? RK_IP_SIZE : 0},
        .service_index = prepared->service_index,
        .definition_index = prepared->definition_index,
    };

    return get(cache, catalog, key, client);
}
