/* The DNS server's event loop: UDP batches, timers, and the resources of a start and a stop.
 * The program wraps the monotonic clock and epoll_wait(). */
#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

#include "dns/datagrams.h"
#include "dns/server.h"
#include "http/listener.h"
#include "support/dns_show.h"
#include "support/dns_zone.h"
#include "support/run.h"

enum { DEADLINE_MS = 60000, DESCRIPTORS_MAX = 256 };

static struct dns_catalog catalog;
static struct shown shown;
static uint8_t bytes[DNS_UDP_SIZE_MAX];
static char error[HTTP_LISTENER_ERROR_SIZE];
static _Atomic uint64_t clock_ms;
static _Atomic int last_timeout_ms;
static _Atomic uint32_t walks_count;
static _Atomic int holders_count;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker defines these names */
uint64_t __real_rk_monotonic_ms(void);
uint64_t __wrap_rk_monotonic_ms(void);
int __real_epoll_wait(int epoll, struct epoll_event *events, int count, int timeout_ms);
int __wrap_epoll_wait(int epoll, struct epoll_event *events, int count, int timeout_ms);
/* NOLINTEND(bugprone-reserved-identifier) */

uint64_t __wrap_rk_monotonic_ms(void)
{
    return clock_ms != 0 ? clock_ms : __real_rk_monotonic_ms();
}

int __wrap_epoll_wait(int epoll, struct epoll_event *events, int count, int timeout_ms)
{
    last_timeout_ms = timeout_ms;
    return __real_epoll_wait(epoll, events, count, timeout_ms);
}

static bool hold(void *context)
{
    holders_count++;
    return zone.hold(context);
}

static void release(void *context)
{
    (void)context;
    holders_count--;
}

static void instances(void *context, struct rk_bytes service, struct rk_bytes tag,
                      void (*take)(void *of, const struct dns_instance *instance), void *of)
{
    walks_count++;
    zone_instances(context, service, tag, take, of);
}

static void setup(void)
{
    catalog = zone;
    catalog.hold = hold;
    catalog.release = release;
    catalog.instances = instances;
    clock_ms = 100000;
}

static void teardown(void)
{
    clock_ms = 0;
    ck_assert_int_eq(holders_count, 0);
}

static enum rk_status start_at(const char *address, struct dns_server **ret)
{
    const struct dns_server_options options = {.address = address, .catalog = &catalog, .ttl_s = 9};

    return dns_server_start(&options, ret, error);
}

/* The port that the kernel chooses for TCP may be in use for UDP. */
static struct dns_server *start(void)
{
    struct dns_server *server = NULL;

    for (int attempt = 0; start_at("127.0.0.1:0", &server) != RK_OK; attempt++) {
        ck_assert_msg(attempt < 10, "%s", error);
    }
    return server;
}

static struct sockaddr_in loopback(uint16_t port)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

static int connect_to(uint16_t port, int type)
{
    const struct sockaddr_in name = loopback(port);
    const int client = socket(AF_INET, type, 0);

    ck_assert_int_ge(client, 0);
    ck_assert_int_eq(connect(client, (const struct sockaddr *)&name, sizeof(name)), 0);
    return client;
}

static int bind_udp(uint16_t *ret_port)
{
    struct sockaddr_in name = loopback(0);
    socklen_t size = sizeof(name);
    const int udp = socket(AF_INET, SOCK_DGRAM, 0);

    ck_assert_int_ge(udp, 0);
    ck_assert_int_eq(bind(udp, (const struct sockaddr *)&name, size), 0);
    ck_assert_int_eq(getsockname(udp, (struct sockaddr *)&name, &size), 0);
    *ret_port = ntohs(name.sin_port);
    return udp;
}

static void send_query(int client, const char *name)
{
    ck_assert_int_gt(send(client, bytes, zone_ask(bytes, name, DNS_A, 0), 0), 0);
}

static uint32_t receive(int client)
{
    ck_assert_int_eq(poll(&(struct pollfd){.fd = client, .events = POLLIN}, 1, DEADLINE_MS), 1);
    const ssize_t size = recv(client, bytes, sizeof(bytes), 0);
    ck_assert_int_ge(size, 0);
    return (uint32_t)size;
}

