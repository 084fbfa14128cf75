/* The policy for permitted check targets. These tests open no connections. */
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "checks/connector.h"
#include "support/run.h"

#define COUNT(array) ((int)(sizeof(array) / sizeof((array)[0])))

static struct target_address address_of(const char *text)
{
    struct target_address address;

    ck_assert(rk_ip_parse(text, strlen(text), address.bytes));
    return address;
}

static enum target_verdict judge(const char *address, const char *origin, const char *allowed)
{
    const struct target_address from = address_of(origin != NULL ? origin : "::");
    const struct target target = {
        .address = address_of(address), .port = 80, .origin = origin != NULL ? &from : NULL};
    struct target_rules rules = {.own_count = 0};

    ck_assert(rk_networks_parse(allowed, &rules.allowed));
    return target_validate(&rules, &target);
}

START_TEST(origin_is_allowed)
{
    ck_assert_int_eq(judge("10.0.0.1", "10.0.0.1", NULL), TARGET_ALLOWED);
    ck_assert_int_eq(judge("::ffff:10.0.0.1", "10.0.0.1", NULL), TARGET_ALLOWED);
    ck_assert_int_eq(judge("::1", "127.0.0.1", NULL), TARGET_ALLOWED);
}
END_TEST

START_TEST(any_loopback_origin_allows_localhost)
{
    ck_assert_int_eq(judge("127.0.0.1", "127.0.0.2", NULL), TARGET_ALLOWED);
    ck_assert_int_eq(judge("::1", "127.0.1.1", NULL), TARGET_ALLOWED);
    ck_assert_int_eq(judge("127.0.0.3", "127.0.0.2", NULL), TARGET_NOT_LISTED);
}
END_TEST

START_TEST(any_other_address_must_be_listed)
{
    ck_assert_int_eq(judge("10.0.0.2", "10.0.0.1", NULL), TARGET_NOT_LISTED);
    ck_assert_int_eq(judge("127.0.0.1", "10.0.0.1", NULL), TARGET_NOT_LISTED);
    ck_assert_int_eq(judge("10.0.1.0", NULL, "10.0.0.0/24"), TARGET_NOT_LISTED);
    ck_assert_int_eq(judge("::ffff:10.0.0.2", NULL, "10.0.0.0/24"), TARGET_ALLOWED);
    ck_assert_int_eq(judge("fd00::1", NULL, "fd00::/8"), TARGET_ALLOWED);
}
END_TEST

START_TEST(reserved_address_is_forbidden_even_as_a_listed_origin)
{
    static const char *const reserved[] = {"169.254.169.254",
                                           "::ffff:169.254.0.1",
                                           "::169.254.0.1",
                                           "64:ff9b::169.254.0.1",
                                           "0.0.0.0",
                                           "0.1.2.3",
                                           "::",
                                           "224.0.0.1",
                                           "239.1.1.1",
                                           "255.255.255.255",
                                           "100.100.100.200",
                                           "168.63.129.16",
                                           "192.0.0.192",
                                           "fd00:ec2::254",
                                           "fd20:ce::254",
                                           "fe80::1",
                                           "febf::1",
                                           "ff02::1"};

    for (int i = 0; i < COUNT(reserved); i++) {
        ck_assert_msg(judge(reserved[i], reserved[i], "::/0") == TARGET_RESERVED, "%s",
                      reserved[i]);
    }
}
END_TEST

static enum target_verdict validate_port(const char *address, struct target target)
{
    const struct target_own_port own[] = {
        {.address = address_of("10.0.0.1"), .port = 8500, .is_client = true},
        {.address = address_of("10.0.0.1"), .port = 8300},
        {.address = address_of("0.0.0.0"), .port = 8301, .is_local = true},
        {.port = 8302, .is_unresolved = true},
    };

    target.address = address_of(address);
    target.origin = &target.address;
    return target_validate(&(struct target_rules){.own = own, .own_count = COUNT(own)}, &target);
}

