/* session.h -- the server's end of one TLS connection: credentials, verification and the socket.
 *
 * Thread: the loop's that has the socket. Nothing waits.
 */
#ifndef RK_TLS_SESSION_H
#define RK_TLS_SESSION_H

#include "base/net/network.h"
#include "tls/verify.h"

enum { TLS_READ_AHEAD_SIZE = 768 };

struct tls_session {
    /* The owner sets these and leaves the others zero. */
    gnutls_session_t gnutls; /* the owner's; its transport pointer becomes this struct */
    struct tls_state *state;
    enum tls_port port;
    int socket;
    uint8_t from[RK_IP_SIZE];
    bool *has_moved;                                     /* set when bytes come or go */
    void (*on_established)(struct tls_session *session); /* the handshake has ended; may be NULL */

    struct tls_credentials *credentials;
    uint32_t verified_generation; /* 0: never */
    struct tls_verdict verdict;
    bool has_negotiated; /* a version and a cipher suite were agreed */
    bool is_disconnected;
    uint32_t finished_count; /* Finished messages, sent or received */
    size_t ahead_at;
    size_t ahead_size;
    uint8_t ahead[TLS_READ_AHEAD_SIZE];
};

/* Before the handshake. The struct stays where it is until tls_session_end(), which comes after
 * gnutls_deinit(). */
void tls_session_begin(struct tls_session *session);
void tls_session_end(struct tls_session *session);

/* Logs why the handshake did not complete, unless that is logged already or the client just disconnected.
 * libmicrohttpd does not pass on the GnuTLS error, so the cause is derived from how far the handshake got.
 * May be called after gnutls_deinit(). */
void tls_session_report_incomplete(const struct tls_session *session);

/* Before each request: why what is in force now does not let the other end in (static), or NULL. Verifies
 * once after a resumption, and once after each reload. */
const char *tls_session_refusal(struct tls_session *session);

#endif
