/* session.h -- the server side of a TLS connection: credentials, verification and socket I/O.
 *
 * Thread: the event loop that owns the socket. No function blocks. */
#ifndef RK_TLS_SESSION_H
#define RK_TLS_SESSION_H

#include "base/net/network.h"
#include "tls/verify.h"

enum { TLS_READ_AHEAD_SIZE = 768 };

struct tls_session {
    /* The owner sets these and leaves the others zero. */
    gnutls_session_t gnutls; /* borrowed; its transport pointer is set to this struct */
    struct tls_state *state;
    enum tls_port port;
    int socket;
    uint8_t from[RK_IP_SIZE];
    bool *has_moved;                                     /* set when data is sent or received */
    void (*on_established)(struct tls_session *session); /* the handshake has ended; may be NULL */

    struct tls_credentials *credentials;
    uint32_t verified_generation; /* tls_generation() at the last verification, or 0 */
    struct tls_verdict verdict;
    bool has_negotiated; /* a version and a cipher suite were agreed */
    bool is_disconnected;
    uint32_t finished_count; /* Finished messages, sent or received */
    size_t ahead_at;
    size_t ahead_size;
    uint8_t ahead[TLS_READ_AHEAD_SIZE];
};

/* Call before the handshake. The struct must not move until tls_session_end(), which must follow
 * gnutls_deinit(). */
void tls_session_begin(struct tls_session *session);
void tls_session_end(struct tls_session *session);

/* Logs why the handshake did not complete, unless that is logged already or the client just disconnected.
 * libmicrohttpd does not pass on the GnuTLS error, so the cause is derived from how far the handshake got.
 * May be called after gnutls_deinit(). */
void tls_session_report_incomplete(const struct tls_session *session);

/* Call before each request. Returns a static reason if the current settings reject the client, or NULL.
 * Verifies the certificate again after a session resumption and after each reload. */
const char *tls_session_refusal(struct tls_session *session);

#endif
