/* The index for reverse lookups follows the registry in slices. */
#include "server/dns_addresses.h"

#include <check.h>
#include <stdio.h>

#include "support/registrations.h"
#include "support/run.h"

static struct omap_heap heap;
static struct registry registry;
static struct registration_parts parts;
static raft_index last_index;
static uint64_t lineage;
static struct dns_addresses *addresses;
static uint32_t offers_count;
static bool accepts_all;

static void setup(void)
{
    omap_heap_init(&heap, 1);
    omap_init(&registry.rows, &heap);
    omap_init(&registry.orders, &heap);
    registration_parts_init(&parts);
    addresses = dns_addresses_new();
    last_index = 0;
    accepts_all = true;
}

static void teardown(void)
{
    dns_addresses_free(addresses);
    registration_parts_done(&parts);
    omap_clear(&registry.rows);
    omap_clear(&registry.orders);
    omap_heap_done(&heap);
}

/* `own` is the address of the instance. */
static void put(const char *node, const char *address, const char *own)
{
    struct registry_registration it = registration_begin(&parts, node, address);
    struct registry_writer writer = {.kind = REGISTRY_SERVICE, .buf = &parts.service};
    struct registry_fault fault;

    registration_service(&parts, &it, "web", "web", 0);
    quick_assert(registry_put_text(&writer, REGISTRY_SERVICE_ADDRESS, bytes_of(own)));
    it.service_record = rk_buf_bytes(&parts.service);
    quick_assert(registry_register(&registry, ++last_index, &it, &fault));
}

static void put_many(uint32_t count, const char *address)
{
    char node[16];

    for (uint32_t i = 0; i < count; i++) {
        (void)snprintf(node, sizeof(node), "m%u", i);
        put(node, address, "");
    }
}

static bool maintain(void)
{
    const struct sm_root root = {.registry = registry_view(&registry), .lineage = lineage};

    return dns_addresses_maintain(addresses, &root);
}

static void catch_up(void)
{
    while (maintain()) {
    }
}

static bool accepts(void *context, const struct registry_item *item)
{
    (void)context;
    (void)item;
    offers_count++;
    return accepts_all;
}

/* Returns "NODE/INSTANCE", "none" or "busy". */
static const char *find(const char *text)
{
    static char found[64];
    const struct sm_root root = {.registry = registry_view(&registry), .lineage = lineage};
    uint8_t address[RK_IP_SIZE];
    struct registry_item item;

    ck_assert(rk_ip_parse(text, strlen(text), address));
    offers_count = 0;
    const enum rk_status status =
        dns_addresses_find(addresses, &root, address, accepts, NULL, &item);
    if (status != RK_OK) {
        return status == RK_BUSY ? "busy" : "none";
    }
    (void)snprintf(found, sizeof(found), "%.*s/%s", (int)item.node.size, item.node.data,
                   item.record.kind == REGISTRY_SERVICE ? "web" : "");
    return found;
}

START_TEST(node_comes_before_an_instance_in_any_notation)
{
    put("a", "10.0.0.1", "FD00:0::1");
    ck_assert_str_eq(find("fd00::1"), "a/web");
    put("b", "fd00::0001", "db.test");
    ck_assert_str_eq(find("fd00::1"), "b/");
    ck_assert_str_eq(find("10.0.0.2"), "none");
}
END_TEST

START_TEST(moved_or_deleted_item_is_not_found)
{
    put("a", "10.0.0.1", "10.0.0.2");
    catch_up();
    put("a", "10.0.0.1", "10.0.0.3");
    ck_assert_str_eq(find("10.0.0.2"), "none");
    ck_assert_str_eq(find("10.0.0.3"), "a/web");
    ck_assert(
        registry_deregister(&registry, ++last_index, REGISTRY_NODE, bytes_of("a"), bytes_of("")));
    ck_assert_str_eq(find("10.0.0.1"), "none");
    ck_assert_str_eq(find("10.0.0.3"), "none");
}
END_TEST

START_TEST(lookup_does_a_limited_amount_of_work)
{
    put_many(2 * DNS_ADDRESSES_SLICE, "10.0.0.1");
    put("z", "10.0.0.2", "");
    ck_assert_str_eq(find("10.0.0.2"), "busy");
    ck_assert_uint_le(dns_addresses_count(addresses), DNS_ADDRESSES_SLICE);
    put("a", "10.0.0.3", ""); /* the current pass is already past "a" */
    catch_up();
    ck_assert_str_eq(find("10.0.0.3"), "a/");
    ck_assert_str_eq(find("10.0.0.2"), "z/");
    ck_assert_uint_eq(offers_count, 1);
    accepts_all = false;
    ck_assert_str_eq(find("10.0.0.1"), "none");
    ck_assert_uint_eq(offers_count, DNS_ADDRESSES_VISITS_MAX);
}
END_TEST

START_TEST(outdated_entries_do_not_accumulate)
{
    char address[16];

    for (uint32_t i = 0; i < 200; i++) {
        (void)snprintf(address, sizeof(address), "10.0.0.%u", i * 37 % 256);
        put("a", address, "");
        ck_assert_str_eq(find(address), "a/");
    }
    ck_assert_uint_lt(dns_addresses_count(addresses), 10);
}
END_TEST

START_TEST(replaced_state_is_indexed_again)
{
    put("a", "10.0.0.1", "");
    catch_up();
    omap_clear(&registry.rows);
    omap_clear(&registry.orders);
    last_index = 0;
    lineage++;
    put("b", "10.0.0.1", "");
    ck_assert_str_eq(find("10.0.0.1"), "b/");
}
END_TEST

TEST_SUITE(dns_addresses)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, node_comes_before_an_instance_in_any_notation);
    tcase_add_test(tcase, moved_or_deleted_item_is_not_found);
    tcase_add_test(tcase, lookup_does_a_limited_amount_of_work);
    tcase_add_test(tcase, outdated_entries_do_not_accumulate);
    tcase_add_test(tcase, replaced_state_is_indexed_again);
}
