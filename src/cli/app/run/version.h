/* version.h -- a version of an app as `app run` holds it in memory and in the --cache file.
 *
 * A zeroed struct is "no version". Thread: the main one. Memory: version_clear() frees. */
#ifndef RK_CLI_APP_RUN_VERSION_H
#define RK_CLI_APP_RUN_VERSION_H

#include "base/text/json_write.h"
#include "cli/process/cache.h"
#include "cli/service/instance.h"

enum { VERSION_ID_SIZE = 40 };

struct version {
    char id[VERSION_ID_SIZE];
    char number[RK_U64_DIGITS_MAX + 1];
    char service[INSTANCE_NAME_SIZE];
    char cluster[CLIENT_CLUSTER_ID_SIZE];
    bool is_candidate; /* it came from a rollout, and has not been seen as stable since */
    bool is_spring;
    json_t *document;  /* the JSON text as a string, so that numbers keep their digits */
    json_t *env_names; /* a string for struct app_rendition, or NULL */
};

extern const struct cache_kind version_cache_kind;

static inline bool version_exists(const struct version *version)
{
    return version->document != NULL;
}

void version_clear(struct version *version);
void version_copy(struct version *to, const struct version *from);

/* Both return false if either version does not exist. */
bool version_is(const struct version *version, const struct version *other);
bool version_has_settings_of(const struct version *version, const struct version *other);

/* Whether `version` exists, and `other` is missing or an earlier version in the same cluster. */
bool version_is_newer(const struct version *version, const struct version *other);

/* Writes the fields into an open JSON object. */
void version_write(const struct version *version, struct rk_json *json);
/* Fills an empty version from those fields. It stays empty if `data` is NULL or incomplete. */
void version_read(struct version *version, const json_t *data, const struct cache *cache);

#endif
