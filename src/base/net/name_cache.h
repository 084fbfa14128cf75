/* name_cache.h -- the last known addresses of host names, refreshed in the background.
 *
 * Only a successful lookup replaces a name's addresses, so they outlast a resolver outage of any length.
 * No function blocks. A full cache evicts the name that was least recently used.
 *
 * Thread: the owner's.
 */
#ifndef RK_BASE_NET_NAME_CACHE_H
#define RK_BASE_NET_NAME_CACHE_H

#include "base/net/resolver.h"

enum {
    NAME_CACHE_NAMES_MAX = 128,
    NAME_ADDRESSES_SIZE = RESOLVER_ADDRESSES_MAX * (RK_IP_TEXT_SIZE + 2),
};

/* Valid until the next call to the cache. */
struct name_entry {
    char name[TARGET_NAME_SIZE];
    char addresses[NAME_ADDRESSES_SIZE]; /* "10.0.0.1,[fd00::1]"; empty if never resolved */
    uint32_t checksum;                   /* checksum of the addresses, regardless of their order */
    bool needs_zone;                     /* all are link-local IPv6, and their zone is not stored */
    bool has_failed;                     /* the last finished lookup */
    bool has_changed;                    /* the last lookup's outcome differs from the one before */
    bool is_pending;                     /* a lookup is in progress */
    uint64_t started_ms;                 /* start of the last lookup */
    uint64_t used_ms;
};

struct name_cache;

/* False for IP addresses, with or without brackets, and for localhost (RFC 6761). */
bool name_needs_lookup(const char *host);

/* Returns NULL if no descriptor is left. */
struct name_cache *name_cache_new(resolver_function resolve);
/* Abandons lookups in progress. NULL is allowed. */
void name_cache_free(struct name_cache *cache);

/* Returns what is known of `name`, and starts a lookup unless one is in progress or began within
 * `age_max_ms`. `name` is shorter than TARGET_NAME_SIZE. */
const struct name_entry *name_cache_get(struct name_cache *cache, const char *name,
                                        uint32_t age_max_ms);

/* Readable while name_cache_collect() has work. */
int name_cache_fd(const struct name_cache *cache);
/* Stores the result of one finished lookup and returns its entry, or NULL if there is none. */
const struct name_entry *name_cache_collect(struct name_cache *cache);

#endif
