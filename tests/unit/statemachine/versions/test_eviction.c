/* The key history: whose versions are evicted when it is full. */
#include <stdio.h>

#include "statemachine/levels.h"
#include "support/run.h"
#include "versions_fixture.h"

enum { QUIET_COUNT = 20, KEY_SIZE = 32, KIB = 1 << 10 };

static const uint8_t zeros[16 * KIB];
static struct replica replica;

static void teardown(void)
{
    sm_free(replica.sm);
}

static void start(uint32_t feature_level, uint64_t history_size)
{
    replica = replica_at_level(feature_level);
    replica_configure(&replica, (struct sm_command_versions_config){
                                    .fields = SM_VERSIONS_FIELD_SIZE, .max_size = history_size});
}

static struct rk_bytes key_of(char key[KEY_SIZE], const char *prefix, uint32_t number)
{
    (void)snprintf(key, KEY_SIZE, "%s%05u", prefix, number);
    return bytes_of(key);
}

static void put(const char *prefix, uint32_t number, uint32_t size)
{
    char key[KEY_SIZE];
    const struct sm_command command = {.type = SM_COMMAND_KV_PUT,
                                       .put = {.key = key_of(key, prefix, number),
                                               .value = {zeros, size},
                                               .flags = replica.index}};

    (void)replica_apply(&replica, &command, "");
}

static uint32_t count_versions(const char *prefix, uint32_t number)
{
    const struct sm_root root = view_of(&replica);
    struct sm_version versions[16];
    char key[KEY_SIZE];
    const struct sm_versions_query query = {.scope.key = key_of(key, prefix, number)};
    uint32_t count = sm_versions_log(&root, &query, versions, 16);

    while (count > 0 && versions[count - 1].cause == SM_CAUSE_NONE) {
        count--;
    }
    return count;
}

static struct sm_versions_usage usage(void)
{
    const struct sm_root root = view_of(&replica);

    return sm_versions_usage(&root);
}

/* Whether the prefix can be read at `index`. Unlike a single key, it cannot within an evicted range. */
static bool is_readable(struct rk_bytes prefix, raft_index index)
{
    const struct sm_root root = view_of(&replica);
    const struct sm_versions_scope scope = {.key = prefix, .is_prefix = true};
    struct sm_versions_point oldest;

    return sm_versions_check(&root, scope, index, &oldest) == SM_VERSIONS_AVAILABLE;
}

/* Writes to the keys with odd numbers until the history has filled several times. */
static void hammer(const char *prefix, uint32_t keys_count, uint32_t size)
{
    const uint64_t limit = usage().limit;

    for (uint32_t i = 0; i < 4 * keys_count + 3 * limit / (size + 200); i++) {
        put(prefix, 2 * (i % keys_count) + 1, size);
        quick_assert(usage().size <= limit);
    }
    ck_assert_uint_gt(usage().evictions, 0);
    ck_assert_uint_gt(usage().size, limit / 4 * 3);
}

/* The quiet keys lie between the busy ones, so no prefix separates them. */
START_TEST(numerous_busy_keys_do_not_evict_their_neighbours)
{
    static const struct {
        uint32_t busy_count;
        uint32_t busy_size;
        uint32_t quiet_size;
    } cases[] = {
        {100, 40, 40},    /* room for eleven versions of each busy key */
        {200, 40, 40},    /* for five */
        {300, 40, 40},    /* for three */
        {25, 2000, 2000}, /* for three */
        {100, 2000, 40},  /* for one */
        {100, 8000, 40},  /* for none */
    };
    const uint32_t spacing = 2 * (cases[_i].busy_count / QUIET_COUNT);

    start(SM_EVICTION_LEVEL, 256 * KIB);
    for (uint32_t i = 0; i < 2 * QUIET_COUNT; i++) {
        put("config/", i % QUIET_COUNT * spacing, cases[_i].quiet_size);
    }
    hammer("config/", cases[_i].busy_count, cases[_i].busy_size);
    for (uint32_t i = 0; i < QUIET_COUNT; i++) {
        ck_assert_uint_eq(count_versions("config/", i * spacing), 2);
    }
}
END_TEST

START_TEST(gaps_leave_out_spared_keys)
{
    char key[KEY_SIZE];

    start(SM_EVICTION_LEVEL, 256 * KIB);
    for (uint32_t i = 0; i < QUIET_COUNT; i++) {
        put("config/", 4 * i, 40);
    }
    const raft_index index = replica.index;
    hammer("config/", 2 * QUIET_COUNT, 8000);
    for (uint32_t i = 0; i < QUIET_COUNT; i++) {
        ck_assert(is_readable(key_of(key, "config/", 4 * i), index));
    }
}
END_TEST

