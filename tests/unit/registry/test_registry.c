/* The catalog in isolation: contents, ordering and indexes after registrations and deregistrations. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>

#include "registry/endpoint.h"
#include "registry/tags.h"
#include "support/registrations.h"
#include "support/run.h"

static struct omap_heap heap;
static struct registry registry;
static struct registration_parts parts;
static struct registry_fault fault;
static raft_index last_index;

static void setup(void)
{
    omap_heap_init(&heap, 1);
    omap_init(&registry.rows, &heap);
    omap_init(&registry.orders, &heap);
    registration_parts_init(&parts);
    last_index = 0;
}

static void teardown(void)
{
    registration_parts_done(&parts);
    omap_clear(&registry.rows);
    omap_clear(&registry.orders);
    omap_heap_done(&heap);
}

static bool add(const struct registry_registration *it)
{
    return registry_register(&registry, ++last_index, it, &fault);
}

/* Registers an instance with one check that has the same ID. */
static raft_index put(const char *node, const char *id, const char *name)
{
    struct registry_registration it = registration_begin(&parts, node, "10.0.0.1");

    registration_service(&parts, &it, id, name, 80);
    registration_check(&parts, &it, id, id, REGISTRY_PASSING);
    ck_assert(add(&it));
    return last_index;
}

static bool drop(enum registry_kind kind, const char *node, const char *id)
{
    return registry_deregister(&registry, ++last_index, kind, bytes_of(node), bytes_of(id));
}

static bool has(enum registry_kind kind, const char *node, const char *id)
{
    const struct registry_root root = registry_view(&registry);
    struct registry_item item;

    return registry_get(&root, kind, bytes_of(node), bytes_of(id), &item);
}

static raft_index index_of(const char *service)
{
    const struct registry_root root = registry_view(&registry);
    bool is_absent = false;

    return registry_service_index(&root, bytes_of(service), &is_absent);
}

static bool is_absent(const char *service)
{
    const struct registry_root root = registry_view(&registry);
    bool absent = false;

    (void)registry_service_index(&root, bytes_of(service), &absent);
    return absent;
}

/* Writes "node/id " for each item of the walk. */
static void walk_text(struct registry_walk *walk, char *text, size_t size)
{
    struct registry_item item;
    size_t at = 0;

    text[0] = '\0';
    while (registry_walk_next(walk, &item)) {
        at += (size_t)snprintf(text + at, size - at, "%.*s/%.*s ", (int)item.node.size,
                               item.node.data, (int)item.id.size, item.id.data);
        ck_assert_uint_lt(at, size);
    }
}

static void expect_instances(const char *service, const char *expected)
{
    const struct registry_root root = registry_view(&registry);
    struct registry_walk walk;
    char text[256];

    registry_walk_service(&walk, &root, bytes_of(service));
    walk_text(&walk, text, sizeof(text));
    ck_assert_str_eq(text, expected);
}

static void expect_checks(const char *node, const char *id, const char *expected)
{
    const struct registry_root root = registry_view(&registry);
    struct registry_walk walk;
    char text[256];

    registry_walk_checks(&walk, &root, bytes_of(node), bytes_of(id));
    walk_text(&walk, text, sizeof(text));
    ck_assert_str_eq(text, expected);
}

/* --- contents --- */

START_TEST(instances_stand_by_node_and_then_by_id)
{
    (void)put("n2", "a", "web");
    (void)put("n1", "b", "web");
    (void)put("n1", "a", "web");
    (void)put("n1", "c", "web-2");
    expect_instances("web", "n1/a n1/b n2/a ");
    expect_instances("we", "");
    expect_checks("n1", "a", "n1/a ");
}
END_TEST

START_TEST(instance_that_gets_another_name_leaves_the_old_service)
{
    (void)put("n1", "a", "web");
    (void)put("n1", "b", "web");
    const raft_index index = put("n1", "a", "api");
    expect_instances("web", "n1/b ");
    expect_instances("api", "n1/a ");
    ck_assert_uint_eq(index_of("web"), index);
    (void)put("n1", "b", "api");
    ck_assert(is_absent("web"));
}
END_TEST

START_TEST(checks_go_with_their_instance_and_a_node_with_all_it_has)
{
    (void)put("n1", "a", "web");
    (void)put("n1", "b", "web");
    ck_assert(drop(REGISTRY_SERVICE, "n1", "a"));
    ck_assert(!has(REGISTRY_CHECK, "n1", "a"));
    ck_assert(has(REGISTRY_CHECK, "n1", "b"));
    ck_assert(!drop(REGISTRY_SERVICE, "n1", "a"));
    ck_assert(drop(REGISTRY_NODE, "n1", ""));
    ck_assert(!has(REGISTRY_CHECK, "n1", "b"));
    ck_assert(is_absent("web"));
}
END_TEST

