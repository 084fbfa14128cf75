/* Host name lookups in raftkv, using the mock resolver and the fake clock of network/link_fixture.h. */
#include <string.h>

#include "base/clock.h"
#include "cli/lookup.h"
#include "support/run.h"
#include "unit/network/link_fixture.h"

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker prescribes the name */
uint32_t __wrap_resolver_system(const char *name, struct target_address *ret, uint32_t max);
uint32_t __wrap_resolver_system(const char *name, struct target_address *ret, uint32_t max)
{
    return mock_resolve(strcmp(name, "peer.local") == 0 ? LINK_LOCAL_HOST : name, ret, max);
}

static uint64_t deadline_ms = UINT64_MAX;
static struct nodes_addresses position;

static void expect(const char *url, CURLcode code, const char *rule)
{
    static const int no_interrupts[CLIENT_INTERRUPTS_MAX];
    char error[CURL_ERROR_SIZE];
    struct curl_slist *rules = NULL;

    ck_assert_int_eq(lookup_wait(url, deadline_ms, no_interrupts, &position, &rules, error), code);
    ck_assert_str_eq(rules != NULL ? rules->data : "", rule);
    curl_slist_free_all(rules);
}

START_TEST(a_request_after_a_pause_uses_the_current_address)
{
    expect("http://peer.test", CURLE_OK, "peer.test:80:127.0.0.1");
    atomic_store(&peer_hosts, "\2");
    advance_time(REFRESH_MS);
    expect("http://peer.test", CURLE_OK, "peer.test:80:127.0.0.2");
}
END_TEST

START_TEST(an_old_failure_does_not_fail_a_request)
{
    atomic_store(&peer_hosts, "");
    expect("http://peer.test", CURLE_COULDNT_RESOLVE_HOST, "");
    atomic_store(&peer_hosts, "\1");
    advance_time(REFRESH_MS);
    expect("http://peer.test", CURLE_OK, "peer.test:80:127.0.0.1");
}
END_TEST

START_TEST(more_addresses_are_kept_than_a_check_uses)
{
    atomic_store(&peer_hosts, "\1\2\3\4\5\6\7\10\11");
    expect("http://peer.test", CURLE_OK,
           "peer.test:80:127.0.0.1,127.0.0.2,127.0.0.3,127.0.0.4,127.0.0.5,127.0.0.6,127.0.0.7,"
           "127.0.0.8,127.0.0.9");
}
END_TEST

START_TEST(failures_visit_every_address_although_the_resolver_reorders_them)
{
    static const char *const answers[] = {"\2\1\3", "\2\3\1", "\3\2\1", "\1\3"};
    static const char *const rules[] = {
        "peer.test:80:127.0.0.2,127.0.0.1,127.0.0.3", "peer.test:80:127.0.0.3,127.0.0.1,127.0.0.2",
        "peer.test:80:127.0.0.1,127.0.0.2,127.0.0.3", "peer.test:80:127.0.0.3,127.0.0.1"};

    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
        atomic_store(&peer_hosts, answers[i]);
        advance_time(REFRESH_MS);
        expect("http://peer.test", CURLE_OK, rules[i]);
        ck_assert_uint_eq(position.count, strlen(answers[i]));
        memcpy(position.failed, position.used, sizeof(position.failed));
    }
}
END_TEST

/* The clock stands still, so any further wait would never end. */
START_TEST(waits_for_a_hanging_resolver_are_bounded)
{
    expect("http://peer.test", CURLE_OK, "peer.test:80:127.0.0.1");
    ck_assert_int_eq(pthread_mutex_lock(&resolver_gate), 0);
    advance_time(REFRESH_MS);
    lookup_start("http://peer.test");
    lookup_start("http://none.test");
    advance_time(100);
    expect("http://peer.test", CURLE_OK, "peer.test:80:127.0.0.1");
    deadline_ms = rk_monotonic_ms();
    expect("http://none.test", CURLE_COULDNT_RESOLVE_HOST, "");
    deadline_ms = UINT64_MAX;
    advance_time(9900);
    expect("http://none.test", CURLE_COULDNT_RESOLVE_HOST, "");
    ck_assert_int_eq(pthread_mutex_unlock(&resolver_gate), 0);
}
END_TEST

START_TEST(hosts_with_a_zone_and_localhost_are_left_to_libcurl)
{
    expect("http://[fe80::1%25lo]:8500", CURLE_OK, "");
    expect("http://n1.localhost:8500", CURLE_OK, "");
    expect("http://peer.local:8500", CURLE_OK, "");
}
END_TEST

TEST_SUITE(cli_lookup)
{
    tcase_add_checked_fixture(tcase, hold_time, NULL);
    tcase_add_test(tcase, a_request_after_a_pause_uses_the_current_address);
    tcase_add_test(tcase, an_old_failure_does_not_fail_a_request);
    tcase_add_test(tcase, more_addresses_are_kept_than_a_check_uses);
    tcase_add_test(tcase, failures_visit_every_address_although_the_resolver_reorders_them);
    tcase_add_test(tcase, waits_for_a_hanging_resolver_are_bounded);
    tcase_add_test(tcase, hosts_with_a_zone_and_localhost_are_left_to_libcurl);
}
