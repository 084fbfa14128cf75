/* Requests to peers that are addressed by name, with slow, failing and changing lookups. */
#include <stdio.h>
#include <string.h>

#include "base/net/name_cache.h"
#include "support/run.h"
#include "unit/network/link_fixture.h"

static const char *server_at(const char *host)
{
    static char address[TEXT_MAX];

    (void)snprintf(address, sizeof(address), "%s%s", host,
                   strchr(link_server_address(server), ':'));
    return address;
}

static struct link_result ask_host(const char *host)
{
    results_count = 0;
    post_to(server_at(host), TIMEOUT_MS);
    run_until(1);
    return results[0].is;
}

/* Leaves the link without a connection to peer.test. */
static void disconnect_peer(void)
{
    ck_assert_int_eq(
        link_post(link_, LINK_BULK, server_at("peer.test"), "/half", NULL, TIMEOUT_MS, 1), RK_OK);
    run_until(results_count + 1);
}

/* The test's timeout bounds the wait. */
static void ask_peer_until(enum rk_status status)
{
    while (ask_host("peer.test").status != status) {
        turn(rk_monotonic_ms() + 1);
    }
}

START_TEST(a_name_that_does_not_resolve_is_not_found)
{
    ck_assert_int_eq(ask_host("peer.test").status, RK_OK);
    for (int i = 0; i < 2; i++) {
        ck_assert_int_eq(ask_host("none.test").status, RK_NOT_FOUND);
        ck_assert_int_eq(results[0].is.lookup, LINK_LOOKUP_FAILED);
    }
}
END_TEST

START_TEST(names_are_resolved_and_their_connections_kept)
{
    hold_time();
    for (int i = 0; i < 4; i++) {
        ck_assert_int_eq(ask_host("none.test").status, RK_NOT_FOUND);
        ck_assert_int_eq(ask_host("peer.test").status, RK_OK);
        ck_assert_int_eq(ask_host("127.0.0.2").status, RK_NOT_FOUND);
    }
    ck_assert_uint_eq(link_server_connections(server), 1);
    ck_assert_uint_eq(atomic_load(&lookups_count), 2);
}
END_TEST

START_TEST(localhost_needs_no_resolver)
{
    ck_assert_int_eq(ask_host("localhost").status, RK_OK);
    ck_assert_int_eq(ask_host("[::ffff:127.0.0.1]").lookup, LINK_LOOKUP_OK);
    ck_assert_uint_eq(atomic_load(&lookups_count), 0);
}
END_TEST

START_TEST(every_address_of_a_name_is_tried)
{
    atomic_store(&peer_hosts, "\2\1");
    ck_assert_int_eq(ask_host("peer.test").status, RK_OK);
}
END_TEST

START_TEST(a_link_local_name_is_left_to_libcurl)
{
    ck_assert_int_eq(ask_host(LINK_LOCAL_HOST).status, RK_OK);
    ck_assert_uint_ge(atomic_load(&lookups_count), 1);
}
END_TEST

/* A failed request triggers a lookup long before the regular refresh. */
START_TEST(a_name_is_found_at_its_new_address)
{
    hold_time();
    atomic_store(&peer_hosts, "\2");
    ck_assert_int_eq(ask_host("peer.test").status, RK_NOT_FOUND);
    ck_assert_int_eq(results[0].is.lookup, LINK_LOOKUP_OK);
    atomic_store(&peer_hosts, "\1");
    advance_time(1000);
    ask_peer_until(RK_OK);
}
END_TEST

START_TEST(a_connection_to_a_former_address_is_not_reused)
{
    hold_time();
    ck_assert_int_eq(ask_host("peer.test").status, RK_OK);
    atomic_store(&peer_hosts, "\2");
    advance_time(REFRESH_MS);
    ask_peer_until(RK_NOT_FOUND);
}
END_TEST

