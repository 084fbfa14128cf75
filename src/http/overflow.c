#include "http/overflow.h"

#include <errno.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/heap.h"
#include "http/answer.h"
#include "http/caller.h"
#include "http/error_response.h"
#include "http/overflow_tls.h"
#include "tls/first_bytes.h"

enum {
    PATIENCE_MS = 1000,
    HEAD_SIZE_MAX = HTTP_OVERFLOW_HEAD_SIZE_MAX,
    ANSWER_SIZE_MAX = 4096,
    READS_PER_TURN_MAX = 64,
};

struct guest {
    int socket;
    struct http_overflow_tls *tls; /* owned; NULL unless TLS has been detected */
    bool awaits_proxy_header;
    bool is_head;     /* the request's method */
    bool is_answered; /* further input is read and discarded */
    bool is_gone;     /* the peer has closed */
    uint64_t deadline_ms;
};

struct http_overflow {
    http_overflow_answer answer;
    void *context;
    struct rk_networks proxies;
    struct tls_state *tls;
    int epoll;
    uint32_t count;
    struct guest guests[HTTP_OVERFLOW_SIZE]; /* ordered by deadline */
    _Atomic uint64_t refused_count;
};

struct http_overflow *http_overflow_new(http_overflow_answer answer, void *context,
                                        const struct rk_networks *proxies)
{
    struct http_overflow *overflow = rk_heap_zalloc(1, sizeof *overflow);

    overflow->answer = answer;
    overflow->context = context;
    overflow->proxies = *proxies;
    overflow->epoll = epoll_create1(EPOLL_CLOEXEC);
    if (overflow->epoll < 0) {
        rk_heap_free(overflow);
        return NULL;
    }
    return overflow;
}

void http_overflow_accept_tls(struct http_overflow *overflow, struct tls_state *tls)
{
    overflow->tls = tls;
}

static void guest_close(const struct guest *guest)
{
    http_overflow_tls_free(guest->tls);
    (void)close(guest->socket);
}

void http_overflow_free(struct http_overflow *overflow)
{
    if (overflow == NULL) {
        return;
    }
    for (uint32_t i = 0; i < overflow->count; i++) {
        guest_close(&overflow->guests[i]);
    }
    (void)close(overflow->epoll);
    rk_heap_free(overflow);
}

/* ---- responses ---- */

/* The response is small and the first on its connection, so send() takes all of it unless the peer has gone. */
static void say(struct guest *guest, struct http_response *response)
{
    struct rk_buf bytes;

    http_error_response_finish(NULL, response);
    rk_buf_init(&bytes, ANSWER_SIZE_MAX);
    http_answer_write(response, &bytes);
    const size_t size = guest->is_head ? bytes.size - response->body.size : bytes.size;
    if (guest->tls != NULL) {
        http_overflow_tls_send(guest->tls, bytes.data, size);
    } else {
        const ssize_t sent = send(guest->socket, bytes.data, size, MSG_NOSIGNAL | MSG_DONTWAIT);
        RK_MAYBE(sent < 0);
    }
    rk_buf_done(&bytes);
    (void)shutdown(guest->socket, SHUT_WR);
    guest->is_answered = true;
}

static void refuse(struct http_overflow *overflow, struct guest *guest)
{
    struct http_response response;

    http_response_init(&response, ANSWER_SIZE_MAX);
    http_response_text(&response, 429, "too many connections are open; retry with backoff\r\n");
    http_response_header_static(&response, "Retry-After", "1");
    http_response_header_static(&response, "X-Raftkv-Outcome", "not-done");
    atomic_fetch_add(&overflow->refused_count, 1);
    say(guest, &response);
    http_response_done(&response);
}

/* ---- requests ---- */

enum question { QUESTION_OPEN, QUESTION_OTHER, QUESTION_HEALTH };

/* Classifies the part of the request that has arrived. `head` is NUL-terminated. */
static enum question question_of(const char *head, size_t size)
{
    static const char *const starts[] = {"GET /healthz", "GET /readyz",      "HEAD /healthz",
                                         "HEAD /readyz", "OPTIONS /healthz", "OPTIONS /readyz"};

    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
        const size_t start_size = strlen(starts[i]);
        if (size < start_size && memcmp(head, starts[i], size) == 0) {
            return QUESTION_OPEN;
        }
        if (size >= start_size && memcmp(head, starts[i], start_size) == 0) {
            return strstr(head, "\r\n\r\n") != NULL ? QUESTION_HEALTH : QUESTION_OPEN;
        }
    }
    return QUESTION_OTHER;
}

/* `head` is complete. Its request line is modified in place. */
static void answer_health(struct http_overflow *overflow, struct guest *guest, char *head)
{
    char *target = strchr(head, ' ') + 1;
    const enum http_method method = head[0] == 'G'   ? HTTP_GET
                                    : head[0] == 'H' ? HTTP_HEAD
                                                     : HTTP_OPTIONS;
    const struct http_request request = {
        .method = method,
        .method_name = head,
        .target = target,
    };
    struct http_response response;

    target[-1] = '\0';
    target[strcspn(target, " \r\n")] = '\0';
    overflow->answer(overflow->context, &request, &response);
    say(guest, &response);
    http_response_done(&response);
}

