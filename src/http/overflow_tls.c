#include "http/overflow_tls.h"

#include <errno.h>
#include <string.h>

#include "base/assert.h"
#include "base/heap.h"
#include "http/caller.h"
#include "tls/session.h"

struct http_overflow_tls {
    struct tls_session session;
    bool has_moved;
    bool is_open; /* the handshake has completed */
    size_t size;
    char head[HTTP_OVERFLOW_HEAD_SIZE_MAX];
};

struct http_overflow_tls *http_overflow_tls_new(struct tls_state *state, int socket)
{
    struct http_overflow_tls *tls = rk_heap_zalloc(1, sizeof *tls);

    tls->session = (struct tls_session){
        .state = state, .port = TLS_CLIENT_PORT, .socket = socket, .has_moved = &tls->has_moved};
    const int error = gnutls_init(&tls->session.gnutls, GNUTLS_SERVER | GNUTLS_NONBLOCK);
    RK_ASSERT(error == 0);
    http_caller_of(socket, tls->session.from);
    tls_session_begin(&tls->session);
    return tls;
}

void http_overflow_tls_free(struct http_overflow_tls *tls)
{
    if (tls != NULL) {
        gnutls_deinit(tls->session.gnutls);
        tls_session_end(&tls->session);
        rk_heap_free(tls);
    }
}

/* Returns the result of the last GnuTLS call. */
static ssize_t read_all(struct http_overflow_tls *tls)
{
    ssize_t result = tls->is_open ? 0 : gnutls_handshake(tls->session.gnutls);

    tls->is_open = result == 0;
    while (tls->is_open && tls->size < sizeof tls->head) {
        result = gnutls_record_recv(tls->session.gnutls, tls->head + tls->size,
                                    sizeof tls->head - tls->size);
        if (result <= 0) {
            break;
        }
        tls->size += (size_t)result;
    }
    return result;
}

ssize_t http_overflow_tls_peek(struct http_overflow_tls *tls, char ret[HTTP_OVERFLOW_HEAD_SIZE_MAX])
{
    const ssize_t result = read_all(tls);

    if (result < 0 && result != GNUTLS_E_AGAIN && result != GNUTLS_E_INTERRUPTED) {
        if (!tls->is_open) {
            tls_session_report_incomplete(&tls->session);
        }
        return 0;
    }
    memcpy(ret, tls->head, tls->size);
    errno = EAGAIN;
    return tls->size == 0 && result < 0 ? -1 : (ssize_t)tls->size;
}

void http_overflow_tls_send(struct http_overflow_tls *tls, const void *data, size_t size)
{
    if (tls->is_open && gnutls_record_send(tls->session.gnutls, data, size) > 0) {
        (void)gnutls_bye(tls->session.gnutls, GNUTLS_SHUT_WR);
    }
}
