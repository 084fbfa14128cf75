/* credentials.h -- one loaded set of certificates, keys, CAs and TLS modes.
 *
 * It is reference-counted, because a connection keeps the set from its handshake across reloads.
 * Thread: any. Once it is in use, only its atomic fields change. */
#ifndef RK_TLS_CREDENTIALS_H
#define RK_TLS_CREDENTIALS_H

#include "tls/client.h"
#include "tls/issuers.h"
#include "tls/state.h"

struct tls_credentials {
    _Atomic uint32_t holders;
    uint32_t generation;
    struct rk_tls_modes modes;
    struct tls_issuers issuers;
    /* For outgoing connections; empty where the settings do not need them. */
    struct tls_identity peer;
    struct tls_bundle ca;
    /* If `ca` is large, the issuers of this node's chain; otherwise empty. libcurl needs 30 ms to parse
     * 150 CAs, on the Raft thread, so it gets the others only once a peer turns out to need them. */
    struct tls_bundle own_ca;
    _Atomic bool needs_all_cas;
    struct tls_identity check;
    struct tls_bundle check_ca; /* empty: the system's */
    /* For incoming connections. Only `x509` holds the CAs, so that peers are not sent all their names. */
    gnutls_certificate_credentials_t x509; /* with the certificate of the client port */
    gnutls_certificate_credentials_t peer_x509;
    gnutls_priority_t priorities;
    /* New for each set, so that sessions do not resume across a reload. */
    gnutls_datum_t ticket_key;
};

/* Returns credentials with one reference. Returns NULL and sets `message` if a file is missing or
 * malformed, the key does not match, or the certificate is not currently valid, would be rejected by peers
 * or fails a handshake. */
struct tls_credentials *tls_credentials_load(const struct tls_settings *settings, char *message,
                                             size_t message_size);
void tls_credentials_drop(struct tls_credentials *credentials); /* NULL is allowed */

#endif
