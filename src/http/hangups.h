/* hangups.h -- watches sockets that libmicrohttpd does not poll. Without it, a client that disconnects
 * during a suspended request would occupy a connection until the request times out. It also watches
 * sockets before they are passed to the library (greeting.c) and after it closes them (linger.c).
 *
 * Thread: the server's event loop. */
#ifndef RK_HTTP_HANGUPS_H
#define RK_HTTP_HANGUPS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"

struct http_hangups {
    int epoll;      /* readable while events are pending */
    uint32_t count; /* number of watched sockets */
};

/* Errors: RK_BUSY (no descriptors are left). */
RK_MUST_USE enum rk_status http_hangups_open(struct http_hangups *hangups);
void http_hangups_close(struct http_hangups *hangups);

/* Watches `socket` until http_hangups_remove(), and reports a hangup once. Returns false if the kernel is
 * out of memory or of epoll watches (fs.epoll.max_user_watches). */
RK_MUST_USE bool http_hangups_add(struct http_hangups *hangups, int socket, void *tag);
/* Like http_hangups_add(), but also reports the socket whenever it is readable. */
RK_MUST_USE bool http_hangups_add_reader(struct http_hangups *hangups, int socket, void *tag);
/* Like http_hangups_add_reader(), but edge-triggered, for callers that leave the data unread. */
RK_MUST_USE bool http_hangups_add_peeker(struct http_hangups *hangups, int socket, void *tag);
/* Pass -1 for a socket that is already closed, which the kernel has stopped watching. */
void http_hangups_remove(struct http_hangups *hangups, int socket);

/* Stores the tags of up to `max` sockets with pending events, and returns their number. */
uint32_t http_hangups_next(struct http_hangups *hangups, void **tags, uint32_t max);

#endif
