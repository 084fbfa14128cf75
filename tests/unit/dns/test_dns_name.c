/* Classification of query names, and the addresses that they encode. */
#include "dns/name.h"

#include <ctype.h>

#include "dns/address.h"
#include "support/dns_zone.h"
#include "support/run.h"

#define NIBBLES_31 "e.d.c.b.a.9.8.7.6.5.4.3.2.1.0.1.1.1.1.2.2.2.2.3.3.3.3.0.0.d.f"

static const struct {
    const char *query;
    enum dns_name_kind kind;
    const char *name; /* NULL: unspecified */
    const char *tag;
} cases[] = {
    {"", DNS_NAME_FOREIGN, NULL, ""},
    {"consu", DNS_NAME_FOREIGN, NULL, ""},
    {"consuls", DNS_NAME_FOREIGN, NULL, ""},
    {"consul", DNS_NAME_APEX, NULL, ""},
    {"dc1.consul", DNS_NAME_EMPTY, NULL, ""},
    {"ns.x.consul", DNS_NAME_UNKNOWN, NULL, ""},
    {"dc1.x.consul", DNS_NAME_UNKNOWN, NULL, ""},
    {"x.dc1.consul", DNS_NAME_UNKNOWN, NULL, ""},
    {"x.y.dc1.consul", DNS_NAME_UNKNOWN, NULL, ""},
    {"0a000001.x.consul", DNS_NAME_UNKNOWN, NULL, ""},
    {"node.dc1.consul", DNS_NAME_EMPTY, NULL, ""},
    {"dc1.service.consul", DNS_NAME_SERVICE, "dc1", ""},
    {"A.Z.Web.service.consul", DNS_NAME_SERVICE, "web", "a.z"},
    {"_web._TCP.service.consul", DNS_NAME_SERVICE, "web", ""},
    {"_web._udp.service.consul", DNS_NAME_SERVICE, "web", ""},
    {"_web._V1.service.consul", DNS_NAME_SERVICE, "web", "v1"},
    {"_v1.web.service.consul", DNS_NAME_SERVICE, "web", "_v1"},
    {"v1._web.service.consul", DNS_NAME_SERVICE, "_web", "v1"},
    {"_a._b._c.service.consul", DNS_NAME_SERVICE, "_c", "_a._b"},
    {"Host.Example.node.dc1.consul", DNS_NAME_NODE, "host.example", ""},
    {"web.service.dc1.dc.consul", DNS_NAME_SERVICE, "web", ""},
    {"web.service.dc2.dc.consul", DNS_NAME_UNKNOWN, NULL, ""},
    {"dc1.dc.consul", DNS_NAME_EMPTY, NULL, ""},
    {"dc.consul", DNS_NAME_EMPTY, NULL, ""},
    {"ns.consul", DNS_NAME_SERVICE, "consul", ""},
    {"_web._tcp.consul", DNS_NAME_SERVICE, "web", ""},
    {"_web._v1.dc1.consul", DNS_NAME_SERVICE, "web", "v1"},
    {"_tcp.consul", DNS_NAME_EMPTY, NULL, ""},
    {"web._tcp.consul", DNS_NAME_UNKNOWN, NULL, ""},
    {"_a._b._c.consul", DNS_NAME_UNKNOWN, NULL, ""},
    {"A.b.query.dc1.consul", DNS_NAME_QUERY, "a.b", ""},
    {"_a.b._any.query.consul", DNS_NAME_QUERY, "a.b", ""},
    {"_a.b.query.consul", DNS_NAME_QUERY, "_a.b", ""},
    {"query.consul", DNS_NAME_EMPTY, NULL, ""},
    {"09afAF90.addr.consul", DNS_NAME_ADDRESS, "9.175.175.144", ""},
    {"fd003333222211110123456789abcdef.addr.consul", DNS_NAME_ADDRESS,
     "fd00:3333:2222:1111:123:4567:89ab:cdef", ""},
    {"0a0000010.addr.consul", DNS_NAME_UNKNOWN, NULL, ""},
    {"4.3.2.1.IN-ADDR.arpa", DNS_NAME_REVERSE, "1.2.3.4", ""},
    {"4.3.2.x.in-addr.arpa", DNS_NAME_UNKNOWN, NULL, ""},
    {"3.2.1.in-addr.arpa", DNS_NAME_FOREIGN, NULL, ""},
    {"4.3.2.1.in-addr.org", DNS_NAME_FOREIGN, NULL, ""},
    {"4.3.2.1.ip6.arpa", DNS_NAME_FOREIGN, NULL, ""},
    {"4.3.2.1.in-addr.arpa.org", DNS_NAME_FOREIGN, NULL, ""},
    {"F." NIBBLES_31 ".ip6.arpa", DNS_NAME_REVERSE, "fd00:3333:2222:1111:123:4567:89ab:cdef", ""},
    {"ff." NIBBLES_31 ".ip6.arpa", DNS_NAME_UNKNOWN, NULL, ""},
    {NIBBLES_31 ".ip6.arpa", DNS_NAME_FOREIGN, NULL, ""},
    {"f." NIBBLES_31 ".ip6.org", DNS_NAME_FOREIGN, NULL, ""},
    {"f." NIBBLES_31 ".in-addr.arpa", DNS_NAME_FOREIGN, NULL, ""},
    {"f." NIBBLES_31 ".ip6.arpa.org", DNS_NAME_FOREIGN, NULL, ""},
};

