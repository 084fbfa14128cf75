/* Resolution of DNS queries against the catalog. */
#include "dns/resolve.h"

#include "support/dns_show.h"
#include "support/dns_zone.h"
#include "support/run.h"

static struct dns_resolver resolver;
static uint8_t answer[DNS_MESSAGE_SIZE_MAX];
static struct shown shown;
static uint32_t answer_size;

static void setup(void)
{
    resolver.catalog = &zone;
    resolver.ttl_s = 0;
    resolver.is_ready = true;
    rk_prng_seed(&resolver.prng, 1);
    zone_many = 3;
}

static const char *ask_over(bool is_udp, const char *name, uint16_t type, uint16_t udp_size)
{
    uint8_t question[512];
    const uint32_t size = zone_ask(question, name, type, udp_size);

    answer_size =
        dns_resolve(&resolver, (struct rk_bytes){.data = question, .size = size}, is_udp, answer);
    show(answer, answer_size, &shown);
    return shown.text;
}

static const char *ask(const char *name, uint16_t type)
{
    return ask_over(true, name, type, 0);
}

static const struct {
    const char *name;
    uint16_t type;
    const char *text;
} answers[] = {
    {"web.service.consul", DNS_A, "answer web.service.consul A 10.0.0.1\n"},
    {"web.service.dc1.consul", DNS_A, "answer web.service.dc1.consul A 10.0.0.1\n"},
    {"WEB.Service.CONSUL", DNS_A, "answer WEB.Service.CONSUL A 10.0.0.1\n"},
    {"web.service.consul", DNS_AAAA, "answer web.service.consul AAAA fd00::1\n"},
    {"v1.web.service.consul", DNS_SRV,
     "answer v1.web.service.consul SRV 1 5 80 0a000001.addr.dc1.consul\n"
     "additional 0a000001.addr.dc1.consul A 10.0.0.1\n"},
    {"_web._v2.service.consul", DNS_SRV,
     "answer _web._v2.service.consul SRV 2 0 81 fd000000000000000000000000000001.addr.dc1.consul\n"
     "additional fd000000000000000000000000000001.addr.dc1.consul AAAA fd00::1\n"},
    {"_alias._tcp.service.consul", DNS_SRV,
     "answer _alias._tcp.service.consul SRV 0 0 5432 db.example.com\n"},
    {"alias.service.consul", DNS_A, "answer alias.service.consul CNAME db.example.com\n"},
    {"both.service.consul", DNS_A, "answer both.service.consul A 10.0.0.2\n"},
    {"n1.node.consul", DNS_A, "answer n1.node.consul A 10.0.0.9\n"},
    {"N3.node.dc1.consul", DNS_TXT, "answer N3.node.dc1.consul TXT os=linux\n"},
    {"n3.node.consul", DNS_A,
     "answer n3.node.consul A 10.0.0.9\nadditional n3.node.consul TXT os=linux\n"},
    {"dual.service.consul", DNS_A, "answer dual.service.consul A 10.0.0.4\n"},
    {"dual.service.consul", DNS_AAAA, "answer dual.service.consul AAAA fd00::4\n"},
    {"hop2.service.consul", DNS_A,
     "answer hop2.service.consul CNAME hop1.service.consul\n"
     "answer hop1.service.consul CNAME n1.node.consul\n"
     "answer n1.node.consul A 10.0.0.9\n"},
    {"hop2.service.consul", DNS_CNAME, "answer hop2.service.consul CNAME hop1.service.consul\n"},
    {"hop2.service.consul", DNS_SRV,
     "answer hop2.service.consul SRV 0 0 0 hop1.service.consul\n"
     "additional hop1.service.consul CNAME n1.node.consul\n"
     "additional n1.node.consul A 10.0.0.9\n"},
    {"loop.service.consul", DNS_SRV, "answer loop.service.consul SRV 0 0 0 loop.service.consul\n"},
    {"1.0.0.10.in-addr.arpa", DNS_PTR, "answer 1.0.0.10.in-addr.arpa PTR web.service.dc1.consul\n"},
    {"0A000001.addr.dc1.consul", DNS_A, "answer 0A000001.addr.dc1.consul A 10.0.0.1\n"},
    {"9.0.0.10.in-addr.arpa", DNS_PTR, "answer 9.0.0.10.in-addr.arpa PTR n1.node.dc1.consul\n"},
    {"9.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.d.f.ip6.arpa", DNS_PTR,
     "answer 9.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.d.f.ip6.arpa PTR "
     "n1.node.dc1.consul\n"},
    {"consul", DNS_NS,
     "answer consul NS n1.node.dc1.consul\nadditional n1.node.dc1.consul A 10.0.0.9\n"},
    {"consul", DNS_SOA,
     "answer consul SOA ns.consul\nauthority consul NS n1.node.dc1.consul\n"
     "additional n1.node.dc1.consul A 10.0.0.9\n"},
};

