/* cache.h -- caches the encoded healthy instances of each service until the service's index changes.
 *
 * Looking up and filtering ten instances costs more than receiving a query and sending its response. The
 * cache has a fixed size and is cleared when it is full. A zeroed struct is an empty cache.
 *
 * No allocation, and no side effects other than catalog calls. Thread: one at a time. */
#ifndef RK_DNS_CACHE_H
#define RK_DNS_CACHE_H

#include "dns/address.h"
#include "dns/catalog.h"

enum {
    DNS_SRV_NUMBERS_SIZE = 6, /* priority, weight and port, before the target */
    DNS_CACHE_ENTRIES = 1 << 12,
    DNS_CACHE_ENDPOINTS = 1 << 16,
    DNS_CACHE_SIZE = 4 << 20,
};

enum dns_use { DNS_USE_SRV, DNS_USE_A, DNS_USE_AAAA, DNS_USES };

struct dns_endpoint {
    struct dns_address addresses[DNS_USES]; /* SRV records use the primary address */
    struct rk_bytes srv; /* SRV record data; empty if the address is not a valid name */
};

struct dns_endpoints {
    struct dns_endpoint *all;
    uint32_t count;
    uint32_t preferred_count; /* number of preferred endpoints at the start of `all` */
};

struct dns_cache_key {
    struct rk_bytes name;    /* name of the service or the prepared query */
    struct rk_bytes variant; /* the tag of a service; the client, if a query depends on it */
    uint64_t service_index;
    uint64_t definition_index; /* 0 for a service */
};

struct dns_cache_entry {
    uint64_t generation;
    struct dns_cache_key key;
    struct dns_endpoints endpoints;
};

struct dns_cache {
    uint64_t generation; /* entries of earlier generations are invalid */
    uint32_t endpoints_count;
    uint32_t bytes_size;
    struct dns_cache_entry entries[DNS_CACHE_ENTRIES]; /* by hash; a collision overwrites */
    struct dns_endpoint endpoints[DNS_CACHE_ENDPOINTS];
    uint8_t bytes[DNS_CACHE_SIZE];
};

/* Returns the current result of catalog->instances(), valid until the next call. The catalog must be held,
 * and both names have at most DNS_NAME_SIZE_MAX bytes. The caller may reorder endpoints within the
 * preferred group and within the rest. */
struct dns_endpoints dns_cache_get(struct dns_cache *cache, const struct dns_catalog *catalog,
                                   struct rk_bytes service, struct rk_bytes tag);
/* The same for catalog->prepared_instances(). */
struct dns_endpoints dns_cache_get_prepared(struct dns_cache *cache,
                                            const struct dns_catalog *catalog, struct rk_bytes name,
                                            const struct dns_prepared *prepared,
                                            const uint8_t client[RK_IP_SIZE]);
/* Empties the cache in constant time. */
void dns_cache_clear(struct dns_cache *cache);

#endif
