#include "tls/session.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "base/assert.h"
#include "base/clock.h"
#include "tls/report.h"

enum { HANDSHAKE_SIZE_MAX = 64 * 1024 };

static ssize_t receive(struct tls_session *session, void *data, size_t size)
{
    const ssize_t got = recv(session->socket, data, size, MSG_DONTWAIT);

    session->is_disconnected |= got == 0 || (got < 0 && errno != EAGAIN);
    *session->has_moved |= got > 0;
    return got;
}

/* GnuTLS reads a record's header and body separately. Buffering saves a system call for small records. */
static ssize_t read_ahead(struct tls_session *session)
{
    if (session->ahead_size > 0) {
        return (ssize_t)session->ahead_size;
    }
    const ssize_t got = receive(session, session->ahead, sizeof session->ahead);
    session->ahead_at = 0;
    session->ahead_size = got > 0 ? (size_t)got : 0;
    return got;
}

static ssize_t pull(gnutls_transport_ptr_t context, void *data, size_t size)
{
    struct tls_session *session = context;

    if (session->ahead_size == 0 && size >= sizeof session->ahead) {
        return receive(session, data, size);
    }
    const ssize_t got = read_ahead(session);
    if (got <= 0) {
        return got;
    }
    const size_t taken = size < session->ahead_size ? size : session->ahead_size;
    memcpy(data, session->ahead + session->ahead_at, taken);
    session->ahead_at += taken;
    session->ahead_size -= taken;
    *session->has_moved = true;
    return (ssize_t)taken;
}

static ssize_t push(gnutls_transport_ptr_t context, const giovec_t *parts, int count)
{
    struct tls_session *session = context;
    const struct msghdr message = {.msg_iov = (struct iovec *)(uintptr_t)parts,
                                   .msg_iovlen = (size_t)count};
    const ssize_t sent = sendmsg(session->socket, &message, MSG_NOSIGNAL | MSG_DONTWAIT);

    session->is_disconnected |= sent < 0 && errno != EAGAIN;
    *session->has_moved |= sent > 0;
    return sent;
}

static void verify_by(struct tls_session *session, const struct tls_credentials *credentials)
{
    session->verdict = tls_verify_session(credentials, session->gnutls, session->port);
    session->verified_generation = credentials->generation;
}

static int on_certificate(gnutls_session_t gnutls)
{
    struct tls_session *session = gnutls_transport_get_ptr(gnutls);

    verify_by(session, session->credentials);
    if (session->verdict.cause == NULL) {
        return 0;
    }
    tls_report_refusal(session->port, session->from, session->verdict.cause);
    (void)gnutls_alert_send(gnutls, GNUTLS_AL_FATAL, session->verdict.alert);
    return GNUTLS_E_CERTIFICATE_ERROR;
}

static int on_handshake_message(gnutls_session_t gnutls, unsigned type, unsigned when,
                                unsigned is_incoming, const gnutls_datum_t *message)
{
    struct tls_session *session = gnutls_transport_get_ptr(gnutls);

    (void)when;
    (void)message;
    session->has_negotiated |= type == GNUTLS_HANDSHAKE_SERVER_HELLO;
    if (type == GNUTLS_HANDSHAKE_FINISHED && ++session->finished_count == 2 &&
        session->on_established != NULL) {
        session->on_established(session);
    }
    /* After a key update GnuTLS returns GNUTLS_E_AGAIN even if more records have arrived, and
     * libmicrohttpd would then wait for an event that never comes. This error makes it read again. */
    return type == GNUTLS_HANDSHAKE_KEY_UPDATE && is_incoming ? GNUTLS_E_INTERRUPTED : 0;
}

static void set_credentials(const struct tls_session *session)
{
    const struct tls_credentials *credentials = session->credentials;
    const bool is_peer = session->port == TLS_PEER_PORT;
    /* A client that resumes a session would not notice that the certificate has expired. */
    const int64_t expires_s = credentials->modes.expires_s;
    const bool resumes = !is_peer && (expires_s == 0 || (int64_t)(rk_wall_ms() / 1000) < expires_s);
    const bool is_set =
        gnutls_credentials_set(session->gnutls, GNUTLS_CRD_CERTIFICATE,
                               is_peer ? credentials->peer_x509 : credentials->x509) == 0 &&
        gnutls_priority_set(session->gnutls, credentials->priorities) == 0 &&
        (!resumes ||
         gnutls_session_ticket_enable_server(session->gnutls, &credentials->ticket_key) == 0);

    RK_ASSERT(is_set);
    if (is_peer || credentials->modes.client_certs != RK_CLIENT_CERTS_OFF) {
        gnutls_certificate_server_set_request(session->gnutls, GNUTLS_CERT_REQUEST);
        gnutls_session_set_verify_function(session->gnutls, on_certificate);
    }
}

void tls_session_begin(struct tls_session *session)
{
    session->credentials = tls_hold(session->state);
    set_credentials(session);
    gnutls_handshake_set_timeout(session->gnutls, 0); /* the owner enforces the timeout */
    gnutls_handshake_set_max_packet_length(session->gnutls, HANDSHAKE_SIZE_MAX);
    gnutls_handshake_set_hook_function(session->gnutls, GNUTLS_HANDSHAKE_ANY, GNUTLS_HOOK_POST,
                                       on_handshake_message);
    gnutls_transport_set_ptr(session->gnutls, session);
    gnutls_transport_set_pull_function(session->gnutls, pull);
    gnutls_transport_set_vec_push_function(session->gnutls, push);
}

void tls_session_end(struct tls_session *session)
{
    tls_credentials_drop(session->credentials);
}

void tls_session_report_incomplete(const struct tls_session *session)
{
    if (session->is_disconnected || session->verdict.cause != NULL) {
        return;
    }
    tls_report_refusal(session->port, session->from,
                       session->has_negotiated
                           ? "the other end gave up in the handshake: it may not trust this "
                             "certificate's CA, names or dates"
                           : "no common TLS version or cipher suite, or an invalid ClientHello");
}

const char *tls_session_refusal(struct tls_session *session)
{
    if (session->verified_generation != tls_generation(session->state)) {
        struct tls_credentials *current = tls_hold(session->state);
        verify_by(session, current);
        tls_credentials_drop(current);
    }
    return session->verdict.cause;
}
