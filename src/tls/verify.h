/* verify.h -- whether a certificate lets its holder in at a port. Thread: any. */
#ifndef RK_TLS_VERIFY_H
#define RK_TLS_VERIFY_H

#include "tls/credentials.h"
#include "tls/pem.h"

enum { TLS_CHAIN_MAX = 8 };

struct tls_chain {
    gnutls_x509_crt_t certs[TLS_CHAIN_MAX]; /* owned; the holder's first */
    unsigned count;
};
void tls_chain_done(struct tls_chain *chain);

/* Whether the certificate is a member's: it has TLS_PEER_ROLE among its DNS names. */
bool tls_has_role(gnutls_x509_crt_t cert);

/* The certificate in `cas` that signed `cert`; of several, the one that expires last. NULL: none. */
gnutls_x509_crt_t tls_find_issuer(gnutls_x509_crt_t cert, const struct tls_certs *cas);

struct tls_verdict {
    const char *cause; /* static; NULL: let in */
    gnutls_alert_description_t alert;
};

/* The chain, which is not empty, leads to a CA, is valid now, and is made for TLS clients. At the peer port
 * it is made for servers too, and has the role. */
struct tls_verdict tls_verify(const struct tls_credentials *credentials, struct tls_chain *chain,
                              enum tls_port port);

/* The same of what the other end of `session` has shown, as far as the modes ask for a certificate. */
struct tls_verdict tls_verify_session(const struct tls_credentials *credentials,
                                      gnutls_session_t session, enum tls_port port);

#endif
