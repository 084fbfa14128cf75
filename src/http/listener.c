#include "http/listener.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/heap.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/net/socket_port.h"

enum { ACCEPT_RETRIES_MAX = 16, PORT_TEXT_SIZE = 6 };

struct http_listener {
    int socket;
    int twin;    /* the other loopback address of localhost, or -1; trades places with `socket` */
    int epoll;   /* watches both sockets if there is a twin, else -1 */
    int reserve; /* a descriptor to give up when there are no others */
    uint16_t port;
};

struct host_port {
    char host[RK_ADDRESS_SIZE_MAX + 1];
    char port[PORT_TEXT_SIZE];
};

static bool port_split(const char *text, struct host_port *ret)
{
    const size_t size = strlen(text);
    unsigned long value = 0;

    if (size == 0 || size >= PORT_TEXT_SIZE || strspn(text, "0123456789") != size) {
        return false;
    }
    for (size_t i = 0; i <= size; i++) {
        ret->port[i] = text[i];
        value = text[i] == '\0' ? value : value * 10 + (unsigned long)(text[i] - '0');
    }
    return value <= UINT16_MAX;
}

/* "host:port" and "[host]:port"; an address with colons is ambiguous without its brackets. */
static bool address_split(const char *address, struct host_port *ret)
{
    const bool has_brackets = address[0] == '[';
    const char *host = has_brackets ? address + 1 : address;
    const char *end = strchr(host, has_brackets ? ']' : ':');

    if (end == NULL || strlen(address) > RK_ADDRESS_SIZE_MAX) {
        return false;
    }
    const char *colon = has_brackets ? end + 1 : end;
    if (*colon != ':') {
        return false;
    }
    memcpy(ret->host, host, (size_t)(end - host));
    ret->host[end - host] = '\0';
    return port_split(colon + 1, ret);
}

static enum rk_status fail(char *error, const char *address, const char *reason)
{
    (void)snprintf(error, HTTP_LISTENER_ERROR_SIZE, "cannot listen on %s: %s", address, reason);
    return RK_IO;
}

static int socket_open(const struct addrinfo *info, bool listens)
{
    const int yes = 1;
    const int fd =
        socket(info->ai_family, info->ai_socktype | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_TCP);

    if (fd < 0) {
        return -1;
    }
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes) != 0 || /* it is inherited */
        bind(fd, info->ai_addr, info->ai_addrlen) != 0 || (listens && listen(fd, SOMAXCONN) != 0)) {
        const int saved = errno;
        (void)close(fd);
        errno = saved;
        return -1;
    }
    return fd;
}

static int reserve_open(void)
{
    return open("/dev/null", O_RDONLY | O_CLOEXEC);
}

static struct http_listener *listener_new(int socket)
{
    struct http_listener *listener = rk_heap_alloc(sizeof *listener);

    *listener = (struct http_listener){.socket = socket,
                                       .twin = -1,
                                       .epoll = -1,
                                       .reserve = reserve_open(),
                                       .port = rk_socket_port(socket)};
    return listener;
}

static void close_if_open(int fd)
{
    if (fd >= 0) {
        (void)close(fd);
    }
}

/* Clients disagree on whether localhost is 127.0.0.1 or ::1. The second address is optional, because the machine may
 * lack IPv6, or another program may have the port there. */
static void twin_open(struct http_listener *listener, int first_family)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                                   .ai_socktype = SOCK_STREAM};
    const char *host = first_family == AF_INET ? "::1" : "127.0.0.1";
    struct epoll_event event = {.events = EPOLLIN};
    struct addrinfo *found = NULL;
    char port[PORT_TEXT_SIZE];

    (void)snprintf(port, sizeof(port), "%u", listener->port);
    if (getaddrinfo(host, port, &hints, &found) != 0) {
        return;
    }
    const int twin = socket_open(found, true);
    if (twin < 0 && errno == EADDRINUSE) {
        rk_log(RK_LOG_WARN, "http", "loopback_address_in_use", RK_TEXT("host", host),
               RK_TEXT("port", port), RK_END);
    }
    freeaddrinfo(found);
    const int epoll = twin < 0 ? -1 : epoll_create1(EPOLL_CLOEXEC);
    if (epoll < 0 || epoll_ctl(epoll, EPOLL_CTL_ADD, listener->socket, &event) != 0 ||
        epoll_ctl(epoll, EPOLL_CTL_ADD, twin, &event) != 0) {
        close_if_open(epoll);
        close_if_open(twin);
        return;
    }
    listener->twin = twin;
    listener->epoll = epoll;
}

/* With `ret` NULL, it only binds the address for a moment. */
static enum rk_status address_open(const char *address, struct http_listener **ret, char *error)
{
    const struct addrinfo hints = {.ai_flags = AI_PASSIVE | AI_NUMERICSERV,
                                   .ai_socktype = SOCK_STREAM};
    struct host_port split;
    struct addrinfo *found = NULL;

