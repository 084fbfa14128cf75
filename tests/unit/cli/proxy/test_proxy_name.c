/* The proxy's decision on its name. */
#include <string.h>

#include "base/array.h"
#include "cli/proxy/name.h"
#include "support/run.h"

#define HERE  "10.0.0.1 via 10.0.0.1, "
#define THERE "10.0.0.2 via 10.0.0.2, "
#define BOOT  "boot a, network 1."
#define OWN   BOOT " cookie 7."

static struct proxy_name name_new(void)
{
    return (struct proxy_name){.own = boot_notes_parse(HERE OWN)};
}

START_TEST(starting_proxy_tells_its_own_check_from_others)
{
    static const struct {
        const char *notes;
        enum proxy_name_step step;
    } cases[] = {
        {"", PROXY_NAME_CLAIM},
        {HERE OWN, PROXY_NAME_RENEW},
        {THERE OWN, PROXY_NAME_REWRITE}, /* a new address */
        {HERE BOOT, PROXY_NAME_REWRITE}, /* an upgrade from 0.7.0 */
        {HERE "boot b, network 1. cookie 7.", PROXY_NAME_REMOVE},
        {HERE BOOT " cookie 77.", PROXY_NAME_REMOVE}, /* a container with the same inode */
        {THERE BOOT " cookie 8.", PROXY_NAME_YIELD},
        {THERE "boot a, network 11.", PROXY_NAME_YIELD},
    };

    for (size_t i = 0; i < RK_COUNT_OF(cases); i++) {
        struct proxy_name name = name_new();
        ck_assert_msg(proxy_name_judge(&name, cases[i].notes, true, 1) == cases[i].step, "%s",
                      cases[i].notes);
    }
}
END_TEST

START_TEST(inode_decides_without_a_cookie)
{
    struct proxy_name name = {.own = boot_notes_parse(HERE BOOT)};

    ck_assert_int_eq(proxy_name_judge(&name, HERE BOOT, true, 1), PROXY_NAME_RENEW);
    ck_assert_int_eq(proxy_name_judge(&name, HERE "boot a, network 2.", true, 1),
                     PROXY_NAME_REMOVE);
}
END_TEST

START_TEST(running_proxy_never_removes_the_check_of_a_lookalike)
{
    struct proxy_name name = name_new();

    ck_assert_int_eq(proxy_name_judge(&name, HERE OWN, true, 1), PROXY_NAME_RENEW);
    ck_assert_int_eq(proxy_name_judge(&name, HERE "boot b.", false, 1), PROXY_NAME_YIELD);
}
END_TEST

START_TEST(only_one_copy_of_a_running_machine_keeps_the_name)
{
    struct proxy_name original = name_new();

    ck_assert_int_eq(proxy_name_judge(&original, "", true, 1), PROXY_NAME_CLAIM);
    ck_assert_int_eq(proxy_name_judge(&original, HERE OWN, false, 1), PROXY_NAME_RENEW);
    struct proxy_name copy = original;
    copy.own = boot_notes_parse(THERE OWN);
    for (int attempt = 0; attempt < 2; attempt++) { /* the first request is lost */
        ck_assert_int_eq(proxy_name_judge(&copy, HERE OWN, false, 2), PROXY_NAME_REWRITE);
    }
    ck_assert_str_eq(copy.sent, THERE OWN);
    ck_assert_int_eq(proxy_name_judge(&copy, THERE OWN, false, 3), PROXY_NAME_RENEW);
    ck_assert_int_eq(proxy_name_judge(&original, THERE OWN, false, 3), PROXY_NAME_YIELD);
}
END_TEST

START_TEST(successor_is_who_never_saw_the_other_renew)
{
    struct proxy_name name = name_new();

    ck_assert(!proxy_name_gain(&name));
    for (uint64_t last_ms = 15000; last_ms <= 60000; last_ms += 45000) {
        ck_assert_int_eq(proxy_name_judge(&name, THERE "b", false, 1000), PROXY_NAME_YIELD);
        ck_assert_int_eq(proxy_name_judge(&name, THERE "b", false, last_ms), PROXY_NAME_YIELD);
        /* After a cut. */
        ck_assert(proxy_name_judge(&name, "", false, 90000) == PROXY_NAME_CLAIM);
        ck_assert(proxy_name_gain(&name) == (last_ms == 15000));
    }
}
END_TEST

START_TEST(stored_drain_is_the_originals_only_if_it_lives_on_at_the_stored_address)
{
    static const struct {
        const char *notes, *stored, *current;
        uint64_t now_ms;
        enum proxy_name_owner owner;
    } cases[] = {
        {"a via 10.0.0.1, b", "10.0.0.1", "10.0.0.2", 50000, PROXY_OWNER_UNKNOWN},
        {"a via 10.0.0.1, b", "10.0.0.1", "10.0.0.2", 70000, PROXY_OWNER_ORIGINAL},
        {"a via 10.0.0.11, b", "10.0.0.1", "10.0.0.2", 70000, PROXY_OWNER_SELF},
        {"a via 10.0.0.2, b", "10.0.0.1", "10.0.0.1", 1000, PROXY_OWNER_SELF},
        {"a via 10.0.0.1, b", "10.0.0.1", "10.0.0.1", 70000, PROXY_OWNER_SELF}, /* behind NAT */
        {"a via 10.0.0.1, b", "", "10.0.0.2", 70000, PROXY_OWNER_UNKNOWN},
        {"", "10.0.0.1", "10.0.0.2", 70000, PROXY_OWNER_UNKNOWN},
    };
    const struct proxy_name name = {.taken_ms = 1000};

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct proxy_addresses addresses = {.stored = cases[i].stored,
                                                  .current = cases[i].current};
        ck_assert_int_eq(proxy_name_owner(&name, cases[i].notes, &addresses, cases[i].now_ms),
                         cases[i].owner);
    }
}
END_TEST