static const char *exchange(int client, const char *name)
{
    send_query(client, name);
    show(bytes, receive(client), &shown);
    return shown.text;
}

/* A busy kernel may deliver loopback datagrams later, but it keeps their order. */
static void await_delivery(void)
{
    uint16_t port = 0;
    const int udp = bind_udp(&port);

    send_query(connect_to(port, SOCK_DGRAM), "consul");
    (void)receive(udp);
}

static void await_timeout(int timeout_ms)
{
    for (int waited_ms = 0; last_timeout_ms != timeout_ms; waited_ms++) {
        ck_assert_msg(waited_ms < DEADLINE_MS, "the loop waits for %d ms", last_timeout_ms);
        (void)poll(NULL, 0, 1);
    }
}

static int descriptors_count(void)
{
    int count = 0;

    for (int descriptor = 0; descriptor < DESCRIPTORS_MAX; descriptor++) {
        count += fcntl(descriptor, F_GETFD) >= 0;
    }
    return count;
}

START_TEST(batch_responds_to_each_sender_and_skips_invalid_messages)
{
    static struct dns_resolver resolver = {.catalog = &catalog};
    static struct dns_datagrams datagrams;
    uint16_t port = 0;
    const int udp = bind_udp(&port);
    const int clients[] = {connect_to(port, SOCK_DGRAM), connect_to(port, SOCK_DGRAM)};

    rk_prng_seed(&resolver.prng, 1);
    ck_assert(!dns_datagrams_init(&datagrams, -1, &resolver));
    ck_assert(dns_datagrams_init(&datagrams, udp, &resolver));
    ck_assert(!dns_datagrams_run(&datagrams));
    ck_assert_int_eq(send(clients[0], "x", 1, 0), 1);
    zone_many = 100;
    for (int i = 0; i < DNS_BATCH; i++) {
        send_query(clients[1], "many.service.consul");
    }
    send_query(clients[0], "n1.node.consul");
    await_delivery();
    ck_assert(dns_datagrams_run(&datagrams));
    ck_assert(!dns_datagrams_run(&datagrams));
    for (int i = 0; i < DNS_BATCH; i++) {
        show(bytes, receive(clients[1]), &shown);
        ck_assert(shown.is_cut);
    }
    show(bytes, receive(clients[0]), &shown);
    ck_assert_str_eq(shown.text, "answer n1.node.consul A 10.0.0.9\n");
}
END_TEST

/* The route back may use another interface. The socket has a wildcard address, but only on loopback. */
START_TEST(response_keeps_the_local_address_but_not_the_interface)
{
    static struct dns_resolver resolver = {.catalog = &catalog};
    static struct dns_datagrams datagrams;
    struct sockaddr_in name = {.sin_family = AF_INET};
    socklen_t size = sizeof(name);
    const int udp = socket(AF_INET, SOCK_DGRAM, 0);
    struct in_pktinfo info;

    ck_assert_int_ge(udp, 0);
    ck_assert_int_eq(setsockopt(udp, SOL_SOCKET, SO_BINDTODEVICE, "lo", sizeof("lo")), 0);
    ck_assert_int_eq(bind(udp, (const struct sockaddr *)&name, size), 0);
    ck_assert_int_eq(getsockname(udp, (struct sockaddr *)&name, &size), 0);
    ck_assert(dns_datagrams_init(&datagrams, udp, &resolver));
    send_query(connect_to(ntohs(name.sin_port), SOCK_DGRAM), "consul");
    await_delivery();
    ck_assert(!dns_datagrams_run(&datagrams));
    const struct cmsghdr *control = datagrams.out[0].msg_hdr.msg_control;
    memcpy(&info, control + 1, sizeof(info));
    ck_assert(info.ipi_ifindex == 0 && info.ipi_spec_dst.s_addr == htonl(INADDR_LOOPBACK));
}
END_TEST

START_TEST(records_have_the_configured_ttl)
{
    struct dns_server *server = start();
    const int client = connect_to(dns_server_port(server), SOCK_DGRAM);

    send_query(client, "n1.node.consul");
    const uint32_t size = receive(client);
    ck_assert_mem_eq(bytes + size - 10, "\0\0\0\x09", 4);
    dns_server_stop(server);
}
END_TEST

