/* Snapshots in tests/data/snapshots, of version 0.1.0 and of the first that had services: what was written
 * stays readable, all of it. No file is ever written anew; a later format gets one of its own beside them. */
#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "snapshots/work.h"
#include "statemachine/query.h"
#include "support/run.h"
#include "support/sm_commands.h"
#include "unit/storage/storage_support.h"

enum { GOLDEN_INDEX = 24, GOLDEN_SIZE = 1463, SERVICES_INDEX = 16, SERVICES_SIZE = 2196 };

#define GOLDEN   "snap-0000000000000001-0000000000000018.rks"
#define SERVICES "snap-0000000000000001-0000000000000010.rks"

static char dir[TEST_DIR_SIZE];
static struct snap_store *snaps;
static struct snap_info info;
static struct sm *sm;
static struct sm_root root;

static void copy_golden(const char *name, size_t size)
{
    static uint8_t bytes[SERVICES_SIZE + 1];
    const char *top = getenv("srcdir");
    char path[4096];

    (void)snprintf(path, sizeof(path), "%s/tests/data/snapshots/%s", top == NULL ? "." : top, name);
    FILE *from = fopen(path, "rb");
    ck_assert_msg(from != NULL, "cannot open %s", path);
    ck_assert_uint_eq(fread(bytes, 1, sizeof(bytes), from), size);
    ck_assert_int_eq(fclose(from), 0);
    FILE *to = fopen(test_dir_path(dir, name), "wb");
    ck_assert_ptr_nonnull(to);
    ck_assert_uint_eq(fwrite(bytes, 1, size, to), size);
    ck_assert_int_eq(fclose(to), 0);
}

static void load(const char *name, size_t size, raft_index index)
{
    char message[512] = "";

    test_dir_make(dir);
    copy_golden(name, size);
    ck_assert_int_eq(snap_store_file_open(dir, &snaps, message, sizeof(message)), RK_OK);
    ck_assert_int_eq(snap_load(snaps, (struct raft_entry_id){1, index}, &sm, &info), RK_OK);
    root = sm_publish(sm);
}

static void begin(void)
{
    load(GOLDEN, GOLDEN_SIZE, GOLDEN_INDEX);
}

static void end(void)
{
    sm_free(sm);
    snap_store_close(snaps);
    test_dir_remove(dir);
}

/* The other file in the place of the first. */
static void begin_services(void)
{
    end();
    load(SERVICES, SERVICES_SIZE, SERVICES_INDEX);
}

static struct sm_kv_entry entry_of(const char *key)
{
    struct sm_kv_entry entry;

    ck_assert_msg(sm_kv_get(&root, bytes_of(key), &entry), "%s", key);
    return entry;
}

static void expect(const char *key, const char *value, raft_index created, raft_index modified)
{
    const struct sm_kv_entry entry = entry_of(key);

    ck_assert_uint_eq(entry.value.size, strlen(value));
    ck_assert_int_eq(memcmp(entry.value.data, value, strlen(value)), 0);
    ck_assert_uint_eq(entry.create_index, created);
    ck_assert_uint_eq(entry.modify_index, modified);
}

static struct rk_uuid id_of(const char *text)
{
    struct rk_uuid id;

    ck_assert_int_eq(rk_uuid_parse(text, &id), RK_OK);
    return id;
}

START_TEST(head_and_numbers_are_read)
{
    ck_assert_uint_eq(info.ref.size, GOLDEN_SIZE);
    ck_assert_uint_eq(info.config_index, 1);
    ck_assert_uint_ne(info.chain, 0);
    ck_assert_uint_eq(info.membership.members_count, 1);
    ck_assert_str_eq(info.membership.members[0].name, "n1");
    ck_assert(info.membership.members[0].is_voter);
    ck_assert_uint_eq(root.last_applied, GOLDEN_INDEX);
    ck_assert_uint_gt(root.time_ms, 0);
}
END_TEST

START_TEST(keys_are_read_with_flags_and_indexes)
{
    ck_assert_uint_eq(sm_kv_count(&root, bytes_of("")), 11);
    expect("config/a", "three", 2, 22);
    expect("config/b", "two", 3, 3);
    expect("config/flagged", "max", 4, 4);
    ck_assert_uint_eq(entry_of("config/flagged").flags, UINT64_MAX);
    ck_assert_uint_eq(entry_of("empty").value.size, 0);
    const struct sm_kv_entry binary = entry_of("odd/bin\xff"
                                               "ary");
    ck_assert_uint_eq(binary.value.size, 3);
    ck_assert_int_eq(memcmp(binary.value.data, "a\0b", 3), 0);
    ck_assert_uint_eq(entry_of("ttl").ttl_ms, 3600 * 1000);
}
END_TEST

