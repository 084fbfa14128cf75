/* cache.h -- the file in which --cache keeps the keys of one prefix, or a version of one app.
 *
 * Errors are reported on `err`. Thread: the main one.
 */
#ifndef RK_CLI_PROCESS_CACHE_H
#define RK_CLI_PROCESS_CACHE_H

#include <jansson.h>
#include <stdio.h>

#include "base/bytes.h"
#include "cli/client.h"

/* The file is a JSON object: {MAGIC:1,SOURCE_FIELD:"...","Cluster":"...",DATA_FIELD:...} */
struct cache_kind {
    const char *what; /* the raftkv subcommand */
    const char *magic;
    const char *source_field;
    const char *data_field;
    json_type data_type;
    const char *data_noun; /* a plural, for messages */
    const char *not_a_cache;
    const char *corrupt;
    const char *other_source;
};

#define CACHE_FAILURES(what, source_noun)                                     \
    .not_a_cache = "the file is not a cache of `raftkv " what "`",            \
    .corrupt = "the file is corrupt, or is not a cache of `raftkv " what "`", \
    .other_source = "it was made for another " source_noun

struct cache {
    const struct cache_kind *kind;
    FILE *err;
    const char *path;
    const char *source; /* the prefix or app, at most RK_KEY_SIZE_MAX bytes */
    /* The cluster from which the data was read. "": the file does not name one. */
    char cluster[CLIENT_CLUSTER_ID_SIZE];
    const char *failure; /* why cache_load() failed */
    uint64_t age_s;      /* age of the file that it loaded */
};

/* Atomically replaces the file, with mode 0600. `data` is JSON text. A non-empty file
 * that is not a cache is left alone. Returns false after printing a warning. */
bool cache_save(struct cache *cache, struct rk_bytes data, const char *cluster);
/* Writes the contents of such a file, for cache->cluster. */
void cache_print(const struct cache *cache, struct rk_bytes data, FILE *file);

/* Returns the saved data, which the caller owns. Returns NULL if the file is missing, corrupt, made for another
 * source, or open to tampering by other users. Reports nothing. */
json_t *cache_load(struct cache *cache);

/* Reports that the loaded data is used, or why there is none. */
void cache_report(const struct cache *cache);

#endif
