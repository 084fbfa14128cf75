/* A backup: what a root holds comes back whole, and nothing else is taken for it. */
#include <check.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/backup_file.h"
#include "base/feature_levels.h"
#include "omap/omap.h"
#include "support/backup_bytes.h"
#include "support/bytes.h"
#include "support/quick.h"
#include "support/run.h"
#include "support/sm_commands.h"

enum { FILE_SIZE_MAX = 64 << 20, BLOCK_SIZE = 64 * 1024 };

static const struct backup_about about = {
    .id = {.term = 3, .index = 0},
    .cluster_id = "0123456789abcdef0123456789abcdef",
    .node = "n1",
    .made_ms = 1700000000123,
};

static bool is_wrapped;
static struct sm *sm;
static struct rk_buf file;

static void setup(void)
{
    is_wrapped = false;
    sm = sm_new();
    rk_buf_init(&file, FILE_SIZE_MAX);
}

static void setup_wrapped(void)
{
    setup();
    is_wrapped = true;
}

static void teardown(void)
{
    sm_free(sm);
    rk_buf_done(&file);
}

static void put_keys(uint32_t count, const char *value)
{
    char key[32];

    for (uint32_t i = 0; i < count; i++) {
        (void)snprintf(key, sizeof(key), "key/%06u", i);
        sm_do_put(sm, i + 1,
                  &(struct sm_command_put){.key = bytes_of(key), .value = bytes_of(value)});
    }
}

static void write_root(const struct sm_root *root, size_t block_size)
{
    static uint8_t block[BLOCK_SIZE];
    struct backup_about of = about;
    size_t size = 0;

    of.id.index = root->last_applied;
    of.is_wrapped = is_wrapped;
    struct backup_writer *writer = backup_writer_new(root, &of);
    for (size = backup_write(writer, block, block_size); size > 0;
         size = backup_write(writer, block, block_size)) {
        quick_assert(size <= block_size);
        rk_buf_append(&file, block, size);
    }
    backup_writer_free(writer);
}

/* Returns the size of the file. */
static size_t write_backup(size_t block_size)
{
    const struct sm_root root = sm_publish(sm);

    write_root(&root, block_size);
    return file.size;
}

static size_t in_use_max; /* bytes of the heap, while a file was read */

static enum rk_status read_measured(void *context, uint64_t offset, uint8_t *to, size_t size,
                                    size_t *ret_size)
{
    const struct mallinfo2 heap = mallinfo2();
    const size_t in_use = heap.uordblks + heap.hblkhd;

    in_use_max = in_use > in_use_max ? in_use : in_use_max;
    return read_from_buf(context, offset, to, size, ret_size);
}

static enum rk_status verify(struct backup_summary *ret, const char **why)
{
    return backup_verify(read_from_buf, &file, FILE_SIZE_MAX, ret, why);
}

/* Appends a member of gzip's that holds the bytes. */
static void append_member(const void *data, size_t size)
{
    gzip_append((struct rk_bytes){.data = data, .size = (uint32_t)size}, &file);
}

/* The bytes packed, in the place of a file. */
static void pack(const void *data, size_t size)
{
    rk_buf_reset(&file);
    append_member(data, size);
}

START_TEST(summary_is_that_of_the_state_that_was_written)
{
    struct backup_summary summary;
    const char *why = NULL;

    put_keys(3000, "value");
    (void)write_backup(BLOCK_SIZE);
    ck_assert_int_eq(verify(&summary, &why), RK_OK);
    const struct sm_root root = sm_publish(sm);
    ck_assert_uint_eq(summary.keys_count, 3000);
    ck_assert_uint_eq(summary.about.id.index, 3000);
    ck_assert_uint_eq(summary.about.id.term, 3);
    ck_assert_str_eq(summary.about.cluster_id, about.cluster_id);
    ck_assert_str_eq(summary.about.node, "n1");
    ck_assert_uint_eq(summary.about.made_ms, about.made_ms);
    ck_assert(summary.about.is_wrapped == is_wrapped);
    ck_assert_uint_eq(summary.state_digest, sm_digest(&root));
    ck_assert_uint_eq(summary.packed_size, file.size);
    ck_assert_uint_gt(summary.unpacked_size, 3000 * 40);
}
END_TEST

