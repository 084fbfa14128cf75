#include "tls/verify.h"

#include <string.h>

#include "base/assert.h"

static const struct tls_verdict good = {.cause = NULL};
static const struct tls_verdict missing = {"no certificate was shown, and one is required",
                                           GNUTLS_A_CERTIFICATE_REQUIRED};
static const struct tls_verdict malformed = {"the certificate is malformed, or its chain too long",
                                             GNUTLS_A_BAD_CERTIFICATE};
static const struct tls_verdict no_role = {
    "the certificate lacks the role " TLS_PEER_ROLE " among its DNS names", GNUTLS_A_ACCESS_DENIED};

static const struct {
    unsigned status;
    struct tls_verdict verdict;
} faults[] = {
    {GNUTLS_CERT_SIGNER_NOT_FOUND | GNUTLS_CERT_SIGNER_NOT_CA | GNUTLS_CERT_SIGNATURE_FAILURE,
     {"the certificate is not signed by a CA in tls-ca", GNUTLS_A_UNKNOWN_CA}},
    {GNUTLS_CERT_EXPIRED,
     {"the certificate or its CA has expired, or this machine's clock is ahead",
      GNUTLS_A_CERTIFICATE_EXPIRED}},
    {GNUTLS_CERT_NOT_ACTIVATED,
     {"the certificate or its CA is not valid yet, or this machine's clock is behind",
      GNUTLS_A_CERTIFICATE_EXPIRED}},
    {GNUTLS_CERT_PURPOSE_MISMATCH,
     {"the certificate's extended key usage lacks clientAuth or, for a node, serverAuth",
      GNUTLS_A_UNSUPPORTED_CERTIFICATE}},
    {GNUTLS_CERT_INSECURE_ALGORITHM,
     {"the certificate has a weak key or signature", GNUTLS_A_INSUFFICIENT_SECURITY}},
    {~0U,
     {"the certificate is invalid, or violates its CA's constraints", GNUTLS_A_BAD_CERTIFICATE}},
};

void tls_chain_done(struct tls_chain *chain)
{
    while (chain->count > 0) {
        gnutls_x509_crt_deinit(chain->certs[--chain->count]);
    }
}

/* Wildcards and the common name do not count, since a CA may sign them without intending membership. */
bool tls_has_role(gnutls_x509_crt_t cert)
{
    int type = 0;

    for (unsigned i = 0; type >= 0 || type == GNUTLS_E_SHORT_MEMORY_BUFFER; i++) {
        char name[sizeof TLS_PEER_ROLE];
        size_t size = sizeof name;
        type = gnutls_x509_crt_get_subject_alt_name(cert, i, name, &size, NULL);
        if (type == GNUTLS_SAN_DNSNAME && size == sizeof name - 1 &&
            memcmp(name, TLS_PEER_ROLE, size) == 0) {
            return true;
        }
    }
    return false;
}

/* Names alone do not decide: a CA's successor often has the same name and another key. */
static bool is_signed_by(gnutls_x509_crt_t cert, gnutls_x509_crt_t issuer)
{
    unsigned status = 0;

    return gnutls_x509_crt_check_issuer(cert, issuer) &&
           gnutls_x509_crt_verify(cert, &issuer, 1, GNUTLS_VERIFY_DISABLE_TIME_CHECKS, &status) ==
               0 &&
           (status & (GNUTLS_CERT_SIGNATURE_FAILURE | GNUTLS_CERT_SIGNER_NOT_FOUND)) == 0;
}

gnutls_x509_crt_t tls_find_issuer(gnutls_x509_crt_t cert, const struct tls_certs *cas)
{
    gnutls_x509_crt_t found = NULL;

    for (unsigned i = 0; i < cas->count; i++) {
        if (is_signed_by(cert, cas->at[i]) &&
            (found == NULL || gnutls_x509_crt_get_expiration_time(cas->at[i]) >
                                  gnutls_x509_crt_get_expiration_time(found))) {
            found = cas->at[i];
        }
    }
    return found;
}

static unsigned status_for(const struct tls_credentials *credentials, struct tls_chain *chain,
                           const char *purpose)
{
    gnutls_typed_vdata_st wanted = {.type = GNUTLS_DT_KEY_PURPOSE_OID,
                                    .data = (unsigned char *)(uintptr_t)purpose};
    gnutls_x509_trust_list_t trusted = NULL;
    unsigned status = 0;

    gnutls_certificate_get_trust_list(credentials->x509, &trusted);
    const int error = gnutls_x509_trust_list_verify_crt2(
        trusted, chain->certs, chain->count, &wanted, 1,
        GNUTLS_PROFILE_TO_VFLAGS(GNUTLS_PROFILE_MEDIUM), &status, NULL);
    return error < 0 ? GNUTLS_CERT_INVALID : status;
}

struct tls_verdict tls_verify(const struct tls_credentials *credentials, struct tls_chain *chain,
                              enum tls_port port)
{
    unsigned status = status_for(credentials, chain, GNUTLS_KP_TLS_WWW_CLIENT);

    if (status == 0 && port == TLS_PEER_PORT) {
        if (!tls_has_role(chain->certs[0])) {
            return no_role;
        }
        if (!gnutls_x509_crt_check_key_purpose(chain->certs[0], GNUTLS_KP_TLS_WWW_SERVER, 0)) {
            status = GNUTLS_CERT_PURPOSE_MISMATCH;
        }
    }
    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        if ((status & faults[i].status) != 0) {
            return faults[i].verdict;
        }
    }
    return good;
}

static bool chain_import(struct tls_chain *chain, const gnutls_datum_t *shown, unsigned count)
{
    int error = count <= TLS_CHAIN_MAX ? 0 : GNUTLS_E_CONSTRAINT_ERROR;

    for (unsigned i = 0; i < count && error == 0; i++) {
        error = gnutls_x509_crt_init(&chain->certs[chain->count++]);
        RK_ASSERT(error == 0);
        error = gnutls_x509_crt_import(chain->certs[i], &shown[i], GNUTLS_X509_FMT_DER);
    }
    return error == 0;
}

struct tls_verdict tls_verify_session(const struct tls_credentials *credentials,
                                      gnutls_session_t session, enum tls_port port)
{
    const enum rk_client_certs mode =
        port == TLS_PEER_PORT ? RK_CLIENT_CERTS_REQUIRE : credentials->modes.client_certs;
    struct tls_chain chain = {.count = 0};
    unsigned count = 0;
    const gnutls_datum_t *shown = gnutls_certificate_get_peers(session, &count);

    if (mode == RK_CLIENT_CERTS_OFF || shown == NULL || count == 0) {
        return mode == RK_CLIENT_CERTS_REQUIRE ? missing : good;
    }
    const struct tls_verdict verdict =
        chain_import(&chain, shown, count) ? tls_verify(credentials, &chain, port) : malformed;
    tls_chain_done(&chain);
    return verdict;
}
