/* trial.h -- a TLS handshake within the process, which proves credentials before they are used.
 *
 * Its ends are those of a connection between nodes, libcurl and GnuTLS, joined by a Unix socket. It finds what
 * validation of the files misses: a key that may not sign, or a certificate that only one of the two accepts.
 * Thread: any. Blocks for some milliseconds.
 */
#ifndef RK_TLS_TRIAL_H
#define RK_TLS_TRIAL_H

#include "tls/client.h"

enum { TLS_TRIAL_CAUSE_SIZE = 2 * CURL_ERROR_SIZE };

struct tls_trial {
    gnutls_certificate_credentials_t server;
    gnutls_priority_t priorities;
    const struct tls_identity *client; /* NULL: the server requests no certificate */
    const struct tls_bundle *ca; /* the client verifies the server as a peer; NULL: it does not */
};

/* Returns NULL if the handshake succeeds or the process may not use Unix sockets, otherwise `cause`. */
const char *tls_trial_run(const struct tls_trial *trial, char cause[TLS_TRIAL_CAUSE_SIZE]);

#endif
