/* The exact bytes of DNS responses, and the size limits of queries and records (RFC 1035, 6891). */
#include "base/heap.h"
#include "dns/resolve.h"
#include "support/dns_zone.h"
#include "support/run.h"

/* clang-format off */
#define BYTES(text) {.data = (const uint8_t *)(text), .size = sizeof(text) - 1}
#define HEADER(flags, answers, authority, additional) \
    "\x12\x34" flags "\0\1" "\0" answers "\0" authority "\0" additional
#define QUERY(additional) HEADER("\0\0", "\0", "\0", additional)
#define IN        "\0\1"
#define TTL       "\1\2\3\4"
#define APEX      "\6consul\0"
#define NODE_A    "\2n1\4node" APEX "\0\1" IN
#define A_RECORD  "\xc0\x0c" "\0\1" IN TTL "\0\4" "\x0a\0\0\x09"
#define SOA       APEX "\0\6" IN TTL "\0\x32" "\2ns" APEX "\x0ahostmaster" APEX \
                  "\0\0\0\1" "\0\0\x0e\x10" "\0\0\2\x58" "\0\1\x51\x80" "\0\0\0\0"
#define NS_AND_GLUE "\xc0\x0c" "\0\2" IN TTL "\0\x14" "\2n1\4node\3dc1" APEX \
                    "\xc0\x68" "\0\1" IN TTL "\0\4" "\x0a\0\0\x09"
#define OPT(size, code, version) "\0" "\0\x29" size code version "\0\0" "\0\0"
#define CLIENT_OPT OPT("\4\0", "\0", "\0")
#define SERVER_OPT OPT("\x10\0", "\0", "\0")
#define OTHER_RECORD(owner) owner "\0\x10" IN TTL "\0\2" "\1x"
#define LABEL_63  "?abcdefghijklmnopqrstuvwxyzabcdefghijklmnopqrstuvwxyzabcdefghijk"

static const struct {
    struct rk_bytes query;
    struct rk_bytes response;
} exchanges[] = {
    {BYTES(QUERY("\0") NODE_A), BYTES(HEADER("\x84\0", "\1", "\0", "\0") NODE_A A_RECORD)},
    /* The recursion flag is copied, and class ANY is accepted. */
    {BYTES(HEADER("\1\0", "\0", "\0", "\0") "\2n1\4node" APEX "\0\1\0\xff"),
     BYTES(HEADER("\x85\0", "\1", "\0", "\0") "\2n1\4node" APEX "\0\1\0\xff" A_RECORD)},
    /* The low bits of the flags have no meaning in a query. */
    {BYTES(HEADER("\6\xff", "\0", "\0", "\0") NODE_A),
     BYTES(HEADER("\x84\0", "\1", "\0", "\0") NODE_A A_RECORD)},
    {BYTES(QUERY("\0") APEX "\0\6" IN),
     BYTES(HEADER("\x84\0", "\1", "\1", "\1") APEX "\0\6" IN SOA NS_AND_GLUE)},
    {BYTES(QUERY("\0") APEX "\0\xff" IN),
     BYTES(HEADER("\x84\0", "\2", "\0", "\1") APEX "\0\xff" IN SOA NS_AND_GLUE)},
    {BYTES(QUERY("\0") "\1x" APEX "\0\1" IN),
     BYTES(HEADER("\x84\3", "\0", "\1", "\0") "\1x" APEX "\0\1" IN SOA)},
    {BYTES(QUERY("\0") "\2n3\4node" APEX "\0\xff" IN),
     BYTES(HEADER("\x84\0", "\2", "\0", "\0") "\2n3\4node" APEX "\0\xff" IN A_RECORD
           "\xc0\x0c" "\0\x10" IN TTL "\0\x09" "\x08os=linux")},
    {BYTES(QUERY("\0") "\5alias\7service" APEX "\0\5" IN),
     BYTES(HEADER("\x84\0", "\1", "\0", "\0") "\5alias\7service" APEX "\0\5" IN
           "\xc0\x0c" "\0\5" IN TTL "\0\x10" "\2db\7example\3com\0")},
    {BYTES(QUERY("\0") "\0" "\0\2" IN), BYTES(HEADER("\x80\5", "\0", "\0", "\0") "\0" "\0\2" IN)},
    {BYTES(QUERY("\1") NODE_A CLIENT_OPT),
     BYTES(HEADER("\x84\0", "\1", "\0", "\1") NODE_A A_RECORD SERVER_OPT)},
    /* An extended response code in a query is not a version. */
    {BYTES(QUERY("\1") NODE_A OPT("\4\0", "\xff", "\0")),
     BYTES(HEADER("\x84\0", "\1", "\0", "\1") NODE_A A_RECORD SERVER_OPT)},
    /* BADVERS is split between the header and the OPT record. */
    {BYTES(QUERY("\1") NODE_A OPT("\4\0", "\0", "\1")),
     BYTES(HEADER("\x80\0", "\0", "\0", "\1") NODE_A OPT("\x10\0", "\1", "\0"))},
    {BYTES(QUERY("\2") NODE_A CLIENT_OPT CLIENT_OPT),
     BYTES(HEADER("\x80\1", "\0", "\0", "\1") NODE_A SERVER_OPT)},
    /* Other records are skipped in every section, with plain and compressed owner names. */
    {BYTES(HEADER("\0\0", "\1", "\1", "\2") NODE_A OTHER_RECORD("\xc0\x0c")
           OTHER_RECORD("\1x\xc0\x0c") OTHER_RECORD(LABEL_63 "\1y\0") CLIENT_OPT),
     BYTES(HEADER("\x84\0", "\1", "\0", "\1") NODE_A A_RECORD SERVER_OPT)},
    /* Invalid questions are not repeated. */
    {BYTES(QUERY("\0") "\2n1\4no"), BYTES("\x12\x34\x80\1\0\0\0\0\0\0\0\0")},
    /* The opcode is copied. */
    {BYTES(HEADER("\x08\0", "\0", "\0", "\0") NODE_A), BYTES("\x12\x34\x88\4\0\0\0\0\0\0\0\0")},
};
/* clang-format on */

