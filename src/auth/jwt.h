/* jwt.h -- parsing and verifying a signed JSON Web Token (RFC 7519) in compact form.
 *
 * Keys come only from the auth method. Header fields that carry or locate a key, such as `jwk` and `jku`, have no
 * effect. Error messages are static and contain nothing from the token.
 *
 * Thread: any.
 */
#ifndef RK_AUTH_JWT_H
#define RK_AUTH_JWT_H

#include "auth/config.h"

enum { JWT_SIZE_MAX = 32 * 1024, JWKS_SIZE_MAX = 128 * 1024, JWKS_KEYS_MAX = 64 };

struct jwt {
    struct rk_bytes signed_part; /* points into the token */
    struct rk_buf parts[3];      /* the decoded header, payload and signature */
    uint32_t algorithm;          /* position in auth_algorithms */
    struct rk_json_value key_id; /* a null if the header has none */
    struct rk_json_value claims; /* not to be trusted before the signature is verified */
};

/* Returns NULL, or why the token is malformed or uses an algorithm that `config` does not allow. The caller calls
 * jwt_done() in both cases. */
const char *jwt_parse(struct rk_bytes token, const struct auth_config *config, struct jwt *ret);
void jwt_done(struct jwt *jwt);

/* Returns whether one of the static keys of `config` verifies the signature. */
bool jwt_verify_static(const struct jwt *jwt, const struct auth_config *config);
/* The same for a JSON Web Key Set. If the token has a key ID, only keys with that ID are tried. */
bool jwt_verify_jwks(const struct jwt *jwt, struct rk_bytes jwks);
/* Returns NULL, or why `jwks` is not a usable key set. */
const char *jwks_problem(struct rk_bytes jwks);

/* Checks the validity period, the issuer and the audience. Returns NULL, or why the token is not valid. */
const char *jwt_claims_problem(const struct jwt *jwt, const struct auth_config *config,
                               int64_t now_s);

#endif
