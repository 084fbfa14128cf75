/* Forgetting many records at once, and the authors that they share with other keys. */
#include <stdio.h>

#include "support/run.h"
#include "versions_fixture.h"

enum { FOLDERS = 3, KEYS = 40, ROUNDS = 100 };

static const char *const folders[FOLDERS] = {"all/a1/", "all/a2/", "all/b/"};
static struct replica replica;

static void setup(void)
{
    replica = replica_new();
}

static void teardown(void)
{
    sm_free(replica.sm);
}

static void apply(struct sm_command command, const char *message)
{
    quick_assert(replica_apply(&replica, &command, message) == SM_DONE);
}

static void forget(const char *prefix)
{
    apply((struct sm_command){.type = SM_COMMAND_KV_FORGET,
                              .forget = {.key = bytes_of(prefix), .is_prefix = true}},
          NULL);
}

/* Each round ends with a recursive delete, whose records in all folders share one author. */
static void write_rounds(void)
{
    char key[32];

    for (uint32_t round = 0; round < ROUNDS; round++) {
        for (uint32_t i = 0; i < FOLDERS * KEYS; i++) {
            (void)snprintf(key, sizeof(key), "%s%u-%u", folders[i % FOLDERS], i, round % 7);
            apply((struct sm_command){.type = SM_COMMAND_KV_PUT, .put.key = bytes_of(key)}, NULL);
        }
        apply((struct sm_command){.type = SM_COMMAND_KV_DELETE_PREFIX,
                                  .delete_prefix.prefix = bytes_of("all/")},
              "cleanup");
    }
}

static uint64_t authors_count(void)
{
    return omap_prefix_total(view_of(&replica).versions.notes, bytes_of("a")).count;
}

START_TEST(shared_author_stays_until_its_last_record_is_forgotten)
{
    write_rounds();
    for (int i = 0; i < FOLDERS; i++) {
        ck_assert_uint_eq(authors_count(), ROUNDS);
        forget(folders[(_i + i) % FOLDERS]);
        ck_assert_uint_eq(omap_total(view_of(&replica).versions.records).count,
                          (uint64_t)(FOLDERS - 1 - i) * 2 * KEYS * ROUNDS);
    }
    ck_assert_uint_eq(authors_count(), 0);
}
END_TEST

/* The large scope is processed by counting the references that remain, and the small ones by subtracting theirs. */
START_TEST(large_scope_leaves_the_same_authors_as_its_parts)
{
    uint64_t digests[2];

    for (int in_parts = 0; in_parts < 2; in_parts++) {
        teardown();
        setup();
        write_rounds();
        if (in_parts) {
            forget(folders[0]);
            forget(folders[1]);
        } else {
            forget("all/a");
        }
        ck_assert_uint_eq(authors_count(), ROUNDS);
        digests[in_parts] =
            omap_prefix_total(view_of(&replica).versions.notes, bytes_of("a")).digest;
    }
    ck_assert_uint_eq(digests[0], digests[1]);
}
END_TEST

START_TEST(forgotten_folder_is_readable_from_its_newest_record_on)
{
    const struct sm_versions_scope scope = {.key = bytes_of(folders[_i]), .is_prefix = true};
    struct sm_versions_point oldest;

    write_rounds();
    for (int i = 0; i < FOLDERS; i++) {
        apply((struct sm_command){.type = SM_COMMAND_KV_PUT, .put.key = bytes_of(folders[i])},
              NULL);
    }
    const raft_index newest = replica.index - FOLDERS + 1 + (raft_index)_i;
    forget(folders[_i]);
    const struct sm_root root = view_of(&replica);
    ck_assert_int_eq(sm_versions_check(&root, scope, newest, &oldest), SM_VERSIONS_AVAILABLE);
    ck_assert_int_eq(sm_versions_check(&root, scope, newest - 1, &oldest), SM_VERSIONS_GONE);
}
END_TEST

/* Returns the memory that the exclusion allocated, which grows with the number of rows that it rewrote. */
static uint64_t exclude(const char *prefix)
{
    const uint64_t before = sm_memory(replica.sm);
    struct sm_command command = {.type = SM_COMMAND_VERSIONS_CONFIG,
                                 .versions_config.fields = SM_VERSIONS_FIELD_EXCLUDES};
    struct rk_buf excludes;

    rk_buf_init(&excludes, RK_KEY_SIZE_MAX);
    sm_versions_exclude_append(bytes_of(prefix), &excludes);
    command.versions_config.excludes = rk_buf_bytes(&excludes);
    ck_assert(sm_do(replica.sm, ++replica.index, &command).accepted);
    rk_buf_done(&excludes);
    return sm_memory(replica.sm) - before;
}

/* Below level 9, nearly every record costs an update of its author. */
START_TEST(exclusion_updates_each_author_once_from_level_9)
{
    uint64_t allocated[2];
    uint64_t digests[2];

    for (uint32_t i = 0; i < 2; i++) {
        teardown();
        replica = replica_at_level(8 + i);
        write_rounds();
        allocated[i] = exclude(_i == 0 ? "all/a" : folders[2]);
        const struct sm_versions_root left = view_of(&replica).versions;
        ck_assert_uint_eq(omap_total(left.records).count, (uint64_t)(_i + 1) * 2 * KEYS * ROUNDS);
        digests[i] = omap_prefix_total(left.notes, bytes_of("a")).digest;
    }
    ck_assert_uint_eq(digests[0], digests[1]);
    ck_assert_uint_lt(3 * allocated[1], allocated[0]);
}
END_TEST

TEST_SUITE(purge)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, shared_author_stays_until_its_last_record_is_forgotten, 0, FOLDERS);
    tcase_add_test(tcase, large_scope_leaves_the_same_authors_as_its_parts);
    tcase_add_loop_test(tcase, exclusion_updates_each_author_once_from_level_9, 0, 2);
    tcase_add_loop_test(tcase, forgotten_folder_is_readable_from_its_newest_record_on, 0, FOLDERS);
}
