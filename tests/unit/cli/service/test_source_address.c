/* When a new source address makes `raftkv service run` register again. No address here is connected to. */
#include "cli/service/source_address.h"
#include "support/run.h"

/* Multicast addresses, because no interface of the test machine can have one. */
#define GATEWAY "233.252.0.1"
#define OTHER   "233.252.0.2"
#define LOCAL   "127.0.0.1"

static struct source_address source;

/* Returns the number of the update that asks for a registration, or 0 if none of 1000 does. */
static uint32_t updates_until_change(const char *address)
{
    for (uint32_t count = 1; count <= 1000; count++) {
        if (source_address_has_changed(&source, address)) {
            return count;
        }
    }
    return 0;
}

static void setup(void)
{
    source = (struct source_address){.streak = 0};
    source_address_registered(&source, GATEWAY);
}

START_TEST(same_or_unreported_address_is_no_change)
{
    ck_assert_uint_eq(updates_until_change(GATEWAY), 0);
    ck_assert_uint_eq(updates_until_change(""), 0);
}
END_TEST

START_TEST(new_gateway_is_followed_after_three_updates_until_it_is_registered)
{
    ck_assert_uint_eq(updates_until_change(OTHER), 3);
    ck_assert_uint_eq(updates_until_change(OTHER), 3);
    source_address_registered(&source, OTHER);
    ck_assert_uint_eq(updates_until_change(OTHER), 0);
    ck_assert_uint_eq(updates_until_change(GATEWAY), 3);
}
END_TEST

START_TEST(lost_local_address_is_replaced_at_once)
{
    source.was_local = true;
    ck_assert_uint_eq(updates_until_change(OTHER), 1);
    ck_assert_uint_eq(updates_until_change(OTHER), 3);
}
END_TEST

START_TEST(multi_homed_host_keeps_an_address_that_it_still_has)
{
    source_address_registered(&source, LOCAL);
    ck_assert(source.was_local);
    ck_assert_uint_eq(updates_until_change(OTHER), 0);
}
END_TEST

START_TEST(pool_of_gateways_does_not_move_the_host)
{
    for (uint32_t round = 0; round < 50; round++) {
        for (uint32_t i = 0; i < 2 + round; i++) {
            ck_assert(!source_address_has_changed(&source, OTHER));
        }
        ck_assert(!source_address_has_changed(&source, GATEWAY));
    }
    ck_assert_uint_eq(updates_until_change(OTHER), 96);
}
END_TEST

START_TEST(first_reported_address_counts_if_the_registration_reported_none)
{
    source_address_registered(&source, "");
    ck_assert_uint_eq(updates_until_change(OTHER), 0);
    ck_assert_uint_eq(updates_until_change(GATEWAY), 3);
}
END_TEST

TEST_SUITE(source_address)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, same_or_unreported_address_is_no_change);
    tcase_add_test(tcase, new_gateway_is_followed_after_three_updates_until_it_is_registered);
    tcase_add_test(tcase, lost_local_address_is_replaced_at_once);
    tcase_add_test(tcase, multi_homed_host_keeps_an_address_that_it_still_has);
    tcase_add_test(tcase, pool_of_gateways_does_not_move_the_host);
    tcase_add_test(tcase, first_reported_address_counts_if_the_registration_reported_none);
}
