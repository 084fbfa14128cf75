/* config.h -- the `Config` object of an auth method.
 *
 * Thread: any. A struct auth_config points into the JSON that it was read from.
 */
#ifndef RK_AUTH_CONFIG_H
#define RK_AUTH_CONFIG_H

#include "base/text/json_read.h"

enum {
    AUTH_STATIC_KEYS_MAX = 16,
    AUTH_URL_SIZE_MAX = 2048,
    AUTH_LIST_SIZE_MAX = 64, /* audiences, and mappings of each kind */
};

enum auth_setting {
    AUTH_PUBLIC_KEYS,
    AUTH_ALGORITHMS,
    AUTH_AUDIENCES,
    AUTH_SCOPES,
    AUTH_ACR_VALUES,
    AUTH_REDIRECT_URIS,
    AUTH_JWKS_URL,
    AUTH_JWKS_CA,
    AUTH_DISCOVERY_URL,
    AUTH_DISCOVERY_CA,
    AUTH_CLIENT_ID, /* set if and only if the type of the auth method is `oidc` */
    AUTH_CLIENT_SECRET,
    AUTH_ISSUER,
    AUTH_MAPPINGS,
    AUTH_LIST_MAPPINGS,
    AUTH_EXPIRATION_LEEWAY,
    AUTH_NOT_BEFORE_LEEWAY,
    AUTH_CLOCK_SKEW_LEEWAY,
    AUTH_DISABLE_USERINFO,
    AUTH_SETTINGS_COUNT
};

struct auth_config {
    struct rk_json_value settings[AUTH_SETTINGS_COUNT]; /* a null if absent or empty */
    uint32_t algorithms;                                /* a bit for each of auth_algorithms */
    int64_t expiration_leeway_s;
    int64_t not_before_leeway_s;
    int64_t clock_skew_leeway_s;
};

static inline bool auth_config_has(const struct auth_config *config, enum auth_setting setting)
{
    return config->settings[setting].kind != RK_JSON_NULL;
}

/* Reads the settings and checks their types. On failure, returns false and appends the cause to `why`. */
bool auth_config_read(const struct rk_json_value *object, struct auth_config *ret,
                      struct rk_buf *why);

/* Makes the slower checks that a new configuration must pass: keys, certificates, the URL and the mappings. */
bool auth_config_check(const struct auth_config *config, struct rk_buf *why);

enum auth_scheme { AUTH_NO_URL, AUTH_HTTP, AUTH_HTTPS }; /* in order of security */
/* Returns AUTH_NO_URL unless `value` is an http or https URL of at most AUTH_URL_SIZE_MAX bytes. */
enum auth_scheme auth_url_scheme(const struct rk_json_value *value);

#endif
