/* Ending the idle connections of a set of sockets. */
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "network/link_sockets.h"
#include "support/run.h"

static bool is_ended(int socket)
{
    char byte = 0;

    return recv(socket, &byte, 1, MSG_DONTWAIT) == 0;
}

/* libcurl closes a socket that never connected by itself, so any other socket can get its descriptor. */
START_TEST(only_the_sets_own_idle_connections_are_ended)
{
    struct curl_sockaddr address = {.family = AF_UNIX, .socktype = SOCK_SEQPACKET};
    struct link_sockets sockets;
    int client[2];

    link_sockets_init(&sockets);
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, client), 0);
    const int reused = link_sockets_open(&sockets, CURLSOCKTYPE_IPCXN, &address);
    const int idle = link_sockets_open(&sockets, CURLSOCKTYPE_IPCXN, &address);
    ck_assert_int_eq(link_sockets_watch(&sockets, reused, CURL_POLL_REMOVE, 0), 0);
    ck_assert_int_eq(link_sockets_watch(&sockets, idle, CURL_POLL_REMOVE, 0), 0);
    ck_assert_int_eq(dup2(client[0], reused), reused);
    link_sockets_end_idle(&sockets);
    ck_assert(!is_ended(client[1]));
    struct pollfd ended = {.fd = idle, .events = POLLRDHUP};
    ck_assert(poll(&ended, 1, 0) == 1 && (ended.revents & POLLRDHUP) != 0);
    ck_assert_int_eq(link_sockets_close(&sockets, idle) | close(reused), 0);
    ck_assert_int_eq(close(client[0]) | close(client[1]), 0);
    link_sockets_done(&sockets);
}
END_TEST

TEST_SUITE(link_sockets)
{
    tcase_add_test(tcase, only_the_sets_own_idle_connections_are_ended);
}