START_TEST(restore_does_not_give_the_name_to_a_clone)
{
    struct proxy_name name = name_new();

    ck_assert_int_eq(proxy_name_judge(&name, THERE "b", true, 1000), PROXY_NAME_YIELD);
    ck_assert_int_eq(proxy_name_judge(&name, "", true, 50000), PROXY_NAME_YIELD);
    ck_assert_int_eq(proxy_name_judge(&name, "", false, 56000), PROXY_NAME_YIELD);
    ck_assert_int_eq(proxy_name_judge(&name, "", false, 65000), PROXY_NAME_CLAIM);
}
END_TEST

static bool is_local(const char *address)
{
    return strncmp(address, "10.", 3) == 0 || strcmp(address, "127.0.0.1") == 0;
}

START_TEST(instances_follow_the_machine_and_its_host_is_moved_back)
{
    static const struct {
        struct proxy_addresses addresses;
        bool holds_name;
        const char *former;
    } cases[] = {
        {{"192.0.2.1", "10.0.0.1", "192.0.2.1", is_local}, true, "192.0.2.1"}, /* a new address */
        {{"10.0.0.2", "10.0.0.1", "10.0.0.2", is_local}, true, NULL}, /* a second address */
        {{"10.0.0.2", "10.0.0.1", "10.0.0.1", is_local}, true, "10.0.0.2"},
        {{"10.0.0.1", "10.0.0.1", "192.0.2.1", is_local}, true, "192.0.2.1"}, /* moved away */
        {{"10.0.0.1", "10.0.0.1", "192.0.2.1", is_local}, false, NULL},
        {{"127.0.0.1", "127.0.0.1", "192.0.2.1", is_local}, true, NULL},
        {{"", "10.0.0.1", "192.0.2.1", is_local}, false, "192.0.2.1"},
    };

    for (size_t i = 0; i < RK_COUNT_OF(cases); i++) {
        ck_assert_pstr_eq(proxy_name_former_address(&cases[i].addresses, cases[i].holds_name),
                          cases[i].former);
    }
}
END_TEST

START_TEST(claim_tells_a_successor_from_a_machine_that_returns)
{
    static const struct {
        struct proxy_addresses addresses;
        const char *notes; /* at the start of the proxy */
        const char *claim;
    } cases[] = {
        {{"10.0.0.1", "10.0.0.1", "10.0.0.1", is_local}, "", "none"},
        {{"10.0.0.1", "10.0.0.1", "10.0.0.1", is_local}, HERE "boot b.", "none"},
        {{"10.0.0.2", "10.0.0.1", "10.0.0.2", is_local}, "", "none"}, /* a second address */
        {{"", "10.0.0.1", "10.0.0.1", is_local}, "", "new"},
        {{"192.0.2.1", "10.0.0.1", "10.0.0.1", is_local}, "", "new"}, /* from an image */
        {{"", "10.0.0.1", "10.0.0.1", is_local}, HERE "boot b.", "10.0.0.1"},
        {{"", "10.0.0.1", "192.0.2.1", is_local}, "", "192.0.2.1"},
    };

    for (size_t i = 0; i < RK_COUNT_OF(cases); i++) {
        struct proxy_name name = name_new();
        (void)proxy_name_judge(&name, cases[i].notes, true, 1);
        const bool is_elsewhere = proxy_name_is_elsewhere(&cases[i].addresses);
        ck_assert_str_eq(proxy_name_claim(&name, &cases[i].addresses),
                         is_elsewhere ? cases[i].claim : "none");
        name.has_file = true;
        ck_assert_str_eq(proxy_name_claim(&name, &cases[i].addresses), cases[i].claim);
    }
}
END_TEST

TEST_SUITE(proxy_name)
{
    tcase_add_test(tcase, claim_tells_a_successor_from_a_machine_that_returns);
    tcase_add_test(tcase, instances_follow_the_machine_and_its_host_is_moved_back);
    tcase_add_test(tcase, starting_proxy_tells_its_own_check_from_others);
    tcase_add_test(tcase, inode_decides_without_a_cookie);
    tcase_add_test(tcase, running_proxy_never_removes_the_check_of_a_lookalike);
    tcase_add_test(tcase, only_one_copy_of_a_running_machine_keeps_the_name);
    tcase_add_test(tcase, restore_does_not_give_the_name_to_a_clone);
    tcase_add_test(tcase, stored_drain_is_the_originals_only_if_it_lives_on_at_the_stored_address);
    tcase_add_test(tcase, successor_is_who_never_saw_the_other_renew);
}
