/* expiry.h -- the date on which a certificate chain stops being valid. Thread: any. */
#ifndef RK_TLS_EXPIRY_H
#define RK_TLS_EXPIRY_H

#include <stdint.h>

#include "tls/pem.h"

/* The earliest expiry among `certs`, in seconds since 1970. */
int64_t tls_expiry_earliest(const struct tls_certs *certs);

/* The earliest expiry among those of `cas` that `chain` leads to; INT64_MAX: it leads to none. Unrelated CAs
 * do not count, and neither does a CA that `cas` also holds in a renewed version. */
int64_t tls_expiry_of_issuers(const struct tls_certs *chain, const struct tls_certs *cas);

#endif
