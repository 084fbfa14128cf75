#include "dns/server.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/min.h"
#include "base/thread.h"
#include "dns/datagrams.h"
#include "dns/deferred.h"
#include "dns/streams.h"
#include "http/listener.h"

enum {
    EVENTS = 64,
    BATCHES_MAX = 16, /* UDP batches per iteration, so that TCP is not starved */
    CACHE_AGE_MAX_MS = 1000,
    MAINTENANCE_INTERVAL_MS = 1000,
    RETRY_MS = 50, /* of queries that wait for the catalog */
    TAG_STOP = 0,
    TAG_UDP = 1,
    TAG_LISTENER = 2,
    TAG_RECURSIONS = 3,
    TAG_STREAMS = TAG_RECURSIONS + DNS_RECURSIONS_MAX,
};

struct dns_server {
    struct http_listener *listener;
    int udp;
    int stop; /* an eventfd */
    int epoll;
    pthread_t thread;
    uint64_t cache_cleared_ms;
    uint64_t maintenance_ms; /* time of the next catalog maintain(); UINT64_MAX: never */
    uint64_t retry_ms;
    struct rk_ip_ports recursors;
    struct dns_resolver resolver;
    struct dns_streams streams;
    struct dns_datagrams datagrams;
};

/* ---- the loop ---- */

static void accept_all(struct dns_server *server, uint64_t now_ms)
{
    int socket = -1;

    while (http_listener_accept(server->listener, &socket) == RK_OK) {
        dns_streams_add(&server->streams, socket, TAG_STREAMS, now_ms);
    }
}

uint64_t dns_server_deadline_ms(const struct dns_server *server)
{
    uint64_t deadline_ms =
        rk_min_u64(dns_streams_deadline_ms(&server->streams), server->maintenance_ms);

    if (server->resolver.recursor != NULL) {
        deadline_ms = rk_min_u64(deadline_ms, dns_recursor_deadline_ms(server->resolver.recursor));
    }
    return server->resolver.waiters != NULL ? rk_min_u64(deadline_ms, server->retry_ms)
                                            : deadline_ms;
}

static int wait_ms(const struct dns_server *server)
{
    const uint64_t deadline_ms = dns_server_deadline_ms(server);
    const uint64_t now_ms = rk_monotonic_ms();

    return deadline_ms == UINT64_MAX ? -1 : deadline_ms <= now_ms ? 0 : (int)(deadline_ms - now_ms);
}

/* Handles one epoll event. Returns false if the server must stop. */
static bool event_run(struct dns_server *server, uint32_t tag, uint64_t now_ms)
{
    if (tag == TAG_UDP) {
        for (uint32_t i = 0; i < BATCHES_MAX && dns_datagrams_run(&server->datagrams); i++) {
            /* more queries may be waiting */
        }
    } else if (tag == TAG_LISTENER) {
        accept_all(server, now_ms);
    } else if (tag >= TAG_STREAMS) {
        dns_streams_run(&server->streams, tag - TAG_STREAMS, now_ms);
    } else if (tag >= TAG_RECURSIONS && server->resolver.recursor != NULL) {
        dns_recursor_run(server->resolver.recursor, tag - TAG_RECURSIONS, now_ms);
    }
    return tag != TAG_STOP;
}

/* Clears the cache periodically: repairing a diverged replica changes instances but not their indexes. */
static void cache_expire(struct dns_server *server, uint64_t now_ms)
{
    if (now_ms - server->cache_cleared_ms >= CACHE_AGE_MAX_MS) {
        dns_cache_clear(&server->resolver.cache);
        server->cache_cleared_ms = now_ms;
    }
}

static void maintain(struct dns_server *server, uint64_t now_ms)
{
    const struct dns_catalog *catalog = server->resolver.catalog;

    if (now_ms >= server->maintenance_ms) {
        const bool has_more = catalog->maintain(catalog->context);
        server->maintenance_ms = has_more ? now_ms : now_ms + MAINTENANCE_INTERVAL_MS;
    }
}

/* Returns false if the server must stop. Waiting queries come first, so that new ones cannot starve them. */
static bool turn(struct dns_server *server, int timeout_ms)
{
    struct epoll_event events[EVENTS];
    const int count = epoll_wait(server->epoll, events, EVENTS, timeout_ms);
    const uint64_t now_ms = rk_monotonic_ms();
    bool is_running = true;

    cache_expire(server, now_ms);
    if (server->resolver.waiters != NULL && now_ms >= server->retry_ms) {
        server->retry_ms = now_ms + RETRY_MS;
        dns_deferred_retry(&server->resolver, now_ms);
    }
    for (int i = 0; i < count; i++) {
        is_running = event_run(server, events[i].data.u32, now_ms) && is_running;
    }
    dns_streams_expire(&server->streams, now_ms);
    if (server->resolver.recursor != NULL) {
        dns_recursor_expire(server->resolver.recursor, now_ms);
    }
    maintain(server, now_ms);
    return is_running;
}

