/* Records for unusual catalog contents: host names as addresses, invalid names, long metadata. */
#include "dns/resolve.h"
#include "support/dns_show.h"
#include "support/dns_zone.h"
#include "support/run.h"

#define NO_DATA "authority consul SOA ns.consul\n"

static struct dns_catalog catalog;
static struct dns_resolver resolver;
static struct shown shown;
static struct dns_node node;
static const char *addresses[3];

static bool node_find(void *context, struct rk_bytes name, struct dns_node *ret)
{
    (void)context;
    (void)name;
    *ret = node;
    return true;
}

static struct dns_owner owner_of(void *context, struct rk_bytes address)
{
    (void)context;
    return (struct dns_owner){.kind = rk_bytes_equal_text(address, "10.0.0.9") ? DNS_OWNER_NODE
                                                                               : DNS_OWNER_UNKNOWN,
                              .name = node.name};
}

static void instances(void *context, struct rk_bytes service, struct rk_bytes tag,
                      void (*take)(void *of, const struct dns_instance *instance), void *of)
{
    (void)context;
    (void)service;
    (void)tag;
    for (size_t i = 0; addresses[i] != NULL; i++) {
        take(of, &(struct dns_instance){.address = bytes_of(addresses[i]), .port = 80});
    }
}

static void setup(void)
{
    catalog = zone;
    catalog.node = node_find;
    catalog.owner_of = owner_of;
    catalog.instances = instances;
    resolver.catalog = &catalog;
    resolver.is_ready = true;
    rk_prng_seed(&resolver.prng, 1);
    node = (struct dns_node){.name = bytes_of("a.b"), .address = bytes_of("10.0.0.9")};
}

static const char *query(const char *name, uint16_t type)
{
    static uint8_t response[DNS_MESSAGE_SIZE_MAX];
    uint8_t message[512];
    const struct rk_bytes bytes = {.data = message, .size = zone_ask(message, name, type, 0)};

    show(response, dns_resolve(&resolver, bytes, true, response), &shown);
    return shown.text;
}

static const struct {
    const char *addresses[2];
    uint16_t type;
    const char *records;
} services[] = {
    {{"two..dots"}, DNS_SRV, NO_DATA},
    {{"two..dots"}, DNS_A, NO_DATA},
    {{"two..dots", "db."}, DNS_SRV, "answer s.service.consul SRV 0 0 80 db\n"},
    {{"two..dots", "db."}, DNS_AAAA, "answer s.service.consul CNAME db\n"},
    {{"db"}, DNS_TXT, NO_DATA},
    {{"db", "10.0.0.1"}, DNS_AAAA, NO_DATA},
    {{"db", "10.0.0.1"}, DNS_CNAME, NO_DATA},
    /* These two addresses have the same bytes. */
    {{"a00:1::", "10.0.0.1"}, DNS_A, "answer s.service.consul A 10.0.0.1\n"},
    {{"10.0.0.1"},
     DNS_ANY,
     "answer s.service.consul A 10.0.0.1\n"
     "answer s.service.consul SRV 0 0 80 0a000001.addr.dc1.consul\n"
     "additional 0a000001.addr.dc1.consul A 10.0.0.1\n"},
};

START_TEST(service_has_the_same_records_in_any_order_of_its_instances)
{
    memcpy(addresses, services[_i].addresses, sizeof(services[_i].addresses));
    for (int i = 0; i < 16; i++) {
        ck_assert_str_eq(query("s.service.consul", services[_i].type), services[_i].records);
        ck_assert_int_eq(shown.code, DNS_NO_ERROR);
    }
}
END_TEST

START_TEST(only_an_untagged_name_with_an_underscore_exists_without_instances)
{
    addresses[0] = NULL;
    (void)query("_tcp.service.consul", DNS_SRV);
    ck_assert_int_eq(shown.code, DNS_NO_ERROR);
    (void)query("v._tcp.service.consul", DNS_SRV);
    ck_assert_int_eq(shown.code, DNS_NO_NAME);
}
END_TEST

START_TEST(node_with_a_host_name_is_an_alias)
{
    node.address = bytes_of("host.example");
    ck_assert_str_eq(query("n.node.consul", DNS_AAAA), "answer n.node.consul CNAME host.example\n");
    node.address = bytes_of("two..dots");
    ck_assert_str_eq(query("n.node.consul", DNS_A), NO_DATA);
}
END_TEST

