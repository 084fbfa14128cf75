#include "auth/config.h"

#include <curl/curl.h>

#include "auth/jose.h"
#include "auth/key.h"
#include "base/array.h"
#include "base/heap.h"
#include "base/text/parse.h"

enum { LEEWAY_DEFAULT_S = 150, CLOCK_SKEW_DEFAULT_S = 60 };

static const char *const names[AUTH_SETTINGS_COUNT] = {
    [AUTH_PUBLIC_KEYS] = "JWTValidationPubKeys",
    [AUTH_ALGORITHMS] = "JWTSupportedAlgs",
    [AUTH_AUDIENCES] = "BoundAudiences",
    [AUTH_SCOPES] = "OIDCScopes",
    [AUTH_ACR_VALUES] = "OIDCACRValues",
    [AUTH_REDIRECT_URIS] = "AllowedRedirectURIs",
    [AUTH_JWKS_URL] = "JWKSURL",
    [AUTH_JWKS_CA] = "JWKSCACert",
    [AUTH_DISCOVERY_URL] = "OIDCDiscoveryURL",
    [AUTH_DISCOVERY_CA] = "OIDCDiscoveryCACert",
    [AUTH_CLIENT_ID] = "OIDCClientID",
    [AUTH_CLIENT_SECRET] = "OIDCClientSecret",
    [AUTH_ISSUER] = "BoundIssuer",
    [AUTH_MAPPINGS] = "ClaimMappings",
    [AUTH_LIST_MAPPINGS] = "ListClaimMappings",
    [AUTH_EXPIRATION_LEEWAY] = "ExpirationLeeway",
    [AUTH_NOT_BEFORE_LEEWAY] = "NotBeforeLeeway",
    [AUTH_CLOCK_SKEW_LEEWAY] = "ClockSkewLeeway",
    [AUTH_DISABLE_USERINFO] = "OIDCDisableUserInfo",
};

static bool fail(struct rk_buf *why, enum auth_setting setting, const char *problem)
{
    rk_buf_append_text(why, names[setting]);
    rk_buf_append_text(why, problem);
    return false;
}

static bool is_empty(const struct rk_json_value *value)
{
    struct jose_list list = jose_list_of(value);
    struct rk_json_value first;

    return !jose_list_next(&list, &first) || jose_string_is(value, "");
}

/* Consul has these two switches. RaftKV never logs claims and always uses PKCE. */
static bool is_default_switch(struct rk_bytes name, const struct rk_json_value *value)
{
    return value->kind == RK_JSON_BOOL &&
           rk_json_name_is(name,
                           *value->text.data == 't' ? "OIDCClientUsePKCE" : "VerboseOIDCLogging");
}

static bool settings_pick(const struct rk_json_value *object, struct auth_config *config,
                          struct rk_buf *why)
{
    struct rk_json_walk walk;
    struct rk_bytes name;
    struct rk_json_value value;

    rk_json_walk_begin(&walk, object);
    while (rk_json_walk_member(&walk, &name, &value)) {
        uint32_t i = 0;
        while (i < AUTH_SETTINGS_COUNT && !rk_json_name_is(name, names[i])) {
            i++;
        }
        if (is_empty(&value) || is_default_switch(name, &value)) {
            continue;
        }
        if (i == AUTH_SETTINGS_COUNT) {
            rk_buf_append_text(why, "the Config field ");
            rk_buf_append(why, name.data, name.size);
            rk_buf_append_text(why, " is not supported");
            return false;
        }
        config->settings[i] = value;
    }
    return true;
}

static bool is_string_list(const struct rk_json_value *value, uint32_t count_max)
{
    struct jose_list list = jose_list_of(value);
    struct rk_json_value element;

    for (uint32_t count = 0; jose_list_next(&list, &element); count++) {
        if (element.kind != RK_JSON_TEXT || count == count_max) {
            return false;
        }
    }
    return true;
}

static bool is_string_map(const struct rk_json_value *value)
{
    struct rk_json_walk walk;
    struct rk_bytes name;
    struct rk_json_value member;

    if (value->kind != RK_JSON_OBJECT) {
        return value->kind == RK_JSON_NULL;
    }
    rk_json_walk_begin(&walk, value);
    for (uint32_t count = 0; rk_json_walk_member(&walk, &name, &member); count++) {
        if (member.kind != RK_JSON_TEXT || count == AUTH_LIST_SIZE_MAX) {
            return false;
        }
    }
    return true;
}

