#include "tls/issuers.h"

#include <stdio.h>

#include "tls/credentials.h"
#include "tls/pem.h"

static void name_take(gnutls_datum_t name, struct tls_ca *ret)
{
    if (name.data != NULL) {
        (void)snprintf(ret->name, sizeof ret->name, "%.*s", (int)name.size, (char *)name.data);
        gnutls_free(name.data);
    }
}

static void describe(gnutls_x509_crt_t ca, struct tls_ca *ret)
{
    gnutls_datum_t name = {.data = NULL};
    uint8_t digest[TLS_FINGERPRINT_SIZE / 2];
    size_t size = sizeof digest;

    (void)gnutls_x509_crt_get_dn3(ca, &name, 0);
    name_take(name, ret);
    if (gnutls_x509_crt_get_fingerprint(ca, GNUTLS_DIG_SHA256, digest, &size) == 0) {
        for (size_t i = 0; i < sizeof digest; i++) {
            (void)snprintf(ret->fingerprint + 2 * i, 3, "%02x", digest[i]);
        }
    }
}

/* The old and the new CA of a rotation can have the same name, so the signature decides. */
static bool has_signed(gnutls_x509_crt_t ca, gnutls_x509_crt_t cert)
{
    const unsigned flags = GNUTLS_VERIFY_DISABLE_TIME_CHECKS;
    unsigned faults = 0;

    return gnutls_x509_crt_check_issuer(cert, ca) &&
           gnutls_x509_crt_verify(cert, &ca, 1, flags, &faults) == 0 &&
           (faults & (GNUTLS_CERT_SIGNATURE_FAILURE | GNUTLS_CERT_SIGNER_NOT_FOUND)) == 0;
}

void tls_issuer_find(const struct tls_certs *chain, const struct tls_certs *cas, struct tls_ca *ret)
{
    gnutls_datum_t name = {.data = NULL};

    for (unsigned link = 0; link < chain->count; link++) {
        for (unsigned i = 0; i < cas->count; i++) {
            if (has_signed(cas->at[i], chain->at[link])) {
                describe(cas->at[i], ret);
                return;
            }
        }
    }
    if (chain->count > 0) {
        (void)gnutls_x509_crt_get_issuer_dn3(chain->at[chain->count - 1], &name, 0);
        name_take(name, ret);
    }
}

void tls_trusted_list(const struct tls_certs *cas, struct tls_issuers *ret)
{
    ret->trusted_count = cas->count;
    for (unsigned i = 0; i < cas->count && i < TLS_LISTED_CAS_MAX; i++) {
        describe(cas->at[i], &ret->trusted[i]);
    }
}

void tls_issuers_get(struct tls_state *state, struct tls_issuers *ret)
{
    *ret = (struct tls_issuers){.trusted_count = 0};
    if (state != NULL) {
        struct tls_credentials *credentials = tls_hold(state);
        *ret = credentials->issuers;
        tls_credentials_drop(credentials);
    }
}
