/* verify.h -- verifies the certificates that clients and peers present. Thread: any. */
#ifndef RK_TLS_VERIFY_H
#define RK_TLS_VERIFY_H

#include "tls/credentials.h"
#include "tls/pem.h"

enum { TLS_CHAIN_MAX = 8 };

struct tls_chain {
    gnutls_x509_crt_t certs[TLS_CHAIN_MAX]; /* owned; leaf certificate first */
    unsigned count;
};
void tls_chain_done(struct tls_chain *chain);

/* Whether the certificate is a member's: it has TLS_PEER_ROLE among its DNS names. */
bool tls_has_role(gnutls_x509_crt_t cert);

/* The certificate in `cas` that signed `cert`; of several, the one that expires last. NULL: none. */
gnutls_x509_crt_t tls_find_issuer(gnutls_x509_crt_t cert, const struct tls_certs *cas);

struct tls_verdict {
    const char *cause; /* static reason for rejection; NULL if accepted */
    gnutls_alert_description_t alert;
};

/* Checks that the non-empty chain leads to a trusted CA, is currently valid and permits client
 * authentication. The peer port also requires server authentication and TLS_PEER_ROLE. */
struct tls_verdict tls_verify(const struct tls_credentials *credentials, struct tls_chain *chain,
                              enum tls_port port);

/* Like tls_verify(), for the remote chain of `session`, if the TLS modes call for a certificate. */
struct tls_verdict tls_verify_session(const struct tls_credentials *credentials,
                                      gnutls_session_t session, enum tls_port port);

#endif