START_TEST(only_an_intact_backup_of_a_higher_level_counts_as_newer)
{
    struct backup_summary summary;

    put_keys(10, "value");
    struct sm_root root = sm_publish(sm);
    root.feature_level = RK_FEATURE_LEVEL_MAX;
    write_root(&root, BLOCK_SIZE);
    ck_assert(!backup_is_from_newer_version(read_from_buf, &file, &summary));

    rk_buf_reset(&file);
    root.feature_level++;
    root.apps.rows = root.kv; /* records that this version cannot read */
    write_root(&root, BLOCK_SIZE);
    ck_assert_int_eq(verify(&summary, &(const char *){NULL}), RK_CORRUPT);
    ck_assert(backup_is_from_newer_version(read_from_buf, &file, &summary));
    ck_assert(summary.is_opaque && summary.about.id.index == 10 &&
              summary.packed_size == file.size);
    while (--file.size > 0) {
        ck_assert(!backup_is_from_newer_version(read_from_buf, &file, &summary));
    }
}
END_TEST

START_TEST(what_is_whole_has_no_reason_against_it)
{
    struct backup_summary summary;
    const char *why = "from before";

    put_keys(10, "value");
    (void)write_backup(BLOCK_SIZE);
    ck_assert_int_eq(verify(&summary, &why), RK_OK);
    ck_assert_ptr_null(why); /* what fails later would be answered with it */
}
END_TEST

/* The check at the end would find it, at the restore. */
START_TEST(memory_that_has_changed_is_noticed_while_it_is_written)
{
    static uint8_t block[BLOCK_SIZE];
    struct omap_entry entry;

    put_keys(10, "value");
    const struct sm_root root = sm_publish(sm);
    omap_item_read(omap_find(root.kv, bytes_of("key/000007")), &entry);
    ((uint8_t *)(uintptr_t)entry.value.data)[0] ^= 1;
    struct backup_writer *writer = backup_writer_new(&root, &about);
    ck_assert(!backup_is_damaged(writer));
    while (backup_write(writer, block, BLOCK_SIZE) > 0) {
    }
    ck_assert(backup_is_damaged(writer));
    backup_writer_free(writer);
}
END_TEST

START_TEST(equal_states_give_equal_bytes)
{
    struct rk_buf first;

    put_keys(500, "value");
    (void)write_backup(BLOCK_SIZE);
    first = file;
    rk_buf_init(&file, FILE_SIZE_MAX);
    (void)write_backup(BLOCK_SIZE);
    ck_assert_uint_eq(first.size, file.size);
    ck_assert_mem_eq(first.data, file.data, file.size);
    rk_buf_done(&first);
}
END_TEST

START_TEST(a_byte_at_a_time_is_whole_too)
{
    struct backup_summary summary;
    const char *why = NULL;

    put_keys(50, "value");
    (void)write_backup(1);
    ck_assert_int_eq(verify(&summary, &why), RK_OK);
    ck_assert_uint_eq(summary.keys_count, 50);
}
END_TEST

START_TEST(every_byte_that_differs_is_noticed_or_means_nothing)
{
    struct backup_summary summary;
    struct backup_summary whole;
    uint32_t harmless = 0;
    const char *why = NULL;

    put_keys(20, "value");
    (void)write_backup(BLOCK_SIZE);
    ck_assert_int_eq(verify(&whole, &why), RK_OK);
    for (size_t i = 0; i < file.size; i++) {
        file.data[i] ^= 0x10;
        why = NULL;
        if (verify(&summary, &why) ==
            RK_OK) { /* gzip's head and padding hold bits that mean nothing */
            harmless++;
            quick_assert(summary.file_digest == whole.file_digest);
            quick_assert(summary.state_digest == whole.state_digest);
        } else {
            quick_assert(why != NULL);
        }
        file.data[i] ^= 0x10;
    }
    /* A changed distance within the zeros of a tar file decompresses to the same bytes. */
    ck_assert_uint_lt(harmless, is_wrapped ? 64 : 16);
}
END_TEST

START_TEST(cut_off_anywhere_it_is_refused)
{
    struct backup_summary summary;
    const char *why = NULL;

    put_keys(20, "value");
    const size_t whole = write_backup(BLOCK_SIZE);
    for (size_t size = 0; size < whole; size++) {
        file.size = size;
        quick_assert(verify(&summary, &why) != RK_OK);
    }
}
END_TEST

START_TEST(what_follows_the_end_is_refused)
{
    struct backup_summary summary;
    const char *why = NULL;

    put_keys(5, "value");
    (void)write_backup(BLOCK_SIZE);
    rk_buf_append_byte(&file, 0);
    ck_assert_int_eq(verify(&summary, &why), RK_CORRUPT);
    ck_assert_str_eq(why, "unexpected data after the end of the backup");
}
END_TEST