void dns_server_turn(struct dns_server *server, bool has_news)
{
    server->retry_ms = has_news ? 0 : server->retry_ms;
    (void)turn(server, 0);
}

static void *run(void *server)
{
    while (turn(server, wait_ms(server))) {
    }
    return NULL;
}

/* ---- start and stop ---- */

static bool watch(const struct dns_server *server, int fd, uint32_t tag)
{
    struct epoll_event event = {.events = EPOLLIN, .data = {.u32 = tag}};

    return fd >= 0 && epoll_ctl(server->epoll, EPOLL_CTL_ADD, fd, &event) == 0;
}

/* Binds a UDP socket to the TCP listener's address, whose port the kernel may have chosen. */
static int udp_open(const struct http_listener *listener)
{
    struct sockaddr_storage name = {.ss_family = AF_UNSPEC};
    socklen_t size = sizeof(name);

    if (getsockname(http_listener_socket(listener), (struct sockaddr *)&name, &size) != 0) {
        return -1;
    }
    const int udp = socket(name.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (udp >= 0 && bind(udp, (const struct sockaddr *)&name, size) != 0) {
        const int reason = errno;
        (void)close(udp);
        errno = reason;
        return -1;
    }
    return udp;
}

void dns_server_close(struct dns_server *server)
{
    dns_deferred_drop(&server->resolver);
    dns_recursor_free(server->resolver.recursor);
    dns_streams_close(&server->streams);
    http_listener_close(server->listener);
    for (uint32_t i = 0; i < 3; i++) {
        const int fd = i == 0 ? server->udp : i == 1 ? server->stop : server->epoll;
        if (fd >= 0) {
            (void)close(fd);
        }
    }
    rk_heap_free(server);
}

static enum rk_status sockets_open(struct dns_server *server, const char *address, char *error)
{
    const enum rk_status status = http_listener_open(address, &server->listener, error);

    if (status != RK_OK) {
        return status;
    }
    server->epoll = epoll_create1(EPOLL_CLOEXEC);
    server->stop = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    server->udp = udp_open(server->listener);
    if (!watch(server, server->stop, TAG_STOP) || !watch(server, server->udp, TAG_UDP) ||
        !dns_datagrams_init(&server->datagrams, server->udp, &server->resolver) ||
        !watch(server, http_listener_fd(server->listener), TAG_LISTENER)) {
        (void)snprintf(error, HTTP_LISTENER_ERROR_SIZE, "cannot listen on %s over UDP: %s", address,
                       strerror(errno));
        return RK_IO;
    }
    return RK_OK;
}

void dns_server_configure(struct dns_server *server, uint32_t ttl_s,
                          const struct rk_ip_ports *recursors)
{
    server->resolver.ttl_s = ttl_s;
    if (recursors->count != server->recursors.count ||
        memcmp(recursors->items, server->recursors.items,
               recursors->count * sizeof(recursors->items[0])) != 0) {
        server->recursors = *recursors;
        dns_recursor_free(server->resolver.recursor);
        server->resolver.recursor = recursors->count > 0
                                        ? dns_recursor_new(recursors, server->epoll, TAG_RECURSIONS)
                                        : NULL;
    }
}

enum rk_status dns_server_open(const struct dns_server_options *options, struct dns_server **ret,
                               char *error)
{
    struct dns_server *server = rk_heap_zalloc(1, sizeof(*server));

    server->resolver.catalog = options->catalog;
    rk_prng_seed(&server->resolver.prng, rk_random_u64());
    server->maintenance_ms = options->catalog->maintain != NULL ? 0 : UINT64_MAX;
    server->epoll = -1;
    server->stop = -1;
    server->udp = -1;
    dns_streams_init(&server->streams, -1, &server->resolver);
    const enum rk_status status = sockets_open(server, options->address, error);
    if (status != RK_OK) {
        dns_server_close(server);
        return status;
    }
    server->streams.epoll = server->epoll;
    dns_server_configure(server, options->ttl_s, &options->recursors);
    *ret = server;
    return RK_OK;
}

enum rk_status dns_server_start(const struct dns_server_options *options, struct dns_server **ret,
                                char *error)
{
    struct dns_server *server = NULL;
    enum rk_status status = dns_server_open(options, &server, error);

    if (status != RK_OK) {
        return status;
    }
    status = rk_thread_start(&server->thread, "dns", run, server);
    if (status != RK_OK) {
        (void)snprintf(error, HTTP_LISTENER_ERROR_SIZE, "%s", RK_THREAD_REFUSED);
        dns_server_close(server);
        return status;
    }
    *ret = server;
    return RK_OK;
}

void dns_server_stop(struct dns_server *server)
{
    if (server == NULL) {
        return;
    }
    const int told = eventfd_write(server->stop, 1);
    RK_ASSERT(told == 0);
    (void)pthread_join(server->thread, NULL);
    dns_server_close(server);
}

int dns_server_fd(const struct dns_server *server)
{
    return server->epoll;
}

uint16_t dns_server_port(const struct dns_server *server)
{
    return http_listener_port(server->listener);
}
