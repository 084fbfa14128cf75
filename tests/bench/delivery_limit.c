/* delivery_limit PORT FIRST CHANGE... -- the least work that a server must do in delivery.py.
 *
 * The first GET on a connection receives the bytes FIRST, and later ones are discarded. Each PUT sends the next CHANGE
 * to all those connections, with one system call for each. */
#include <err.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

enum { SOCKETS_MAX = 1 << 17, REQUEST_SIZE_MAX = 4096 };

static bool is_waiting[SOCKETS_MAX];

static void send_all(int socket, const char *data, size_t size)
{
    if (send(socket, data, size, MSG_NOSIGNAL) != (ssize_t)size) {
        err(1, "send");
    }
}

static void watch(int epoll, int socket)
{
    struct epoll_event event = {.events = EPOLLIN, .data = {.fd = socket}};
    const int on = 1;

    if (socket < 0 || socket >= SOCKETS_MAX ||
        setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) != 0 ||
        epoll_ctl(epoll, EPOLL_CTL_ADD, socket, &event) != 0) {
        err(1, "cannot add a socket");
    }
}

static int listener_open(uint16_t port)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    const int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (listener < 0 || bind(listener, (const struct sockaddr *)&address, sizeof(address)) != 0 ||
        listen(listener, SOMAXCONN) != 0) {
        err(1, "cannot listen");
    }
    return listener;
}

/* Returns whether the request was a PUT. */
static bool serve(int socket, const char *first)
{
    static const char done[] = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
    char request[REQUEST_SIZE_MAX];

    if (recv(socket, request, sizeof(request), 0) <= 0) {
        is_waiting[socket] = false;
        (void)close(socket);
    } else if (request[0] == 'P') {
        send_all(socket, done, strlen(done));
        return true;
    } else if (request[0] == 'G' && !is_waiting[socket]) {
        is_waiting[socket] = true;
        send_all(socket, first, strlen(first));
    }
    return false;
}

static void broadcast(const char *change)
{
    const size_t size = strlen(change);

    for (int socket = 0; socket < SOCKETS_MAX; socket++) {
        if (is_waiting[socket]) {
            send_all(socket, change, size);
        }
    }
}

int main(int argc, char **argv)
{
    if (argc < 4) {
        errx(2, "usage: delivery_limit PORT FIRST CHANGE...");
    }
    const int listener = listener_open((uint16_t)strtoul(argv[1], NULL, 10));
    const int epoll = epoll_create1(EPOLL_CLOEXEC);
    struct epoll_event event;
    int next = 3;

    watch(epoll, listener);
    while (epoll_wait(epoll, &event, 1, -1) == 1) {
        if (event.data.fd == listener) {
            watch(epoll, accept4(listener, NULL, NULL, SOCK_CLOEXEC));
        } else if (serve(event.data.fd, argv[2]) && next < argc) {
            broadcast(argv[next++]);
        }
    }
    err(1, "epoll_wait");
}
