#include "cli/security/login_listener.h"

#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/heap.h"
#include "base/text/parse.h"

/* Browsers open spare connections that stay silent, so one connection at a time is not enough. */
enum { CONNECTIONS_MAX = 16, HEAD_SIZE_MAX = 64 * 1024, POLL_MS_MAX = 60 * 1000 };

struct connection {
    int fd; /* -1 if unused */
    size_t size;
    char head[HEAD_SIZE_MAX + 1];
};

struct login_listener {
    int fd;
    uint32_t accepted_count;
    struct connection *redirect; /* NULL until it has arrived */
    struct connection connections[CONNECTIONS_MAX];
};

struct login_listener *login_listener_open(uint16_t port)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    const int yes = 1;

    if (fd < 0) {
        return NULL;
    }
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes)) != 0 ||
        bind(fd, (const struct sockaddr *)&address, sizeof(address)) != 0 ||
        listen(fd, CONNECTIONS_MAX) != 0) {
        const int cause = errno;
        (void)close(fd);
        errno = cause;
        return NULL;
    }
    struct login_listener *listener = rk_heap_zalloc(1, sizeof(*listener));
    listener->fd = fd;
    for (uint32_t i = 0; i < CONNECTIONS_MAX; i++) {
        listener->connections[i].fd = -1;
    }
    return listener;
}

static void connection_close(struct connection *connection)
{
    if (connection->fd >= 0) {
        (void)close(connection->fd);
    }
    connection->fd = -1;
    connection->size = 0;
}

static void respond(struct connection *connection, const char *status, const char *text)
{
    char response[512];

    (void)snprintf(response, sizeof(response),
                   "HTTP/1.1 %s\r\nContent-Type: text/plain\r\nContent-Length: %zu\r\n"
                   "Cache-Control: no-store\r\nConnection: close\r\n\r\n%s",
                   status, strlen(text), text);
    (void)send(connection->fd, response, strlen(response), MSG_NOSIGNAL);
    connection_close(connection);
}

/* Parses the query of a URL or a request line. Parameters that are empty or malformed are omitted. */
static json_t *query_parse(const char *text)
{
    json_t *query = json_object();
    struct rk_buf value;

    rk_buf_init(&value, HEAD_SIZE_MAX);
    for (text += strcspn(text, "?"); *text == '?' || *text == '&';) {
        const char *name = text + 1;
        const size_t name_size = strcspn(name, "=& ");
        const char *start = name + name_size + (name[name_size] == '=');
        const struct rk_bytes encoded = {(const uint8_t *)start, (uint32_t)strcspn(start, "& ")};
        rk_buf_reset(&value);
        if (rk_percent_decode(encoded, true, &value) == RK_OK) {
            (void)json_object_setn_new(
                query, name, name_size,
                value.size > 0 ? json_stringn((const char *)value.data, value.size) : NULL);
        }
        text = start + encoded.size;
    }
    rk_buf_done(&value);
    return query;
}

/* Returns the query once the connection has delivered the redirect. */
static json_t *connection_read(struct connection *connection, const json_t *state)
{
    static const char start[] = "GET " LOGIN_CALLBACK_PATH "?";
    const ssize_t size =
        read(connection->fd, connection->head + connection->size, HEAD_SIZE_MAX - connection->size);

    if (size <= 0) {
        connection_close(connection);
        return NULL;
    }
    connection->size += (size_t)size;
    connection->head[connection->size] = '\0';
    if (strstr(connection->head, "\r\n\r\n") == NULL) {
        return NULL;
    }
    json_t *query = query_parse(connection->head);
    if (strncmp(connection->head, start, sizeof(start) - 1) == 0 &&
        json_equal(json_object_get(query, "state"), state)) {
        return query;
    }
    json_decref(query);
    respond(connection, "404 Not Found", "This is not the login that raftkv is waiting for.\n");
    return NULL;
}

static json_t *events_handle(struct login_listener *listener, const json_t *state, uint64_t wait_ms)
{
    struct pollfd fds[CONNECTIONS_MAX + 1];

    for (uint32_t i = 0; i < CONNECTIONS_MAX; i++) {
        fds[i] = (struct pollfd){.fd = listener->connections[i].fd, .events = POLLIN};
    }
    fds[CONNECTIONS_MAX] = (struct pollfd){.fd = listener->fd, .events = POLLIN};
    (void)poll(fds, CONNECTIONS_MAX + 1, wait_ms < POLL_MS_MAX ? (int)wait_ms : POLL_MS_MAX);
    for (uint32_t i = 0; i < CONNECTIONS_MAX; i++) {
        json_t *query =
            fds[i].revents != 0 ? connection_read(&listener->connections[i], state) : NULL;
        if (query != NULL) {
            listener->redirect = &listener->connections[i];
            return query;
        }
    }
    if (fds[CONNECTIONS_MAX].revents != 0) {
        struct connection *oldest =
            &listener->connections[listener->accepted_count++ % CONNECTIONS_MAX];
        connection_close(oldest);
        oldest->fd = accept4(listener->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    }
    return NULL;
}

json_t *login_listener_wait(struct login_listener *listener, const char *auth_url,
                            uint64_t timeout_ms)
{
    const uint64_t start_ms = rk_boottime_ms();
    json_t *sent = query_parse(auth_url);
    json_t *query = NULL;

    for (uint64_t spent_ms = 0; query == NULL && spent_ms < timeout_ms;
         spent_ms = rk_boottime_ms() - start_ms) {
        query = events_handle(listener, json_object_get(sent, "state"), timeout_ms - spent_ms);
    }
    json_decref(sent);
    return query;
}

void login_listener_close(struct login_listener *listener, const char *text)
{
    if (listener->redirect != NULL) {
        respond(listener->redirect, "200 OK", text);
    }
    for (uint32_t i = 0; i < CONNECTIONS_MAX; i++) {
        connection_close(&listener->connections[i]);
    }
    (void)close(listener->fd);
    rk_heap_free(listener);
}
