/* link_sockets.h -- the epoll set of the link's sockets.
 *
 * A kept-alive connection stays in the set between requests, which saves two system calls per request.
 * To know when its descriptor becomes invalid, the set opens and closes libcurl's connections.
 *
 * Thread: the link's.
 */
#ifndef RK_NETWORK_LINK_SOCKETS_H
#define RK_NETWORK_LINK_SOCKETS_H

#include <curl/curl.h>
#include <stdbool.h>
#include <stdint.h>

struct link_sockets {
    int epoll_fd;
    struct watched *watched; /* indexed by descriptor */
    size_t watched_count;
};

void link_sockets_init(struct link_sockets *sockets);
void link_sockets_done(struct link_sockets *sockets);

/* CURLOPT_OPENSOCKETFUNCTION and CURLOPT_CLOSESOCKETFUNCTION; `context` is the set. */
curl_socket_t link_sockets_open(void *context, curlsocktype purpose, struct curl_sockaddr *address);
int link_sockets_close(void *context, curl_socket_t socket);

/* Applies `what`, a CURL_POLL_ value. The data of the socket's events is `tag` << 32 | `socket`.
 * Returns 0, or -1 if epoll refuses. */
int link_sockets_watch(struct link_sockets *sockets, curl_socket_t socket, int what, uint32_t tag);

/* Removes a socket from the set until the next link_sockets_watch(). */
void link_sockets_unwatch(struct link_sockets *sockets, curl_socket_t socket);

/* For a socket with an event: if no request uses it, removes it from the set and returns true. */
bool link_sockets_drop_idle(struct link_sockets *sockets, curl_socket_t socket);

/* Says that a request uses the connection with this local port, although libcurl is not polling it. */
void link_sockets_claim(struct link_sockets *sockets, uint16_t port);

/* Ends all connections that no request uses, so that libcurl opens new ones. */
void link_sockets_end_idle(const struct link_sockets *sockets);

/* Makes the kernel end the connection if the peer acknowledges neither data nor keepalives for `timeout_ms`. */
void link_sockets_set_timeout(struct link_sockets *sockets, curl_socket_t socket,
                              uint32_t timeout_ms);

/* Returns how many bytes the connection has delivered in both directions, or 0 if that is unknown.
 * *ret_is_sending says whether the peer has yet to acknowledge some bytes. */
uint64_t link_sockets_delivered(curl_socket_t socket, bool *ret_is_sending);

#endif
