/* DNS over TCP: framing, backpressure, timeouts and eviction. The tests supply the clock. */
#include "dns/streams.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "support/dns_show.h"
#include "support/dns_zone.h"
#include "support/run.h"

enum { TAG = 5 };

static struct dns_catalog catalog;
static struct dns_resolver resolver;
static struct dns_streams streams;
static struct shown shown;
static uint8_t bytes[2 + DNS_MESSAGE_SIZE_MAX];
static uint32_t holds_count;
static uint32_t releases_count;

static bool hold(void *context)
{
    holds_count++;
    return zone.hold(context);
}

static void release(void *context)
{
    (void)context;
    releases_count++;
}

static void setup(void)
{
    catalog = zone;
    catalog.hold = hold;
    catalog.release = release;
    resolver.catalog = &catalog;
    rk_prng_seed(&resolver.prng, 1);
    dns_streams_init(&streams, epoll_create1(0), &resolver);
}

static void teardown(void)
{
    dns_streams_close(&streams);
    (void)close(streams.epoll);
    ck_assert_uint_eq(releases_count, holds_count);
}

/* Returns the client's end. The server's send buffer is too small for a large response. */
static int connect_at(uint64_t now_ms)
{
    const int size = 4096;
    int ends[2];

    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    ck_assert_int_eq(setsockopt(ends[1], SOL_SOCKET, SO_SNDBUF, &size, sizeof(size)), 0);
    dns_streams_add(&streams, ends[1], TAG, now_ms);
    return ends[0];
}

static void run_at(uint64_t now_ms)
{
    struct epoll_event event;

    while (epoll_wait(streams.epoll, &event, 1, 0) == 1) {
        dns_streams_run(&streams, event.data.u32 - TAG, now_ms);
    }
}

static bool is_closed(int client)
{
    const ssize_t got = recv(client, bytes, 1, MSG_PEEK);

    return got == 0 || (got < 0 && errno == ECONNRESET);
}

/* Writes a framed query to `bytes`, padded with zeros to `size` bytes. */
static void frame(const char *name, uint32_t size)
{
    memset(bytes, 0, 2 + size);
    ck_assert_uint_le(zone_ask(bytes + 2, name, DNS_SRV, 0), size);
    bytes[0] = (uint8_t)(size >> 8);
    bytes[1] = (uint8_t)size;
}

static void send_query(int client, const char *name, uint32_t size)
{
    frame(name, size);
    ck_assert_int_eq(send(client, bytes, 2 + size, 0), 2 + size);
}

/* Returns the number of records in the answer section. */
static uint32_t receive_at(int client, uint64_t now_ms)
{
    uint32_t size = 2;

    for (uint32_t at = 0; at < size;) {
        run_at(now_ms);
        const ssize_t got = recv(client, bytes + at, size - at, 0);
        ck_assert_int_gt(got, 0);
        at += (uint32_t)got;
        size = at >= 2 ? 2 + shown_u16(bytes) : size;
    }
    show(bytes + 2, size - 2, &shown);
    return shown.counts[DNS_ANSWERS];
}

START_TEST(query_may_be_split_at_any_byte)
{
    enum { SIZE = 300 };
    const int client = connect_at(0);

    for (size_t first = 1; first < 2 + SIZE; first++) {
        frame("web.service.consul", SIZE);
        ck_assert_int_eq(send(client, bytes, first, 0), (ssize_t)first);
        run_at(0);
        ck_assert_uint_eq(holds_count, first - 1);
        ck_assert_int_gt(send(client, bytes + first, 2 + SIZE - first, 0), 0);
        ck_assert_uint_eq(receive_at(client, 0), 2);
    }
}
END_TEST

START_TEST(query_has_at_most_1024_bytes)
{
    const int client = connect_at(0);

    send_query(client, "web.service.consul", 1024);
    ck_assert_uint_eq(receive_at(client, 0), 2);
    frame("web.service.consul", 1025);
    ck_assert_int_eq(send(client, bytes, 2, 0), 2);
    run_at(0);
    ck_assert(is_closed(client));
}
END_TEST

START_TEST(message_that_is_not_a_query_closes_the_connection)
{
    const int client = connect_at(0);

    ck_assert_int_eq(send(client, "\0\0", 2, 0), 2);
    run_at(0);
    ck_assert(is_closed(client));
}
END_TEST

START_TEST(next_query_waits_until_a_large_response_is_read)
{
    const int client = connect_at(0);

    zone_many = 1000;
    send_query(client, "many.service.consul", 64);
    send_query(client, "web.service.consul", 64);
    run_at(0);
    ck_assert_uint_eq(holds_count, 1);
    ck_assert_uint_eq(receive_at(client, 0), 1000);
    ck_assert_uint_eq(receive_at(client, 0), 2);
}
END_TEST

