/* Host names outside the zone are resolved through recursors. The tests play the recursors and supply the clock. */
#include "dns/recursor.h"

#include <poll.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "dns/streams.h"
#include "dns/upstream.h"
#include "support/dns_show.h"
#include "support/dns_zone.h"
#include "support/run.h"

enum { DEADLINE_MS = 10000, SERVERS = 2, TAG_STREAMS = DNS_RECURSIONS_MAX };

/* clang-format off */
#define BYTES(text) {.data = (const uint8_t *)(text), .size = sizeof(text) - 1}
#define HOST "\2db\7example\3com\0"
#define QUESTION HOST "\0\1\0\1"
/* The first two bytes stand for the ID. */
#define REPLY(flags, count) "ID" flags "\0\1\0" count "\0\0\0\0"
#define ASKED "\xc0\x0c"
#define A(owner, last) owner "\0\1\0\1" "\0\0\0\x14" "\0\4" "\x7f\0\0" last
#define CNAME(owner, size, target) owner "\0\5\0\1" "\0\0\0\x0a" "\0" size target
#define OK "\x81\x80"

static const struct rk_bytes good = BYTES(REPLY(OK, "\1") QUESTION A(ASKED, "\7"));
static const struct rk_bytes refused = BYTES(REPLY("\x81\x85", "\0") QUESTION);

static const struct {
    struct rk_bytes message;
    enum dns_upstream_result result;
    uint32_t count;
    uint32_t ttl_s;
} replies[] = {
    {BYTES(REPLY(OK, "\2") QUESTION A(ASKED, "\7") A("\2DB\7example\3com\0", "\6")), DNS_UPSTREAM_RESOLVED, 2, 20},
    {BYTES(REPLY(OK, "\2") QUESTION CNAME(ASKED, "\4", "\1x\xc0\x0f") A("\1x\xc0\x0f", "\7")), DNS_UPSTREAM_RESOLVED, 1, 10},
    /* Records of other names are ignored. */
    {BYTES(REPLY(OK, "\1") QUESTION A("\1x\xc0\x0f", "\7")), DNS_UPSTREAM_RESOLVED, 0, UINT32_MAX},
    {BYTES(REPLY("\x81\x83", "\0") QUESTION), DNS_UPSTREAM_RESOLVED, 0, UINT32_MAX},
    /* Truncated, with and without an address. */
    {BYTES(REPLY("\x83\x80", "\2") QUESTION A(ASKED, "\7")), DNS_UPSTREAM_RESOLVED, 1, 20},
    {BYTES(REPLY("\x83\x80", "\0") QUESTION), DNS_UPSTREAM_FAILED, 0, 0},
    {BYTES(REPLY("\x81\x82", "\0") QUESTION), DNS_UPSTREAM_FAILED, 0, 0},
    {BYTES(REPLY(OK, "\2") QUESTION A(ASKED, "\7")), DNS_UPSTREAM_FAILED, 0, 0},
    /* A pointer to itself, and an address of the wrong size. */
    {BYTES(REPLY(OK, "\1") QUESTION A("\xc0\x20", "\7")), DNS_UPSTREAM_FAILED, 0, 0},
    {BYTES(REPLY(OK, "\1") QUESTION ASKED "\0\1\0\1\0\0\0\0\0\1" "x"), DNS_UPSTREAM_FAILED, 0, 0},
    {BYTES(REPLY(OK, "\1") QUESTION ASKED "\0\1\0\1\0\0\0\0\0\5" "xxxxx"), DNS_UPSTREAM_FAILED, 0, 0},
    /* An address and an alias without data. */
    {BYTES(REPLY(OK, "\1") QUESTION ASKED "\0\1\0\1\0\0\0\0\0\0"), DNS_UPSTREAM_FAILED, 0, 0},
    {BYTES(REPLY(OK, "\1") QUESTION CNAME(ASKED, "\0", "")), DNS_UPSTREAM_FAILED, 0, 0},
    /* Another ID, a query, another name, another type. */
    {BYTES("id" OK "\0\1\0\0\0\0\0\0" QUESTION), DNS_UPSTREAM_UNRELATED, 0, 0},
    {BYTES(REPLY("\1\0", "\0") QUESTION), DNS_UPSTREAM_UNRELATED, 0, 0},
    {BYTES(REPLY(OK, "\0") "\2dc\7example\3com\0" "\0\1\0\1"), DNS_UPSTREAM_UNRELATED, 0, 0},
    {BYTES(REPLY(OK, "\0") HOST "\0\x1c\0\1"), DNS_UPSTREAM_UNRELATED, 0, 0},
};
/* clang-format on */

