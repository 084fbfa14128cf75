/* Key files, sealed records, and the stores with an encryption key. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/equal.h"
#include "storage/log_store_sqlite.h"
#include "storage/sealed_file.h"
#include "storage/snap_store.h"
#include "storage/spool.h"
#include "support/run.h"
#include "unit/storage/store_fixture.h"

#define KEY_A " AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\n"
#define KEY_B " BBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBA=\n"

enum { DATA_SIZE = 3 * SEALED_BLOCK_SIZE + 100 };

static uint8_t data[DATA_SIZE];
static uint8_t copy[DATA_SIZE + 1];

static enum rk_status keys_load(const char *text, bool encrypts)
{
    const char *path = test_dir_path(dir, "keys");
    FILE *file = fopen(path, "we");

    ck_assert(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
    return keyring_load(path, encrypts, message, sizeof(message));
}

static void begin(void)
{
    store_begin();
    for (uint32_t i = 0; i < DATA_SIZE; i++) {
        data[i] = (uint8_t)(i % 251);
    }
    ck_assert_int_eq(keys_load("1" KEY_A, true), RK_OK);
}

START_TEST(malformed_key_file_is_rejected_without_quoting_it)
{
    static const char *const cases[][2] = {
        {"", "no key"},
        {"# comment\n", "no key"},
        {"0" KEY_B, "line 1"},
        {"2" KEY_A "2" KEY_B, "line 2"},
        {"1 BBBB\n2" KEY_B, "line 1"},
        {"1" KEY_A "2 BBBB", "line 2"},
        {KEY_B, "line 1"},
        {"4294967296" KEY_B, "line 1"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ck_assert_int_eq(keys_load(cases[i][0], true), RK_INVALID);
        ck_assert_msg(strstr(message, cases[i][1]) != NULL && strstr(message, "BBBB") == NULL, "%s",
                      message);
        ck_assert_uint_eq(keyring_wanted().number, 1);
    }
    ck_assert_int_eq(keys_load("\xef\xbb\xbf# keys\r\n\r\n1" KEY_A " 7\t" KEY_B, true), RK_OK);
    ck_assert_uint_eq(keyring_wanted().number, 7);
}
END_TEST

START_TEST(record_opens_only_unchanged_and_in_its_place)
{
    const struct seal seal = {SEAL_FILE_BLOCK, keyring_wanted(), 5, 6};
    const struct seal others[] = {{SEAL_LOG_ROW, seal.key, 5, 6},
                                  {SEAL_FILE_BLOCK, seal.key, 4, 6},
                                  {SEAL_FILE_BLOCK, seal.key, 5, 7}};
    const struct rk_bytes plain = {data, 40};
    struct rk_buf records;
    struct rk_buf out;

    rk_buf_init(&records, 1024);
    rk_buf_init(&out, 1024);
    seal_append(&seal, plain, &records);
    seal_append(&seal, plain, &records);
    const struct rk_bytes record = {records.data, plain.size + SEAL_OVERHEAD};
    ck_assert_mem_ne(record.data + SEAL_HEADER_SIZE, record.data + record.size + SEAL_HEADER_SIZE,
                     plain.size);
    for (size_t i = 0; i < 3; i++) {
        ck_assert_int_eq(seal_open(&others[i], record, &out), RK_CORRUPT);
    }
    for (uint32_t i = 0; i < record.size; i++) {
        struct seal claimed = seal;
        records.data[i] ^= 1;
        (void)seal_peek(record, &claimed);
        ck_assert_int_eq(seal_open(&claimed, record, &out), RK_CORRUPT);
        records.data[i] ^= 1;
        ck_assert_int_eq(seal_open(&seal, (struct rk_bytes){record.data, i}, &out), RK_CORRUPT);
    }
    ck_assert_int_eq(seal_open(&seal, record, &out), RK_OK);
    ck_assert(rk_bytes_equal(rk_buf_bytes(&out), plain));
    rk_buf_done(&records);
    rk_buf_done(&out);
}
END_TEST

static void row_append(raft_index first, raft_term term, raft_index truncate_from)
{
    struct raft_entry entries[3];

    for (uint32_t i = 0; i < 3; i++) {
        entries[i] = made_entry(made, first + i, term, 50);
    }
    const struct raft_write write = {
        .truncate_from = truncate_from, .entries = entries, .entries_count = 3};
    const struct raft_write *const writes[] = {&write};
    ck_assert_int_eq(log_store_write(store, writes, 1), RK_OK);
}

START_TEST(log_with_three_keys_is_truncated_inside_any_row)
{
    must_open();
    row_append(1, 1, 0);
    ck_assert_int_eq(log_store_set_erasing(store, true), RK_OK);
    row_append(4, 1, 0);
    ck_assert_int_eq(keys_load("1" KEY_A "2" KEY_B, true), RK_OK);
    ck_assert_uint_eq(keyring_active().number, 1);
    close_store();
    const struct log_store_sqlite_options options = {.path = db_path, .changes_key = true};
    ck_assert_int_eq(log_store_sqlite_open(&options, &store, message, sizeof(message)), RK_OK);
    row_append(7, 1, 0);
    row_append((raft_index)_i, 2, (raft_index)_i);
    close_store();
    must_open();
    must_scan();
    ck_assert_uint_eq(store->bounds.last.index, (raft_index)_i + 2);
    ck_assert_uint_eq(keyring_stored().count, 3);
    ck_assert_int_eq(keys_load("2" KEY_B, true), RK_INVALID);
    ck_assert_int_eq(keys_load("1" KEY_A "2" KEY_A, true), RK_INVALID);
    ck_assert_int_eq(log_store_set_erasing(store, false), RK_OK);
    ck_assert_int_eq(keys_load("2" KEY_B, true), RK_OK);
}
END_TEST

START_TEST(keys_advance_between_consecutive_erasures)
{
    must_open();
    ck_assert_int_eq(log_store_set_erasing(store, true), RK_OK);
    ck_assert_int_eq(keys_load("1" KEY_A "2" KEY_B, true), RK_OK);
    for (uint32_t oldest = 1; oldest <= 2; oldest++) {
        ck_assert_int_eq(log_store_set_erasing(store, true), RK_OK);
        close_store();
        must_open();
        ck_assert(store->is_erasing);
        ck_assert_uint_eq(keyring_stored().ids[0].number, oldest);
        ck_assert_uint_eq(keyring_active().number, 2);
    }
}
END_TEST

START_TEST(change_of_key_resumes_even_without_its_mark)
{
    must_open();
    ck_assert_int_eq(log_store_set_erasing(store, true), RK_OK);
    close_store();
    execute("DELETE FROM meta WHERE key = 'erasing'");
    must_open();
    ck_assert(store->is_erasing);
}
END_TEST

START_TEST(modified_or_moved_row_is_corrupt)
{
    static const char *const changes[] = {
        "UPDATE log SET frame = substr(frame, 1, length(frame) - 1) WHERE idx = 6",
        "UPDATE log SET frame = (SELECT frame FROM log WHERE idx = 9) WHERE idx = 6",
        "UPDATE log SET idx = 5 WHERE idx = 6",
    };
    raft_index bad_index = 0;

    must_open();
    ck_assert_int_eq(log_store_set_erasing(store, true), RK_OK);
    for (raft_index first = 1; first < 9; first += 3) {
        row_append(first, 1, 0);
    }
    close_store();
    execute(changes[_i]);
    must_open();
    ck_assert_int_eq(scan(&bad_index), RK_CORRUPT);
    ck_assert_uint_eq(bad_index, _i == 2 ? 5 : 4);
}
END_TEST

static struct snap_store *snaps_open(void)
{
    struct snap_store *snaps = NULL;

    ck_assert_int_eq(
        snap_store_file_open(test_dir_path(dir, "snapshots"), &snaps, message, sizeof(message)),
        RK_OK);
    return snaps;
}

START_TEST(transfer_resumes_only_with_the_same_key)
{
    const struct snap_ref ref = {.id = {1, 9}, .size = DATA_SIZE};
    struct snap_store *snaps = snaps_open();
    uint64_t kept = 0;
    size_t size = 0;

    ck_assert_int_eq(snap_store_receive(snaps, &ref, &kept), RK_OK);
    ck_assert_int_eq(
        snap_store_append(snaps, SNAP_RECEIVED, (struct rk_bytes){data, SEALED_BLOCK_SIZE + 7}),
        RK_OK);
    ck_assert_int_eq(keys_load(_i == 1 ? "2" KEY_B : "1" KEY_A, _i != 2), RK_OK);
    ck_assert_int_eq(snap_store_rekey(snaps, NULL, 0), _i == 0 ? RK_OK : RK_BUSY);
    snap_store_close(snaps);
    snaps = snaps_open();
    ck_assert_int_eq(snap_store_receive(snaps, &ref, &kept), RK_OK);
    ck_assert_uint_eq(kept, _i == 0 ? SEALED_BLOCK_SIZE : 0);
    ck_assert_int_eq(snap_store_append(snaps, SNAP_RECEIVED,
                                       (struct rk_bytes){data + kept, DATA_SIZE - (uint32_t)kept}),
                     RK_OK);
    ck_assert_int_eq(snap_store_publish(snaps, SNAP_RECEIVED, ref.id), RK_OK);
    for (size_t offset = 0; offset <= DATA_SIZE; offset += SEALED_BLOCK_SIZE / 2) {
        ck_assert_int_eq(snap_store_read(snaps, ref.id, offset, copy, sizeof(copy), &size), RK_OK);
        ck_assert_uint_eq(size, DATA_SIZE - offset);
        ck_assert(memcmp(copy, data + offset, size) == 0);
    }
    snap_store_close(snaps);
}
END_TEST

START_TEST(spool_reads_back_its_unwritten_tail)
{
    struct spool *spool = NULL;
    size_t size = 1;
    size_t total = 0;

    ck_assert_int_eq(spool_open(dir, &spool), RK_OK);
    ck_assert_int_eq(spool_append(spool, data, DATA_SIZE), RK_OK);
    for (; size > 0; total += size) {
        ck_assert_int_eq(spool_read(spool, total, copy + total, sizeof(copy) - total, &size),
                         RK_OK);
    }
    ck_assert_uint_eq(total, DATA_SIZE);
    ck_assert(memcmp(copy, data, DATA_SIZE) == 0);
    spool_close(spool);
}
END_TEST

START_TEST(spool_file_has_plaintext_only_without_encryption)
{
    struct spool *spool = NULL;

    ck_assert_int_eq(keys_load("1" KEY_A, _i == 1), RK_OK);
    const int fd = dup(STDERR_FILENO); /* the file has no name, but gets this descriptor */
    ck_assert_int_eq(close(fd), 0);
    ck_assert_int_eq(spool_open(dir, &spool), RK_OK);
    ck_assert_int_eq(spool_append(spool, data, DATA_SIZE), RK_OK);
    ck_assert_int_eq(pread(fd, copy, DATA_SIZE, 0), DATA_SIZE);
    ck_assert_int_eq(memmem(copy, DATA_SIZE, data, 16) == NULL, _i);
    spool_close(spool);
}
END_TEST