static bool types_check(const struct rk_json_value *settings, struct rk_buf *why)
{
    if (!is_string_list(&settings[AUTH_PUBLIC_KEYS], AUTH_STATIC_KEYS_MAX)) {
        return fail(why, AUTH_PUBLIC_KEYS, " must be a list of at most 16 strings");
    }
    for (enum auth_setting i = AUTH_ALGORITHMS; i <= AUTH_REDIRECT_URIS; i++) {
        if (!is_string_list(&settings[i], AUTH_LIST_SIZE_MAX)) {
            return fail(why, i, " must be a list of at most 64 strings");
        }
    }
    for (enum auth_setting i = AUTH_JWKS_URL; i <= AUTH_ISSUER; i++) {
        if (settings[i].kind != RK_JSON_NULL && settings[i].kind != RK_JSON_TEXT) {
            return fail(why, i, " must be a string");
        }
    }
    for (enum auth_setting i = AUTH_MAPPINGS; i <= AUTH_LIST_MAPPINGS; i++) {
        if (!is_string_map(&settings[i])) {
            return fail(why, i, " must be an object with at most 64 strings");
        }
    }
    return settings[AUTH_DISABLE_USERINFO].kind == RK_JSON_NULL ||
           settings[AUTH_DISABLE_USERINFO].kind == RK_JSON_BOOL ||
           fail(why, AUTH_DISABLE_USERINFO, " must be true or false");
}

static bool algorithms_read(struct auth_config *config, struct rk_buf *why)
{
    struct jose_list list = jose_list_of(&config->settings[AUTH_ALGORITHMS]);
    struct rk_json_value name;

    while (jose_list_next(&list, &name)) {
        const uint32_t position = auth_algorithm_find(&name);
        if (position == AUTH_ALGORITHMS_COUNT) {
            (void)fail(why, AUTH_ALGORITHMS, " contains the unsupported algorithm ");
            rk_buf_append(why, name.text.data, name.text.size);
            return false;
        }
        config->algorithms |= 1U << position;
    }
    /* Consul documents RS256 as the default, but accepts every algorithm that fits the key. */
    if (config->algorithms == 0) {
        config->algorithms = (1U << AUTH_ALGORITHMS_COUNT) - 1;
    }
    return true;
}

/* As in Consul, a number is in nanoseconds, zero selects the default, and a negative value means no leeway. */
static bool leeway_read(const struct auth_config *config, enum auth_setting setting, int64_t *ret_s,
                        struct rk_buf *why)
{
    const struct rk_json_value *value = &config->settings[setting];
    char text[64] = "";
    int64_t ns = 0;

    if (value->kind == RK_JSON_TEXT && value->text.size < sizeof(text)) {
        memcpy(text, value->text.data + 1, value->text.size - 2);
    }
    if (value->kind != RK_JSON_NULL && !jose_integer_read(value, &ns) &&
        rk_parse_duration(text, &ns) != RK_OK) {
        return fail(why, setting, " must be a duration such as \"30s\"");
    }
    if (ns != 0) {
        *ret_s = ns < 0 ? 0 : ns / 1000000000;
    }
    return true;
}

bool auth_config_read(const struct rk_json_value *object, struct auth_config *ret,
                      struct rk_buf *why)
{
    *ret = (struct auth_config){.expiration_leeway_s = LEEWAY_DEFAULT_S,
                                .not_before_leeway_s = LEEWAY_DEFAULT_S,
                                .clock_skew_leeway_s = CLOCK_SKEW_DEFAULT_S};
    if (object->kind != RK_JSON_OBJECT) {
        rk_buf_append_text(why, "Config must be an object");
        return false;
    }
    if (!settings_pick(object, ret, why) || !types_check(ret->settings, why)) {
        return false;
    }
    if (auth_config_has(ret, AUTH_PUBLIC_KEYS) + auth_config_has(ret, AUTH_JWKS_URL) +
            auth_config_has(ret, AUTH_DISCOVERY_URL) !=
        1) {
        rk_buf_append_text(
            why, "exactly one of JWTValidationPubKeys, JWKSURL and OIDCDiscoveryURL must be set");
        return false;
    }
    return algorithms_read(ret, why) &&
           leeway_read(ret, AUTH_EXPIRATION_LEEWAY, &ret->expiration_leeway_s, why) &&
           leeway_read(ret, AUTH_NOT_BEFORE_LEEWAY, &ret->not_before_leeway_s, why) &&
           leeway_read(ret, AUTH_CLOCK_SKEW_LEEWAY, &ret->clock_skew_leeway_s, why);
}

static const char *key_problem(const struct rk_json_value *pem, uint32_t algorithms)
{
    gnutls_pubkey_t key = auth_key_from_pem(pem);
    bool fits = false;

    if (key == NULL) {
        return "] is not a public key or certificate in PEM format";
    }
    for (uint32_t i = 0; i < AUTH_ALGORITHMS_COUNT; i++) {
        fits |= (algorithms & 1U << i) != 0 && auth_key_fits(key, &auth_algorithms[i]);
    }
    gnutls_pubkey_deinit(key);
    return fits ? NULL
                : "] matches no algorithm in JWTSupportedAlgs (RSA keys need 2048 to 8192 bits)";
}

