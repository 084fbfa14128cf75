/* greeting.c -- holds a new connection until its first bytes show whether it begins with a PROXY header (from
 * a trusted proxy only) and whether it uses TLS, and then adds it to a libmicrohttpd daemon. Meanwhile it
 * counts as a connection and has the deadline of a request head, except in the queue of handshake_queue.h. */
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/heap.h"
#include "http/answer.h"
#include "http/caller.h"
#include "http/error_response.h"
#include "http/handshake_queue.h"
#include "http/server_internal.h"
#include "tls/first_bytes.h"
#include "tls/report.h"

enum { REFUSAL_SIZE_MAX = 1024 };

/* Returns false if the connection was refused and closed. */
static bool admit(struct http_connection *connection)
{
    if (http_admit_connection(connection)) {
        return true;
    }
    connection->server->counts.refused++;
    http_linger_end(connection);
    return false;
}

static void greeting_end(struct http_connection *connection)
{
    connection->is_greeting = false;
    http_hangups_remove(&connection->server->hangups, connection->watch.socket);
}

static void send_bad_request(int socket, const char *text)
{
    struct http_response response;
    struct rk_buf bytes;

    http_response_init(&response, REFUSAL_SIZE_MAX);
    http_response_text(&response, 400, text);
    http_error_response_finish(NULL, &response);
    rk_buf_init(&bytes, REFUSAL_SIZE_MAX);
    http_answer_write(&response, &bytes);
    const ssize_t sent = send(socket, bytes.data, bytes.size, MSG_NOSIGNAL | MSG_DONTWAIT);
    RK_MAYBE(sent < 0);
    rk_buf_done(&bytes);
    http_response_done(&response);
}

static void refuse(struct http_connection *connection, const char *text)
{
    const int socket = connection->watch.socket;

    connection->server->counts.refused++;
    greeting_end(connection);
    send_bad_request(socket, text);
    if (!http_linger_begin(connection)) {
        http_server_end_connection(connection);
    }
    (void)close(socket);
}

/* Rejects TLS on a plaintext port with an HTTP error. libmicrohttpd would wait for a request line instead. */
static void refuse_tls(struct http_connection *connection)
{
    const enum tls_port port = connection->server->options.tls_port;
    const char *cause = port == TLS_PEER_PORT ? "TLS to a node with peer-tls = off"
                                              : "TLS to a node with client-tls = off";

    tls_report_refusal(port, connection->peer, cause);
    refuse(connection, cause);
}

static void restart_deadline(struct http_connection *connection)
{
    struct http_server *server = connection->server;

    http_reaper_enter(&server->reaper, &connection->watch, HTTP_PHASE_HEADERS, server->now_ms);
}

struct http_connection *http_greeting_take_starting(struct http_server *server, int socket)
{
    for (struct http_connection **link = &server->starting; *link != NULL;
         link = &(*link)->next_starting) {
        struct http_connection *connection = *link;
        if (connection->watch.socket == socket) {
            *link = connection->next_starting;
            connection->is_starting = false;
            return connection;
        }
    }
    return NULL;
}

static void drop_starting(struct http_server *server, int socket)
{
    struct http_connection *connection = http_greeting_take_starting(server, socket);

    server->counts.refused++;
    if (connection != NULL) {
        connection->shard->connections_count--;
        http_server_end_connection(connection);
    }
}

void http_greeting_drop_starting(struct http_server *server)
{
    while (server->starting != NULL) {
        drop_starting(server, server->starting->watch.socket);
    }
}

/* Closes a connection that is not registered with libmicrohttpd or the hangup watcher. */
static void drop(struct http_connection *connection)
{
    connection->server->counts.refused++;
    (void)close(connection->watch.socket);
    http_server_end_connection(connection);
}