/* As other programs pack a file, with members that are cut anywhere, and empty ones. */
START_TEST(file_of_several_members_is_read)
{
    static const size_t cuts[] = {0, 0, 1, 700, 701, 100000};
    struct backup_summary summary;
    struct rk_buf bytes;
    const char *why = NULL;

    put_keys(3000, "value");
    (void)write_backup(BLOCK_SIZE);
    rk_buf_init(&bytes, FILE_SIZE_MAX);
    gunzip_append(rk_buf_bytes(&file), &bytes);
    rk_buf_reset(&file);
    for (size_t i = 0; i < sizeof(cuts) / sizeof(cuts[0]); i++) {
        const size_t end = i + 1 < sizeof(cuts) / sizeof(cuts[0]) ? cuts[i + 1] : bytes.size;
        append_member(bytes.data + cuts[i], end - cuts[i]);
    }
    append_member("", 0);
    ck_assert_msg(verify(&summary, &why) == RK_OK, "%s", why);
    ck_assert_uint_eq(summary.keys_count, 3000);
    ck_assert_uint_eq(summary.packed_size, file.size);
    rk_buf_done(&bytes);
}
END_TEST

START_TEST(two_backups_joined_are_none)
{
    struct backup_summary summary;
    const char *why = NULL;

    put_keys(5, "value");
    (void)write_backup(BLOCK_SIZE);
    (void)write_backup(BLOCK_SIZE);
    ck_assert_int_eq(verify(&summary, &why), RK_CORRUPT);
    ck_assert_str_eq(why, "unexpected data after the end of the backup");
}
END_TEST

/* A small file may unpack to more than there is memory. */
START_TEST(what_is_unpacked_is_not_held)
{
    enum { VALUE_SIZE = 500 * 1024, KEYS = 60 };
    static char value[VALUE_SIZE];
    struct backup_summary summary;
    const char *why = NULL;

    memset(value, 'a', sizeof(value) - 1);
    put_keys(KEYS, value);
    (void)write_backup(BLOCK_SIZE);
    const struct mallinfo2 before = mallinfo2();
    ck_assert_int_eq(backup_verify(read_measured, &file, FILE_SIZE_MAX, &summary, &why), RK_OK);
    ck_assert_uint_gt(summary.unpacked_size, KEYS * (VALUE_SIZE - 1));
    ck_assert_uint_lt(in_use_max, before.uordblks + before.hblkhd + (8 << 20));
}
END_TEST

/* A state with a locked key, one that ends by itself, and others around them. */
static struct sm_root root_with_a_lock(void)
{
    const struct rk_uuid id = {.bytes = {1}};

    put_keys(2000, "value");
    (void)sm_do(sm, 2001,
                &(struct sm_command){.type = SM_COMMAND_SESSION_CREATE,
                                     .session = {.id = id, .record = {.node = bytes_of("n1")}}});
    (void)sm_do(sm, 2002,
                &(struct sm_command){.type = SM_COMMAND_KV_OP,
                                     .op = {.verb = SM_KV_LOCK,
                                            .key = bytes_of("key/001000"),
                                            .has_session = true,
                                            .session = id}});
    (void)sm_do(sm, 2003,
                &(struct sm_command){.type = SM_COMMAND_KV_PUT_TTL,
                                     .put = {.key = bytes_of("key/001500"), .ttl_ms = 1000}});
    return sm_publish(sm);
}

enum part { PART_NONE, PART_KEYS_OF_LOCKS, PART_SESSIONS, PART_KEYS_THAT_END };

/* Every check of the file and of its digest is right: but a lock, or a time to live, is of nothing. */
START_TEST(state_that_cannot_be_is_refused)
{
    struct backup_summary summary;
    struct sm *other = sm_new();
    const char *why = NULL;
    struct sm_root root = root_with_a_lock();

    (void)sm_do_put(other, 1,
                    &(struct sm_command_put){
                        .key = bytes_of(_i == PART_KEYS_OF_LOCKS ? "key/001500" : "key/001000"),
                        .value = bytes_of("v")});
    root.kv = _i == PART_KEYS_OF_LOCKS || _i == PART_KEYS_THAT_END ? sm_publish(other).kv : root.kv;
    root.sessions = _i == PART_SESSIONS ? NULL : root.sessions;
    write_root(&root, BLOCK_SIZE);
    ck_assert_int_eq(verify(&summary, &why), _i == PART_NONE ? RK_OK : RK_CORRUPT);
    ck_assert(_i == PART_NONE ? why == NULL : strstr(why, "contains invalid records") != NULL);
    sm_free(other);
}
END_TEST