static bool keys_check(const struct auth_config *config, struct rk_buf *why)
{
    struct jose_list list = jose_list_of(&config->settings[AUTH_PUBLIC_KEYS]);
    struct rk_json_value pem;

    for (uint32_t i = 0; jose_list_next(&list, &pem); i++) {
        const char *problem = key_problem(&pem, config->algorithms);
        if (problem != NULL) {
            (void)fail(why, AUTH_PUBLIC_KEYS, "[");
            rk_buf_append_u64(why, i);
            rk_buf_append_text(why, problem);
            return false;
        }
    }
    return true;
}

enum auth_scheme auth_url_scheme(const struct rk_json_value *value)
{
    CURLU *url = curl_url();
    char *scheme = NULL;
    struct rk_buf text;

    if (url == NULL) {
        rk_heap_exhausted("curl_url");
    }
    rk_buf_init(&text, AUTH_URL_SIZE_MAX + 1);
    jose_string_append(value, &text);
    rk_buf_append_byte(&text, '\0');
    const bool is_http =
        !text.overflowed && strlen((const char *)text.data) + 1 == text.size &&
        curl_url_set(url, CURLUPART_URL, (const char *)text.data, 0) == CURLUE_OK &&
        curl_url_get(url, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
        (strcmp(scheme, "http") == 0 || strcmp(scheme, "https") == 0);
    const bool is_https = is_http && strcmp(scheme, "https") == 0;
    curl_free(scheme);
    curl_url_cleanup(url);
    rk_buf_done(&text);
    return is_https ? AUTH_HTTPS : (is_http ? AUTH_HTTP : AUTH_NO_URL);
}

static bool urls_check(const struct auth_config *config, enum auth_setting setting,
                       struct rk_buf *why)
{
    struct jose_list list = jose_list_of(&config->settings[setting]);
    struct rk_json_value url;

    while (jose_list_next(&list, &url)) {
        if (auth_url_scheme(&url) == AUTH_NO_URL) {
            rk_buf_append_text(why, setting == AUTH_REDIRECT_URIS ? "each of " : "");
            return fail(why, setting, " must be an http or https URL of at most 2048 bytes");
        }
    }
    return true;
}

static bool dependencies_check(const struct auth_config *config, struct rk_buf *why)
{
    static const struct {
        enum auth_setting setting;
        enum auth_setting required;
    } rows[] = {
        {AUTH_JWKS_CA, AUTH_JWKS_URL},           {AUTH_DISCOVERY_CA, AUTH_DISCOVERY_URL},
        {AUTH_CLIENT_ID, AUTH_DISCOVERY_URL},    {AUTH_CLIENT_ID, AUTH_REDIRECT_URIS},
        {AUTH_CLIENT_SECRET, AUTH_CLIENT_ID},    {AUTH_REDIRECT_URIS, AUTH_CLIENT_ID},
        {AUTH_SCOPES, AUTH_CLIENT_ID},           {AUTH_ACR_VALUES, AUTH_CLIENT_ID},
        {AUTH_DISABLE_USERINFO, AUTH_CLIENT_ID},
    };

    for (size_t i = 0; i < RK_COUNT_OF(rows); i++) {
        if (auth_config_has(config, rows[i].setting) &&
            !auth_config_has(config, rows[i].required)) {
            (void)fail(why, rows[i].setting, " requires ");
            return fail(why, rows[i].required, "");
        }
    }
    return true;
}

static bool ca_check(const struct auth_config *config, enum auth_setting setting,
                     struct rk_buf *why)
{
    return !auth_config_has(config, setting) ||
           auth_certificates_are_valid(&config->settings[setting]) ||
           fail(why, setting, " is not a certificate in PEM format");
}

static bool mappings_check(const struct auth_config *config, enum auth_setting setting,
                           struct rk_buf *why)
{
    struct rk_json_walk walk;
    struct rk_bytes claim;
    struct rk_json_value target;
    struct rk_json_value other;

    if (config->settings[setting].kind == RK_JSON_NULL) {
        return true;
    }
    rk_json_walk_begin(&walk, &config->settings[setting]);
    while (rk_json_walk_member(&walk, &claim, &target)) {
        for (struct rk_json_walk rest = walk; rk_json_walk_member(&rest, &claim, &other);) {
            if (jose_strings_equal(&target, &other)) {
                (void)fail(why, setting, " contains multiple mappings for key ");
                rk_buf_append(why, target.text.data, target.text.size);
                return false;
            }
        }
    }
    return true;
}

bool auth_config_check(const struct auth_config *config, struct rk_buf *why)
{
    return keys_check(config, why) && dependencies_check(config, why) &&
           urls_check(config, AUTH_JWKS_URL, why) && urls_check(config, AUTH_DISCOVERY_URL, why) &&
           urls_check(config, AUTH_REDIRECT_URIS, why) && ca_check(config, AUTH_JWKS_CA, why) &&
           ca_check(config, AUTH_DISCOVERY_CA, why) && mappings_check(config, AUTH_MAPPINGS, why) &&
           mappings_check(config, AUTH_LIST_MAPPINGS, why);
}
