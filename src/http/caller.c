#include "http/caller.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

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

uint32_t http_caller_silence_ms(int socket)
{
    struct tcp_info info = {.tcpi_last_data_recv = UINT32_MAX};
    socklen_t size = sizeof info;

    (void)getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size);
    return info.tcpi_last_data_recv;
}

/* Converts an address to the form of struct inet_diag_sockid, and returns its port. */
static uint16_t endpoint_split(const struct sockaddr_in6 *address, uint32_t ret[4])
{
    struct sockaddr_in v4;

    memcpy(&v4, address, sizeof(v4));
    memcpy(ret, &address->sin6_addr, sizeof(address->sin6_addr));
    ret[0] = v4.sin_family == AF_INET ? v4.sin_addr.s_addr : ret[0];
    return v4.sin_port;
}

bool http_caller_has_socket(int connection)
{
    struct sockaddr_in6 client = {.sin6_family = AF_UNSPEC};
    struct sockaddr_in6 server = {.sin6_family = AF_UNSPEC};
    struct {
        struct nlmsghdr head;
        struct inet_diag_req_v2 body;
    } request = {
        {.nlmsg_len = sizeof request,
         .nlmsg_type = SOCK_DIAG_BY_FAMILY,
         .nlmsg_flags = NLM_F_REQUEST},
        {.sdiag_protocol = IPPROTO_TCP,
         .id.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}},
    };
    struct {
        struct nlmsghdr head;
        struct inet_diag_msg body;
    } reply = {.head.nlmsg_type = NLMSG_ERROR};
    const int kernel = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);

    if (kernel < 0) {
        return false;
    }
    (void)getpeername(connection, (struct sockaddr *)&client, &(socklen_t){sizeof client});
    (void)getsockname(connection, (struct sockaddr *)&server, &(socklen_t){sizeof server});
    request.body.sdiag_family = (uint8_t)client.sin6_family;
    request.body.id.idiag_sport = endpoint_split(&client, request.body.id.idiag_src);
    request.body.id.idiag_dport = endpoint_split(&server, request.body.id.idiag_dst);
    const bool is_found = send(kernel, &request, sizeof request, 0) > 0 &&
                          recv(kernel, &reply, sizeof reply, MSG_DONTWAIT) > 0 &&
                          reply.head.nlmsg_type == SOCK_DIAG_BY_FAMILY;
    (void)close(kernel);
    return is_found && reply.body.idiag_inode != 0;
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