/* With and without an unsent response. */
START_TEST(disconnect_frees_the_slot)
{
    const int client = connect_at(0);

    zone_many = 1000;
    if (_i == 1) {
        send_query(client, "many.service.consul", 64);
    }
    run_at(0);
    (void)close(client);
    errno = EAGAIN; /* a stale value must not hide the end of the stream */
    run_at(0);
    ck_assert_uint_eq(dns_streams_deadline_ms(&streams), UINT64_MAX);
}
END_TEST

START_TEST(one_connection_does_not_starve_the_others)
{
    const int client = connect_at(0);

    for (int i = 0; i < 12; i++) {
        send_query(client, "web.service.consul", 64);
    }
    dns_streams_run(&streams, 0, 0);
    ck_assert_uint_eq(holds_count, 7); /* eight steps, of which the first is a read */
}
END_TEST

START_TEST(connection_expires_10_s_after_its_last_complete_query)
{
    const int active = connect_at(1000);
    const int idle = connect_at(2000);

    ck_assert_uint_eq(dns_streams_deadline_ms(&streams), 11000);
    send_query(active, "web.service.consul", 64);
    ck_assert_int_eq(send(idle, "", 1, 0), 1);
    ck_assert_uint_eq(receive_at(active, 5000), 2);
    ck_assert_uint_eq(dns_streams_deadline_ms(&streams), 12000);
    dns_streams_expire(&streams, 11999);
    ck_assert(!is_closed(idle));
    dns_streams_expire(&streams, 12000);
    ck_assert(is_closed(idle) && !is_closed(active));
    dns_streams_run(&streams, 1, 12000); /* an event that was already reported */
    ck_assert_uint_eq(dns_streams_deadline_ms(&streams), 15000);
    dns_streams_expire(&streams, 15000);
    ck_assert(is_closed(active));
}
END_TEST

static const uint32_t oldest[] = {0, 1, DNS_STREAMS_MAX - 1};

START_TEST(full_table_evicts_only_the_oldest_connection)
{
    int clients[DNS_STREAMS_MAX + 1];

    for (uint32_t i = 0; i <= DNS_STREAMS_MAX; i++) {
        clients[i] = connect_at(i == oldest[_i] ? 1 : 2);
    }
    for (uint32_t i = 0; i <= DNS_STREAMS_MAX; i++) {
        ck_assert(is_closed(clients[i]) == (i == oldest[_i]));
    }
    dns_streams_close(&streams);
    for (uint32_t i = 0; i <= DNS_STREAMS_MAX; i++) {
        ck_assert(is_closed(clients[i]));
    }
}
END_TEST

START_TEST(descriptor_that_cannot_be_watched_is_closed)
{
    const int file = open("/dev/null", O_RDONLY | O_CLOEXEC);

    dns_streams_add(&streams, file, TAG, 0);
    ck_assert_int_eq(fcntl(file, F_GETFD), -1);
}
END_TEST

/* A daemon that is started without standard input can receive descriptor 0 from accept(). */
START_TEST(descriptor_0_is_an_ordinary_connection)
{
    int ends[2];

    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    ck_assert_int_eq(dup2(ends[1], 0), 0);
    (void)close(ends[1]);
    dns_streams_add(&streams, 0, TAG, 0);
    (void)connect_at(1);
    send_query(ends[0], "web.service.consul", 64);
    ck_assert_uint_eq(receive_at(ends[0], 0), 2);
    ck_assert_uint_eq(dns_streams_deadline_ms(&streams), 10000);
    dns_streams_expire(&streams, 10000);
    ck_assert(is_closed(ends[0]));
}
END_TEST

TEST_SUITE(dns_streams)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, query_may_be_split_at_any_byte);
    tcase_add_test(tcase, query_has_at_most_1024_bytes);
    tcase_add_test(tcase, message_that_is_not_a_query_closes_the_connection);
    tcase_add_test(tcase, next_query_waits_until_a_large_response_is_read);
    tcase_add_loop_test(tcase, disconnect_frees_the_slot, 0, 2);
    tcase_add_test(tcase, one_connection_does_not_starve_the_others);
    tcase_add_test(tcase, connection_expires_10_s_after_its_last_complete_query);
    tcase_add_loop_test(tcase, full_table_evicts_only_the_oldest_connection, 0,
                        sizeof(oldest) / sizeof(oldest[0]));
    tcase_add_test(tcase, descriptor_that_cannot_be_watched_is_closed);
    tcase_add_test(tcase, descriptor_0_is_an_ordinary_connection);
}
