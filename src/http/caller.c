#include "http/caller.h"

#include <errno.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>

void http_caller_of(int socket, uint8_t ret[HTTP_PEER_SIZE])
{
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
    struct sockaddr_storage address = {.ss_family = AF_UNSPEC};
    socklen_t size = sizeof(address);
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;

    memset(ret, 0, HTTP_PEER_SIZE);
    if (getpeername(socket, (struct sockaddr *)&address, &size) != 0) {
        return;
    }
    if (address.ss_family == AF_INET) {
        memcpy(&v4, &address, sizeof(v4));
        memcpy(ret, mapped, sizeof(mapped));
        memcpy(ret + sizeof(mapped), &v4.sin_addr, sizeof(v4.sin_addr));
    } else if (address.ss_family == AF_INET6) {
        memcpy(&v6, &address, sizeof(v6));
        memcpy(ret, &v6.sin6_addr, sizeof(v6.sin6_addr));
    }
}

bool http_caller_is_among(int socket, const struct rk_networks *networks)
{
    uint8_t address[HTTP_PEER_SIZE];

    if (networks->count == 0) {
        return false;
    }
    http_caller_of(socket, address);
    return rk_networks_have(networks, address);
}

enum http_proxy_verdict http_caller_take_header(int socket, struct http_proxy_header *ret)
{
    uint8_t bytes[HTTP_PROXY_HEADER_SIZE_MAX];
    const ssize_t size = recv(socket, bytes, sizeof bytes, MSG_PEEK | MSG_DONTWAIT);

    if (size <= 0) {
        *ret = (struct http_proxy_header){.size = 0};
        return size < 0 && errno == EAGAIN ? HTTP_PROXY_INCOMPLETE : HTTP_PROXY_ABSENT;
    }
    const enum http_proxy_verdict verdict =
        http_proxy_header_parse((struct rk_bytes){bytes, (uint32_t)size}, ret);
    if (verdict == HTTP_PROXY_PRESENT &&
        recv(socket, bytes, ret->size, MSG_DONTWAIT) != (ssize_t)ret->size) {
        return HTTP_PROXY_MALFORMED;
    }
    return verdict;
}

uint64_t http_socket_id(int socket)
{
    uint64_t id = 0;
    socklen_t size = sizeof id;

    return getsockopt(socket, SOL_SOCKET, SO_COOKIE, &id, &size) == 0 ? id : 0;
}
