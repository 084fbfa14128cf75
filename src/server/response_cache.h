/* response_cache.h -- rendered responses, found by the identity of their request (api_append_identity()).
 *
 * Entries are reference-counted, so an entry that was replaced or evicted lives until its last client has
 * received it. The size limit covers all living entries, whether or not they can still be found.
 * gateway_read.c decides whether an entry is valid for a request.
 *
 * Thread: each HTTP loop has its own cache.
 */
#ifndef RK_SERVER_RESPONSE_CACHE_H
#define RK_SERVER_RESPONSE_CACHE_H

#include <sys/queue.h>

#include "base/net/http.h"

enum { RESPONSE_CACHE_ENTRIES_MAX = 4096 };

struct call;
TAILQ_HEAD(call_queue, call);

enum cached_state {
    CACHED_RENDERING,
    CACHED_READY,
    CACHED_COMPRESSING, /* `body` is ready, but `compressed` is not */
    CACHED_COMPRESSED,  /* `compressed` is empty if it saved too little */
    CACHED_TOO_LARGE,   /* there is no body: each client must receive its own stream */
};

struct cached_response {
    struct http_body_owner owner; /* first; its release() is response_cache_release() */
    enum cached_state state;
    uint64_t root_version; /* these three describe the state that was rendered */
    uint64_t lineage;
    uint64_t data_index;
    uint64_t expires_ms;       /* monotonic; UINT64_MAX: valid until the data changes */
    struct http_response head; /* status and headers */
    struct rk_buf body;
    struct rk_buf compressed;
    struct call_queue waiters; /* calls waiting for rendering or compression to end */

    /* Private to response_cache.c. */
    struct response_cache *cache;
    struct rk_buf identity; /* cache key; empty if the entry is not in the hash table */
    uint32_t hash;
    uint32_t references; /* includes one for the hash table, if the entry is in it */
    size_t size;
    LIST_ENTRY(cached_response) in_bucket;
    TAILQ_ENTRY(cached_response) by_use;
};

struct response_cache {
    size_t size; /* bytes of all living entries */
    size_t size_max;
    uint32_t count;                                  /* entries in the hash table */
    TAILQ_HEAD(cached_by_use, cached_response) used; /* least recently used first */
    LIST_HEAD(cached_bucket, cached_response) buckets[RESPONSE_CACHE_ENTRIES_MAX / 4];
};

/* One body may take a quarter of `size_max`. */
void response_cache_init(struct response_cache *cache, size_t size_max);
/* All references must have been released. */
void response_cache_done(struct response_cache *cache);

/* Returns the entry without adding a reference, or NULL. */
struct cached_response *response_cache_find(struct response_cache *cache, struct rk_bytes identity);

/* Returns an empty entry in the state CACHED_RENDERING, with a reference for the caller. It replaces any entry
 * with the same identity. An entry with an empty identity belongs to the caller alone. */
struct cached_response *response_cache_add(struct response_cache *cache, struct rk_bytes identity);
/* Removes the entry from the hash table. The caller must have a reference. */
void response_cache_remove(struct cached_response *entry);

/* Accounts for a change of the entry's buffers, and evicts unused entries to make room. Returns false if the
 * cache is still over its limit; the caller must then free what it added. The caller must have a reference. */
bool response_cache_fit(struct cached_response *entry);

/* Adds a reference and returns its argument. */
struct cached_response *response_cache_hold(struct cached_response *entry);
void response_cache_release(struct cached_response *entry); /* NULL is allowed */

#endif