static struct registry_registration host(const char *node, const char *id)
{
    struct registry_registration it = registration_begin(&parts, node, "10.0.0.7");
    struct registry_writer writer = {.kind = REGISTRY_NODE, .buf = &parts.node};

    ck_assert(registry_put_number(&writer, REGISTRY_NODE_IS_HOST, 1));
    it.node_record = rk_buf_bytes(&parts.node);
    registration_service(&parts, &it, id, "web", 80);
    return it;
}

START_TEST(host_goes_with_its_last_service_and_a_named_node_stays)
{
    struct registry_registration it = host("10.0.0.7", "a");
    ck_assert(add(&it));
    it = host("10.0.0.7", "b");
    ck_assert(add(&it));
    ck_assert(drop(REGISTRY_SERVICE, "10.0.0.7", "a"));
    ck_assert(has(REGISTRY_NODE, "10.0.0.7", ""));
    ck_assert(drop(REGISTRY_SERVICE, "10.0.0.7", "b"));
    ck_assert(!has(REGISTRY_NODE, "10.0.0.7", ""));

    (void)put("n1", "a", "web");
    it = host("n1", "b"); /* n1 remains an explicitly registered node */
    ck_assert(add(&it));
    ck_assert(drop(REGISTRY_SERVICE, "n1", "a"));
    ck_assert(drop(REGISTRY_SERVICE, "n1", "b"));
    ck_assert(has(REGISTRY_NODE, "n1", ""));
}
END_TEST

static uint64_t status_of(const char *node, const char *check)
{
    const struct registry_root root = registry_view(&registry);
    struct registry_item item;

    ck_assert(registry_get(&root, REGISTRY_CHECK, bytes_of(node), bytes_of(check), &item));
    return registry_number(&item.record, REGISTRY_CHECK_STATUS);
}

START_TEST(check_that_is_there_keeps_its_status_where_that_is_asked_for)
{
    struct registry_registration it = registration_begin(&parts, "n1", "10.0.0.1");

    (void)put("n1", "a", "web");
    registration_check(&parts, &it, "a", "a", REGISTRY_CRITICAL);
    it.keeps_status = true;
    ck_assert(add(&it));
    ck_assert_uint_eq(status_of("n1", "a"), REGISTRY_PASSING);
    it.keeps_status = false;
    ck_assert(add(&it));
    ck_assert_uint_eq(status_of("n1", "a"), REGISTRY_CRITICAL);
}
END_TEST

START_TEST(other_checks_of_the_instance_go_only_where_that_is_asked_for)
{
    struct registry_registration it = registration_begin(&parts, "n1", "10.0.0.1");

    (void)put("n1", "a", "web");
    (void)put("n1", "b", "web");
    it = registration_begin(&parts, "n1", "10.0.0.1");
    registration_service(&parts, &it, "a", "web", 80);
    registration_check(&parts, &it, "new", "a", REGISTRY_PASSING);
    ck_assert(add(&it));
    expect_checks("n1", "a", "n1/a n1/new ");
    it.replaces_checks = true;
    ck_assert(add(&it));
    expect_checks("n1", "a", "n1/new ");
    expect_checks("n1", "b", "n1/b ");
}
END_TEST

/* --- refusals change nothing --- */

START_TEST(check_of_a_service_that_is_not_there_is_refused_with_all_else)
{
    struct registry_registration it = registration_begin(&parts, "n1", "10.0.0.1");

    registration_service(&parts, &it, "a", "web", 80);
    registration_check(&parts, &it, "c", "x", REGISTRY_PASSING);
    ck_assert(!add(&it));
    ck_assert_int_eq(fault.refusal, REGISTRY_SERVICE_UNKNOWN);
    ck_assert_uint_eq(fault.service.size, 1);
    ck_assert_uint_eq(omap_total(registry.rows.root).count, 0);
}
END_TEST

START_TEST(node_that_nobody_knows_is_refused_unless_it_is_registered_with)
{
    struct registry_registration it = registration_begin(&parts, "n1", "10.0.0.1");

    registration_service(&parts, &it, "a", "web", 80);
    it.has_node = false;
    ck_assert(!add(&it));
    ck_assert_int_eq(fault.refusal, REGISTRY_NODE_UNKNOWN);
    it.is_node_known = true;
    ck_assert(add(&it));
    ck_assert(has(REGISTRY_NODE, "n1", ""));
}
END_TEST

START_TEST(checks_of_an_instance_are_bounded)
{
    char id[16];

    (void)put("n1", "a", "web");
    for (int i = 1; i <= REGISTRY_CHECKS_MAX; i++) {
        struct registry_registration it = registration_begin(&parts, "n1", "10.0.0.1");
        (void)snprintf(id, sizeof(id), "c%d", i);
        registration_check(&parts, &it, id, "a", REGISTRY_PASSING);
        ck_assert_int_eq(add(&it), i < REGISTRY_CHECKS_MAX);
    }
    ck_assert_int_eq(fault.refusal, REGISTRY_TOO_MANY);
}
END_TEST