START_TEST(name_is_found)
{
    ck_assert_str_eq(ask(answers[_i].name, answers[_i].type), answers[_i].text);
    ck_assert_int_eq(shown.code, DNS_NO_ERROR);
    ck_assert(shown.is_ours);
    ck_assert(!shown.is_cut);
}
END_TEST

static const char *const unknown[] = {"nobody.service.consul",  "v3.web.service.consul",
                                      "web.service.dc2.consul", "web.consul",
                                      "service.dc2.consul",     "n2.node.consul",
                                      "0a0000.addr.dc1.consul", "xx000001.addr.consul",
                                      "none.query.consul"};

START_TEST(unknown_name_does_not_exist)
{
    ck_assert_str_eq(ask(unknown[_i], DNS_A), "authority consul SOA ns.consul\n");
    ck_assert_int_eq(shown.code, DNS_NO_NAME);
}
END_TEST

/* After NXDOMAIN, a resolver would not query the name's other record types (RFC 8020). */
START_TEST(name_without_such_a_record_exists)
{
    ck_assert_str_eq(ask("v1.web.service.consul", DNS_AAAA), "authority consul SOA ns.consul\n");
    ck_assert_int_eq(shown.code, DNS_NO_ERROR);
    ck_assert_str_eq(ask("n1.node.consul", DNS_SRV), "authority consul SOA ns.consul\n");
    ck_assert_int_eq(shown.code, DNS_NO_ERROR);
}
END_TEST

START_TEST(unknown_reverse_name_has_no_soa_of_our_zone)
{
    ck_assert_str_eq(ask("8.0.0.10.in-addr.arpa", DNS_PTR), "");
    ck_assert_int_eq(shown.code, DNS_NO_NAME);
    ck_assert_str_eq(ask("9.0.0.300.in-addr.arpa", DNS_PTR), "");
    ck_assert_int_eq(shown.code, DNS_NO_NAME);
}
END_TEST

START_TEST(chain_of_aliases_is_limited)
{
    (void)ask("hop8.service.consul", DNS_A);
    ck_assert_uint_eq(shown.counts[DNS_ANSWERS], DNS_ALIASES_MAX + 1);
    ck_assert_str_eq(ask("hop9.service.consul", DNS_A), "");
    ck_assert_int_eq(shown.code, DNS_FAILED);
    ck_assert_str_eq(ask("loop.service.consul", DNS_A), "");
    ck_assert_int_eq(shown.code, DNS_FAILED);
}
END_TEST

START_TEST(missing_additional_records_do_not_truncate)
{
    zone_many = 9;
    (void)ask("many.service.consul", DNS_SRV);
    ck_assert_uint_eq(shown.counts[DNS_ANSWERS], 9);
    ck_assert_uint_lt(shown.counts[DNS_ADDITIONAL], 9);
    ck_assert(!shown.is_cut);
}
END_TEST

/* The last record is an A record. */
static uint8_t last_ttl_s(void)
{
    return answer[answer_size - 7];
}

START_TEST(prepared_query_may_have_its_own_ttl)
{
    resolver.ttl_s = 5;
    (void)ask("_web._tcp.query.consul", DNS_SRV);
    ck_assert_uint_eq(shown.counts[DNS_ANSWERS], 4);
    ck_assert_uint_eq(last_ttl_s(), 77);
    (void)ask("a.b.query.consul", DNS_A);
    ck_assert_uint_eq(last_ttl_s(), 5);
    ck_assert_str_eq(ask("broken.query.consul", DNS_A), "");
    ck_assert_int_eq(shown.code, DNS_FAILED);
}
END_TEST

START_TEST(preferred_instance_of_each_client_comes_first)
{
    for (uint8_t i = 0; i < 32; i++) {
        resolver.client[RK_IP_SIZE - 1] = i % 4;
        (void)ask("web.query.consul", DNS_A);
        ck_assert_uint_eq(shown.counts[DNS_ANSWERS], 4);
        ck_assert_int_eq(shown.text[strcspn(shown.text, "\n") - 1], '0' + i % 4);
    }
}
END_TEST

START_TEST(names_of_others_are_refused)
{
    ck_assert_str_eq(ask("example.com", DNS_A), "");
    ck_assert_int_eq(shown.code, DNS_REFUSED);
    ck_assert(!shown.is_ours);
}
END_TEST

/* SERVFAIL makes the client try another server. */
START_TEST(node_that_has_not_caught_up_says_that_it_failed)
{
    resolver.is_ready = false;
    ck_assert_str_eq(ask("web.service.consul", DNS_A), "");
    ck_assert_int_eq(shown.code, DNS_FAILED);
}
END_TEST