START_TEST(own_port_is_forbidden_where_a_member_may_listen)
{
    static const struct {
        const char *address;
        struct target target;
        enum target_verdict verdict;
    } rows[] = {
        {"10.0.0.1", {.port = 8500}, TARGET_OWN_PORT},
        {"10.0.0.1", {.port = 8500, .is_health_request = true}, TARGET_ALLOWED},
        {"10.0.0.1", {.port = 8300, .is_health_request = true}, TARGET_OWN_PORT},
        {"10.0.0.1", {.port = 80}, TARGET_ALLOWED},
        {"10.0.0.2", {.port = 8500}, TARGET_ALLOWED},
        {"10.0.0.2", {.port = 8301}, TARGET_ALLOWED},
        {"10.0.0.2", {.port = 8301, .is_local = true}, TARGET_OWN_PORT},
        {"10.0.0.2", {.port = 8302}, TARGET_MAYBE_OWN_PORT},
    };

    for (int i = 0; i < COUNT(rows); i++) {
        ck_assert_msg(validate_port(rows[i].address, rows[i].target) == rows[i].verdict, "row %d",
                      i);
    }
}
END_TEST

static bool permits(const char *text)
{
    const struct target_address address = address_of(text);

    return connector_permits(&address);
}

START_TEST(connector_can_be_confined_to_loopback)
{
    ck_assert_int_eq(unsetenv("RK_LOOPBACK_ONLY"), 0);
    ck_assert(permits("192.0.2.1"));
    ck_assert_int_eq(setenv("RK_LOOPBACK_ONLY", "1", 1), 0);
    ck_assert(permits("127.0.0.2") && permits("::1"));
    ck_assert(!permits("192.0.2.1") && !permits("0.0.0.0") && !permits("2001:db8::7f00:1"));
}
END_TEST

/* Resolving a numeric address sends no DNS query. */
START_TEST(confined_connector_resolves_nothing)
{
    struct target_address found;

    ck_assert_int_eq(unsetenv("RK_LOOPBACK_ONLY"), 0);
    ck_assert_uint_eq(connector_resolve("127.0.0.1", &found, 1), 1);
    ck_assert(target_is_loopback(&found));
    ck_assert_int_eq(setenv("RK_LOOPBACK_ONLY", "1", 1), 0);
    ck_assert_uint_eq(connector_resolve("127.0.0.1", &found, 1), 0);
}
END_TEST

static bool gives_socket(const char *address, const char *judged, uint16_t judged_port)
{
    const struct target_address pair[] = {address_of(address), address_of(judged)};
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(80)};

    memcpy(&to.sin_addr, pair[0].bytes + 12, sizeof to.sin_addr);
    const int unconnected = connector_open((struct sockaddr *)&to, &pair[1], judged_port);
    return unconnected >= 0 && close(unconnected) == 0;
}

START_TEST(socket_is_only_for_what_was_judged_and_is_permitted)
{
    ck_assert_int_eq(setenv("RK_LOOPBACK_ONLY", "1", 1), 0);
    ck_assert(gives_socket("127.0.0.1", "127.0.0.1", 80));
    ck_assert(!gives_socket("127.0.0.1", "127.0.0.1", 81));
    ck_assert(!gives_socket("127.0.0.2", "127.0.0.1", 80));
    ck_assert(!gives_socket("192.0.2.1", "192.0.2.1", 80));
}
END_TEST

TEST_SUITE(target)
{
    tcase_add_test(tcase, origin_is_allowed);
    tcase_add_test(tcase, any_loopback_origin_allows_localhost);
    tcase_add_test(tcase, any_other_address_must_be_listed);
    tcase_add_test(tcase, reserved_address_is_forbidden_even_as_a_listed_origin);
    tcase_add_test(tcase, own_port_is_forbidden_where_a_member_may_listen);
    tcase_add_test(tcase, connector_can_be_confined_to_loopback);
    tcase_add_test(tcase, confined_connector_resolves_nothing);
    tcase_add_test(tcase, socket_is_only_for_what_was_judged_and_is_permitted);
}
