/* listener.h -- a listening TCP socket with exclusive use of its port.
 *
 * A second process on the same port must fail to start instead of sharing the connections, so SO_REUSEPORT
 * is not set. SO_REUSEADDR only allows binding despite connections in TIME_WAIT.
 *
 * Thread: the owner's. */
#ifndef RK_HTTP_LISTENER_H
#define RK_HTTP_LISTENER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/status.h"

struct http_listener;

enum { HTTP_LISTENER_ERROR_SIZE = 384 };

/* Listens on host:port. The host is a name, an IPv4 address, [IPv6], or empty for all interfaces. Port 0
 * lets the kernel choose. A name stands for its first address, and `localhost` also for the other loopback address if that
 * is available. Close *ret with http_listener_close().
 * Errors: RK_INVALID (malformed address), RK_IO. `error` (at least HTTP_LISTENER_ERROR_SIZE bytes) then
 * holds a line such as "cannot listen on 127.0.0.1:8500: Address already in use". */
RK_MUST_USE enum rk_status http_listener_open(const char *address, struct http_listener **ret,
                                              char *error);
void http_listener_close(struct http_listener *listener); /* NULL is allowed */

/* Fails as http_listener_open() would, but never listens: a client that connected in that moment would be reset. */
RK_MUST_USE enum rk_status http_listener_try(const char *address, char *error);

int http_listener_fd(const struct http_listener *listener);        /* poll it for connections */
uint16_t http_listener_port(const struct http_listener *listener); /* the port actually bound */
/* Before any accept: that of the first address. */
int http_listener_socket(const struct http_listener *listener);

/* Accepts without blocking. The socket is non-blocking, close-on-exec and has TCP_NODELAY.
 * Errors: RK_NOT_FOUND (no pending connection), RK_BUSY (out of descriptors; one pending connection was
 * dropped so that the listener does not stay readable forever). */
RK_MUST_USE enum rk_status http_listener_accept(struct http_listener *listener, int *ret);

/* While it is paused, new clients get no reply and repeat their SYN, and queued connections can still be accepted. A client
 * that connects between a pause and http_listener_close() is refused instead of being connected and then reset. */
void http_listener_pause(const struct http_listener *listener, bool is_paused);

#endif
