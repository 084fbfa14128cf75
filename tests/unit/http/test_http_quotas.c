#include "http/quotas.h"
#include "support/run.h"

enum { CONNECTIONS = 2, RATE = 10, NOW_MS = 5000 };

static const uint8_t address[RK_IP_SIZE] = {1};
static struct http_quotas *quotas;
static struct http_claim claim;

static void setup(void)
{
    quotas = http_quotas_new(CONNECTIONS, RATE);
    ck_assert(http_quotas_enter(quotas, address, &claim));
}

static void teardown(void)
{
    http_quotas_free(quotas);
}

static int allowed_at(uint64_t now_ms)
{
    int count = 0;

    for (int i = 0; i < 3 * RATE; i++) {
        count += http_quotas_spend(quotas, &claim, now_ms);
    }
    return count;
}

START_TEST(rate_refills_evenly_up_to_one_second)
{
    ck_assert_int_eq(allowed_at(NOW_MS), RATE);
    ck_assert_int_eq(allowed_at(NOW_MS + 399), 3);
    ck_assert_int_eq(allowed_at(NOW_MS + 60000), RATE);
}
END_TEST

START_TEST(new_connection_does_not_refill)
{
    ck_assert_int_eq(allowed_at(NOW_MS), RATE);
    http_quotas_leave(quotas, &claim);
    ck_assert(http_quotas_enter(quotas, address, &claim));
    ck_assert_int_eq(allowed_at(NOW_MS), 0);
}
END_TEST

START_TEST(few_connections_past_the_limit_are_kept)
{
    for (int i = 1; i < CONNECTIONS + HTTP_QUOTA_EXCESS_MAX; i++) {
        ck_assert(http_quotas_enter(quotas, address, &claim));
        ck_assert(http_quotas_admit(quotas, &claim) == (i <= CONNECTIONS));
    }
    ck_assert(!http_quotas_enter(quotas, address, &claim));
}
END_TEST

START_TEST(full_table_shuts_nobody_out_and_forgets_nobody_connected)
{
    bool are_served = true;

    ck_assert_int_eq(allowed_at(NOW_MS), RATE);
    for (uint32_t i = 0; i < 100000; i++) {
        const uint8_t other[RK_IP_SIZE] = {2, (uint8_t)i, (uint8_t)(i >> 8), (uint8_t)(i >> 16)};
        struct http_claim its;
        are_served &= http_quotas_enter(quotas, other, &its) && http_quotas_admit(quotas, &its) &&
                      http_quotas_spend(quotas, &its, NOW_MS);
    }
    ck_assert(are_served);
    ck_assert_int_eq(allowed_at(NOW_MS), 0);
}
END_TEST

TEST_SUITE(http_quotas)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, rate_refills_evenly_up_to_one_second);
    tcase_add_test(tcase, new_connection_does_not_refill);
    tcase_add_test(tcase, few_connections_past_the_limit_are_kept);
    tcase_add_test(tcase, full_table_shuts_nobody_out_and_forgets_nobody_connected);
}
