/* env_cache.h -- the file in which `raftkv env --cache` keeps the last accepted keys of one prefix.
 *
 * Errors are reported on `err`. Thread: the main one.
 */
#ifndef RK_CLI_KV_ENV_CACHE_H
#define RK_CLI_KV_ENV_CACHE_H

#include <jansson.h>
#include <stdio.h>

#include "base/bytes.h"

struct env_cache {
    FILE *err;
    const char *path;
    const char *prefix;
};

/* Atomically replaces the file, with mode 0600. `listing` is the JSON array of a recursive read. A non-empty file
 * that is not a cache is left alone. A failure is only a warning, because the command can run without a cache. */
void env_cache_save(const struct env_cache *cache, struct rk_bytes listing);

/* Returns the saved array, which the caller owns. Returns NULL if the file is missing, corrupt, made for another
 * prefix, or open to tampering by other users. */
json_t *env_cache_load(const struct env_cache *cache);

#endif
