/* overflow.h -- a small pool for connections beyond max-connections.
 *
 * Health requests are answered and all other requests get 429, so a node whose clients hold every connection is not
 * mistaken for a dead one.
 *
 * No client can occupy the pool: a connection that sends nothing for a second gets 429, and a full pool evicts its
 * oldest connection. After the response, a connection is read until the peer closes it. Closing a socket with unread
 * data would reset it before the peer has read the response.
 *
 * Thread: the accepting loop. No function blocks.
 */
#ifndef RK_HTTP_OVERFLOW_H
#define RK_HTTP_OVERFLOW_H

#include <stdint.h>

#include "base/net/http.h"
#include "base/net/network.h"
#include "tls/state.h"

enum { HTTP_OVERFLOW_SIZE = 64 }; /* connections */

struct http_overflow;

/* Builds the response to a GET, HEAD or OPTIONS of /healthz or /readyz in the uninitialized *response. */
typedef void (*http_overflow_answer)(void *context, const struct http_request *request,
                                     struct http_response *response);

/* If `answer` is NULL, every request gets 429. A PROXY header from one of `proxies`, which are copied, is
 * skipped. Returns NULL if no file descriptor is available. */
struct http_overflow *http_overflow_new(http_overflow_answer answer, void *context,
                                        const struct rk_networks *proxies);
/* Closes all connections; NULL is allowed. */
void http_overflow_free(struct http_overflow *overflow);

/* Also accepts TLS whenever `tls`, which is borrowed, enables it on the client port. */
void http_overflow_accept_tls(struct http_overflow *overflow, struct tls_state *tls);

/* Takes ownership of an accepted socket. */
void http_overflow_enter(struct http_overflow *overflow, int socket, uint64_t now_ms);

/* To be called when http_overflow_fd() is readable, and at the deadline (UINT64_MAX: none). */
void http_overflow_run(struct http_overflow *overflow, uint64_t now_ms);
int http_overflow_fd(const struct http_overflow *overflow);
uint64_t http_overflow_deadline_ms(const struct http_overflow *overflow);

/* The connections in the pool, and the total number that got 429. Any thread may read the second. */
uint32_t http_overflow_count(const struct http_overflow *overflow);
uint64_t http_overflow_refused_count(const struct http_overflow *overflow);

#endif
