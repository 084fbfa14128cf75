#include "auth/jwt.h"

#include "auth/jose.h"
#include "auth/key.h"

enum { HEADER, PAYLOAD, SIGNATURE, PARTS_COUNT };

static bool parts_decode(struct rk_bytes token, struct jwt *jwt)
{
    uint32_t start = 0;
    uint32_t count = 0;

    for (uint32_t at = 0; at <= token.size && token.size > 0; at++) {
        if (at < token.size && token.data[at] != '.') {
            continue;
        }
        const struct rk_bytes part = {.data = token.data + start, .size = at - start};
        if (count == PARTS_COUNT || !jose_base64_decode(part, &jwt->parts[count])) {
            return false;
        }
        if (count == PAYLOAD) {
            jwt->signed_part = (struct rk_bytes){.data = token.data, .size = at};
        }
        count++;
        start = at + 1;
    }
    return count == PARTS_COUNT;
}

const char *jwt_parse(struct rk_bytes token, const struct auth_config *config, struct jwt *ret)
{
    struct rk_json_value header;

    for (uint32_t i = 0; i < PARTS_COUNT; i++) {
        rk_buf_init(&ret->parts[i], JWT_SIZE_MAX);
    }
    if (token.size > JWT_SIZE_MAX) {
        return "the JWT is longer than 32768 bytes";
    }
    /* A token that was read from a file often ends with a line break. */
    while (token.size > 0 && token.data[token.size - 1] <= ' ') {
        token.size--;
    }
    if (!parts_decode(token, ret) ||
        !jose_object_read(rk_buf_bytes(&ret->parts[HEADER]), &header) ||
        !jose_object_read(rk_buf_bytes(&ret->parts[PAYLOAD]), &ret->claims)) {
        return "the bearer token is not a signed JWT";
    }
    if (jose_member(&header, "crit").kind != RK_JSON_NULL) {
        return "the JWT requires an unsupported extension (crit)";
    }
    const struct rk_json_value name = jose_member(&header, "alg");
    ret->algorithm = auth_algorithm_find(&name);
    ret->key_id = jose_member(&header, "kid");
    return (config->algorithms & 1U << ret->algorithm) != 0
               ? NULL
               : "the JWT's signature algorithm is not in JWTSupportedAlgs";
}

void jwt_done(struct jwt *jwt)
{
    for (uint32_t i = 0; i < PARTS_COUNT; i++) {
        rk_buf_done(&jwt->parts[i]);
    }
}

/* Frees the key, which may be NULL. */
static bool is_signed_by(const struct jwt *jwt, gnutls_pubkey_t key)
{
    if (key == NULL) {
        return false;
    }
    const bool is_valid = auth_key_verifies(key, &auth_algorithms[jwt->algorithm], jwt->signed_part,
                                            rk_buf_bytes(&jwt->parts[SIGNATURE]));
    gnutls_pubkey_deinit(key);
    return is_valid;
}

bool jwt_verify_static(const struct jwt *jwt, const struct auth_config *config)
{
    struct jose_list keys = jose_list_of(&config->settings[AUTH_PUBLIC_KEYS]);
    struct rk_json_value pem;

    while (jose_list_next(&keys, &pem)) {
        if (is_signed_by(jwt, auth_key_from_pem(&pem))) {
            return true;
        }
    }
    return false;
}

static struct rk_json_value keys_of(struct rk_bytes jwks)
{
    struct rk_json_value set;

    return jose_object_read(jwks, &set) ? jose_member(&set, "keys")
                                        : (struct rk_json_value){.kind = RK_JSON_NULL};
}

const char *jwks_problem(struct rk_bytes jwks)
{
    const struct rk_json_value array = keys_of(jwks);
    struct jose_list keys = jose_list_of(&array);
    struct rk_json_value jwk;

    if (array.kind != RK_JSON_ARRAY) {
        return "the response is not a JSON Web Key Set";
    }
    for (uint32_t count = 0; jose_list_next(&keys, &jwk); count++) {
        if (count == JWKS_KEYS_MAX) {
            return "the key set has more than 64 keys";
        }
    }
    return NULL;
}

