#include "network/link_sockets.h"

#include <linux/tcp.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/heap.h"
#include "base/net/socket_port.h"
#include "network/link_tls.h"

enum { WATCHED_STEP = 64 };

/* The epoll registration of a descriptor. */
struct watched {
    uint32_t events;     /* 0 if not registered */
    bool is_connection;  /* else it is internal to libcurl, which closes it itself */
    ino_t inode;         /* of a connection */
    uint32_t timeout_ms; /* of a connection; 0 until it is set */
    bool is_idle;        /* kept open for reuse; libcurl is not polling it */
};

void link_sockets_init(struct link_sockets *sockets)
{
    *sockets = (struct link_sockets){.epoll_fd = epoll_create1(EPOLL_CLOEXEC)};
    RK_ASSERT(sockets->epoll_fd >= 0);
}

void link_sockets_done(struct link_sockets *sockets)
{
    rk_heap_free(sockets->watched);
    (void)close(sockets->epoll_fd);
}

static struct watched *watched_at(struct link_sockets *sockets, curl_socket_t socket)
{
    const size_t at = (size_t)socket;

    if (at >= sockets->watched_count) {
        const size_t count = at + WATCHED_STEP;
        sockets->watched = rk_heap_realloc(sockets->watched, count * sizeof *sockets->watched);
        memset(sockets->watched + sockets->watched_count, 0,
               (count - sockets->watched_count) * sizeof *sockets->watched);
        sockets->watched_count = count;
    }
    return &sockets->watched[at];
}

void link_sockets_unwatch(struct link_sockets *sockets, curl_socket_t socket)
{
    struct watched *watched = watched_at(sockets, socket);

    if (watched->events != 0) {
        /* Fails harmlessly if the socket is already closed, which removes it from the set. */
        (void)epoll_ctl(sockets->epoll_fd, EPOLL_CTL_DEL, socket, NULL);
        watched->events = 0;
    }
}

static ino_t inode_of(int socket)
{
    struct stat status;

    return fstat(socket, &status) == 0 ? status.st_ino : 0;
}

curl_socket_t link_sockets_open(void *context, curlsocktype purpose, struct curl_sockaddr *address)
{
    (void)purpose;
    const int opened = socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);

    if (opened < 0) {
        return CURL_SOCKET_BAD;
    }
    *watched_at(context, opened) =
        (struct watched){.is_connection = true, .inode = inode_of(opened)};
    return opened;
}

int link_sockets_close(void *context, curl_socket_t socket)
{
    link_sockets_unwatch(context, socket);
    *watched_at(context, socket) = (struct watched){0};
    return close(socket);
}

int link_sockets_watch(struct link_sockets *sockets, curl_socket_t socket, int what, uint32_t tag)
{
    struct watched *watched = watched_at(sockets, socket);
    struct epoll_event event = {
        .events = (what & CURL_POLL_IN ? (uint32_t)EPOLLIN : 0) |
                  (what & CURL_POLL_OUT ? (uint32_t)EPOLLOUT : 0),
        .data.u64 = (uint64_t)tag << 32 | (uint32_t)socket,
    };

    watched->is_idle = what == CURL_POLL_REMOVE;
    if (watched->is_idle) {
        if (!watched->is_connection || watched->events != EPOLLIN) {
            link_sockets_unwatch(sockets, socket);
        }
        return 0;
    }
    if (watched->events == event.events) {
        return 0;
    }
    const int operation = watched->events == 0 ? EPOLL_CTL_ADD : EPOLL_CTL_MOD;
    watched->events = event.events;
    return epoll_ctl(sockets->epoll_fd, operation, socket, &event);
}

bool link_sockets_drop_idle(struct link_sockets *sockets, curl_socket_t socket)
{
    const struct watched *watched = watched_at(sockets, socket);

    if (!watched->is_idle) {
        return false;
    }
    if (watched->is_connection) {
        link_tls_end_idle(socket);
    }
    link_sockets_unwatch(sockets, socket);
    return true;
}

void link_sockets_claim(struct link_sockets *sockets, uint16_t port)
{
    for (size_t i = 0; i < sockets->watched_count; i++) {
        struct watched *watched = &sockets->watched[i];
        if (watched->is_connection && watched->is_idle && rk_socket_port((int)i) == port) {
            watched->is_idle = false;
            link_sockets_unwatch(sockets, (int)i);
        }
    }
}

/* A socket that never connected can be closed without link_sockets_close(), and its descriptor may be a client's by now. */
void link_sockets_end_idle(const struct link_sockets *sockets)
{
    for (size_t i = 0; i < sockets->watched_count; i++) {
        const struct watched *watched = &sockets->watched[i];
        if (watched->is_connection && watched->is_idle && watched->inode == inode_of((int)i)) {
            (void)shutdown((int)i, SHUT_RDWR);
        }
    }
}

void link_sockets_set_timeout(struct link_sockets *sockets, curl_socket_t socket,
                              uint32_t timeout_ms)
{
    struct watched *watched = watched_at(sockets, socket);

    if (watched->timeout_ms != timeout_ms) {
        watched->timeout_ms = timeout_ms;
        (void)setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof timeout_ms);
    }
}

/* libcurl's own count includes the bytes in the socket's buffer, which can hold a whole request. */
uint64_t link_sockets_delivered(curl_socket_t socket, bool *ret_is_sending)
{
    struct tcp_info info = {.tcpi_bytes_acked = 0};
    socklen_t size = sizeof info;

    (void)getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size); /* a failure leaves zeros */
    *ret_is_sending = info.tcpi_unacked > 0 || info.tcpi_notsent_bytes > 0;
    return info.tcpi_bytes_acked + info.tcpi_bytes_received;
}
