/* overflow_tls.h -- TLS for an overflow connection, which libmicrohttpd never sees. It reads one short request head
 * and sends one short response.
 *
 * Thread: the accepting loop. No function blocks.
 */
#ifndef RK_HTTP_OVERFLOW_TLS_H
#define RK_HTTP_OVERFLOW_TLS_H

#include <sys/types.h>

#include "tls/state.h"

enum { HTTP_OVERFLOW_HEAD_SIZE_MAX = 4096 }; /* a health probe sends a few hundred bytes */

struct http_overflow_tls;

/* Borrows both arguments. */
struct http_overflow_tls *http_overflow_tls_new(struct tls_state *state, int socket);
void http_overflow_tls_free(struct http_overflow_tls *tls); /* NULL is allowed */

/* Continues the handshake, then copies all data received so far to `ret`. Returns its size, 0 if the
 * connection has ended, or -1 with EAGAIN if there is no data yet. */
ssize_t http_overflow_tls_peek(struct http_overflow_tls *tls,
                               char ret[HTTP_OVERFLOW_HEAD_SIZE_MAX]);

/* Sends `data` and ends the TLS session. Does nothing if the handshake is incomplete. */
void http_overflow_tls_send(struct http_overflow_tls *tls, const void *data, size_t size);

#endif