/* Also where nobody holds a lock. */
START_TEST(key_that_ends_has_to_be_there)
{
    struct backup_summary summary;
    const char *why = NULL;

    (void)sm_do(sm, 1,
                &(struct sm_command){.type = SM_COMMAND_KV_PUT_TTL,
                                     .put = {.key = bytes_of("key"), .ttl_ms = 1000}});
    struct sm_root root = sm_publish(sm);
    write_root(&root, BLOCK_SIZE);
    ck_assert_int_eq(verify(&summary, &why), RK_OK);
    root.kv = NULL;
    rk_buf_reset(&file);
    write_root(&root, BLOCK_SIZE);
    ck_assert_int_eq(verify(&summary, &why), RK_CORRUPT);
}
END_TEST

START_TEST(what_is_no_gzip_is_said_to_be_none)
{
    struct backup_summary summary;
    const char *why = NULL;

    rk_buf_append_text(&file, "{\"not\": \"a backup\"}");
    ck_assert_int_eq(verify(&summary, &why), RK_INVALID);
    ck_assert_str_eq(why, "the file is not in gzip format, so it is not a backup");
}
END_TEST

START_TEST(gzip_of_something_else_is_said_to_be_no_backup)
{
    static const char text[] =
        "a letter home, long enough for a head of some kind to be looked for";
    struct backup_summary summary;
    const char *why = NULL;

    pack(text, sizeof(text));
    ck_assert_int_eq(verify(&summary, &why), RK_INVALID);
    ck_assert(strstr(why, "not a RaftKV backup") != NULL);
}
END_TEST

/* A node's own snapshot has a configuration where a backup has its origin. */
START_TEST(snapshot_of_a_node_is_no_backup)
{
    static const uint8_t config[] = {1, 2, 3};
    const struct snap_head head = {.id = {.term = 1, .index = 1},
                                   .chain = 7,
                                   .config_index = 1,
                                   .config = {.data = config, .size = sizeof(config)}};
    struct backup_summary summary;
    struct snap_sum sum;
    struct rk_buf bytes;
    const char *why = NULL;

    rk_buf_init(&bytes, 4096);
    snap_file_begin(&head, &sum, &bytes);
    snap_file_end(&sum, &bytes);
    pack(bytes.data, bytes.size);
    rk_buf_done(&bytes);
    ck_assert_int_eq(verify(&summary, &why), RK_INVALID);
}
END_TEST

START_TEST(what_unpacks_to_more_than_is_allowed_is_refused)
{
    struct backup_summary summary;
    const char *why = NULL;

    put_keys(3000, "value");
    (void)write_backup(BLOCK_SIZE);
    ck_assert_int_eq(backup_verify(read_from_buf, &file, 10000, &summary, &why), RK_TOO_LARGE);
    ck_assert_str_eq(why, "the uncompressed backup exceeds the size limit");
}
END_TEST

/* A thread that answers others makes it: no call may work through megabytes before it gives a byte. */
START_TEST(each_call_gives_something_however_well_the_state_packs)
{
    static char value[500 * 1024];
    struct backup_summary summary;
    const char *why = NULL;

    memset(value, 'a', sizeof(value) - 1);
    put_keys(100, value);
    (void)write_backup(BLOCK_SIZE);
    ck_assert_int_eq(verify(&summary, &why), RK_OK);
    ck_assert_uint_eq(summary.keys_count, 100);
    /* One push of at least five bytes for each of the records, which nobody would have made else. */
    ck_assert_uint_gt(file.size, 100 * 5);
}
END_TEST

START_TEST(snapshot_of_consul_is_refused_with_advice)
{
    struct backup_summary summary;
    const char *why = NULL;

    consul_data_load("consul.snap", &file);
    ck_assert_int_eq(verify(&summary, &why), RK_INVALID);
    ck_assert_ptr_nonnull(strstr(why, "raftkv migrate consul"));
}
END_TEST

START_TEST(archive_has_the_structure_that_consul_requires)
{
    static const char meta[] =
        "{\"Version\":1001,\"ID\":\"3-2-1700000000123\",\"Index\":2,\"Term\":3,\"Size\":";
    static const char state[] = "\x81\xa9LastIndex\xcf\0\0\0\0\0\0\0\2\x7f\xdb\0\0\0\x89RKSN";
    struct rk_buf tar;

    put_keys(2, "value");
    (void)write_backup(BLOCK_SIZE);
    rk_buf_init(&tar, FILE_SIZE_MAX);
    gunzip_append(rk_buf_bytes(&file), &tar);
    ck_assert_str_eq((const char *)tar.data, "meta.json");
    ck_assert_mem_eq(tar.data + 512, meta, sizeof(meta) - 1);
    ck_assert_str_eq((const char *)tar.data + 1024, "state.bin");
    ck_assert_mem_eq(tar.data + 1536, state, sizeof(state) - 1);
    ck_assert_str_eq((const char *)tar.data + tar.size - 2048, "SHA256SUMS");
    rk_buf_done(&tar);
}
END_TEST

