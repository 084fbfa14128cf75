/* socket_port.h -- the local port of a socket. */
#ifndef RK_BASE_NET_SOCKET_PORT_H
#define RK_BASE_NET_SOCKET_PORT_H

#include <netinet/in.h>
#include <stdint.h>
#include <sys/socket.h>

/* Returns 0 if it is unknown. */
static inline uint16_t rk_socket_port(int socket)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } name = {.v6 = {.sin6_port = 0}};
    socklen_t size = sizeof name;

    if (getsockname(socket, &name.any, &size) != 0) {
        return 0;
    }
    return ntohs(name.any.sa_family == AF_INET6 ? name.v6.sin6_port : name.v4.sin_port);
}

#endif
