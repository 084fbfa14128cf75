/* key.h -- public keys and the signature algorithms of RFC 7518 and RFC 8037, implemented by GnuTLS.
 *
 * Only asymmetric algorithms exist here, so a token cannot select `none` or an HMAC.
 *
 * Thread: any.
 */
#ifndef RK_AUTH_KEY_H
#define RK_AUTH_KEY_H

#include <gnutls/abstract.h>

#include "base/text/json_read.h"

struct auth_algorithm {
    const char *name;
    gnutls_sign_algorithm_t sign;
    gnutls_ecc_curve_t curve; /* GNUTLS_ECC_CURVE_INVALID for RSA */
    const char *curve_name;   /* `crv` of a JSON Web Key */
};

enum { AUTH_ALGORITHMS_COUNT = 10 };
extern const struct auth_algorithm auth_algorithms[AUTH_ALGORITHMS_COUNT];

/* Returns the position in auth_algorithms of the algorithm that a JSON string names, or AUTH_ALGORITHMS_COUNT. */
uint32_t auth_algorithm_find(const struct rk_json_value *name);

/* Both return NULL if the input is not a valid key. The caller frees a key with gnutls_pubkey_deinit().
 * `pem` is a JSON string with a public key or a certificate. */
gnutls_pubkey_t auth_key_from_pem(const struct rk_json_value *pem);
/* Also returns NULL if the JSON Web Key is meant for another algorithm, or for encryption. */
gnutls_pubkey_t auth_key_from_jwk(const struct rk_json_value *jwk,
                                  const struct auth_algorithm *algorithm);

/* Returns whether the key has the type and curve that the algorithm requires. An RSA key must have 2048 to 8192 bits. */
bool auth_key_fits(gnutls_pubkey_t key, const struct auth_algorithm *algorithm);

/* Returns whether the key fits the algorithm and `signature` is valid for `data`. */
bool auth_key_verifies(gnutls_pubkey_t key, const struct auth_algorithm *algorithm,
                       struct rk_bytes data, struct rk_bytes signature);

/* Returns whether a JSON string contains at least one certificate in PEM format. */
bool auth_certificates_are_valid(const struct rk_json_value *pem);

#endif
