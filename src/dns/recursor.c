#include "dns/recursor.h"

#include <errno.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/log.h"
#include "base/min.h"
#include "base/net/network.h"
#include "dns/upstream.h"

enum {
    READS_MAX = 8, /* reads per socket before yielding to other sockets */
    LOG_INTERVAL_MS = 60000,
    EDNS_ROOM = 16,
    V4_OFFSET = 12, /* offset of an IPv4 address in its mapped form */
};

struct recursion {
    int socket; /* -1 if the slot is free */
    uint32_t server;
    uint32_t attempts_count;
    uint64_t deadline_ms;
    struct dns_upstream_query query;
    struct dns_unresolved unresolved; /* its response is in `response` */
    struct dns_client client;
    uint8_t response[DNS_UDP_SIZE_MAX + EDNS_ROOM];
};

struct dns_recursor {
    struct rk_ip_ports servers;
    uint32_t preferred; /* lookups begin with this server until it fails */
    int epoll;
    uint32_t tag;
    uint64_t next_log_ms;
    struct recursion recursions[DNS_RECURSIONS_MAX];
};

struct dns_recursor *dns_recursor_new(const struct rk_ip_ports *servers, int epoll, uint32_t tag)
{
    struct dns_recursor *recursor = rk_heap_zalloc(1, sizeof(*recursor));

    recursor->servers = *servers;
    recursor->epoll = epoll;
    recursor->tag = tag;
    for (uint32_t i = 0; i < DNS_RECURSIONS_MAX; i++) {
        recursor->recursions[i].socket = -1;
    }
    return recursor;
}

static void close_socket(struct recursion *recursion)
{
    if (recursion->socket >= 0) {
        (void)close(recursion->socket);
        recursion->socket = -1;
    }
}

void dns_recursor_free(struct dns_recursor *recursor)
{
    for (uint32_t i = 0; recursor != NULL && i < DNS_RECURSIONS_MAX; i++) {
        close_socket(&recursor->recursions[i]);
    }
    rk_heap_free(recursor);
}

static void log_failure(struct dns_recursor *recursor, const char *reason, uint64_t now_ms)
{
    if (now_ms >= recursor->next_log_ms) {
        recursor->next_log_ms = now_ms + LOG_INTERVAL_MS;
        rk_log(RK_LOG_WARN, "dns", "recursion_failed", RK_TEXT("reason", reason),
               RK_TEXT("meaning", "a response has a host name but not its addresses"), RK_END);
    }
}

/* ---- attempts ---- */

static bool is_forbidden(const struct in6_addr *address)
{
    const bool is_loopback = IN6_IS_ADDR_V4MAPPED(address)
                                 ? address->s6_addr[V4_OFFSET] == IN_LOOPBACKNET
                                 : IN6_IS_ADDR_LOOPBACK(address);

    return !is_loopback && rk_is_loopback_only();
}

/* A connected socket receives only from its server, and reports ICMP errors. Returns -1 on failure. */
static int connect_to(const struct rk_ip_port *server)
{
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(server->port)};
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(server->port)};

    memcpy(&v6.sin6_addr, server->address, sizeof(v6.sin6_addr));
    memcpy(&v4.sin_addr, server->address + V4_OFFSET, sizeof(v4.sin_addr));
    if (is_forbidden(&v6.sin6_addr)) {
        return -1;
    }
    const bool is_v4 = IN6_IS_ADDR_V4MAPPED(&v6.sin6_addr);
    const struct sockaddr *name = is_v4 ? (struct sockaddr *)&v4 : (struct sockaddr *)&v6;
    const int fd = socket(name->sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0 && connect(fd, name, is_v4 ? sizeof(v4) : sizeof(v6)) != 0) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

static bool send_query(const struct dns_recursor *recursor, struct recursion *recursion)
{
    const uint32_t number = (uint32_t)(recursion - recursor->recursions);
    struct epoll_event event = {.events = EPOLLIN, .data = {.u32 = recursor->tag + number}};
    struct dns_data message;

    recursion->query.id = (uint16_t)rk_random_u64();
    dns_upstream_write(&recursion->query, &message);
    recursion->socket = connect_to(&recursor->servers.items[recursion->server]);
    return recursion->socket >= 0 && send(recursion->socket, message.bytes, message.size, 0) > 0 &&
           epoll_ctl(recursor->epoll, EPOLL_CTL_ADD, recursion->socket, &event) == 0;
}

static void abandon_attempt(struct dns_recursor *recursor, struct recursion *recursion)
{
    const uint32_t next = (recursion->server + 1) % recursor->servers.count;

    close_socket(recursion);
    if (recursor->preferred == recursion->server) {
        recursor->preferred = next;
    }
    recursion->server = next;
}

/* Returns false if no attempt is left. */
static bool attempt(struct dns_recursor *recursor, struct recursion *recursion, uint64_t now_ms)
{
    while (recursion->attempts_count++ < DNS_RECURSION_ATTEMPTS) {
        if (send_query(recursor, recursion)) {
            recursion->deadline_ms = now_ms + DNS_RECURSION_TIMEOUT_MS;
            return true;
        }
        abandon_attempt(recursor, recursion);
    }
    log_failure(recursor, "the servers in dns-recursors are unreachable or return errors", now_ms);
    return false;
}