START_TEST(alias_stands_alone)
{
    node.address = bytes_of("host.example");
    node.meta = bytes_of("a=b");
    ck_assert_str_eq(query("n.node.consul", DNS_TXT), "answer n.node.consul TXT a=b\n");
    ck_assert_str_eq(query("n.node.consul", DNS_ANY), "answer n.node.consul CNAME host.example\n");
}
END_TEST

START_TEST(tagged_addresses_take_precedence_if_they_are_valid)
{
    node.tagged = (struct dns_tagged){.ipv4 = bytes_of("fd00::4"), .ipv6 = bytes_of("fd00::6")};
    ck_assert_str_eq(query("n.node.consul", DNS_ANY),
                     "answer n.node.consul A 10.0.0.9\nanswer n.node.consul AAAA fd00::6\n");
    node.tagged.ipv4 = bytes_of("10.0.0.4");
    ck_assert_str_eq(query("n.node.consul", DNS_A), "answer n.node.consul A 10.0.0.4\n");
}
END_TEST

START_TEST(metadata_is_quoted_unless_its_key_says_otherwise)
{
    node.meta = bytes_of("a=b`c");
    ck_assert_str_eq(query("n.node.consul", DNS_TXT), "answer n.node.consul TXT a=b``c\n");
    node.meta = bytes_of("RFC1035-a=b`c");
    ck_assert_str_eq(query("n.node.consul", DNS_TXT), "answer n.node.consul TXT b`c\n");
}
END_TEST

START_TEST(long_metadata_is_split_into_strings)
{
    uint8_t meta[4096];

    memset(meta, 'v', sizeof(meta));
    meta[1] = '=';
    node.meta = (struct rk_bytes){.data = meta, .size = 255};
    ck_assert_uint_eq(strlen(query("n.node.consul", DNS_TXT)),
                      strlen("answer n.node.consul TXT \n") + 255);
    node.meta.size = 256;
    ck_assert_str_eq(strchr(query("n.node.consul", DNS_TXT), '|'), "|v\n");
    node.meta.size = sizeof(meta);
    ck_assert_str_eq(query("n.node.consul", DNS_TXT), NO_DATA);
    node.meta.size = 1; /* a key without a value */
    ck_assert_str_eq(query("n.node.consul", DNS_TXT), NO_DATA);
}
END_TEST

START_TEST(truncated_response_does_not_claim_that_there_is_no_data)
{
    char name[256];
    uint8_t meta[255];

    memset(meta, 'v', sizeof(meta));
    meta[1] = '=';
    node.meta = (struct rk_bytes){.data = meta, .size = sizeof(meta)};
    (void)snprintf(name, sizeof(name), "%059d.%059d.%059d.%059d.node.consul", 0, 0, 0, 0);
    ck_assert_str_eq(query(name, DNS_TXT), "");
    ck_assert(shown.is_cut);
}
END_TEST

START_TEST(reverse_name_has_only_a_pointer_record)
{
    ck_assert_str_eq(query("9.0.0.10.in-addr.arpa", DNS_PTR),
                     "answer 9.0.0.10.in-addr.arpa PTR a.b.node.dc1.consul\n");
    ck_assert_str_eq(query("9.0.0.10.in-addr.arpa", DNS_A), "");
    ck_assert_int_eq(shown.code, DNS_NO_ERROR);
    (void)query("8.0.0.10.in-addr.arpa", DNS_PTR);
    ck_assert_int_eq(shown.code, DNS_FAILED); /* the index is incomplete */
}
END_TEST

START_TEST(foreign_name_is_refused_before_the_catalog_is_ready)
{
    resolver.is_ready = false;
    (void)query("example.com", DNS_A);
    ck_assert_int_eq(shown.code, DNS_REFUSED);
}
END_TEST

TEST_SUITE(dns_records)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_loop_test(tcase, service_has_the_same_records_in_any_order_of_its_instances, 0,
                        sizeof(services) / sizeof(services[0]));
    tcase_add_test(tcase, only_an_untagged_name_with_an_underscore_exists_without_instances);
    tcase_add_test(tcase, node_with_a_host_name_is_an_alias);
    tcase_add_test(tcase, alias_stands_alone);
    tcase_add_test(tcase, tagged_addresses_take_precedence_if_they_are_valid);
    tcase_add_test(tcase, metadata_is_quoted_unless_its_key_says_otherwise);
    tcase_add_test(tcase, long_metadata_is_split_into_strings);
    tcase_add_test(tcase, truncated_response_does_not_claim_that_there_is_no_data);
    tcase_add_test(tcase, reverse_name_has_only_a_pointer_record);
    tcase_add_test(tcase, foreign_name_is_refused_before_the_catalog_is_ready);
}
