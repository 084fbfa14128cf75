/* Scrubbing: deleted entries leave no trace in raft.db or its WAL. */
#include <stdio.h>
#include <string.h>

#include "base/frame.h"
#include "base/heap.h"
#include "base/limits.h"
#include "base/prng.h"
#include "support/run.h"
#include "unit/storage/storage_vfs.h"
#include "unit/storage/store_fixture.h"

enum { BATCH = 5, ALL = 99, TRACE_SIZE = 24, LARGE_SIZE = 400000 };

static uint8_t trace[TRACE_SIZE];
static struct rk_buf frames[BATCH];
static struct rk_prng prng;

static void setup(void)
{
    store_begin();
    memset(trace, 'S', sizeof(trace));
}

/* Appends one row of entries. The entry at `secret_at`, or ALL, is filled with 'S', the secret that must be erased. */
static void append_row(uint32_t size_max, uint32_t secret_at)
{
    static uint8_t body[LARGE_SIZE];
    struct raft_entry entries[BATCH];
    const struct raft_write write = {.entries = entries, .entries_count = BATCH};
    const struct raft_write *const writes[] = {&write};
    uint64_t chain = store->bounds.last_chain;

    for (uint32_t i = 0; i < BATCH; i++) {
        const uint32_t size = size_max / 2 + (uint32_t)rk_prng_below(&prng, size_max / 2);
        memset(body, i == secret_at || secret_at == ALL ? 'S' : 'x', size);
        entries[i] =
            (struct raft_entry){.id = {.term = 1, .index = store->bounds.last.index + 1 + i},
                                .type = RAFT_ENTRY_COMMAND};
        rk_buf_init(&frames[i], RK_FRAME_SIZE_MAX);
        const size_t offset = rk_frame_begin(&frames[i], RAFT_ENTRY_COMMAND);
        rk_buf_append(&frames[i], body, size);
        rk_frame_end(&frames[i], offset);
        chain =
            rk_frame_seal(frames[i].data, (uint32_t)frames[i].size,
                          &(struct rk_frame_place){
                              .term = 1, .index = entries[i].id.index, .chain_previous = chain});
        entries[i].frame = rk_buf_bytes(&frames[i]);
    }
    ck_assert_int_eq(log_store_write(store, writes, 1), RK_OK);
    ck_assert_int_eq(log_store_maintain(store), RK_OK);
    for (uint32_t i = 0; i < BATCH; i++) {
        rk_buf_done(&frames[i]);
    }
}

static void compact_to(raft_index index)
{
    const struct log_snapshot snapshot = {.id = {.term = 1, .index = index},
                                          .config = {.data = trace, .size = 1}};
    bool is_more = false;

    ck_assert_int_eq(log_store_add_snapshot(store, &snapshot), RK_OK);
    ck_assert_int_eq(log_store_compact(store, index, UINT32_MAX, &is_more), RK_OK);
    ck_assert_int_eq(log_store_remove_snapshot(store, index), RK_OK);
}

static enum log_scrub scrub(void)
{
    enum log_scrub result = LOG_SCRUB_MORE;

    while (result == LOG_SCRUB_MORE) {
        ck_assert_int_eq(log_store_scrub(store, &result), RK_OK);
    }
    return result;
}

static bool file_has_trace(const char *path)
{
    const size_t size = size_of(path);
    uint8_t *bytes = rk_heap_alloc(size + 1);
    FILE *file = fopen(path, "rbe");

    ck_assert_ptr_nonnull(file);
    ck_assert_uint_eq(fread(bytes, 1, size, file), size);
    ck_assert_int_eq(fclose(file), 0);
    const bool has_trace = memmem(bytes, size, trace, sizeof(trace)) != NULL;
    rk_heap_free(bytes);
    return has_trace;
}

static bool files_have_trace(void)
{
    return file_has_trace(db_path) || file_has_trace(wal_path);
}

static void open_with_secrets(int seed)
{
    rk_prng_seed(&prng, (uint64_t)seed);
    must_open();
    ck_assert_int_eq(vote(1, 1), RK_OK);
    for (uint32_t i = 0; i < 30; i++) {
        append_row(100U << (i % 7), i % BATCH);
    }
}