/* Input is only peeked at until the response is sent. Returns true if there may be more to read. */
static bool listen_to(struct http_overflow *overflow, struct guest *guest)
{
    char head[HEAD_SIZE_MAX + 1];
    const int how = guest->is_answered ? MSG_DONTWAIT : MSG_DONTWAIT | MSG_PEEK;
    const ssize_t size = guest->tls != NULL && !guest->is_answered
                             ? http_overflow_tls_peek(guest->tls, head)
                             : recv(guest->socket, head, HEAD_SIZE_MAX, how);

    if (size <= 0) {
        guest->is_gone = size == 0 || (errno != EAGAIN && errno != EINTR);
        return false;
    }
    if (guest->is_answered) {
        return true;
    }
    head[size] = '\0';
    guest->is_head = strncmp(head, "HEAD ", strlen("HEAD ")) == 0;
    const enum question question =
        overflow->answer == NULL ? QUESTION_OTHER : question_of(head, (size_t)size);
    if (question == QUESTION_HEALTH) {
        answer_health(overflow, guest, head);
    } else if (question == QUESTION_OTHER || size == HEAD_SIZE_MAX) {
        refuse(overflow, guest);
    }
    return guest->is_answered;
}

/* ---- adding and removing connections ---- */

static void enter(struct http_overflow *overflow, struct guest guest, uint64_t now_ms)
{
    guest.deadline_ms = now_ms + PATIENCE_MS;
    overflow->guests[overflow->count] = guest;
    overflow->count++;
}

static void leave(struct http_overflow *overflow, uint32_t at)
{
    overflow->count--;
    memmove(&overflow->guests[at], &overflow->guests[at + 1],
            (overflow->count - at) * sizeof overflow->guests[0]);
}

void http_overflow_enter(struct http_overflow *overflow, int socket, uint64_t now_ms)
{
    /* Edge-triggered, because data that was only peeked at keeps the socket readable. */
    struct epoll_event event = {.events = EPOLLIN | EPOLLRDHUP | EPOLLET, .data = {.fd = socket}};
    struct guest first = overflow->guests[0];

    if (epoll_ctl(overflow->epoll, EPOLL_CTL_ADD, socket, &event) != 0) {
        (void)close(socket);
        return;
    }
    if (overflow->count == HTTP_OVERFLOW_SIZE) {
        if (!first.is_answered) {
            refuse(overflow, &first);
        }
        leave(overflow, 0);
        guest_close(&first);
    }
    const bool is_proxy = http_caller_is_among(socket, &overflow->proxies);
    enter(overflow, (struct guest){.socket = socket, .awaits_proxy_header = is_proxy}, now_ms);
}

/* ---- the event loop ---- */

/* Returns false if more input is needed. A malformed header is left in place, so the request gets 429. */
static bool skip_proxy_header(struct guest *guest)
{
    struct http_proxy_header header;

    guest->awaits_proxy_header =
        guest->awaits_proxy_header && !guest->is_answered &&
        http_caller_take_header(guest->socket, &header) == HTTP_PROXY_INCOMPLETE;
    return !guest->awaits_proxy_header;
}

/* Returns false if more input is needed. */
static bool detect_tls(const struct http_overflow *overflow, struct guest *guest)
{
    if (guest->tls != NULL || guest->is_answered ||
        !tls_is_accepted(overflow->tls, TLS_CLIENT_PORT)) {
        return true;
    }
    const enum tls_first_bytes first = tls_first_bytes_peek(guest->socket);
    if (first == TLS_FIRST_RECORD) {
        guest->tls = http_overflow_tls_new(overflow->tls, guest->socket);
    }
    return first == TLS_FIRST_RECORD || first == TLS_FIRST_PLAIN;
}

/* A client that has just been sent its response gets another second to read it. */
static void attend(struct http_overflow *overflow, uint32_t at, uint64_t now_ms)
{
    if (!skip_proxy_header(&overflow->guests[at]) || !detect_tls(overflow, &overflow->guests[at])) {
        return;
    }
    struct guest guest = overflow->guests[at];
    const bool was_answered = guest.is_answered;

    for (int i = 0; i < READS_PER_TURN_MAX && listen_to(overflow, &guest); i++) {
        /* after the response, the input is drained */
    }
    if (guest.is_gone) {
        leave(overflow, at);
        guest_close(&guest);
    } else if (guest.is_answered && !was_answered) {
        leave(overflow, at);
        enter(overflow, guest, now_ms);
    }
}

static void attend_to_socket(struct http_overflow *overflow, int socket, uint64_t now_ms)
{
    for (uint32_t i = 0; i < overflow->count; i++) {
        if (overflow->guests[i].socket == socket) {
            attend(overflow, i, now_ms);
            return;
        }
    }
}

void http_overflow_run(struct http_overflow *overflow, uint64_t now_ms)
{
    struct epoll_event events[HTTP_OVERFLOW_SIZE];
    const int count =
        overflow->count == 0 ? 0 : epoll_wait(overflow->epoll, events, HTTP_OVERFLOW_SIZE, 0);

    for (int i = 0; i < count; i++) {
        attend_to_socket(overflow, events[i].data.fd, now_ms);
    }
    while (overflow->count > 0 && overflow->guests[0].deadline_ms <= now_ms) {
        struct guest first = overflow->guests[0];
        leave(overflow, 0);
        if (first.is_answered) {
            guest_close(&first);
        } else {
            refuse(overflow, &first);
            enter(overflow, first, now_ms);
        }
    }
}

int http_overflow_fd(const struct http_overflow *overflow)
{
    return overflow->epoll;
}

uint64_t http_overflow_deadline_ms(const struct http_overflow *overflow)
{
    return overflow->count == 0 ? UINT64_MAX : overflow->guests[0].deadline_ms;
}

uint32_t http_overflow_count(const struct http_overflow *overflow)
{
    return overflow->count;
}

uint64_t http_overflow_refused_count(const struct http_overflow *overflow)
{
    return atomic_load(&overflow->refused_count);
}
