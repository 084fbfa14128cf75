/* Parsing of valid and malformed DNS queries. */
#include <check.h>

#include "support/dns_zone.h"
#include "support/run.h"

static uint8_t message[512];

static struct rk_bytes asked(const char *name, uint16_t type, uint16_t udp_size)
{
    return (struct rk_bytes){.data = message, .size = zone_ask(message, name, type, udp_size)};
}

START_TEST(question_is_read)
{
    struct dns_query query;

    ck_assert(dns_query_read(asked("Web.service.consul", DNS_SRV, 1232), &query));
    ck_assert_int_eq(query.fault, DNS_NO_ERROR);
    ck_assert_uint_eq(query.id, 7);
    ck_assert(query.wants_recursion);
    ck_assert_uint_eq(query.type, DNS_SRV);
    ck_assert_uint_eq(query.labels.count, 3);
    ck_assert(rk_bytes_equal_text(query.labels.items[0], "Web"));
    ck_assert(query.has_edns);
    ck_assert_uint_eq(query.udp_size, 1232);
}
END_TEST

START_TEST(sender_that_says_nothing_takes_512_bytes)
{
    struct dns_query query;

    ck_assert(dns_query_read(asked("consul", DNS_SOA, 0), &query));
    ck_assert(!query.has_edns);
    ck_assert_uint_eq(query.udp_size, 512);
    ck_assert(dns_query_read(asked("consul", DNS_SOA, 100), &query));
    ck_assert_uint_eq(query.udp_size, 512);
}
END_TEST

/* Responding to a response could cause an endless loop. */
START_TEST(answer_gets_no_answer)
{
    struct rk_bytes question = asked("consul", DNS_A, 0);
    struct dns_query query;

    message[2] |= 0x80;
    ck_assert(!dns_query_read(question, &query));
    question.size = 11;
    ck_assert(!dns_query_read(question, &query));
}
END_TEST

START_TEST(message_that_ends_early_is_a_fault)
{
    const struct rk_bytes whole = asked("web.service.consul", DNS_A, 1232);
    struct dns_query query;

    for (uint32_t size = DNS_HEADER_SIZE; size < whole.size; size++) {
        ck_assert(dns_query_read((struct rk_bytes){.data = message, .size = size}, &query));
        ck_assert_int_eq(query.fault, DNS_BAD_FORMAT);
    }
}
END_TEST

static const struct {
    uint32_t at; /* offset in the message */
    uint8_t byte;
    enum dns_code fault;
} faults[] = {
    {2, 0x10, DNS_NOT_IMPLEMENTED},                           /* unsupported opcode */
    {5, 2, DNS_BAD_FORMAT},                                   /* two questions */
    {5, 0, DNS_BAD_FORMAT},         {7, 200, DNS_BAD_FORMAT}, /* missing records */
    {12, 0xc0, DNS_BAD_FORMAT},                               /* compression pointer */
    {12, 64, DNS_BAD_FORMAT},                                 /* a label that is too long */
    {23, 3, DNS_REFUSED},                                     /* class CHAOS */
    {30, 1, DNS_BAD_VERSION},                                 /* EDNS */
};

START_TEST(fault_is_named)
{
    const struct rk_bytes question = asked("consul", DNS_A, 1232);
    struct dns_query query;

    message[faults[_i].at] = faults[_i].byte;
    ck_assert(dns_query_read(question, &query));
    ck_assert_int_eq(query.fault, faults[_i].fault);
}
END_TEST

/* The response repeats the question, and the labels point into it. */
START_TEST(compressed_name_is_rejected)
{
    static const uint8_t name[] = {1, 'a', 0xc0, 4, 1, 'b', 0};
    struct dns_labels labels;

    ck_assert(!dns_labels_read((struct rk_bytes){.data = name, .size = sizeof(name)}, &labels));
}
END_TEST

START_TEST(longest_name_has_127_labels)
{
    uint8_t name[DNS_NAME_SIZE_MAX + 2] = {0};
    const struct rk_bytes bytes = {.data = name, .size = sizeof(name)};
    struct dns_labels labels;

    memset(name, 1, DNS_NAME_SIZE_MAX - 1);
    ck_assert(dns_labels_read(bytes, &labels));
    ck_assert_uint_eq(labels.count, DNS_LABELS_MAX);
    memset(name, 1, DNS_NAME_SIZE_MAX + 1);
    ck_assert(!dns_labels_read(bytes, &labels));
}
END_TEST

TEST_SUITE(dns_query)
{
    tcase_add_test(tcase, question_is_read);
    tcase_add_test(tcase, sender_that_says_nothing_takes_512_bytes);
    tcase_add_test(tcase, answer_gets_no_answer);
    tcase_add_test(tcase, message_that_ends_early_is_a_fault);
    tcase_add_test(tcase, compressed_name_is_rejected);
    tcase_add_test(tcase, longest_name_has_127_labels);
    tcase_add_loop_test(tcase, fault_is_named, 0, sizeof(faults) / sizeof(faults[0]));
}
