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

/* Returns how long ago the last data arrived, which does not depend on when it was read. */
uint32_t http_caller_silence_ms(int socket);
/* Whether a client on this machine still has its socket, as after shutdown(). TCP itself does not distinguish that from
 * close(). Returns false if the kernel does not tell. */
bool http_caller_has_socket(int connection);

/* Consumes a complete PROXY header from a new connection, and nothing else. Never blocks. A connection
 * that closed without sending data counts as having no header. */
enum http_proxy_verdict http_caller_take_header(int socket, struct http_proxy_header *ret);

/* Identifies a socket: unlike a descriptor, the value is never reused. 0 if the kernel does not provide it. */
uint64_t http_socket_id(int socket);

#endif
