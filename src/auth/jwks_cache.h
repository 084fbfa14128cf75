/* jwks_cache.h -- the JSON Web Key Sets of auth methods, fetched on a thread of their own.
 *
 * A key set is identified by its source, which consists of the JWKSURL and JWKSCACert of an auth method. Key sets are
 * fetched only while logins use them, and the thread starts with the first fetch.
 *
 * Thread: any, unless noted. No call waits for the network.
 */
#ifndef RK_AUTH_JWKS_CACHE_H
#define RK_AUTH_JWKS_CACHE_H

#include "auth/config.h"

enum { JWKS_ERROR_SIZE = 128, JWKS_SETS_MAX = 64, JWKS_WAITERS_MAX = 4096 };

struct jwks_timing {
    uint32_t timeout_ms;  /* timeout of one fetch */
    uint32_t interval_ms; /* minimum between two fetches of one key set */
    uint32_t refresh_ms;  /* age at which use triggers a background fetch */
    uint32_t age_max_ms;  /* age at which a key set expires */
};
extern const struct jwks_timing jwks_default_timing;

struct jwks_cache;

struct jwks_cache *jwks_cache_new(const struct jwks_timing *timing);
/* Stops the thread and notifies all waiters. Later fetches are refused. For the owner's thread. */
void jwks_cache_stop(struct jwks_cache *cache);
/* Stops the cache if necessary. NULL is allowed. */
void jwks_cache_free(struct jwks_cache *cache);

enum { JWKS_SOURCE_SIZE_MAX = 128 * 1024 };
/* Appends the source that a configuration specifies. */
void jwks_source_write(const struct auth_config *config, struct rk_buf *source);

/* Appends the key set to `jwks`, or nothing if no current one is cached. Sets `error` to the cause of the last
 * fetch's failure, or to "". */
void jwks_cache_get(struct jwks_cache *cache, struct rk_bytes source, struct rk_buf *jwks,
                    char error[JWKS_ERROR_SIZE]);

/* Fetches the key set as soon as interval_ms allows, and then calls `done` on another thread, whether or not the fetch
 * succeeded. `done` must not use the cache. Returns false, without calling `done`, if a limit is reached or the cache
 * has stopped. */
bool jwks_cache_fetch(struct jwks_cache *cache, struct rk_bytes source, void (*done)(void *context),
                      void *context);

#endif
