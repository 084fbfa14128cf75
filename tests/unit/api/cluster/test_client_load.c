#include "api/cluster/client_load.h"

#include <string.h>

#include "api/router.h"
#include "base/prng.h"
#include "support/run.h"

enum { LOOPS = 3, START_US = 5 * CLIENT_LOAD_WINDOW_US };

static struct client_loads *loads;
static struct client_load_report report;
static uint64_t now_us;

static void setup(void)
{
    now_us = START_US;
    loads = client_loads_new(LOOPS, 1, now_us);
}

static void teardown(void)
{
    client_loads_free(loads);
}

static struct client_load request_of(uint32_t client, uint64_t sent_bytes)
{
    struct client_load load = {.usage = {.requests = 1, .sent_bytes = sent_bytes}};

    memcpy(load.identity.address, &client, sizeof(client));
    return load;
}

static void add(uint32_t loop, struct client_load load, uint32_t times)
{
    for (uint32_t i = 0; i < times; i++) {
        client_loads_add(loads, loop, &load, now_us);
    }
}

static void report_after(uint64_t passed_us)
{
    now_us += passed_us;
    for (uint32_t loop = 0; loop < LOOPS; loop++) {
        client_loads_publish(loads, loop, now_us);
    }
    client_loads_report(loads, now_us, &report);
}

static uint32_t client_at(uint32_t place)
{
    uint32_t client = 0;

    ck_assert_uint_lt(place, report.count);
    memcpy(&client, report.clients[place].identity.address, sizeof(client));
    return client;
}

START_TEST(clients_are_summed_over_loops_and_ranked_by_cost)
{
    struct client_load slow = request_of(3, 0);

    slow.usage.render_us = 2000;
    add(0, request_of(1, 10), 60);
    add(2, request_of(1, 10), 60);
    add(1, request_of(2, 1000000), 1);
    add(1, slow, 1);
    add(1, request_of(4, 10), 2);
    report_after(1000);
    ck_assert_uint_eq(report.count, 4);
    ck_assert(client_at(0) == 3 && client_at(1) == 1 && client_at(2) == 2 && client_at(3) == 4);
    ck_assert_uint_eq(report.clients[1].usage.requests, 120);
    ck_assert_uint_eq(report.clients[1].usage.sent_bytes, 1200);
    ck_assert_uint_eq(report.total.requests, 124);
    ck_assert_uint_eq(report.span_us, 1000);
}
END_TEST

START_TEST(tokens_at_one_address_are_separate_clients)
{
    struct client_load load = request_of(1, 0);

    add(0, load, 1);
    load.identity.token = CLIENT_TOKEN_VALID;
    add(0, load, 1);
    load.identity.accessor.bytes[RK_UUID_SIZE - 1] = 7;
    add(0, load, 1);
    report_after(0);
    ck_assert_uint_eq(report.count, 3);
}
END_TEST

START_TEST(a_client_that_has_stopped_disappears)
{
    add(0, request_of(1, 0), 1000);
    add(1, request_of(1, 0), 1000);
    report_after(CLIENT_LOAD_WINDOW_US);
    add(0, request_of(2, 0), 1);
    report_after(CLIENT_LOAD_WINDOW_US - CLIENT_LOAD_PUBLISH_US);
    ck_assert(report.count == 2 && client_at(0) == 1);
    add(0, request_of(2, 0), 1);
    now_us += CLIENT_LOAD_PUBLISH_US;
    add(0, request_of(2, 0), 1); /* reuses the first window, while loop 1 stays idle */
    report_after(0);
    ck_assert(report.count == 1 && client_at(0) == 2 && report.total.requests == 3);
    ck_assert_uint_eq(report.span_us, CLIENT_LOAD_WINDOW_US);
    report_after(UINT64_C(2) * CLIENT_LOAD_WINDOW_US);
    ck_assert(report.count == 0 && report.total.requests == 0);
}
END_TEST

START_TEST(the_route_is_the_one_with_most_of_the_cost)
{
    struct client_load small = request_of(1, 0);
    struct client_load large = request_of(1, 1000000);

    small.route = route_at(0);
    large.route = route_at(1);
    add(0, small, 20);
    add(0, large, 1);
    add(0, small, 20);
    add(1, small, 20);
    report_after(0);
    ck_assert_ptr_eq(report.clients[0].route, large.route);
}
END_TEST

/* Each heavy client sends 1% of the requests, and starts only when the table is full. */
START_TEST(heavy_clients_are_found_among_many_light_ones)
{
    enum { HEAVY = 5, LIGHT = 50000, WARM_UP = 5000, REQUESTS = 100000 };
    uint64_t sent[HEAVY] = {0};
    struct rk_prng prng;

    client_loads_free(loads);
    loads = client_loads_new(LOOPS, (uint64_t)_i, now_us);
    rk_prng_seed(&prng, (uint64_t)_i);
    for (uint32_t i = 0; i < REQUESTS; i++) {
        uint32_t client = (uint32_t)rk_prng_below(&prng, 100);
        if (i >= WARM_UP && client < HEAVY) {
            sent[client]++;
        } else {
            client = HEAVY + (uint32_t)rk_prng_below(&prng, LIGHT);
        }
        add((uint32_t)rk_prng_below(&prng, LOOPS), request_of(client, 100), 1);
    }
    report_after(0);
    ck_assert(report.count == CLIENT_LOAD_REPORTED_MAX && report.total.requests == REQUESTS);
    for (uint32_t place = 0; place < HEAVY; place++) {
        ck_assert_uint_lt(client_at(place), HEAVY);
        ck_assert_uint_le(report.clients[place].usage.requests, sent[client_at(place)]);
        ck_assert_uint_ge(report.clients[place].usage.requests, sent[client_at(place)] * 9 / 10);
    }
    ck_assert_uint_lt(report.clients[HEAVY].usage.requests, 10);
}
END_TEST

TEST_SUITE(client_load)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, clients_are_summed_over_loops_and_ranked_by_cost);
    tcase_add_test(tcase, tokens_at_one_address_are_separate_clients);
    tcase_add_test(tcase, a_client_that_has_stopped_disappears);
    tcase_add_test(tcase, the_route_is_the_one_with_most_of_the_cost);
    tcase_add_loop_test(tcase, heavy_clients_are_found_among_many_light_ones, 0, 8);
}