static struct dns_name parse(const char *text, const char *datacenter)
{
    uint8_t message[512];
    const uint32_t size = zone_ask(message, text, DNS_A, 0);
    struct dns_query query;
    struct dns_name name;

    ck_assert(dns_query_read((struct rk_bytes){.data = message, .size = size}, &query));
    memset(&name, 'x', sizeof(name));
    dns_name_read(&query.labels, datacenter, &name);
    return name;
}

START_TEST(name_is_classified)
{
    const struct dns_name name = parse(cases[_i].query, "dc1");

    ck_assert_int_eq(name.kind, cases[_i].kind);
    ck_assert_str_eq(name.tag, cases[_i].tag);
    if (cases[_i].name != NULL) {
        ck_assert_str_eq(name.name, cases[_i].name);
    }
}
END_TEST

START_TEST(keyword_takes_precedence_over_a_datacenter_of_the_same_name)
{
    ck_assert_int_eq(parse("service.node.consul", "node").kind, DNS_NAME_NODE);
}
END_TEST

START_TEST(address_names_consist_of_hexadecimal_digits)
{
    for (int character = '!'; character <= '~'; character++) {
        char text[] = "00000000.addr.consul";
        text[_i] = (char)character;
        ck_assert((parse(text, "dc1").kind == DNS_NAME_ADDRESS) == (isxdigit(character) != 0));
    }
}
END_TEST

START_TEST(srv_target_encodes_every_digit_of_the_address)
{
    /* The longest notation of an IPv6 address. */
    const struct dns_address address =
        dns_address_parse(bytes_of("0123:4567:89ab:cdef:fedc:ba98:255.254.253.252"));
    static const char expected[] = " 0123456789abcdeffedcba98fffefdfc\4addr\2eu\6consul";
    struct dns_data data = {.size = 0};

    dns_address_put_name(&address, "eu", &data);
    ck_assert_uint_eq(data.size, sizeof(expected));
    ck_assert_mem_eq(data.bytes, expected, sizeof(expected));
}
END_TEST

START_TEST(long_text_is_a_host_name)
{
    uint8_t text[64];

    memset(text, '1', sizeof(text));
    for (uint32_t size = 0; size <= sizeof(text); size++) {
        ck_assert_int_eq(dns_address_parse((struct rk_bytes){text, size}).type, DNS_CNAME);
    }
}
END_TEST

TEST_SUITE(dns_name)
{
    tcase_add_loop_test(tcase, name_is_classified, 0, sizeof(cases) / sizeof(cases[0]));
    tcase_add_test(tcase, keyword_takes_precedence_over_a_datacenter_of_the_same_name);
    tcase_add_loop_test(tcase, address_names_consist_of_hexadecimal_digits, 6, 8);
    tcase_add_test(tcase, srv_target_encodes_every_digit_of_the_address);
    tcase_add_test(tcase, long_text_is_a_host_name);
}