#define ALIAS    "answer alias.service.consul CNAME db.example.com\n"
#define RESOLVED ALIAS "answer db.example.com A 127.0.0.7\n"

static struct dns_resolver resolver;
static struct dns_streams streams;
static struct shown shown;
static int epoll;
static int servers[SERVERS];
static uint8_t response[DNS_MESSAGE_SIZE_MAX];
static uint32_t response_size;
static uint32_t deliveries_count;

struct received {
    int server;
    struct sockaddr_in sender;
    uint8_t message[512];
};

static void setup(void)
{
    struct rk_ip_ports addresses = {.count = SERVERS};

    for (uint32_t i = 0; i < SERVERS; i++) {
        struct sockaddr_in name = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
        socklen_t size = sizeof(name);
        servers[i] = socket(AF_INET, SOCK_DGRAM, 0);
        ck_assert_int_eq(bind(servers[i], (struct sockaddr *)&name, size), 0);
        ck_assert_int_eq(getsockname(servers[i], (struct sockaddr *)&name, &size), 0);
        ck_assert(rk_ip_parse("127.0.0.1", 9, addresses.items[i].address));
        addresses.items[i].port = ntohs(name.sin_port);
    }
    epoll = epoll_create1(0);
    resolver.catalog = &zone;
    resolver.is_ready = true;
    resolver.ttl_s = 30;
    resolver.recursor = dns_recursor_new(&addresses, epoll, 0);
    rk_prng_seed(&resolver.prng, 1);
    dns_streams_init(&streams, epoll, &resolver);
    deliveries_count = 0;
}

static void teardown(void)
{
    dns_recursor_free(resolver.recursor);
    dns_streams_close(&streams);
    (void)close(epoll);
    for (uint32_t i = 0; i < SERVERS; i++) {
        (void)close(servers[i]);
    }
}

static void deliver(struct dns_client *client, struct rk_bytes bytes)
{
    (void)client;
    rk_bytes_copy(response, bytes);
    response_size = bytes.size;
    show(response, response_size, &shown);
    deliveries_count++;
}

static void resolve(const char *name, uint16_t type)
{
    uint8_t query[512];
    const struct rk_bytes message = {.data = query, .size = zone_ask(query, name, type, 0)};

    response_size = dns_resolve(&resolver, message, true, response);
}

static bool start(void)
{
    resolve("alias.service.consul", DNS_A);
    return dns_recursor_start(resolver.recursor, &resolver.unresolved,
                              &(struct dns_client){.deliver = deliver}, 0);
}

static void wait_readable(int fd)
{
    ck_assert_int_eq(poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, DEADLINE_MS), 1);
}

static struct received receive(uint32_t server)
{
    struct received it = {.server = servers[server]};
    socklen_t size = sizeof(it.sender);

    wait_readable(it.server);
    ck_assert_int_gt(recvfrom(it.server, it.message, sizeof(it.message), 0,
                              (struct sockaddr *)&it.sender, &size),
                     0);
    ck_assert_mem_eq(it.message + DNS_HEADER_SIZE, QUESTION, sizeof(QUESTION) - 1);
    return it;
}

