/* expiry.h -- the date on which a certificate chain stops being valid. Thread: any. */
#ifndef RK_TLS_EXPIRY_H
#define RK_TLS_EXPIRY_H

#include <stdint.h>

#include "tls/pem.h"

/* Until when all of some certificates are valid, in seconds since 1970. Without any, both times are INT64_MAX. */
struct tls_validity {
    /* One of them has 90 days left, or a quarter of its lifetime if that is less. */
    int64_t renew_s;
    int64_t until_s;
};

struct tls_validity tls_validity_of(const struct tls_certs *certs);

/* The earliest expiry among those of `cas` that `chain` leads to; INT64_MAX: it leads to none. Unrelated CAs
 * do not count, and neither does a CA that `cas` also holds in a renewed version. */
struct tls_validity tls_validity_of_issuers(const struct tls_certs *chain,
                                            const struct tls_certs *cas);

#endif