START_TEST(key_file_that_lacks_an_older_key_in_use_is_reported)
{
    struct stored_keys stored = {.count = 2, .ids = {keyring_wanted()}};

    ck_assert_int_eq(keys_load("1" KEY_A "2" KEY_B, true), RK_OK);
    stored.ids[1] = keyring_wanted();
    keyring_set_stored(&stored);
    ck_assert_int_eq(keyring_state(), ENCRYPTION_ON);
    ck_assert_int_eq(keys_load("2" KEY_B, true), RK_INVALID);
    ck_assert_uint_eq(keyring_file_state().missing_number, 1);
    ck_assert_int_eq(keyring_state(), ENCRYPTION_KEY_MISSING);
    keyring_set_stored(&(struct stored_keys){.count = 0});
}
END_TEST

TEST_SUITE(encryption)
{
    tcase_add_checked_fixture(tcase, begin, store_end);
    tcase_add_test(tcase, malformed_key_file_is_rejected_without_quoting_it);
    tcase_add_test(tcase, record_opens_only_unchanged_and_in_its_place);
    tcase_add_loop_test(tcase, log_with_three_keys_is_truncated_inside_any_row, 2, 10);
    tcase_add_test(tcase, keys_advance_between_consecutive_erasures);
    tcase_add_test(tcase, change_of_key_resumes_even_without_its_mark);
    tcase_add_loop_test(tcase, modified_or_moved_row_is_corrupt, 0, 3);
    tcase_add_loop_test(tcase, transfer_resumes_only_with_the_same_key, 0, 3);
    tcase_add_loop_test(tcase, spool_file_has_plaintext_only_without_encryption, 0, 2);
    tcase_add_test(tcase, spool_reads_back_its_unwritten_tail);
    tcase_add_test(tcase, key_file_that_lacks_an_older_key_in_use_is_reported);
}
