/* env_cache.h -- the file in which `raftkv env --cache` keeps the last accepted keys of one prefix.
 *
 * Errors are reported on `err`. Thread: the main one.
 */
#ifndef RK_CLI_KV_ENV_CACHE_H
#define RK_CLI_KV_ENV_CACHE_H

#include <jansson.h>
#include <stdio.h>

#include "base/bytes.h"
#include "cli/client.h"

struct env_cache {
    FILE *err;
    const char *path;
    const char *prefix;
    /* The cluster from which the keys were read. "": unknown, as in the files of older versions. */
    char cluster[CLIENT_CLUSTER_ID_SIZE];
    const char *failure; /* why env_cache_load() failed */
    uint64_t age_s;      /* age of the file that it loaded */
};

/* Atomically replaces the file, with mode 0600. `listing` is the JSON array of a recursive read. A non-empty file
 * that is not a cache is left alone. A failure is only a warning, because the command can run without a cache. */
void env_cache_save(struct env_cache *cache, struct rk_bytes listing, const char *cluster);

/* Returns the saved array, which the caller owns. Returns NULL if the file is missing, corrupt, made for another
 * prefix, or open to tampering by other users. Reports nothing. */
json_t *env_cache_load(struct env_cache *cache);

/* Reports that the loaded keys are used, or why there are none. */
void env_cache_report(const struct env_cache *cache);

#endif