START_TEST(answer_that_is_cut_says_so)
{
    zone_many = 100;
    (void)ask("many.service.consul", DNS_SRV);
    ck_assert(shown.is_cut);
    ck_assert_uint_le(answer_size, 512);
    ck_assert_uint_ge(shown.counts[DNS_ANSWERS], 6);

    (void)ask_over(true, "many.service.consul", DNS_SRV, 4000);
    ck_assert(shown.is_cut);
    ck_assert_uint_le(answer_size, 4000);
    ck_assert_uint_gt(answer_size, 3900);

    (void)ask_over(false, "many.service.consul", DNS_SRV, 0);
    ck_assert(!shown.is_cut);
    ck_assert_uint_eq(shown.counts[DNS_ANSWERS], 100);
    ck_assert_uint_eq(shown.counts[DNS_ADDITIONAL], 100);
}
END_TEST

/* Compression pointers can address only the first 16 KiB of a 64 KiB message. */
START_TEST(largest_answer_ends_at_64_kib)
{
    zone_many = 2048;
    (void)ask_over(false, "many.service.consul", DNS_SRV, 0);
    ck_assert_uint_eq(shown.counts[DNS_ANSWERS], DNS_INSTANCES_MAX);
    ck_assert_uint_le(answer_size, DNS_MESSAGE_SIZE_MAX);
    (void)ask_over(false, "many.service.consul", DNS_A, 0);
    ck_assert_uint_eq(shown.counts[DNS_ANSWERS], DNS_INSTANCES_MAX);
}
END_TEST

/* Clients use the first record, so the order must vary. */
START_TEST(each_instance_is_the_first_at_times)
{
    uint32_t first[4] = {0};

    zone_many = 4;
    for (uint32_t i = 0; i < 400; i++) {
        (void)ask("many.service.consul", DNS_A);
        first[shown.text[strcspn(shown.text, "\n") - 1] - '0']++;
    }
    for (uint32_t i = 0; i < 4; i++) {
        ck_assert_uint_gt(first[i], 50);
    }
}
END_TEST

START_TEST(what_is_no_question_gets_a_fault_or_nothing)
{
    const uint8_t message[] = {0, 7, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0xff};

    answer_size =
        dns_resolve(&resolver, (struct rk_bytes){.data = message, .size = 13}, true, answer);
    show(answer, answer_size, &shown);
    ck_assert_int_eq(shown.code, DNS_BAD_FORMAT);
    ck_assert_uint_eq(answer_size, DNS_HEADER_SIZE);
    ck_assert_uint_eq(
        dns_resolve(&resolver, (struct rk_bytes){.data = message, .size = 5}, true, answer), 0);
}
END_TEST

START_TEST(shared_address_is_said_once)
{
    ck_assert_str_eq(ask("twins.service.consul", DNS_A),
                     "answer twins.service.consul A 10.0.0.3\n");
    (void)ask("twins.service.consul", DNS_SRV);
    ck_assert_uint_eq(shown.counts[DNS_ANSWERS], 2);
    ck_assert_uint_eq(shown.counts[DNS_ADDITIONAL], 1);
}
END_TEST

static const char *const parents[] = {
    "service.consul",         "DC1.consul",  "service.dc1.consul", "_tcp.service.consul",
    "_v2.service.dc1.consul", "node.consul", "addr.dc1.consul",    "_tcp.query.consul"};

START_TEST(parent_of_names_exists)
{
    ck_assert_str_eq(ask(parents[_i], DNS_A), "authority consul SOA ns.consul\n");
    ck_assert_int_eq(shown.code, DNS_NO_ERROR);
}
END_TEST

TEST_SUITE(dns_resolve)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_loop_test(tcase, name_is_found, 0, sizeof(answers) / sizeof(answers[0]));
    tcase_add_loop_test(tcase, unknown_name_does_not_exist, 0,
                        sizeof(unknown) / sizeof(unknown[0]));
    tcase_add_test(tcase, name_without_such_a_record_exists);
    tcase_add_test(tcase, unknown_reverse_name_has_no_soa_of_our_zone);
    tcase_add_test(tcase, chain_of_aliases_is_limited);
    tcase_add_test(tcase, missing_additional_records_do_not_truncate);
    tcase_add_test(tcase, prepared_query_may_have_its_own_ttl);
    tcase_add_test(tcase, preferred_instance_of_each_client_comes_first);
    tcase_add_test(tcase, names_of_others_are_refused);
    tcase_add_test(tcase, node_that_has_not_caught_up_says_that_it_failed);
    tcase_add_test(tcase, answer_that_is_cut_says_so);
    tcase_add_test(tcase, largest_answer_ends_at_64_kib);
    tcase_add_test(tcase, each_instance_is_the_first_at_times);
    tcase_add_test(tcase, what_is_no_question_gets_a_fault_or_nothing);
    tcase_add_test(tcase, shared_address_is_said_once);
    tcase_add_loop_test(tcase, parent_of_names_exists, 0, sizeof(parents) / sizeof(parents[0]));
}
