#include "auth/key.h"

#include <gnutls/crypto.h>
#include <gnutls/x509.h>

#include "auth/jose.h"
#include "base/heap.h"

enum { RSA_BITS_MIN = 2048, RSA_BITS_MAX = 8192, RSA_EXPONENT_SIZE_MAX = 8 };

const struct auth_algorithm auth_algorithms[AUTH_ALGORITHMS_COUNT] = {
    {"RS256", GNUTLS_SIGN_RSA_SHA256, GNUTLS_ECC_CURVE_INVALID, NULL},
    {"RS384", GNUTLS_SIGN_RSA_SHA384, GNUTLS_ECC_CURVE_INVALID, NULL},
    {"RS512", GNUTLS_SIGN_RSA_SHA512, GNUTLS_ECC_CURVE_INVALID, NULL},
    {"PS256", GNUTLS_SIGN_RSA_PSS_RSAE_SHA256, GNUTLS_ECC_CURVE_INVALID, NULL},
    {"PS384", GNUTLS_SIGN_RSA_PSS_RSAE_SHA384, GNUTLS_ECC_CURVE_INVALID, NULL},
    {"PS512", GNUTLS_SIGN_RSA_PSS_RSAE_SHA512, GNUTLS_ECC_CURVE_INVALID, NULL},
    {"ES256", GNUTLS_SIGN_ECDSA_SHA256, GNUTLS_ECC_CURVE_SECP256R1, "P-256"},
    {"ES384", GNUTLS_SIGN_ECDSA_SHA384, GNUTLS_ECC_CURVE_SECP384R1, "P-384"},
    {"ES512", GNUTLS_SIGN_ECDSA_SHA512, GNUTLS_ECC_CURVE_SECP521R1, "P-521"},
    {"EdDSA", GNUTLS_SIGN_EDDSA_ED25519, GNUTLS_ECC_CURVE_ED25519, "Ed25519"},
};

uint32_t auth_algorithm_find(const struct rk_json_value *name)
{
    uint32_t i = 0;

    while (i < AUTH_ALGORITHMS_COUNT && !jose_string_is(name, auth_algorithms[i].name)) {
        i++;
    }
    return i;
}

/* GnuTLS has no datum type for constant data. */
static gnutls_datum_t datum_of(struct rk_bytes bytes)
{
    const union {
        const uint8_t *constant;
        uint8_t *data;
    } pointer = {.constant = bytes.data};

    return (gnutls_datum_t){.data = pointer.data, .size = bytes.size};
}

static gnutls_pubkey_t key_new(void)
{
    gnutls_pubkey_t key = NULL;

    if (gnutls_pubkey_init(&key) < 0) {
        rk_heap_exhausted("gnutls_pubkey_init");
    }
    return key;
}

static gnutls_pubkey_t key_if_imported(gnutls_pubkey_t key, int result)
{
    if (result < 0) {
        gnutls_pubkey_deinit(key);
        return NULL;
    }
    return key;
}

static gnutls_pubkey_t key_from_pem(const struct rk_json_value *pem, bool is_certificate)
{
    struct rk_buf text;

    rk_buf_init(&text, pem->text.size);
    jose_string_append(pem, &text);
    if (text.size == 0) {
        rk_buf_done(&text);
        return NULL;
    }
    const gnutls_datum_t datum = datum_of(rk_buf_bytes(&text));
    gnutls_pubkey_t key = key_new();
    const int result = is_certificate
                           ? gnutls_pubkey_import_x509_raw(key, &datum, GNUTLS_X509_FMT_PEM, 0)
                           : gnutls_pubkey_import(key, &datum, GNUTLS_X509_FMT_PEM);
    rk_buf_done(&text);
    return key_if_imported(key, result);
}

gnutls_pubkey_t auth_key_from_pem(const struct rk_json_value *pem)
{
    gnutls_pubkey_t key = key_from_pem(pem, false);

    return key != NULL ? key : key_from_pem(pem, true);
}

bool auth_certificates_are_valid(const struct rk_json_value *pem)
{
    gnutls_pubkey_t key = key_from_pem(pem, true);

    if (key == NULL) {
        return false;
    }
    gnutls_pubkey_deinit(key);
    return true;
}

/* Decodes a number or coordinate of a JSON Web Key. An invalid one is left empty. */
static gnutls_datum_t parameter_decode(const struct rk_json_value *jwk, const char *name,
                                       struct rk_buf *buf)
{
    const struct rk_json_value value = jose_member(jwk, name);
    struct rk_buf text;

    rk_buf_init(&text, value.text.size);
    jose_string_append(&value, &text);
    if (!jose_base64_decode(rk_buf_bytes(&text), buf)) {
        rk_buf_reset(buf);
    }
    rk_buf_done(&text);
    return datum_of(rk_buf_bytes(buf));
}

