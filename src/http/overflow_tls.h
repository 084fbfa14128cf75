/* overflow_tls.h -- TLS for an overflow connection, which libmicrohttpd never sees. It reads one short request head
 * and sends one short response.
 *
 * Thread: the accepting loop. No function blocks.
 */
#ifndef RK_HTTP_OVERFLOW_TLS_H
#define RK_HTTP_OVERFLOW_TLS_H

#include <sys/types.h>

#include "tls/state.h"

enum { HTTP_OVERFLOW_HEAD_SIZE_MAX = 4096 }; /* a probe's is some hundred bytes */

struct http_overflow_tls;

struct http_overflow_tls *http_overflow_tls_new(struct tls_state *state,
                                                int socket); /* borrows both */
void http_overflow_tls_free(struct http_overflow_tls *tls);  /* NULL is allowed */

/* Goes on with the handshake, then gives all that has come so far. Returns its size; 0: the connection is
 * over; -1 with EAGAIN: nothing yet. */
ssize_t http_overflow_tls_peek(struct http_overflow_tls *tls,
                               char ret[HTTP_OVERFLOW_HEAD_SIZE_MAX]);

/* The last bytes of the connection; dropped if the handshake is not over. */
void http_overflow_tls_send(struct http_overflow_tls *tls, const void *data, size_t size);

#endif