static struct dns_resolver resolver;
static uint8_t response[DNS_MESSAGE_SIZE_MAX];
static uint8_t filler[1024];

static void setup(void)
{
    resolver.catalog = &zone;
    resolver.ttl_s = 0x01020304;
    resolver.is_ready = true;
    rk_prng_seed(&resolver.prng, 1);
    memset(response, 0xee, sizeof(response));
    memset(filler, 'a', sizeof(filler));
}

static struct rk_bytes filler_of(uint32_t size)
{
    return (struct rk_bytes){.data = filler, .size = size};
}

START_TEST(response_has_the_expected_bytes)
{
    const struct rk_bytes expected = exchanges[_i].response;

    ck_assert_uint_eq(dns_resolve(&resolver, exchanges[_i].query, true, response), expected.size);
    ck_assert_mem_eq(response, expected.data, expected.size);
}
END_TEST

/* Parses a copy of the exact size, so that AddressSanitizer detects a read past its end. */
static enum dns_code fault_of(const uint8_t *bytes, uint32_t size)
{
    uint8_t *copy = memcpy(rk_heap_alloc(size), bytes, size);
    struct dns_query query;

    ck_assert(dns_query_read((struct rk_bytes){.data = copy, .size = size}, &query));
    rk_heap_free(copy);
    ck_assert(query.question.size > 0 || query.labels.count == 0);
    return query.fault;
}

START_TEST(every_truncated_query_is_a_format_error)
{
    static const uint8_t query[] =
        QUERY("\3") NODE_A CLIENT_OPT OTHER_RECORD("\1x\xc0\x0c") OTHER_RECORD("\1y\0");

    ck_assert_int_eq(fault_of(query, sizeof(query) - 1), DNS_NO_ERROR);
    for (uint32_t size = DNS_HEADER_SIZE; size < sizeof(query) - 1; size++) {
        ck_assert_int_eq(fault_of(query, size), DNS_BAD_FORMAT);
    }
}
END_TEST

START_TEST(query_has_at_most_16_records)
{
    static const struct rk_bytes start = BYTES(QUERY("\0") NODE_A);
    static const struct rk_bytes record = BYTES(OTHER_RECORD("\0"));
    struct dns_data query = {.size = 0};

    dns_data_bytes(&query, start);
    for (uint8_t count = 1; count <= 17; count++) {
        dns_data_bytes(&query, record);
        query.bytes[11] = count;
        ck_assert_int_eq(fault_of(query.bytes, query.size),
                         count <= 16 ? DNS_NO_ERROR : DNS_BAD_FORMAT);
    }
}
END_TEST

static const struct {
    uint32_t count; /* labels of `size` bytes, which are followed by one of `last_size` bytes */
    uint32_t size;
    uint32_t last_size;
    bool is_valid;
} names[] = {
    {0, 0, 63, true},  {0, 0, 64, false},  {3, 63, 61, true},  {3, 63, 62, false},
    {126, 1, 1, true}, {127, 1, 1, false}, {300, 1, 1, false},
};

/* Unlike dns_data_label(), it accepts any size. */
static void put_label(struct dns_data *data, uint32_t size)
{
    dns_data_bytes(data, (struct rk_bytes){.data = &(uint8_t){(uint8_t)size}, .size = 1});
    dns_data_bytes(data, filler_of(size));
}