static int jwk_import(gnutls_pubkey_t key, const struct rk_json_value *jwk,
                      const struct auth_algorithm *algorithm, struct rk_buf buffers[2])
{
    const struct rk_json_value type = jose_member(jwk, "kty");
    const struct rk_json_value curve = jose_member(jwk, "crv");

    if (algorithm->curve == GNUTLS_ECC_CURVE_INVALID) {
        const gnutls_datum_t n = parameter_decode(jwk, "n", &buffers[0]);
        const gnutls_datum_t e = parameter_decode(jwk, "e", &buffers[1]);
        /* A long exponent would make every verification slow. */
        return jose_string_is(&type, "RSA") && n.size > 0 && e.size > 0 &&
                       e.size <= RSA_EXPONENT_SIZE_MAX
                   ? gnutls_pubkey_import_rsa_raw(key, &n, &e)
                   : -1;
    }
    const bool is_edwards = algorithm->curve == GNUTLS_ECC_CURVE_ED25519;
    const gnutls_datum_t x = parameter_decode(jwk, "x", &buffers[0]);
    const gnutls_datum_t y = parameter_decode(jwk, "y", &buffers[1]);
    return jose_string_is(&type, is_edwards ? "OKP" : "EC") &&
                   jose_string_is(&curve, algorithm->curve_name) && x.size > 0 &&
                   (is_edwards || y.size > 0)
               ? gnutls_pubkey_import_ecc_raw(key, algorithm->curve, &x, is_edwards ? NULL : &y)
               : -1;
}

gnutls_pubkey_t auth_key_from_jwk(const struct rk_json_value *jwk,
                                  const struct auth_algorithm *algorithm)
{
    const struct rk_json_value use = jose_member(jwk, "use");
    const struct rk_json_value name = jose_member(jwk, "alg");
    struct rk_buf buffers[2];

    /* A SPIFFE bundle marks its JWT keys as "jwt-svid", and its certificate authorities as "x509-svid". */
    const bool signs_jwts =
        use.kind == RK_JSON_NULL || jose_string_is(&use, "sig") || jose_string_is(&use, "jwt-svid");
    if (!signs_jwts || (name.kind != RK_JSON_NULL && !jose_string_is(&name, algorithm->name))) {
        return NULL;
    }
    rk_buf_init(&buffers[0], RSA_BITS_MAX / 8 + 3);
    rk_buf_init(&buffers[1], RSA_BITS_MAX / 8 + 3);
    gnutls_pubkey_t key = key_new();
    const int result = jwk_import(key, jwk, algorithm, buffers);
    rk_buf_done(&buffers[0]);
    rk_buf_done(&buffers[1]);
    return key_if_imported(key, result);
}

bool auth_key_fits(gnutls_pubkey_t key, const struct auth_algorithm *algorithm)
{
    unsigned bits = 0;
    gnutls_ecc_curve_t curve = GNUTLS_ECC_CURVE_INVALID;
    const int type = gnutls_pubkey_get_pk_algorithm(key, &bits);

    if (algorithm->curve == GNUTLS_ECC_CURVE_INVALID) {
        return type == GNUTLS_PK_RSA && bits >= RSA_BITS_MIN && bits <= RSA_BITS_MAX;
    }
    return (type == GNUTLS_PK_ECDSA || type == GNUTLS_PK_EDDSA_ED25519) &&
           gnutls_pubkey_export_ecc_raw2(key, &curve, NULL, NULL, 0) == 0 &&
           curve == algorithm->curve;
}

/* A JWT has the two numbers of an ECDSA signature side by side, and GnuTLS expects them in DER. */
static bool ecdsa_verifies(gnutls_pubkey_t key, const struct auth_algorithm *algorithm,
                           const gnutls_datum_t *data, const gnutls_datum_t *signature)
{
    const unsigned size = (unsigned)gnutls_ecc_curve_get_size(algorithm->curve);
    gnutls_datum_t der;

    if (signature->size != 2 * size ||
        gnutls_encode_rs_value(
            &der, &(gnutls_datum_t){signature->data, size},
            /* NOLINTNEXTLINE(clang-analyzer-core.NullPointerArithm): it has bytes */
            &(gnutls_datum_t){signature->data + size, size}) < 0) {
        return false;
    }
    const int result = gnutls_pubkey_verify_data2(key, algorithm->sign, 0, data, &der);
    gnutls_free(der.data);
    return result >= 0;
}

bool auth_key_verifies(gnutls_pubkey_t key, const struct auth_algorithm *algorithm,
                       struct rk_bytes data, struct rk_bytes signature)
{
    const gnutls_datum_t data_datum = datum_of(data);
    const gnutls_datum_t signature_datum = datum_of(signature);

    if (signature.size == 0 || !auth_key_fits(key, algorithm)) {
        return false;
    }
    if (gnutls_pubkey_get_pk_algorithm(key, NULL) == GNUTLS_PK_ECDSA) {
        return ecdsa_verifies(key, algorithm, &data_datum, &signature_datum);
    }
    return gnutls_pubkey_verify_data2(key, algorithm->sign, 0, &data_datum, &signature_datum) >= 0;
}