START_TEST(sessions_and_their_locks_are_read)
{
    const struct rk_uuid golden = id_of("4ac76db3-b036-1e6c-caf0-cbfbb513fc6e");
    const struct rk_uuid forever = id_of("a2c1f379-b08d-bcd6-638f-a4ea8bc9321c");
    struct sm_session session;

    ck_assert(sm_session_get(&root, &golden, &session));
    ck_assert_uint_eq(session.create_index, 11);
    ck_assert_uint_gt(session.ends_ms, root.time_ms);
    ck_assert(sm_session_get(&root, &forever, &session));
    ck_assert_uint_eq(session.ends_ms, 0);
    ck_assert(entry_of("lock/held").is_locked);
    const struct sm_kv_entry held = entry_of("lock/held");
    const struct sm_kv_entry two = entry_of("lock/two");
    ck_assert_mem_eq(&held.session, &golden, sizeof(golden));
    ck_assert_mem_eq(&two.session, &forever, sizeof(forever));
    ck_assert(!entry_of("lock/freed").is_locked);
    ck_assert_uint_eq(entry_of("lock/freed").lock_index, 1);
    ck_assert(!entry_of("lock/delayed").is_locked);
}
END_TEST

/* What they say in detail the digest of the state vouches for, which a load compares. */
START_TEST(delays_of_locks_and_the_table_of_writes_done_once_are_read)
{
    ck_assert_ptr_nonnull(root.delays);
    ck_assert_ptr_nonnull(root.tokens);
    ck_assert_ptr_nonnull(root.ttls);
}
END_TEST

/* What is gone keeps its index, so that no reader misses it. */
START_TEST(tombstones_are_read)
{
    struct sm_kv_entry entry;

    ck_assert(!sm_kv_get(&root, bytes_of("gone/x"), &entry));
    ck_assert_uint_eq(sm_kv_index_of_prefix(&root, bytes_of("gone/")), 10);
    ck_assert_uint_eq(sm_kv_index_of_prefix(&root, bytes_of("config/")), 22);
}
END_TEST

static struct registry_item item_of(enum registry_kind kind, const char *node, const char *id)
{
    struct registry_item item;

    ck_assert_msg(registry_get(&root.registry, kind, bytes_of(node), bytes_of(id), &item), "%s",
                  id);
    return item;
}

static void expect_text(const struct registry_item *item, uint8_t tag, const char *text)
{
    const struct rk_bytes found = registry_text(&item->record, tag);

    ck_assert_uint_eq(found.size, strlen(text));
    ck_assert_int_eq(memcmp(found.data, text, found.size), 0);
}

START_TEST(services_are_read_with_all_that_is_known_of_them)
{
    begin_services();
    const struct registry_item node = item_of(REGISTRY_NODE, "db1", "");
    const struct registry_item service = item_of(REGISTRY_SERVICE, "db1", "pg1");
    struct rk_bytes value;
    bool is_absent = false;

    expect_text(&node, REGISTRY_NODE_ADDRESS, "10.0.0.9");
    ck_assert(registry_map_get(registry_text(&node.record, REGISTRY_NODE_META), bytes_of("zone"),
                               &value));
    expect_text(&service, REGISTRY_SERVICE_NAME, "postgres");
    ck_assert_uint_eq(registry_number(&service.record, REGISTRY_SERVICE_PORT), 5432);
    ck_assert_uint_eq(registry_number(&service.record, REGISTRY_SERVICE_WEIGHT_WARNING), 0);
    ck_assert(
        registry_list_has(registry_text(&service.record, REGISTRY_SERVICE_TAGS), bytes_of("v15")));
    ck_assert_uint_eq(sm_service_index(&root, bytes_of("postgres"), &is_absent), 5);
    ck_assert_uint_eq(sm_service_index(&root, bytes_of("gone"), &is_absent), 9);
    ck_assert(is_absent);
}
END_TEST

START_TEST(checks_are_read_with_their_definition)
{
    begin_services();
    const struct registry_item up = item_of(REGISTRY_CHECK, "db1", "up");
    const struct registry_item ttl = item_of(REGISTRY_CHECK, "n1", "service:web/1:1");

    expect_text(&up, REGISTRY_CHECK_HTTP, "https://10.0.0.9/health");
    ck_assert(registry_list_has(registry_text(&up.record, REGISTRY_CHECK_HEADER), bytes_of("2")));
    ck_assert_uint_eq(registry_number(&up.record, REGISTRY_CHECK_STATUS), REGISTRY_WARNING);
    ck_assert_uint_eq(registry_number(&up.record, REGISTRY_CHECK_INTERVAL), 10000000000);
    ck_assert_uint_eq(registry_number(&ttl.record, REGISTRY_CHECK_TTL), 15000000000);
    expect_text(&ttl, REGISTRY_CHECK_SERVICE_ID, "web/1");
    (void)item_of(REGISTRY_CHECK, "n1", "_service_maintenance:web/1");
}
END_TEST

TEST_SUITE(snap_golden)
{
    tcase_add_checked_fixture(tcase, begin, end);
    tcase_add_test(tcase, head_and_numbers_are_read);
    tcase_add_test(tcase, keys_are_read_with_flags_and_indexes);
    tcase_add_test(tcase, sessions_and_their_locks_are_read);
    tcase_add_test(tcase, delays_of_locks_and_the_table_of_writes_done_once_are_read);
    tcase_add_test(tcase, tombstones_are_read);
    tcase_add_test(tcase, services_are_read_with_all_that_is_known_of_them);
    tcase_add_test(tcase, checks_are_read_with_their_definition);
}