bool jwt_verify_jwks(const struct jwt *jwt, struct rk_bytes jwks)
{
    const struct rk_json_value array = keys_of(jwks);
    struct jose_list keys = jose_list_of(&array);
    struct rk_json_value jwk;
    /* Anybody can send a token without a key ID, and each attempt costs up to a millisecond. */
    uint32_t attempts_left = AUTH_STATIC_KEYS_MAX;

    while (attempts_left > 0 && jose_list_next(&keys, &jwk)) {
        const struct rk_json_value id = jose_member(&jwk, "kid");
        if (jwt->key_id.kind != RK_JSON_NULL && !jose_strings_equal(&id, &jwt->key_id)) {
            continue;
        }
        gnutls_pubkey_t key = auth_key_from_jwk(&jwk, &auth_algorithms[jwt->algorithm]);
        attempts_left -= key != NULL ? 1 : 0;
        if (is_signed_by(jwt, key)) {
            return true;
        }
    }
    return false;
}

/* An absent claim is 0. */
static bool time_read(const struct jwt *jwt, const char *name, int64_t *ret_s)
{
    const struct rk_json_value value = jose_member(&jwt->claims, name);

    *ret_s = 0;
    return value.kind == RK_JSON_NULL || jose_integer_read(&value, ret_s);
}

/* Missing limits are derived from the other claims as in Consul, so every token expires. */
static const char *period_problem(const struct jwt *jwt, const struct auth_config *config,
                                  int64_t now_s)
{
    int64_t issued_s;
    int64_t start_s;
    int64_t end_s;

    if (!time_read(jwt, "iat", &issued_s) || !time_read(jwt, "nbf", &start_s) ||
        !time_read(jwt, "exp", &end_s)) {
        return "the JWT's iat, nbf and exp claims must be numbers";
    }
    if (issued_s == 0 && start_s == 0 && end_s == 0) {
        return "the JWT has no iat, nbf or exp claim";
    }
    if (end_s == 0) {
        end_s = (start_s > issued_s ? start_s : issued_s) + config->expiration_leeway_s;
    }
    if (start_s == 0) {
        start_s = issued_s != 0 ? issued_s : end_s - config->not_before_leeway_s;
    }
    if (now_s - config->clock_skew_leeway_s >= end_s) {
        return "the JWT has expired";
    }
    const int64_t latest_s = now_s + config->clock_skew_leeway_s;
    return latest_s < start_s || latest_s < issued_s ? "the JWT is not valid yet" : NULL;
}

static const char *audience_problem(const struct jwt *jwt, const struct auth_config *config)
{
    const struct rk_json_value *bound = &config->settings[AUTH_AUDIENCES];
    const struct rk_json_value claim = jose_member(&jwt->claims, "aud");
    struct jose_list audiences = jose_list_of(&claim);
    struct rk_json_value audience;

    if (auth_config_has(config, AUTH_CLIENT_ID)) {
        if (!jose_list_has(&claim, &config->settings[AUTH_CLIENT_ID])) {
            return "the JWT's audience is not the OIDCClientID";
        }
        if (bound->kind == RK_JSON_NULL) {
            return NULL;
        }
    }
    if (bound->kind == RK_JSON_NULL) {
        return jose_list_next(&audiences, &audience)
                   ? "the JWT has an audience, but the auth method has no BoundAudiences"
                   : NULL;
    }
    while (jose_list_next(&audiences, &audience)) {
        if (jose_list_has(bound, &audience)) {
            return NULL;
        }
    }
    return "the JWT's audience is not in BoundAudiences";
}

const char *jwt_claims_problem(const struct jwt *jwt, const struct auth_config *config,
                               int64_t now_s)
{
    const struct rk_json_value *bound = &config->settings[AUTH_ISSUER];
    const struct rk_json_value issuer = jose_member(&jwt->claims, "iss");

    if (bound->kind != RK_JSON_NULL && !jose_strings_equal(bound, &issuer)) {
        return "the JWT's issuer is not the BoundIssuer";
    }
    if (auth_config_has(config, AUTH_DISCOVERY_URL) &&
        !jose_strings_equal(&config->settings[AUTH_DISCOVERY_URL], &issuer)) {
        return "the JWT's issuer is not the OIDCDiscoveryURL";
    }
    const char *problem = period_problem(jwt, config, now_s);
    return problem != NULL ? problem : audience_problem(jwt, config);
}
