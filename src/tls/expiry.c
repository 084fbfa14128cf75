/* expiry.c -- see expiry.h. */
#include "tls/expiry.h"

#include "tls/verify.h"

enum { WARNING_MAX_S = 90 * 24 * 3600, WARNING_DIVISOR = 4 };

static const struct tls_validity always = {.renew_s = INT64_MAX, .until_s = INT64_MAX};

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static void narrow(struct tls_validity *validity, gnutls_x509_crt_t cert)
{
    const int64_t from_s = gnutls_x509_crt_get_activation_time(cert);
    const int64_t until_s = gnutls_x509_crt_get_expiration_time(cert);
    const int64_t warning_s = until_s > from_s ? (until_s - from_s) / WARNING_DIVISOR : 0;

    validity->renew_s = least(validity->renew_s, until_s - least(warning_s, WARNING_MAX_S));
    validity->until_s = least(validity->until_s, until_s);
}

struct tls_validity tls_validity_of(const struct tls_certs *certs)
{
    struct tls_validity validity = always;

    for (unsigned i = 0; i < certs->count; i++) {
        narrow(&validity, certs->at[i]);
    }
    return validity;
}

struct tls_validity tls_validity_of_issuers(const struct tls_certs *chain,
                                            const struct tls_certs *cas)
{
    struct tls_validity validity = always;

    for (unsigned i = 0; i < chain->count; i++) {
        gnutls_x509_crt_t cert = chain->at[i];
        /* Two CAs may have signed each other, so the walk needs a limit. */
        for (unsigned depth = 0; depth < TLS_CHAIN_MAX; depth++) {
            gnutls_x509_crt_t issuer = tls_find_issuer(cert, cas);
            if (issuer == NULL || issuer == cert) {
                break;
            }
            narrow(&validity, issuer);
            cert = issuer;
        }
    }
    return validity;
}