static void deliver(struct recursion *recursion)
{
    const uint32_t size = dns_answer_end(&recursion->unresolved.answer, DNS_NO_ERROR);

    close_socket(recursion);
    recursion->client.deliver(&recursion->client,
                              (struct rk_bytes){.data = recursion->response, .size = size});
}

static void retry(struct dns_recursor *recursor, struct recursion *recursion, uint64_t now_ms)
{
    abandon_attempt(recursor, recursion);
    if (!attempt(recursor, recursion, now_ms)) {
        deliver(recursion);
    }
}

/* ---- recursions ---- */

static struct recursion *find_free(struct dns_recursor *recursor)
{
    for (uint32_t i = 0; i < DNS_RECURSIONS_MAX; i++) {
        if (recursor->recursions[i].socket < 0) {
            return &recursor->recursions[i];
        }
    }
    return NULL;
}

bool dns_recursor_start(struct dns_recursor *recursor, const struct dns_unresolved *unresolved,
                        const struct dns_client *client, uint64_t now_ms)
{
    struct recursion *recursion = find_free(recursor);

    if (recursion == NULL) {
        log_failure(recursor, "too many lookups are in progress", now_ms);
        return false;
    }
    struct dns_answer *answer = &recursion->unresolved.answer;
    recursion->unresolved = *unresolved;
    RK_ASSERT(answer->size <= DNS_UDP_SIZE_MAX); /* DNS_ALIASES_MAX records fit */
    memcpy(recursion->response, answer->data, answer->size);
    answer->data = recursion->response;
    answer->size_max = (uint32_t)rk_min_u64(answer->size_max, DNS_UDP_SIZE_MAX);
    recursion->query = (struct dns_upstream_query){
        .type = unresolved->type,
        .name = {.data = answer->data + unresolved->target_offset,
                 .size = answer->size - unresolved->target_offset},
    };
    recursion->client = *client;
    recursion->server = recursor->preferred;
    recursion->attempts_count = 0;
    return attempt(recursor, recursion, now_ms);
}

/* Adds the addresses under the CNAME target. Upstream CNAMEs are dropped: they could point into our zone. */
static void add_addresses(struct dns_unresolved *unresolved,
                          const struct dns_upstream_addresses *addresses)
{
    const uint32_t ttl_s = (uint32_t)rk_min_u64(unresolved->ttl_s, addresses->ttl_s);
    uint8_t owner[2];

    if (addresses->count == 0 || !dns_name_at(unresolved->target_offset, owner)) {
        return;
    }
    dns_answer_set_ttl(&unresolved->answer, unresolved->target_offset, unresolved->ttl_s);
    for (uint32_t i = 0; i < addresses->count; i++) {
        (void)dns_answer_add_bytes(&unresolved->answer, DNS_ANSWERS,
                                   (struct rk_bytes){.data = owner, .size = sizeof(owner)},
                                   unresolved->type, ttl_s, addresses->items[i]);
    }
}

void dns_recursor_run(struct dns_recursor *recursor, uint32_t number, uint64_t now_ms)
{
    struct recursion *recursion = &recursor->recursions[number];
    struct dns_upstream_addresses addresses;
    uint8_t message[DNS_UPSTREAM_SIZE_MAX];

    for (uint32_t i = 0; i < READS_MAX && recursion->socket >= 0; i++) {
        const ssize_t size = recv(recursion->socket, message, sizeof(message), 0);
        if (size < 0 && (errno == EAGAIN || errno == EINTR)) {
            return;
        }
        const struct rk_bytes bytes = {.data = message, .size = (uint32_t)size};
        const enum dns_upstream_result result =
            size < 0 ? DNS_UPSTREAM_FAILED
                     : dns_upstream_read(&recursion->query, bytes, &addresses);
        if (result == DNS_UPSTREAM_RESOLVED) {
            add_addresses(&recursion->unresolved, &addresses);
            deliver(recursion);
        } else if (result == DNS_UPSTREAM_FAILED) {
            retry(recursor, recursion, now_ms);
        }
    }
}

void dns_recursor_expire(struct dns_recursor *recursor, uint64_t now_ms)
{
    for (uint32_t i = 0; i < DNS_RECURSIONS_MAX; i++) {
        struct recursion *recursion = &recursor->recursions[i];
        if (recursion->socket >= 0 && recursion->deadline_ms <= now_ms) {
            retry(recursor, recursion, now_ms);
        }
    }
}

uint64_t dns_recursor_deadline_ms(const struct dns_recursor *recursor)
{
    uint64_t deadline_ms = UINT64_MAX;

    for (uint32_t i = 0; i < DNS_RECURSIONS_MAX; i++) {
        if (recursor->recursions[i].socket >= 0) {
            deadline_ms = rk_min_u64(deadline_ms, recursor->recursions[i].deadline_ms);
        }
    }
    return deadline_ms;
}