    if (!address_split(address, &split)) {
        (void)fail(error, address, "not of the form host:port ([host]:port for IPv6)");
        return RK_INVALID;
    }
    const char *host = split.host[0] == '\0' ? NULL : split.host;
    const int resolved = getaddrinfo(host, split.port, &hints, &found);
    if (resolved != 0) {
        return fail(error, address, gai_strerror(resolved));
    }
    const int socket =
        socket_open(found, ret != NULL); /* the first: what a name means is the operator's */
    const int reason = errno;
    const int family = found->ai_family;
    freeaddrinfo(found);
    if (socket < 0) {
        return fail(error, address, strerror(reason));
    }
    if (ret == NULL) {
        (void)close(socket);
        return RK_OK;
    }
    *ret = listener_new(socket);
    if (strcasecmp(split.host, "localhost") == 0) {
        twin_open(*ret, family);
    }
    return RK_OK;
}

enum rk_status http_listener_open(const char *address, struct http_listener **ret, char *error)
{
    return address_open(address, ret, error);
}

enum rk_status http_listener_try(const char *address, char *error)
{
    return address_open(address, NULL, error);
}

void http_listener_close(struct http_listener *listener)
{
    if (listener == NULL) {
        return;
    }
    (void)close(listener->socket);
    close_if_open(listener->twin);
    close_if_open(listener->epoll);
    close_if_open(listener->reserve);
    rk_heap_free(listener);
}

int http_listener_fd(const struct http_listener *listener)
{
    return listener->epoll >= 0 ? listener->epoll : listener->socket;
}

int http_listener_socket(const struct http_listener *listener)
{
    return listener->socket;
}

uint16_t http_listener_port(const struct http_listener *listener)
{
    return listener->port;
}

static void turn_one_away(struct http_listener *listener)
{
    if (listener->reserve >= 0) {
        (void)close(listener->reserve);
    }
    const int waiting = accept4(listener->socket, NULL, NULL, SOCK_CLOEXEC);
    if (waiting >= 0) {
        (void)close(waiting);
    }
    listener->reserve = reserve_open();
}

/* Errors of the connection that waited, not of the listener (accept(2)): go on to the next. */
static bool is_of_one_connection(int reason)
{
    return reason != EAGAIN && reason != EMFILE && reason != ENFILE && reason != ENOBUFS &&
           reason != ENOMEM;
}

static enum rk_status socket_accept(struct http_listener *listener, int *ret)
{
    int fd = -1;

    for (int i = 0; i < ACCEPT_RETRIES_MAX && fd < 0; i++) {
        fd = accept4(listener->socket, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        if (fd < 0 && !is_of_one_connection(errno)) {
            break;
        }
    }
    if (fd >= 0) {
        *ret = fd;
        return RK_OK;
    }
    if (errno == EAGAIN || is_of_one_connection(errno)) {
        return RK_NOT_FOUND;
    }
    turn_one_away(listener);
    return RK_BUSY;
}

/* The two sockets take turns, so that neither starves. */
enum rk_status http_listener_accept(struct http_listener *listener, int *ret)
{
    enum rk_status status = RK_NOT_FOUND;

    if (listener->twin < 0) {
        return socket_accept(listener, ret);
    }
    for (int i = 0; i < 2 && status == RK_NOT_FOUND; i++) {
        const int next = listener->twin;
        listener->twin = listener->socket;
        listener->socket = next;
        status = socket_accept(listener, ret);
    }
    return status;
}

/* A filter that drops the packets that open a connection, and no others: one whose handshake ends at this
 * moment inherits it. */
void http_listener_pause(const struct http_listener *listener, bool is_paused)
{
    enum { FLAGS_AT = 13 }; /* in the TCP header */
    struct sock_filter no_syn[] = {
        {.code = BPF_LD | BPF_B | BPF_ABS, .k = FLAGS_AT},
        {.code = BPF_JMP | BPF_JSET | BPF_K, .k = TH_SYN, .jf = 1},
        {.code = BPF_RET | BPF_K, .k = 0},
        {.code = BPF_RET | BPF_K, .k = UINT32_MAX},
    };
    const struct sock_fprog program = {.len = sizeof no_syn / sizeof no_syn[0], .filter = no_syn};
    const int sockets[] = {listener->socket, listener->twin};

    for (int i = 0; i < 2 && sockets[i] >= 0; i++) {
        const int failed =
            setsockopt(sockets[i], SOL_SOCKET, is_paused ? SO_ATTACH_FILTER : SO_DETACH_FILTER,
                       &program, sizeof program);
        RK_MAYBE(failed != 0); /* then a few may be reset */
    }
}