/* Keys such as those of jobs get a few writes and no more. The history has room for 1,000 writes. */
START_TEST(short_lived_keys_lose_the_oldest_records_first)
{
    start(SM_EVICTION_LEVEL, 256 * KIB);
    for (uint32_t i = 0; i < 4000; i++) {
        put("jobs/", i / 4 * 7919 % 99991, 40);
        quick_assert(i < 100 || is_readable(bytes_of("jobs/"), replica.index - 100));
    }
    ck_assert_uint_gt(usage().evictions, 0);
}
END_TEST

/* A key that was edited ten times is still quiet beside keys that never stop changing. */
START_TEST(busy_is_relative_to_the_other_keys)
{
    start(SM_EVICTION_LEVEL, 256 * KIB);
    hammer("config/", 200, 40);
    for (uint32_t i = 0; i < 10; i++) {
        put("config/", 200, 40);
    }
    hammer("config/", 200, 40);
    ck_assert_uint_eq(count_versions("config/", 200), 10);
}
END_TEST

START_TEST(busy_keys_do_not_evict_a_larger_quiet_folder)
{
    enum { TREE_COUNT = 500 };
    const struct sm_command delete = {.type = SM_COMMAND_KV_DELETE_PREFIX,
                                      .delete_prefix.prefix = bytes_of("tree/")};

    start(SM_EVICTION_LEVEL, 1024 * KIB);
    for (uint32_t i = 0; i < TREE_COUNT; i++) {
        put("tree/", i, 1000);
    }
    (void)replica_apply(&replica, &delete, "");
    ck_assert_uint_gt(usage().size, 640 * KIB);
    hammer("status/", 100, 40);
    for (uint32_t i = 0; i < TREE_COUNT; i++) {
        quick_assert(count_versions("tree/", i) == 2);
    }
}
END_TEST

/* Frequently written keys keep a minimum share of the history; rarely written keys evict each other. */
START_TEST(quiet_keys_do_not_take_the_whole_history)
{
    start(SM_EVICTION_LEVEL, 256 * KIB);
    for (uint32_t i = 0; i < 3000; i++) {
        put("once/", i, 40);
        put("status/", i % 4, 40);
    }
    ck_assert_uint_eq(count_versions("once/", 0), 0);
    ck_assert_uint_eq(count_versions("once/", 2999), 1);
    ck_assert_uint_ge(count_versions("status/", 0), 8);
}
END_TEST

/* Members of different versions apply the same log, so the result of a feature level must never change. */
START_TEST(each_feature_level_keeps_its_rules)
{
    static const struct {
        uint32_t feature_level;
        uint64_t digest;
    } levels[] = {{SM_VERSIONS_LEVEL, UINT64_C(4959358846545520911)},
                  {SM_EVICTION_LEVEL, UINT64_C(196934233800807382)}};
    uint64_t digest = 0;

    start(levels[_i].feature_level, 128 * KIB);
    for (uint32_t keys_count = 1; keys_count < 3000; keys_count *= 5) {
        for (uint32_t size = 40; size < 8000; size *= 7) {
            for (uint32_t i = 0; i < 600; i++) {
                put(i % 5 == 0 ? "quiet/" : "busy/", i % 5 == 0 ? i : i % keys_count,
                    i % 7 == 0 ? 40 : size);
            }
            digest += sm_digest_now(replica.sm);
        }
    }
    ck_assert_uint_eq(digest, levels[_i].digest);
}
END_TEST

TEST_SUITE(eviction)
{
    tcase_add_checked_fixture(tcase, NULL, teardown);
    tcase_add_loop_test(tcase, numerous_busy_keys_do_not_evict_their_neighbours, 0, 6);
    tcase_add_test(tcase, gaps_leave_out_spared_keys);
    tcase_add_test(tcase, short_lived_keys_lose_the_oldest_records_first);
    tcase_add_test(tcase, busy_is_relative_to_the_other_keys);
    tcase_add_test(tcase, busy_keys_do_not_evict_a_larger_quiet_folder);
    tcase_add_test(tcase, quiet_keys_do_not_take_the_whole_history);
    tcase_add_loop_test(tcase, each_feature_level_keeps_its_rules, 0, 2);
}