static void hand_over(struct http_connection *connection, bool is_tls)
{
    struct http_server *server = connection->server;
    const int socket = connection->watch.socket;

    if (connection->is_greeting) {
        greeting_end(connection);
    }
    connection->shard = http_shards_find_room(server->shards, is_tls);
    if (connection->shard == NULL) {
        drop(connection);
        return;
    }
    connection->shard->connections_count++;
    connection->is_starting = true;
    connection->next_starting = server->starting;
    server->starting = connection;
    if (http_shard_add(connection->shard, socket) != RK_OK) {
        drop_starting(server, socket);
    }
}

/* Returns false if the header is incomplete or the connection was refused. */
static bool take_proxy_header(struct http_connection *connection)
{
    struct http_proxy_header header;
    const enum http_proxy_verdict verdict =
        http_caller_take_header(connection->watch.socket, &header);

    if (verdict == HTTP_PROXY_INCOMPLETE) {
        return false;
    }
    if (verdict == HTTP_PROXY_MALFORMED) {
        refuse(connection,
               "Bad request: the PROXY protocol header is malformed or over 4096 bytes");
        return false;
    }
    connection->awaits_proxy_header = false;
    restart_deadline(connection);
    if (header.has_source) {
        memcpy(connection->peer, header.source, sizeof connection->peer);
    }
    return admit(connection);
}

void http_greeting_start_handshake(struct http_connection *connection)
{
    const struct http_server_options *options = &connection->server->options;

    restart_deadline(connection);
    if (!tls_is_accepted(options->tls, options->tls_port)) { /* after a reload */
        refuse_tls(connection);
    } else {
        hand_over(connection, true);
    }
}

void http_greeting_go_on(struct http_connection *connection)
{
    struct http_server *server = connection->server;
    const struct http_server_options *options = &server->options;

    if (connection->watch.phase == HTTP_PHASE_QUEUED) {
        (void)http_handshake_queue_drop_if_gone(connection);
        return;
    }
    if (connection->awaits_proxy_header && !take_proxy_header(connection)) {
        return;
    }
    const enum tls_first_bytes first = tls_first_bytes_peek(connection->watch.socket);
    if (first == TLS_FIRST_PLAIN) {
        if (connection->watch.deadline_ms <= server->now_ms) { /* this thread is late */
            restart_deadline(connection);
        }
        hand_over(connection, false);
    } else if (first != TLS_FIRST_NONE && !tls_is_accepted(options->tls, options->tls_port)) {
        refuse_tls(connection);
    } else if (first == TLS_FIRST_RECORD && options->tls_port == TLS_PEER_PORT) {
        http_greeting_start_handshake(connection);
    } else if (first == TLS_FIRST_RECORD) {
        http_reaper_enter(&server->reaper, &connection->watch, HTTP_PHASE_QUEUED, server->now_ms);
    }
}

void http_greeting_begin(struct http_server *server, int socket)
{
    struct http_connection *connection = rk_heap_zalloc(1, sizeof *connection);

    connection->server = server;
    connection->socket_id = http_socket_id(socket);
    http_caller_of(socket, connection->peer);
    connection->awaits_proxy_header =
        rk_networks_have(&server->options.trusted_proxies, connection->peer);
    http_watch_init(&connection->watch, socket);
    http_reaper_enter(&server->reaper, &connection->watch, HTTP_PHASE_HEADERS, server->now_ms);
    server->counts.connections++;
    http_sharing_enter(connection);
    /* On a busy node the request has usually arrived already, and watching the socket can be skipped. */
    if (!connection->awaits_proxy_header && server->options.quotas == NULL &&
        tls_first_bytes_peek(socket) == TLS_FIRST_PLAIN) {
        hand_over(connection, false);
        return;
    }
    if (!http_hangups_add_peeker(&server->hangups, socket, connection)) {
        drop(connection);
        return;
    }
    connection->is_greeting = true;
    if (!connection->awaits_proxy_header && admit(connection) &&
        server->options.tls_port == TLS_CLIENT_PORT &&
        tls_is_accepted(server->options.tls, TLS_CLIENT_PORT)) {
        http_greeting_go_on(connection);
    }
}
