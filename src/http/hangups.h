/* hangups.h -- which peers of suspended connections have gone. libmicrohttpd does not look at a
 * suspended socket, so that a client that gave up would hold its place until its wait is over. Neither
 * does it look at one that it has closed and that is read on (linger.c), or has not got yet (greeting.c).
 *
 * Thread: the loop's.
 */
#ifndef RK_HTTP_HANGUPS_H
#define RK_HTTP_HANGUPS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"

struct http_hangups {
    int epoll;      /* readable while http_hangups_next() has something */
    uint32_t count; /* sockets looked at */
};

/* Errors: RK_BUSY (no descriptors are left). */
RK_MUST_USE enum rk_status http_hangups_open(struct http_hangups *hangups);
void http_hangups_close(struct http_hangups *hangups);

/* Looks at `socket` until http_hangups_remove(). It is told once. Returns false if the kernel is out of
 * memory or of epoll watches (fs.epoll.max_user_watches). */
RK_MUST_USE bool http_hangups_add(struct http_hangups *hangups, int socket, void *tag);
/* The same, told whenever there is something to read, too. */
RK_MUST_USE bool http_hangups_add_reader(struct http_hangups *hangups, int socket, void *tag);
/* The same, told once of what is new: for bytes that are left unread. */
RK_MUST_USE bool http_hangups_add_peeker(struct http_hangups *hangups, int socket, void *tag);
void http_hangups_remove(struct http_hangups *hangups, int socket);

/* Up to `max` tags of sockets that have something to tell; returns how many. */
uint32_t http_hangups_next(struct http_hangups *hangups, void **tags, uint32_t max);

#endif
