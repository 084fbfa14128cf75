#include "support/http_stub.h"

#include <arpa/inet.h>
#include <check.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

enum { REQUEST_SIZE = 64 * 1024 };

struct http_stub {
    int listener;
    uint16_t port;
    pthread_t thread;
    sem_t serves; /* the thread has begun */
    const struct http_stub_answer *answers;
    uint32_t count;
    bool is_sequence;
    uint32_t given; /* of a sequence */
    const char *(*answer)(void *context, const char *request);
    void *context;
    atomic_bool was_asked; /* `request` was read, once at least */
    char request[REQUEST_SIZE];
};

/* *port 0: any, which is then there. */
static int socket_bind(uint16_t *port)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(*port)};
    socklen_t size = sizeof(address);
    const int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    ck_assert_int_ge(listener, 0);
    /* Lets http_stub_start_at() use a port that http_stub_port_unused() has reserved. */
    ck_assert_int_eq(setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)), 0);
    ck_assert_int_eq(bind(listener, (const struct sockaddr *)&address, size), 0);
    ck_assert_int_eq(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    *port = ntohs(address.sin_port);
    return listener;
}

/* The socket stays bound without listening, so that no other test is given the port. */
uint16_t http_stub_port_unused(void)
{
    uint16_t port = 0;

    (void)socket_bind(&port);
    return port;
}

/* True once headers and body are there, or a TLS client has begun to speak, which is no request. */
static int is_whole(const char *request, size_t size)
{
    const char *end = strstr(request, "\r\n\r\n");

    if (request[0] == '\x16') {
        return 1;
    }
    if (end == NULL) {
        return 0;
    }
    const char *length = strcasestr(request, "\r\nContent-Length:");
    const size_t body_size = length != NULL ? strtoul(length + 17, NULL, 10) : 0;
    return size >= (size_t)(end + 4 - request) + body_size;
}

static void request_read(struct http_stub *stub, int connection)
{
    size_t size = 0;

    memset(stub->request, 0, sizeof(stub->request));
    while (size < sizeof(stub->request) - 1 && !is_whole(stub->request, size)) {
        const ssize_t got =
            read(connection, stub->request + size, sizeof(stub->request) - 1 - size);
        if (got <= 0) {
            return;
        }
        size += (size_t)got;
    }
}

static const char *answer_next(struct http_stub *stub)
{
    const uint32_t next = stub->given < stub->count ? stub->given++ : stub->count - 1;

    return stub->answers[next].answer;
}

static const char *answer_find(const struct http_stub *stub)
{
    const char *target = strchr(stub->request, ' ');
    const size_t size = target != NULL ? strcspn(target + 1, " ") : 0;

    for (uint32_t i = 0; i < stub->count && target != NULL; i++) {
        const struct http_stub_answer *answer = &stub->answers[i];
        if (answer->target == NULL ||
            (strlen(answer->target) == size && memcmp(answer->target, target + 1, size) == 0)) {
            return answer->answer;
        }
    }
    return "HTTP/1.1 501 Not Implemented\r\nContent-Length: 0\r\n\r\n";
}

static const char *answer_choose(struct http_stub *stub)
{
    if (stub->answer != NULL) {
        return stub->answer(stub->context, stub->request);
    }
    return stub->is_sequence ? answer_next(stub) : answer_find(stub);
}

static const char no_time[] = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}";

bool http_stub_asks_time(const char *request)
{
    return strstr(request, "/v1/status/node HTTP/") != NULL &&
           strstr(request, "\r\nX-Raftkv-Proxy:") != NULL;
}

static void *serve(void *context)
{
    struct http_stub *stub = context;

    (void)sem_post(&stub->serves);
    for (int connection = accept(stub->listener, NULL, NULL); connection >= 0;
         connection = accept(stub->listener, NULL, NULL)) {
        request_read(stub, connection);
        const char *answer = no_time;
        if (!http_stub_asks_time(stub->request)) {
            atomic_store(&stub->was_asked, true);
            answer = answer_choose(stub);
        }
        size_t left = strlen(answer);
        while (left > 0) {
            const ssize_t sent = send(connection, answer, left, MSG_NOSIGNAL);
            if (sent <= 0) {
                break;
            }
            answer += sent;
            left -= (size_t)sent;
        }
        close(connection);
    }
    return NULL;
}

/* A test may fork right afterwards. A thread that just begins takes memory for itself, and the sanitizers'
 * allocators are locked for ever in a child that was forked meanwhile: so it is waited for. */
static struct http_stub *stub_start(const struct http_stub *like)
{
    struct http_stub *stub = calloc(1, sizeof(*stub));

    ck_assert_ptr_nonnull(stub);
    *stub = *like;
    stub->listener = socket_bind(&stub->port);
    ck_assert_int_eq(listen(stub->listener, 16), 0);
    ck_assert_int_eq(sem_init(&stub->serves, 0, 0), 0);
    ck_assert_int_eq(pthread_create(&stub->thread, NULL, serve, stub), 0);
    while (sem_wait(&stub->serves) != 0) {
    }
    return stub;
}

struct http_stub *http_stub_start(const struct http_stub_answer *answers, uint32_t count)
{
    return stub_start(&(struct http_stub){.answers = answers, .count = count});
}

struct http_stub *http_stub_start_at(uint16_t port, const struct http_stub_answer *answers,
                                     uint32_t count)
{
    return stub_start(&(struct http_stub){.port = port, .answers = answers, .count = count});
}

struct http_stub *http_stub_start_sequence(const struct http_stub_answer *answers, uint32_t count)
{
    return stub_start(&(struct http_stub){.answers = answers, .count = count, .is_sequence = true});
}

struct http_stub *http_stub_start_with(const char *(*answer)(void *context, const char *request),
                                       void *context)
{
    return stub_start(&(struct http_stub){.answer = answer, .context = context});
}

void http_stub_stop(struct http_stub *stub)
{
    shutdown(stub->listener, SHUT_RDWR); /* ends accept() */
    pthread_join(stub->thread, NULL);
    close(stub->listener);
    (void)sem_destroy(&stub->serves);
    free(stub);
}

uint16_t http_stub_port(const struct http_stub *stub)
{
    return stub->port;
}

const char *http_stub_request(const struct http_stub *stub)
{
    return stub->request;
}

bool http_stub_was_asked(const struct http_stub *stub)
{
    return atomic_load(&stub->was_asked);
}
