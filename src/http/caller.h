/* caller.h -- from where a connection comes.
 *
 * Thread: any.
 */
#ifndef RK_HTTP_CALLER_H
#define RK_HTTP_CALLER_H

#include "base/net/http.h"
#include "http/proxy_header.h"

/* As http_request.peer has it; all zero: not known, as when the peer is gone. */
void http_caller_of(int socket, uint8_t ret[HTTP_PEER_SIZE]);
/* Makes no system call if there are no networks. */
bool http_caller_is_among(int socket, const struct rk_networks *networks);

/* Takes a whole PROXY header off the front of a new connection, and leaves all else unread. Never waits.
 * A connection that has ended without a byte has none. */
enum http_proxy_verdict http_caller_take_header(int socket, struct http_proxy_header *ret);

/* Identifies a socket: unlike a descriptor, the value is never reused. 0 if the kernel does not provide it. */
uint64_t http_socket_id(int socket);

#endif
