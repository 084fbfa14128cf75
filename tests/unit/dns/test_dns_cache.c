/* The DNS cache of service instances, and its invalidation. */
#include "dns/cache.h"

#include <stdio.h>
#include <string.h>

#include "support/bytes.h"
#include "support/run.h"

static struct dns_cache cache;
static uint64_t index_now;
static uint32_t walks;
static uint32_t instances_count;
static const char *address;

static uint64_t service_index(void *context, struct rk_bytes service, struct rk_bytes tag)
{
    (void)tag;
    (void)context;
    (void)service;
    return index_now;
}

/* Each instance's port is the number of this catalog walk. */
static void instances(void *context, struct rk_bytes service, struct rk_bytes tag,
                      void (*take)(void *of, const struct dns_instance *instance), void *of)
{
    (void)context;
    (void)service;
    (void)tag;
    walks++;
    for (uint32_t i = 0; i < instances_count; i++) {
        take(of, &(struct dns_instance){.address = bytes_of(address), .port = (uint16_t)walks});
    }
}

static const struct dns_catalog catalog = {
    .datacenter = "dc1", .service_index = service_index, .instances = instances};

static void setup(void)
{
    dns_cache_clear(&cache);
    index_now = 7;
    walks = 0;
    instances_count = 2;
    address = "10.0.0.1";
}

/* Returns the number of the catalog walk that produced the result. */
static uint32_t walk_of(const char *service, const char *tag)
{
    const struct dns_endpoints found =
        dns_cache_get(&cache, &catalog, bytes_of(service), bytes_of(tag));

    ck_assert_uint_eq(found.count, instances_count);
    const uint8_t *srv = found.all[found.count - 1].srv.data;
    return srv[4] * 256U + srv[5];
}

START_TEST(service_is_walked_once_for_each_index)
{
    ck_assert_uint_eq(walk_of("web", ""), 1);
    ck_assert_uint_eq(walk_of("db", ""), 2);
    ck_assert_uint_eq(walk_of("web", ""), 1);
    index_now++;
    ck_assert_uint_eq(walk_of("web", ""), 3);
}
END_TEST

START_TEST(absent_service_is_not_walked)
{
    index_now = 0;
    ck_assert_uint_eq(dns_cache_get(&cache, &catalog, bytes_of("web"), bytes_of("")).count, 0);
    ck_assert_uint_eq(walks, 0);
}
END_TEST

START_TEST(cleared_cache_walks_again)
{
    ck_assert_uint_eq(walk_of("web", ""), 1);
    dns_cache_clear(&cache);
    ck_assert_uint_eq(walk_of("web", ""), 2);
}
END_TEST

/* More services, or tags, than there are entries. */
START_TEST(names_that_share_an_entry_are_told_apart)
{
    char name[16];

    for (uint32_t i = 1; i <= DNS_CACHE_ENTRIES + 1; i++) {
        (void)snprintf(name, sizeof(name), "%05u", i);
        ck_assert_uint_eq(_i == 0 ? walk_of(name, "") : walk_of("web", name), i);
    }
}
END_TEST

#define LABEL "a12345678901234567890123456789012345678901234567890123456789."

/* Short addresses reach the cache's limit on endpoints first, and long ones its limit on bytes. */
START_TEST(full_cache_makes_room)
{
    address = _i == 0 ? "a" : LABEL LABEL LABEL LABEL "123456789";
    instances_count = DNS_SERVICE_INSTANCES_MAX;
    for (uint32_t i = 1; i <= DNS_CACHE_ENDPOINTS / DNS_SERVICE_INSTANCES_MAX + 1; i++) {
        index_now++;
        ck_assert_uint_eq(walk_of("web", ""), i);
    }
}
END_TEST

START_TEST(cache_is_not_cleared_before_it_is_full)
{
    char name[] = "0";

    address = "a";
    instances_count = DNS_SERVICE_INSTANCES_MAX;
    for (uint32_t i = 1; i <= DNS_CACHE_ENDPOINTS / DNS_SERVICE_INSTANCES_MAX; i++, name[0]++) {
        ck_assert_uint_eq(walk_of(name, ""), i);
    }
    ck_assert_uint_eq(walk_of("0", ""), 1);
}
END_TEST

START_TEST(illegal_name_has_no_record)
{
    address = "two..dots";
    ck_assert_uint_eq(
        dns_cache_get(&cache, &catalog, bytes_of("web"), bytes_of("")).all[0].srv.size, 0);
}
END_TEST

TEST_SUITE(dns_cache)
{
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, service_is_walked_once_for_each_index);
    tcase_add_test(tcase, absent_service_is_not_walked);
    tcase_add_test(tcase, cleared_cache_walks_again);
    tcase_add_loop_test(tcase, names_that_share_an_entry_are_told_apart, 0, 2);
    tcase_add_loop_test(tcase, full_cache_makes_room, 0, 2);
    tcase_add_test(tcase, cache_is_not_cleared_before_it_is_full);
    tcase_add_test(tcase, illegal_name_has_no_record);
}
