/* linger.c -- lingering close, for connections that libmicrohttpd closed while the client is sending.
 *
 * Closing a socket with unread data resets the connection, so a client that sends its whole body before
 * reading would never see the error response. Input is therefore discarded until the client closes the
 * connection or reaches a size limit or timeout (reaper.h). */
#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http/server_internal.h"

enum {
    READ_SIZE = 32 * 1024,
    READS_PER_TURN_MAX = 32,
};
#define SIZE_MAX_LINGERED (UINT64_C(256) << 20)

/* Discards pending input. Returns true if the connection should keep lingering. */
static bool discard_input(int socket, uint64_t *progress)
{
    char bytes[READ_SIZE];

    for (int i = 0; i < READS_PER_TURN_MAX; i++) {
        const ssize_t size = recv(socket, bytes, sizeof(bytes), MSG_DONTWAIT);
        if (size <= 0) {
            return size < 0 && errno == EAGAIN;
        }
        *progress += (uint64_t)size;
    }
    return *progress < SIZE_MAX_LINGERED;
}

/* Whether more input may arrive. Between requests, libmicrohttpd may have rejected a request line. */
static bool may_have_more(const struct http_connection *connection)
{
    const enum http_phase phase = connection->watch.phase;

    return connection->is_cut_short || phase == HTTP_PHASE_HEADERS ||
           phase == HTTP_PHASE_ANSWERED || phase == HTTP_PHASE_IDLE;
}

bool http_linger_begin(struct http_connection *connection)
{
    struct http_server *server = connection->server;
    uint64_t progress = 0;

    if (!may_have_more(connection) || !discard_input(connection->watch.socket, &progress) ||
        server->is_draining) {
        return false;
    }
    if (connection->skips_linger) {
        return false;
    }
    const int kept = fcntl(connection->watch.socket, F_DUPFD_CLOEXEC, 0);
    if (kept < 0) {
        return false; /* no descriptors are left */
    }
    if (!http_hangups_add_reader(&server->hangups, kept, connection)) {
        (void)close(kept);
        return false;
    }
    (void)shutdown(kept, SHUT_WR);
    connection->mhd = NULL;
    connection->watch.socket = kept;
    http_reaper_enter(&server->reaper, &connection->watch, HTTP_PHASE_LINGER, server->now_ms);
    connection->watch.progress = progress;
    return true;
}

void http_linger_end(struct http_connection *connection)
{
    http_hangups_remove(&connection->server->hangups, connection->watch.socket);
    (void)close(connection->watch.socket);
    http_server_end_connection(connection);
}

void http_linger_go_on(struct http_connection *connection)
{
    connection->watch.stalls_count = 0;
    if (!discard_input(connection->watch.socket, &connection->watch.progress)) {
        http_linger_end(connection);
    }
}

static void end_all_in(struct http_server *server, enum http_phase phase)
{
    for (struct http_watch *watch = http_reaper_first(&server->reaper, phase); watch != NULL;
         watch = http_reaper_first(&server->reaper, phase)) {
        http_linger_end((struct http_connection *)watch);
    }
}

void http_linger_end_all(struct http_server *server)
{
    end_all_in(server, HTTP_PHASE_LINGER);
    end_all_in(server, HTTP_PHASE_QUEUED);
    end_all_in(server, HTTP_PHASE_HEADERS); /* connections still in greeting.c */
}
