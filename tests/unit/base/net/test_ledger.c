#include "base/clock.h"
#include "base/net/ledger.h"
#include "support/run.h"

enum { CAPACITY = 900 };

static const struct ledger_client first = {.address = {1}};
static const struct ledger_client second = {.address = {2}};
static struct ledger *ledger;
static struct ledger_hold holds[CAPACITY + 1];
static uint32_t holds_count;

static void setup(void)
{
    ledger = ledger_new("things", CAPACITY);
}

static void release_all(void)
{
    while (holds_count > 0) {
        ledger_lower(ledger, &holds[--holds_count], 0);
    }
}

static void teardown(void)
{
    release_all();
    ledger_free(ledger);
}

static uint32_t take_all(struct ledger_client client)
{
    const uint32_t before = holds_count;

    while (ledger_raise(ledger, &holds[holds_count], &client, 1)) {
        holds_count++;
    }
    return holds_count - before;
}

START_TEST(token_is_one_client_at_every_address)
{
    ck_assert_uint_eq(take_all((struct ledger_client){.address = {1}, .has_token = true}), 800);
    ck_assert_uint_eq(take_all((struct ledger_client){.address = {2}, .has_token = true}), 0);
    ck_assert_uint_eq(take_all(first), 89);
    ck_assert_uint_eq(take_all((struct ledger_client){.address = {1}, .lane = LEDGER_HEARTBEAT}),
                      9);
    release_all();
    ck_assert_uint_eq(take_all(first), 800);
}
END_TEST

START_TEST(only_hold_may_grow_to_the_capacity)
{
    holds_count = 1;
    ck_assert(ledger_raise(ledger, &holds[0], &first, CAPACITY - 1));
    ck_assert(ledger_raise(ledger, &holds[0], &first, CAPACITY));
    ck_assert(!ledger_raise(ledger, &holds[0], &first, CAPACITY + 1));
}
END_TEST

START_TEST(shortage_names_the_largest_holder_while_it_lasts)
{
    const uint64_t began_ms = rk_monotonic_ms();
    struct ledger_shortage shortage;

    ledger_force(ledger, &holds[holds_count++], &first, 700);
    ck_assert(!ledger_shortage(ledger, began_ms, &shortage));
    ck_assert_uint_gt(take_all(second), 0);
    const uint64_t later_ms = rk_monotonic_ms() + LEDGER_SHORTAGE_MS;
    ck_assert(ledger_shortage(ledger, later_ms, &shortage));
    ck_assert(shortage.client.address[0] == 1 && shortage.share.held == 700);
    release_all();
    ck_assert(ledger_shortage(ledger, began_ms, &shortage));
    ck_assert(!ledger_shortage(ledger, later_ms, &shortage));
}
END_TEST

TEST_SUITE(ledger)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, token_is_one_client_at_every_address);
    tcase_add_test(tcase, only_hold_may_grow_to_the_capacity);
    tcase_add_test(tcase, shortage_names_the_largest_holder_while_it_lasts);
}
