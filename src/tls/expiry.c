/* expiry.c -- see expiry.h. */
#include "tls/expiry.h"

#include "tls/verify.h"

static int64_t earlier(int64_t until_s, gnutls_x509_crt_t cert)
{
    const int64_t own_s = gnutls_x509_crt_get_expiration_time(cert);

    return own_s < until_s ? own_s : until_s;
}

int64_t tls_expiry_earliest(const struct tls_certs *certs)
{
    int64_t until_s = INT64_MAX;

    for (unsigned i = 0; i < certs->count; i++) {
        until_s = earlier(until_s, certs->at[i]);
    }
    return until_s;
}

int64_t tls_expiry_of_issuers(const struct tls_certs *chain, const struct tls_certs *cas)
{
    int64_t until_s = INT64_MAX;

    for (unsigned i = 0; i < chain->count; i++) {
        gnutls_x509_crt_t cert = chain->at[i];
        /* Two CAs may have signed each other, so the walk needs a limit. */
        for (unsigned depth = 0; depth < TLS_CHAIN_MAX; depth++) {
            gnutls_x509_crt_t issuer = tls_find_issuer(cert, cas);
            if (issuer == NULL || issuer == cert) {
                break;
            }
            until_s = earlier(until_s, issuer);
            cert = issuer;
        }
    }
    return until_s;
}