/* The log's base is in the middle of a row that begins with a secret. */
START_TEST(short_log_is_rewritten_without_deleted_entries)
{
    open_with_secrets(_i);
    append_row(2000, (uint32_t)_i);
    compact_to(store->bounds.last.index - BATCH + 1 + (raft_index)_i);
    append_row(6000, BATCH);
    ck_assert(files_have_trace());
    ck_assert_int_eq(scrub(), LOG_SCRUB_REWRITTEN);
    ck_assert(!files_have_trace());
    close_store();
    must_open();
    must_scan();
}
END_TEST

START_TEST(long_log_is_clean_once_the_entries_before_the_first_scrub_are_compacted)
{
    open_with_secrets(_i);
    append_row(LARGE_SIZE, 0);
    compact_to(store->bounds.last.index); /* leaves secrets in free pages */
    append_row(20000, 1);
    (void)scrub();
    append_row(20000, 2);
    const raft_index last_secret = store->bounds.last.index;
    for (uint32_t i = 0; i < 4; i++) {
        append_row(LARGE_SIZE, BATCH);
    }
    compact_to(last_secret);
    for (uint32_t i = 0; i < 10; i++) {
        append_row(6000, BATCH); /* reuses the pages of the secrets */
    }
    ck_assert_int_eq(scrub(), LOG_SCRUB_DONE);
    ck_assert(!files_have_trace());
    must_scan();
}
END_TEST

/* Deleting small rows makes SQLite move others between pages. With these seeds, it leaves copies of secrets behind. */
START_TEST(long_log_keeps_no_copies_of_moved_rows)
{
    open_with_secrets(_i == 0 ? 26 : 41);
    for (uint32_t i = 0; i < 60; i++) {
        append_row(4 + (uint32_t)rk_prng_below(&prng, 300), i < 30 ? ALL : BATCH);
    }
    const raft_index last_secret = store->bounds.last.index - (raft_index)30 * BATCH;
    (void)scrub();
    for (uint32_t i = 0; i < 4; i++) {
        append_row(LARGE_SIZE, BATCH);
    }
    compact_to(last_secret);
    ck_assert_int_eq(scrub(), LOG_SCRUB_DONE);
    ck_assert(!files_have_trace());
    compact_to(last_secret + BATCH); /* writes the first leaf again */
    ck_assert(!files_have_trace());
    must_scan();
}
END_TEST

/* Shrinking turns the sync of commits off for a moment. */
START_TEST(write_after_shrinking_is_synced)
{
    open_with_secrets(0);
    append_row(LARGE_SIZE, BATCH);
    compact_to(store->bounds.last.index);
    store->shrink_bytes = 4 << 20;
    ck_assert_int_eq(log_store_maintain(store), RK_OK);
    ck_assert_uint_lt(size_of(db_path) + size_of(wal_path), LARGE_SIZE);
    append_row(100, BATCH);
    const raft_index last = store->bounds.last.index;
    close_store();
    test_vfs_lose_power(0);
    must_open();
    ck_assert_uint_eq(store->bounds.last.index, last);
}
END_TEST

START_TEST(mark_survives_scrubbing_and_restarts)
{
    must_open();
    ck_assert(!store->is_erasing);
    for (int is_erasing = 1; is_erasing >= 0; is_erasing--) {
        ck_assert_int_eq(log_store_set_erasing(store, is_erasing), RK_OK);
        (void)scrub();
        close_store();
        must_open();
        ck_assert_int_eq(store->is_erasing, is_erasing);
    }
}
END_TEST

TEST_SUITE(log_erase)
{
    tcase_add_checked_fixture(tcase, setup, store_end);
    tcase_add_loop_test(tcase, short_log_is_rewritten_without_deleted_entries, 0, BATCH);
    tcase_add_loop_test(
        tcase, long_log_is_clean_once_the_entries_before_the_first_scrub_are_compacted, 0, 3);
    tcase_add_loop_test(tcase, long_log_keeps_no_copies_of_moved_rows, 0, 2);
    tcase_add_test(tcase, write_after_shrinking_is_synced);
    tcase_add_test(tcase, mark_survives_scrubbing_and_restarts);
}