static void run_events(void)
{
    struct epoll_event event;

    for (int wait_ms = DEADLINE_MS; epoll_wait(epoll, &event, 1, wait_ms) == 1; wait_ms = 0) {
        if (event.data.u32 >= TAG_STREAMS) {
            dns_streams_run(&streams, event.data.u32 - TAG_STREAMS, 0);
        } else {
            dns_recursor_run(resolver.recursor, event.data.u32, 0);
        }
    }
}

static void send_reply(struct received to, struct rk_bytes message)
{
    memcpy(to.message + 2, message.data + 2, message.size - 2);
    ck_assert_int_gt(sendto(to.server, to.message, message.size, 0, (struct sockaddr *)&to.sender,
                            sizeof(to.sender)),
                     0);
}

static void reply(struct received to, struct rk_bytes message)
{
    send_reply(to, message);
    run_events();
}

static uint32_t alias_ttl_s(void)
{
    return shown_u16(response + DNS_HEADER_SIZE + sizeof(".alias.service.consul") + 4 + 8);
}

START_TEST(reply_is_validated)
{
    const struct dns_upstream_query query = {
        .id = 'I' << 8 | 'D', .type = DNS_A, .name = BYTES(HOST)};
    struct dns_upstream_addresses addresses;

    ck_assert_int_eq(dns_upstream_read(&query, replies[_i].message, &addresses),
                     replies[_i].result);
    if (replies[_i].result == DNS_UPSTREAM_RESOLVED) {
        ck_assert_uint_eq(addresses.count, replies[_i].count);
        ck_assert_uint_eq(addresses.ttl_s, replies[_i].ttl_s);
    }
}
END_TEST

START_TEST(only_address_queries_for_catalog_names_need_a_recursor)
{
    resolve("alias.service.consul", DNS_AAAA);
    ck_assert_uint_eq(resolver.unresolved.type, DNS_AAAA);
    ck_assert_uint_eq(alias_ttl_s(), 0);
    resolve("db.example.com", DNS_A);
    ck_assert_uint_eq(resolver.unresolved.type, 0);
    resolve("hop1.service.consul", DNS_A);
    ck_assert_uint_eq(resolver.unresolved.type, 0);
}
END_TEST

START_TEST(addresses_follow_the_alias)
{
    ck_assert(start());
    reply(receive(0), good);
    ck_assert_str_eq(shown.text, RESOLVED);
    ck_assert_uint_eq(alias_ttl_s(), 30);
    ck_assert_uint_eq(shown_u16(response + response_size - 8), 20); /* the lower TTL */
    ck_assert_uint_eq(dns_recursor_deadline_ms(resolver.recursor), UINT64_MAX);
}
END_TEST

START_TEST(reply_with_another_id_or_sender_is_ignored)
{
    ck_assert(start());
    const struct received query = receive(0);
    struct received wrong = query;
    wrong.server = servers[1];
    send_reply(wrong, good);
    wrong = query;
    wrong.message[0] ^= 1;
    reply(wrong, good);
    ck_assert_uint_eq(deliveries_count, 0);
    reply(query, good);
    ck_assert_uint_eq(deliveries_count, 1);
}
END_TEST

START_TEST(server_that_failed_is_no_longer_asked_first)
{
    ck_assert(start());
    reply(receive(0), refused);
    reply(receive(1), good);
    ck_assert(start());
    reply(receive(1), good);
    ck_assert_uint_eq(deliveries_count, 2);
}
END_TEST

START_TEST(alias_is_sent_alone_after_the_last_timeout)
{
    ck_assert(start());
    for (uint32_t i = 0; i < DNS_RECURSION_ATTEMPTS; i++) {
        const uint64_t deadline_ms = (i + 1ULL) * DNS_RECURSION_TIMEOUT_MS;
        (void)receive(i % SERVERS);
        dns_recursor_expire(resolver.recursor, deadline_ms - 1);
        ck_assert_uint_eq(dns_recursor_deadline_ms(resolver.recursor), deadline_ms);
        dns_recursor_expire(resolver.recursor, deadline_ms);
    }
    ck_assert_uint_eq(deliveries_count, 1);
    ck_assert_str_eq(shown.text, ALIAS);
    ck_assert_uint_eq(alias_ttl_s(), 0);
}
END_TEST