/* A check that moves to an instance counts towards that instance's limit. */
START_TEST(checks_that_move_to_an_instance_are_bounded_too)
{
    char id[16];

    (void)put("n1", "a", "web");
    (void)put("n1", "b", "web");
    for (int i = 1; i <= REGISTRY_CHECKS_MAX; i++) {
        struct registry_registration it = registration_begin(&parts, "n1", "10.0.0.1");
        (void)snprintf(id, sizeof(id), "c%d", i);
        registration_check(&parts, &it, id, "", REGISTRY_PASSING);
        ck_assert(add(&it));
        it = registration_begin(&parts, "n1", "10.0.0.1");
        registration_check(&parts, &it, id, "a", REGISTRY_PASSING);
        ck_assert_int_eq(add(&it), i < REGISTRY_CHECKS_MAX);
    }
    ck_assert_int_eq(fault.refusal, REGISTRY_TOO_MANY);
}
END_TEST

START_TEST(checks_of_several_instances_are_counted_for_each)
{
    char id[16];

    (void)put("n1", "a", "web");
    (void)put("n1", "b", "web");
    struct registry_registration it = registration_begin(&parts, "n1", "10.0.0.1");
    for (int i = 2; i <= REGISTRY_CHECKS_MAX; i++) {
        (void)snprintf(id, sizeof(id), "a%d", i);
        registration_check(&parts, &it, id, "a", REGISTRY_PASSING);
        (void)snprintf(id, sizeof(id), "b%d", i);
        registration_check(&parts, &it, id, "b", REGISTRY_PASSING);
    }
    ck_assert(add(&it));
}
END_TEST

/* --- indexes --- */

START_TEST(service_has_an_index_of_its_own)
{
    const raft_index web = put("n1", "a", "web");
    const raft_index api = put("n1", "b", "api");

    ck_assert_uint_eq(index_of("web"), web);
    ck_assert_uint_eq(index_of("api"), api);
    ck_assert(drop(REGISTRY_CHECK, "n1", "b"));
    ck_assert_uint_eq(index_of("web"), web);
    ck_assert_uint_eq(index_of("api"), last_index);
}
END_TEST

START_TEST(what_changes_nothing_moves_no_index)
{
    const raft_index index = put("n1", "a", "web");

    (void)put("n1", "a", "web");
    ck_assert_uint_eq(index_of("web"), index);
    ck_assert(!drop(REGISTRY_SERVICE, "n1", "x"));
    const struct registry_root root = registry_view(&registry);
    for (int kind = 0; kind < REGISTRY_KINDS_COUNT; kind++) {
        ck_assert_uint_eq(registry_index(&root, (enum registry_kind)kind), index);
    }
}
END_TEST

START_TEST(change_of_a_node_is_one_of_all_services_on_it)
{
    (void)put("n1", "a", "web");
    const raft_index elsewhere = put("n2", "b", "api");
    struct registry_registration it = registration_begin(&parts, "n1", "10.0.0.9");

    ck_assert(add(&it));
    ck_assert_uint_eq(index_of("web"), last_index);
    it = registration_begin(&parts, "n1", "10.0.0.9");
    registration_check(&parts, &it, "disk", "", REGISTRY_CRITICAL);
    ck_assert(add(&it));
    ck_assert_uint_eq(index_of("web"), last_index);
    ck_assert_uint_eq(index_of("api"), elsewhere);
}
END_TEST

START_TEST(index_of_a_service_that_went_does_not_fall)
{
    (void)put("n1", "a", "web");
    (void)put("n1", "b", "api");
    ck_assert(drop(REGISTRY_SERVICE, "n1", "a"));
    ck_assert(is_absent("web"));
    ck_assert_uint_eq(index_of("web"), last_index);
    ck_assert_uint_eq(index_of("never"), last_index);
    ck_assert_uint_lt(index_of("api"), last_index);
}
END_TEST

/* --- memory and derived indexes --- */

START_TEST(orders_follow_from_the_rows)
{
    (void)put("n1", "a", "web");
    (void)put("n2", "b", "web");
    ck_assert(drop(REGISTRY_SERVICE, "n1", "a"));
    const uint64_t before = orders_digest(registry.orders.root);
    omap_clear(&registry.orders);
    registry_rebuild(&registry);
    ck_assert_uint_eq(orders_digest(registry.orders.root), before);
}
END_TEST

