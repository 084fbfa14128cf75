/* caller.h -- finds the client address of a connection.
 *
 * Thread: any. */
#ifndef RK_HTTP_CALLER_H
#define RK_HTTP_CALLER_H

#include "base/net/http.h"
#include "http/proxy_header.h"

/* Gets the address in the format of http_request.peer; all zero if unknown, as after a disconnect. */
void http_caller_of(int socket, uint8_t ret[HTTP_PEER_SIZE]);
/* Makes no system call if there are no networks. */
bool http_caller_is_among(int socket, const struct rk_networks *networks);

/* Consumes a complete PROXY header from a new connection, and nothing else. Never blocks. A connection
 * that closed without sending data counts as having no header. */
enum http_proxy_verdict http_caller_take_header(int socket, struct http_proxy_header *ret);

/* Identifies a socket: unlike a descriptor, the value is never reused. 0 if the kernel does not provide it. */
uint64_t http_socket_id(int socket);

#endif