START_TEST(recursions_are_limited_and_have_different_ids)
{
    uint32_t steps_of_one = 0;
    uint32_t last_id = 0;

    for (uint32_t i = 0; i < DNS_RECURSIONS_MAX; i++) {
        ck_assert(start());
        const struct received query = receive(0);
        steps_of_one += shown_u16(query.message) - last_id <= 1;
        last_id = shown_u16(query.message);
    }
    ck_assert_uint_lt(steps_of_one, 8);
    ck_assert(!start());
}
END_TEST

static int connect_and_send(const char *const *names, uint32_t count)
{
    uint8_t query[512] = {0};
    int ends[2];

    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
    dns_streams_add(&streams, ends[1], TAG_STREAMS, 0);
    for (uint32_t i = 0; i < count; i++) {
        query[1] = (uint8_t)zone_ask(query + 2, names[i], DNS_A, 0);
        ck_assert_int_gt(write(ends[0], query, 2U + query[1]), 0);
    }
    run_events();
    return ends[0];
}

static const char *read_response(int client)
{
    ck_assert_int_eq(read(client, response, 2), 2);
    response_size = shown_u16(response);
    ck_assert_int_eq(read(client, response, response_size), response_size);
    show(response, response_size, &shown);
    return shown.text;
}

static const char *const pipeline[] = {"alias.service.consul", "n1.node.consul"};

/* RFC 7766 6.2.1.1: clients match responses by their IDs. */
START_TEST(later_query_overtakes_a_recursion)
{
    const int client = connect_and_send(pipeline, 2);

    ck_assert_str_eq(read_response(client), "answer n1.node.consul A 10.0.0.9\n");
    ck_assert_int_eq(read(client, response, 1), -1);
    reply(receive(0), good);
    ck_assert_str_eq(read_response(client), RESOLVED);
    (void)close(client);
}
END_TEST

START_TEST(connection_with_many_recursions_waits_for_one)
{
    const char *names[DNS_STREAM_DEFERRED_MAX + 1];

    for (uint32_t i = 0; i <= DNS_STREAM_DEFERRED_MAX; i++) {
        names[i] = pipeline[i == DNS_STREAM_DEFERRED_MAX];
    }
    const int client = connect_and_send(names, DNS_STREAM_DEFERRED_MAX + 1);
    ck_assert_int_eq(read(client, response, 1), -1);
    reply(receive(0), good);
    ck_assert_str_eq(read_response(client), RESOLVED);
    ck_assert_str_eq(read_response(client), "answer n1.node.consul A 10.0.0.9\n");
    (void)close(client);
}
END_TEST

START_TEST(response_of_a_closed_connection_does_not_reach_its_successor)
{
    (void)close(connect_and_send(pipeline, 1));
    const struct received first = receive(0);
    dns_streams_expire(&streams, DNS_STREAM_TIMEOUT_MS);
    const int client = connect_and_send(pipeline, 1);

    reply(first, good);
    ck_assert_int_eq(read(client, response, 1), -1);
    (void)close(client);
}
END_TEST

TEST_SUITE(dns_recursor)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, reply_is_validated, 0, sizeof(replies) / sizeof(replies[0]));
    tcase_add_test(tcase, only_address_queries_for_catalog_names_need_a_recursor);
    tcase_add_test(tcase, addresses_follow_the_alias);
    tcase_add_test(tcase, reply_with_another_id_or_sender_is_ignored);
    tcase_add_test(tcase, server_that_failed_is_no_longer_asked_first);
    tcase_add_test(tcase, alias_is_sent_alone_after_the_last_timeout);
    tcase_add_test(tcase, recursions_are_limited_and_have_different_ids);
    tcase_add_test(tcase, later_query_overtakes_a_recursion);
    tcase_add_test(tcase, connection_with_many_recursions_waits_for_one);
    tcase_add_test(tcase, response_of_a_closed_connection_does_not_reach_its_successor);
}