START_TEST(instance_with_a_check_takes_less_than_two_kibibytes)
{
    enum { COUNT = 2000 };
    char node[32];
    char id[64];

    for (int i = 0; i < COUNT; i++) {
        (void)snprintf(node, sizeof(node), "host-%04d.example.net", i / 10);
        (void)snprintf(id, sizeof(id), "checkout-service-%04d", i);
        (void)put(node, id, "checkout-service");
    }
    heap.version++;
    while (omap_heap_reclaim(&heap, heap.version, 1000)) {
    }
    ck_assert_uint_lt(heap.memory / COUNT, 2048);
}
END_TEST

START_TEST(tags_of_a_service_are_listed_once)
{
    static const char *const tags[] = {"b", "a", "b"};
    const struct registry_root *root = NULL;
    struct registry_root view;
    struct registry_tags all;
    struct rk_buf list;

    for (int i = 0; i < 3; i++) {
        struct registry_registration it = registration_begin(&parts, "n1", "10.0.0.1");
        struct registry_writer writer = {.kind = REGISTRY_SERVICE, .buf = &parts.service};
        const char id[2] = {(char)('x' + i)};
        rk_buf_init(&list, 64);
        rk_list_put(&list, bytes_of(tags[i]));
        registration_service(&parts, &it, id, "web", 80);
        ck_assert(registry_put_text(&writer, REGISTRY_SERVICE_TAGS, rk_buf_bytes(&list)));
        it.service_record = rk_buf_bytes(&parts.service);
        ck_assert(add(&it));
        rk_buf_done(&list);
    }
    view = registry_view(&registry);
    root = &view;
    registry_tags_init(&all);
    rk_buf_init(&list, 64);
    registry_tags_add_service(&all, root, bytes_of("web"));
    registry_tags_list(&all, &list);
    ck_assert_uint_eq(list.size, 6);
    ck_assert_int_eq(memcmp(list.data, "\1\0a\1\0b", 6), 0);
    rk_buf_done(&list);
    registry_tags_done(&all);
}
END_TEST

static void expect_next_node(const char *address, const char *after, const char *expected)
{
    const struct registry_root root = registry_view(&registry);
    const struct rk_bytes name =
        registry_endpoint_next_node(&root, bytes_of(address), bytes_of(after));

    ck_assert_int_eq(omap_bytes_compare(name, bytes_of(expected)), 0);
}

START_TEST(nodes_are_found_by_their_exact_address)
{
    static const char *const nodes[][2] = {
        {"n", "::a"}, {"n1", "::A"}, {"n2", "::a"}, {"n3", "::a1"}};

    expect_next_node("::a", "", "");
    for (size_t i = 0; i < sizeof(nodes) / sizeof(nodes[0]); i++) {
        (void)put(nodes[i][0], "a", "web");
        registry_node_move(&registry, ++last_index, bytes_of(nodes[i][0]), bytes_of(nodes[i][1]));
    }
    expect_next_node("10.0.0.1", "", "");
    expect_next_node("::a", "", "n");
    expect_next_node("::a", "n", "n2");
    expect_next_node("::a", "n2", "");
    ck_assert(drop(REGISTRY_NODE, "n", ""));
    expect_next_node("::a", "", "n2");
}
END_TEST

TEST_SUITE(registry)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, instances_stand_by_node_and_then_by_id);
    tcase_add_test(tcase, instance_that_gets_another_name_leaves_the_old_service);
    tcase_add_test(tcase, checks_go_with_their_instance_and_a_node_with_all_it_has);
    tcase_add_test(tcase, host_goes_with_its_last_service_and_a_named_node_stays);
    tcase_add_test(tcase, check_that_is_there_keeps_its_status_where_that_is_asked_for);
    tcase_add_test(tcase, other_checks_of_the_instance_go_only_where_that_is_asked_for);
    tcase_add_test(tcase, check_of_a_service_that_is_not_there_is_refused_with_all_else);
    tcase_add_test(tcase, node_that_nobody_knows_is_refused_unless_it_is_registered_with);
    tcase_add_test(tcase, checks_of_an_instance_are_bounded);
    tcase_add_test(tcase, checks_of_several_instances_are_counted_for_each);
    tcase_add_test(tcase, checks_that_move_to_an_instance_are_bounded_too);
    tcase_add_test(tcase, service_has_an_index_of_its_own);
    tcase_add_test(tcase, what_changes_nothing_moves_no_index);
    tcase_add_test(tcase, change_of_a_node_is_one_of_all_services_on_it);
    tcase_add_test(tcase, index_of_a_service_that_went_does_not_fall);
    tcase_add_test(tcase, nodes_are_found_by_their_exact_address);
    tcase_add_test(tcase, orders_follow_from_the_rows);
    tcase_add_test(tcase, instance_with_a_check_takes_less_than_two_kibibytes);
    tcase_add_test(tcase, tags_of_a_service_are_listed_once);
}