/* The backup's own checksums do not cover the rest of the archive. */
START_TEST(checksums_of_the_archive_are_verified)
{
    struct backup_summary summary;
    struct rk_buf tar;
    const char *why = NULL;

    put_keys(2, "value");
    (void)write_backup(BLOCK_SIZE);
    rk_buf_init(&tar, FILE_SIZE_MAX);
    gunzip_append(rk_buf_bytes(&file), &tar);
    tar.data[1536 + 19] ^= 1; /* LastIndex */
    pack(tar.data, tar.size);
    ck_assert_int_eq(verify(&summary, &why), RK_CORRUPT);
    ck_assert_str_eq(why, "state.bin does not match its SHA-256 checksum");
    rk_buf_done(&tar);
}
END_TEST

START_TEST(measuring_takes_one_record_at_a_time)
{
    static char value[100 * 1024];
    struct backup_about of = about;
    uint8_t block[32];
    uint32_t calls_count = 0;

    memset(value, 'a', sizeof(value) - 1);
    put_keys(10, value);
    const struct sm_root root = sm_publish(sm);
    of.is_wrapped = true;
    struct backup_writer *writer = backup_writer_new(&root, &of);
    while (backup_write(writer, block, sizeof(block)) <
           sizeof(block)) { /* an empty deflate block */
        calls_count++;
    }
    ck_assert_uint_gt(calls_count, 10);
    backup_writer_free(writer);
}
END_TEST

TEST_SUITE(backup_file_wrapped)
{
    tcase_add_checked_fixture(tcase, setup_wrapped, teardown);
    tcase_add_test(tcase, summary_is_that_of_the_state_that_was_written);
    tcase_add_test(tcase, archive_has_the_structure_that_consul_requires);
    tcase_add_test(tcase, checksums_of_the_archive_are_verified);
    tcase_add_test(tcase, measuring_takes_one_record_at_a_time);
    tcase_add_test(tcase, a_byte_at_a_time_is_whole_too);
    tcase_add_test(tcase, every_byte_that_differs_is_noticed_or_means_nothing);
    tcase_add_test(tcase, cut_off_anywhere_it_is_refused);
    tcase_add_test(tcase, what_follows_the_end_is_refused);
    tcase_add_test(tcase, file_of_several_members_is_read);
    tcase_add_test(tcase, two_backups_joined_are_none);
    tcase_add_test(tcase, what_is_unpacked_is_not_held);
    tcase_add_loop_test(tcase, state_that_cannot_be_is_refused, PART_NONE, PART_KEYS_THAT_END + 1);
    tcase_add_test(tcase, what_unpacks_to_more_than_is_allowed_is_refused);
}

TEST_SUITE(backup_file)
{
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, snapshot_of_consul_is_refused_with_advice);
    tcase_add_test(tcase, summary_is_that_of_the_state_that_was_written);
    tcase_add_test(tcase, what_is_whole_has_no_reason_against_it);
    tcase_add_test(tcase, only_an_intact_backup_of_a_higher_level_counts_as_newer);
    tcase_add_test(tcase, memory_that_has_changed_is_noticed_while_it_is_written);
    tcase_add_test(tcase, equal_states_give_equal_bytes);
    tcase_add_test(tcase, a_byte_at_a_time_is_whole_too);
    tcase_add_test(tcase, every_byte_that_differs_is_noticed_or_means_nothing);
    tcase_add_test(tcase, cut_off_anywhere_it_is_refused);
    tcase_add_test(tcase, what_follows_the_end_is_refused);
    tcase_add_test(tcase, file_of_several_members_is_read);
    tcase_add_test(tcase, two_backups_joined_are_none);
    tcase_add_test(tcase, what_is_unpacked_is_not_held);
    tcase_add_loop_test(tcase, state_that_cannot_be_is_refused, PART_NONE, PART_KEYS_THAT_END + 1);
    tcase_add_test(tcase, key_that_ends_has_to_be_there);
    tcase_add_test(tcase, what_is_no_gzip_is_said_to_be_none);
    tcase_add_test(tcase, gzip_of_something_else_is_said_to_be_no_backup);
    tcase_add_test(tcase, snapshot_of_a_node_is_no_backup);
    tcase_add_test(tcase, what_unpacks_to_more_than_is_allowed_is_refused);
    tcase_add_test(tcase, each_call_gives_something_however_well_the_state_packs);
}