START_TEST(servers_shuffle_instances_differently)
{
    static char orders[2][4096];

    zone_many = 25;
    for (int i = 0; i < 2; i++) {
        struct dns_server *server = start();
        const int client = connect_to(dns_server_port(server), SOCK_DGRAM);
        memcpy(orders[i], exchange(client, "many.service.consul"), sizeof(orders[i]) - 1);
        dns_server_stop(server);
    }
    ck_assert_str_ne(orders[0], orders[1]);
}
END_TEST

START_TEST(cache_is_cleared_once_a_second)
{
    struct dns_server *server = start();
    const int client = connect_to(dns_server_port(server), SOCK_DGRAM);

    (void)exchange(client, "web.service.consul");
    clock_ms += 999;
    (void)exchange(client, "web.service.consul");
    ck_assert_uint_eq(walks_count, 1);
    clock_ms++;
    (void)exchange(client, "web.service.consul");
    ck_assert_uint_eq(walks_count, 2);
    dns_server_stop(server);
}
END_TEST

START_TEST(loop_sleeps_until_the_first_connection_expires)
{
    struct dns_server *server = start();
    const int udp = connect_to(dns_server_port(server), SOCK_DGRAM);

    await_timeout(-1);
    const int tcp = connect_to(dns_server_port(server), SOCK_STREAM);
    await_timeout(10000);
    clock_ms += 9999;
    (void)exchange(udp, "consul");
    await_timeout(1);
    clock_ms++;
    ck_assert_uint_eq(receive(tcp), 0);
    await_timeout(-1);
    dns_server_stop(server);
}
END_TEST

START_TEST(stop_closes_all_descriptors)
{
    const int before = descriptors_count();
    struct dns_server *server = start();
    const int tcp = connect_to(dns_server_port(server), SOCK_STREAM);

    await_timeout(10000);
    dns_server_stop(server);
    dns_server_stop(NULL);
    (void)close(tcp);
    ck_assert_int_eq(descriptors_count(), before);
}
END_TEST

START_TEST(failed_start_names_the_cause_and_closes_only_its_own_descriptors)
{
    struct dns_server *server = NULL;
    uint16_t port = 0;
    char address[32];

    (void)bind_udp(&port);
    const int before = descriptors_count();
    ck_assert_int_eq(start_at("no port", &server), RK_INVALID);
    ck_assert_int_eq(descriptors_count(), before);
    (void)snprintf(address, sizeof(address), "127.0.0.1:%u", port);
    error[0] = '\0';
    ck_assert_int_eq(start_at(address, &server), RK_IO);
    ck_assert_ptr_nonnull(strstr(error, "Address already in use"));
    ck_assert_int_eq(descriptors_count(), before);
}
END_TEST

START_TEST(start_fails_cleanly_at_any_descriptor_limit)
{
    const int before = descriptors_count();
    struct dns_server *server = NULL;
    struct rlimit original;
    enum rk_status status = RK_IO;

    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &original), 0);
    for (rlim_t limit = 0; status != RK_OK; limit++) {
        ck_assert(limit < DESCRIPTORS_MAX && descriptors_count() == before);
        (void)setrlimit(RLIMIT_NOFILE, &(struct rlimit){limit, original.rlim_max});
        status = start_at("127.0.0.1:0", &server);
        (void)setrlimit(RLIMIT_NOFILE, &original);
    }
    (void)exchange(connect_to(dns_server_port(server), SOCK_DGRAM), "consul");
    dns_server_stop(server);
}
END_TEST

TEST_SUITE(dns_loop)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, batch_responds_to_each_sender_and_skips_invalid_messages);
    tcase_add_test(tcase, response_keeps_the_local_address_but_not_the_interface);
    tcase_add_test(tcase, records_have_the_configured_ttl);
    tcase_add_test(tcase, servers_shuffle_instances_differently);
    tcase_add_test(tcase, cache_is_cleared_once_a_second);
    tcase_add_test(tcase, loop_sleeps_until_the_first_connection_expires);
    tcase_add_test(tcase, stop_closes_all_descriptors);
    tcase_add_test(tcase, failed_start_names_the_cause_and_closes_only_its_own_descriptors);
    tcase_add_test(tcase, start_fails_cleanly_at_any_descriptor_limit);
}
