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

/* Makes the answer to a GET or HEAD of `request->target`, /healthz or /readyz, in *response, which is not
 * initialised. */
typedef void (*http_overflow_answer)(void *context, const struct http_request *request,
                                     struct http_response *response);

/* `answer` NULL: all are told that there are too many. A PROXY header from `proxies`, which are copied, is
 * skipped. NULL: no descriptors are left. */
struct http_overflow *http_overflow_new(http_overflow_answer answer, void *context,
                                        const struct rk_networks *proxies);
void http_overflow_free(struct http_overflow *overflow); /* closes all; NULL is allowed */

/* It speaks TLS too, whenever `tls`, which is borrowed, accepts that of clients. */
void http_overflow_accept_tls(struct http_overflow *overflow, struct tls_state *tls);

/* Takes an accepted socket over. */
void http_overflow_enter(struct http_overflow *overflow, int socket, uint64_t now_ms);

/* To be called when http_overflow_fd() is readable, and at the deadline (UINT64_MAX: none). */
void http_overflow_run(struct http_overflow *overflow, uint64_t now_ms);
int http_overflow_fd(const struct http_overflow *overflow);
uint64_t http_overflow_deadline_ms(const struct http_overflow *overflow);

/* Those in it; and, from any thread, how many were ever told that there are too many. */
uint32_t http_overflow_count(const struct http_overflow *overflow);
uint64_t http_overflow_refused_count(const struct http_overflow *overflow);

#endif
