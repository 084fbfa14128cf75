/* Parsing of IP addresses and networks. */
#include "base/net/network.h"

#include <check.h>
#include <string.h>

#include "support/run.h"

static bool has(const char *networks, const char *address)
{
    struct rk_networks parsed;
    uint8_t bytes[RK_IP_SIZE];

    ck_assert_msg(rk_networks_parse(networks, &parsed), "%s", networks);
    ck_assert_msg(rk_ip_parse(address, strlen(address), bytes), "%s", address);
    return rk_networks_have(&parsed, bytes);
}

START_TEST(network_has_the_addresses_that_begin_like_it)
{
    ck_assert(has("10.0.0.0/8", "10.255.0.1"));
    ck_assert(!has("10.0.0.0/8", "11.0.0.1"));
    ck_assert(has("192.0.2.128/25", "192.0.2.129"));
    ck_assert(!has("192.0.2.128/25", "192.0.2.127"));
    ck_assert(has("10.0.0.1", "10.0.0.1"));
    ck_assert(!has("10.0.0.1", "10.0.0.2"));
    ck_assert(has("0.0.0.0/0", "203.0.113.9"));
    ck_assert(!has("0.0.0.0/0", "2001:db8::1"));
    ck_assert(has("fd00::/8, 10.0.0.1", "fd12::1"));
    ck_assert(has("fd00::/8, 10.0.0.1", "10.0.0.1"));
}
END_TEST

/* A dual-stack socket reports IPv4 peers as IPv4-mapped addresses. */
START_TEST(mapped_address_is_the_ipv4_one)
{
    ck_assert(has("10.0.0.0/8", "::ffff:10.0.0.1"));
    ck_assert(has("::ffff:10.0.0.0/104", "10.0.0.1"));
}
END_TEST

START_TEST(address_is_written_as_it_was_read)
{
    static const char *const texts[] = {"10.0.0.1", "::1", "2001:db8::5"};
    uint8_t bytes[RK_IP_SIZE];
    char text[RK_IP_TEXT_SIZE];

    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        ck_assert(rk_ip_parse(texts[i], strlen(texts[i]), bytes));
        rk_ip_write(bytes, text);
        ck_assert_str_eq(text, texts[i]);
    }
}
END_TEST

START_TEST(what_is_no_network_is_refused)
{
    static const char *const texts[] = {
        "",          "x",        "10.0.0.1/33",       "10.0.0.0/", "::/129",
        "10.0.0.1,", "10.0.0/8", "10.0.0.1 10.0.0.2", "host:8500", "10.0.0.1/-1"};
    struct rk_networks parsed;

    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        ck_assert_msg(!rk_networks_parse(texts[i], &parsed), "%s", texts[i]);
    }
}
END_TEST

TEST_SUITE(network)
{
    tcase_add_test(tcase, network_has_the_addresses_that_begin_like_it);
    tcase_add_test(tcase, mapped_address_is_the_ipv4_one);
    tcase_add_test(tcase, address_is_written_as_it_was_read);
    tcase_add_test(tcase, what_is_no_network_is_refused);
}