START_TEST(a_lookup_outlasts_the_request_that_started_it)
{
    ck_assert_int_eq(pthread_mutex_lock(&resolver_gate), 0);
    post_to(server_at("peer.test"), SHORT_MS);
    run_until(1);
    ck_assert_int_eq(results[0].is.status, RK_NOT_FOUND);
    ck_assert_int_eq(results[0].is.lookup, LINK_LOOKUP_PENDING);
    hold_time();
    ck_assert_int_eq(
        link_post(link_, LINK_BULK, server_at("peer.test"), "/hold", NULL, TIMEOUT_MS, 1), RK_OK);
    advance_time(TIMEOUT_MS - 1);
    ck_assert_int_eq(pthread_mutex_unlock(&resolver_gate), 0);
    run_until_server(link_server_requests, 1);
    advance_time(TIMEOUT_MS / 2); /* the lookup has not used up the peer's time */
    link_run(link_, rk_monotonic_ms());
    link_server_release(server);
    run_until(2);
    ck_assert_int_eq(results[1].is.status, RK_OK);
    ck_assert_uint_eq(link_server_requests(server), 1);
}
END_TEST

/* A hung lookup must not delay requests to IP addresses or cached names, or the shutdown. */
START_TEST(a_resolver_that_hangs_holds_nobody_up)
{
    hold_time();
    disconnect_peer();
    ck_assert_int_eq(pthread_mutex_lock(&resolver_gate), 0);
    advance_time(OUTAGE_MS);
    post_to(server_at("none.test"), TIMEOUT_MS);
    ck_assert_int_eq(ask_host("127.0.0.1").status, RK_OK);
    ck_assert_int_eq(ask_host("peer.test").status, RK_OK);
    link_free(link_);
    link_ = NULL;
    ck_assert_int_eq(pthread_mutex_unlock(&resolver_gate), 0);
}
END_TEST

START_TEST(failed_lookups_keep_the_last_address)
{
    hold_time();
    disconnect_peer();
    atomic_store(&peer_hosts, "");
    advance_time(REFRESH_MS);
    ck_assert_int_eq(ask_host("peer.test").status, RK_OK);
    advance_time(REFRESH_MS);
    while (atomic_load(&lookups_count) < 3) { /* the third begins after the second has failed */
        ck_assert_int_eq(ask_host("peer.test").status, RK_OK);
    }
    disconnect_peer();
    advance_time(OUTAGE_MS);
    ck_assert_int_eq(ask_host("peer.test").status, RK_OK);
}
END_TEST

START_TEST(a_name_in_use_survives_a_full_cache)
{
    hold_time();
    for (int i = 0; i < 2 * NAME_CACHE_NAMES_MAX; i++) {
        char host[32];
        (void)snprintf(host, sizeof(host), "n%d.test", i);
        advance_time(1);
        ck_assert_int_eq(ask_host("peer.test").status, RK_OK);
        atomic_store(&peer_hosts, "");
        ck_assert_int_eq(ask_host(host).lookup, LINK_LOOKUP_FAILED);
    }
}
END_TEST

TEST_SUITE(link_names)
{
    tcase_add_checked_fixture(tcase, open_all, close_all);
    tcase_add_test(tcase, a_name_that_does_not_resolve_is_not_found);
    tcase_add_test(tcase, names_are_resolved_and_their_connections_kept);
    tcase_add_test(tcase, localhost_needs_no_resolver);
    tcase_add_test(tcase, every_address_of_a_name_is_tried);
    tcase_add_test(tcase, a_link_local_name_is_left_to_libcurl);
    tcase_add_test(tcase, a_name_is_found_at_its_new_address);
    tcase_add_test(tcase, a_connection_to_a_former_address_is_not_reused);
    tcase_add_test(tcase, a_lookup_outlasts_the_request_that_started_it);
    tcase_add_test(tcase, a_resolver_that_hangs_holds_nobody_up);
    tcase_add_test(tcase, failed_lookups_keep_the_last_address);
    tcase_add_test(tcase, a_name_in_use_survives_a_full_cache);
}