START_TEST(query_names_and_labels_are_limited)
{
    static const struct rk_bytes header = BYTES(QUERY("\0"));
    static const struct rk_bytes end = BYTES("\0\0\1" IN);
    struct dns_data query = {.size = 0};

    dns_data_bytes(&query, header);
    for (uint32_t i = 0; i < names[_i].count; i++) {
        put_label(&query, names[_i].size);
    }
    put_label(&query, names[_i].last_size);
    dns_data_bytes(&query, end);
    ck_assert_int_eq(fault_of(query.bytes, query.size),
                     names[_i].is_valid ? DNS_NO_ERROR : DNS_BAD_FORMAT);
}
END_TEST

START_TEST(record_names_and_labels_are_limited)
{
    struct dns_data data = {.size = 0};
    uint32_t size = 0;

    for (uint32_t i = 0; i < names[_i].count; i++) {
        size += names[_i].size;
        filler[size++] = '.';
    }
    dns_data_u16(&data, 0); /* does not count towards the name */
    dns_data_name(&data, filler_of(size + names[_i].last_size));
    ck_assert(data.is_bad != names[_i].is_valid);
}
END_TEST

START_TEST(record_data_is_limited)
{
    struct dns_data data = {.size = 0};

    put_label(&data, 255);
    dns_data_bytes(&data, filler_of((uint32_t)sizeof(data.bytes) - data.size));
    ck_assert(!data.is_bad);
    dns_data_bytes(&data, filler_of(1));
    ck_assert(data.is_bad && data.size == sizeof(data.bytes));
}
END_TEST

/* The owner is empty here, so a record takes 10 bytes more than its data. */
static bool add(struct dns_answer *answer, uint32_t size)
{
    const struct dns_data data = {.size = size - 10};

    return dns_answer_add(answer, DNS_ANSWERS, filler_of(0), DNS_TXT, 0, &data);
}

START_TEST(response_is_filled_to_its_last_byte)
{
    const struct dns_query query = {.has_edns = _i == 1};
    const uint32_t capacity = 512U - DNS_HEADER_SIZE - (query.has_edns ? 11 : 0);
    struct dns_answer answer;

    dns_answer_begin(&answer, &query, response, 512);
    ck_assert(!dns_answer_add(&answer, DNS_ANSWERS, filler_of(0), DNS_TXT, 0,
                              &(struct dns_data){.is_bad = true}));
    ck_assert(add(&answer, capacity));
    ck_assert_uint_eq(dns_answer_end(&answer, DNS_NO_ERROR), 512);
    ck_assert_mem_eq(response + 2, "\x84\0", 2);

    dns_answer_begin(&answer, &query, response, 512);
    ck_assert(!add(&answer, capacity + 1));
    ck_assert(!add(&answer, 10)); /* nothing follows a record that was left out */
    ck_assert_uint_eq(dns_answer_end(&answer, DNS_NO_ERROR), 512 - capacity);
    ck_assert_mem_eq(response + 2, "\x86\0", 2);
}
END_TEST

START_TEST(compression_pointers_reach_16_kib)
{
    uint8_t pointer[2];

    ck_assert(dns_name_at(0x3ffe, pointer));
    ck_assert_mem_eq(pointer, "\xff\xfe", 2);
    ck_assert(dns_name_at(0x3fff, pointer));
    ck_assert(!dns_name_at(0x4000, pointer));
}
END_TEST

START_TEST(udp_response_never_exceeds_4096_bytes)
{
    uint8_t query[512];
    const uint32_t size = zone_ask(query, "many.service.consul", DNS_A, UINT16_MAX);

    zone_many = 1000;
    const uint32_t response_size =
        dns_resolve(&resolver, (struct rk_bytes){.data = query, .size = size}, true, response);
    ck_assert(response_size > 4096 - 16 && response_size <= 4096);
}
END_TEST

TEST_SUITE(dns_wire)
{
    const int names_count = sizeof(names) / sizeof(names[0]);

    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_loop_test(tcase, response_has_the_expected_bytes, 0,
                        sizeof(exchanges) / sizeof(exchanges[0]));
    tcase_add_test(tcase, every_truncated_query_is_a_format_error);
    tcase_add_test(tcase, query_has_at_most_16_records);
    tcase_add_loop_test(tcase, query_names_and_labels_are_limited, 0, names_count);
    tcase_add_loop_test(tcase, record_names_and_labels_are_limited, 0, names_count);
    tcase_add_test(tcase, record_data_is_limited);
    tcase_add_loop_test(tcase, response_is_filled_to_its_last_byte, 0, 2);
    tcase_add_test(tcase, compression_pointers_reach_16_kib);
    tcase_add_test(tcase, udp_response_never_exceeds_4096_bytes);
}
