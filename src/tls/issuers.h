/* issuers.h -- identifies the CAs that signed a node's certificates and the CAs that it trusts. Thread: any. */
#ifndef RK_TLS_ISSUERS_H
#define RK_TLS_ISSUERS_H

#include <stdint.h>

#include "base/text/json_write.h"

enum { TLS_CA_NAME_SIZE = 128, TLS_FINGERPRINT_SIZE = 65, TLS_LISTED_CAS_MAX = 16 };

struct tls_ca {
    char name[TLS_CA_NAME_SIZE]; /* the distinguished name, truncated if necessary */
    /* SHA-256 of the certificate in hexadecimal; "" for an issuer that is not in tls-ca. */
    char fingerprint[TLS_FINGERPRINT_SIZE];
};

/* An issuer is all zeros if its port has no certificate. */
struct tls_issuers {
    struct tls_ca peer;
    struct tls_ca client_port;
    struct tls_ca trusted[TLS_LISTED_CAS_MAX]; /* the first ones in tls-ca */
    uint32_t trusted_count;                    /* of all, listed or not */
};

struct tls_certs; /* pem.h */
struct tls_state; /* state.h */

/* Finds the CA that signed a certificate of `chain`. If `cas` lacks it, only the name is set. */
void tls_issuer_find(const struct tls_certs *chain, const struct tls_certs *cas,
                     struct tls_ca *ret);
void tls_trusted_list(const struct tls_certs *cas, struct tls_issuers *ret);

/* Describes the credentials in use. `state` may be NULL. */
void tls_issuers_get(struct tls_state *state, struct tls_issuers *ret);

/* Adds the issuers and the trusted CAs to an open object. */
void tls_issuers_render(struct rk_json *json, const struct tls_issuers *issuers);

#endif
