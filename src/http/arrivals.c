#include "http/arrivals.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "http/proxy_header.h"
#include "http/server_internal.h"

enum {
    PEEK_SIZE = 1024,
    /* Serving must go on while clients give up faster than they can be dropped. */
    DROPS_PER_ADMISSION_MAX = 32,
    /* A half-close follows its request at once, or after one retransmission. A timeout comes later. */
    TIMEOUT_MS_MIN = 300,
};

struct arrival {
    int socket;
    uint64_t since_ms;
};

void http_arrivals_init(struct http_arrivals *arrivals, struct http_server *server)
{
    *arrivals = (struct http_arrivals){.server = server};
    rk_ring_init(&arrivals->waiting, sizeof(struct arrival));
}

void http_arrivals_done(struct http_arrivals *arrivals)
{
    while (arrivals->waiting.count > 0) {
        (void)close(((const struct arrival *)rk_ring_first(&arrivals->waiting))->socket);
        rk_ring_drop_first(&arrivals->waiting);
    }
    rk_ring_done(&arrivals->waiting);
}

/* Whatever is not recognized as an ordinary request is left to the server, which also decides whether a PROXY header is
 * allowed. */
static bool may_wait(const struct http_server_options *options, int socket)
{
    char bytes[PEEK_SIZE + 1];
    struct http_proxy_header header;
    struct http_sender sender = {0};
    const ssize_t size = recv(socket, bytes, PEEK_SIZE, MSG_PEEK | MSG_DONTWAIT);

    if (size <= 0) {
        return false;
    }
    const enum http_proxy_verdict verdict =
        http_proxy_header_parse((struct rk_bytes){(const uint8_t *)bytes, (uint32_t)size}, &header);
    if (verdict != HTTP_PROXY_ABSENT && verdict != HTTP_PROXY_PRESENT) {
        return false;
    }
    bytes[size] = '\0';
    char *rest = bytes + header.size;
    const char *method = strsep(&rest, " ");
    const char *target = strsep(&rest, " ");
    const struct http_request request = {
        .method = http_method_of(method), .method_name = method, .target = target};
    if (target == NULL || request.method == HTTP_METHOD_OTHER) {
        return false;
    }
    if (options->identify != NULL) {
        options->identify(options->context, &request, &sender);
    }
    return sender.client.lane == LEDGER_ORDINARY;
}

static void add(struct http_arrivals *arrivals, int socket)
{
    const enum rk_status status = http_server_add(arrivals->server, socket);

    RK_MAYBE(status != RK_OK); /* the server counts it */
}

void http_arrivals_enter(struct http_arrivals *arrivals, int socket, uint64_t since_ms)
{
    if (may_wait(&arrivals->server->options, socket)) {
        rk_ring_push(&arrivals->waiting, &(struct arrival){socket, since_ms});
    } else {
        add(arrivals, socket);
    }
}

/* TCP does not tell a close from a half-close, but the kernel knows when the last data came, and when the last packet of any
 * kind did. */
static bool has_given_up(int socket)
{
    struct tcp_info info;
    socklen_t size = sizeof(info);

    return getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
           (info.tcpi_state == TCP_CLOSE ||
            (info.tcpi_state == TCP_CLOSE_WAIT &&
             info.tcpi_last_data_recv >= info.tcpi_last_ack_recv + TIMEOUT_MS_MIN));
}

/* Returns how many it dropped. */
static uint32_t admit_one(struct http_arrivals *arrivals, uint64_t now_ms)
{
    struct rk_ring *waiting = &arrivals->waiting;
    const bool is_newest = http_queue_order_takes_newest(&arrivals->order, now_ms);
    uint32_t dropped_count = 0;

    arrivals->order.served_count++;
    for (; dropped_count < DROPS_PER_ADMISSION_MAX && waiting->count > 0; dropped_count++) {
        const struct arrival *next = is_newest ? rk_ring_last(waiting) : rk_ring_first(waiting);
        const int socket = next->socket;
        (is_newest ? rk_ring_drop_last : rk_ring_drop_first)(waiting);
        if (!has_given_up(socket)) {
            add(arrivals, socket);
            break;
        }
        http_queue_order_note_gone(&arrivals->order, now_ms);
        arrivals->server->counts.refused++;
        (void)close(socket);
    }
    return dropped_count;
}

void http_arrivals_admit(struct http_arrivals *arrivals, uint32_t count, uint64_t now_ms)
{
    uint32_t dropped_count = 0;

    for (; count > 0 && arrivals->waiting.count > 0 && dropped_count < HTTP_ARRIVALS_PER_TURN_MAX;
         count--) {
        dropped_count += admit_one(arrivals, now_ms);
    }
}

uint64_t http_arrivals_since_ms(const struct http_arrivals *arrivals)
{
    const struct arrival *oldest = rk_ring_first(&arrivals->waiting);

    return oldest != NULL ? oldest->since_ms : UINT64_MAX;
}
