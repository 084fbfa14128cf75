/* Rows with several log entries (database format 3). The memory store is the model for them. */
#include <sqlite3.h>
#include <string.h>

#include "base/prng.h"
#include "storage/log_rows.h"
#include "storage/log_store_mem.h"
#include "support/run.h"
#include "unit/storage/store_fixture.h"

enum { BATCH_MAX = 150 };
enum { BODY_SIZE = 52 }; /* makes a frame of 100 bytes */

static const struct rk_bytes config = {.data = (const uint8_t *)"conf", .size = 4};

static enum rk_status write_to(struct log_store *target, const struct raft_write *write)
{
    return log_store_write(target, &write, 1);
}

static enum rk_status append_batch(raft_index first, raft_index last, raft_term term,
                                   uint32_t body_size)
{
    struct raft_entry entries[BATCH_MAX];
    struct raft_write write = {.entries = entries};

    for (raft_index index = first; index <= last; index++) {
        entries[write.entries_count++] = made_entry(made, index, term, body_size);
    }
    write.truncate_from = first <= store->bounds.last.index ? first : 0;
    return write_to(store, &write);
}

/* Closes the store, and compares the text that `sql` returns. */
static void expect_query(const char *sql, const char *expected)
{
    sqlite3 *db = NULL;
    sqlite3_stmt *statement = NULL;

    close_store();
    ck_assert_int_eq(sqlite3_open_v2(db_path, &db, SQLITE_OPEN_READWRITE, "unix"), SQLITE_OK);
    ck_assert_int_eq(sqlite3_prepare_v2(db, sql, -1, &statement, NULL), SQLITE_OK);
    ck_assert_int_eq(sqlite3_step(statement), SQLITE_ROW);
    ck_assert_str_eq((const char *)sqlite3_column_text(statement, 0), expected);
    ck_assert_int_eq(sqlite3_finalize(statement), SQLITE_OK);
    ck_assert_int_eq(sqlite3_close(db), SQLITE_OK);
}

/* Closes the store. */
static void format_set_unpacked(void)
{
    sqlite3 *db = NULL;

    close_store();
    ck_assert_int_eq(sqlite3_open_v2(db_path, &db, SQLITE_OPEN_READWRITE, "unix"), SQLITE_OK);
    ck_assert_int_eq(sqlite3_exec(db, "PRAGMA user_version = 2", NULL, NULL, NULL), SQLITE_OK);
    ck_assert_int_eq(sqlite3_close(db), SQLITE_OK);
}

static void expect_keys(const char *expected)
{
    expect_query("SELECT group_concat(idx, ' ') FROM log", expected);
}

static void compact_to(struct log_store *target, raft_index index)
{
    const struct log_snapshot snapshot = {.id = {.term = 1, .index = index}, .config = config};
    bool is_more = false;

    ck_assert_int_eq(log_store_add_snapshot(target, &snapshot), RK_OK);
    ck_assert_int_eq(log_store_compact(target, index, UINT32_MAX, &is_more), RK_OK);
    ck_assert_int_eq(log_store_remove_snapshot(target, index), RK_OK);
}

/* -- the format -- */

START_TEST(first_write_converts_format_2)
{
    must_open();
    for (raft_index index = 1; index <= 3; index++) {
        ck_assert_int_eq(append_batch(index, index, 1, BODY_SIZE), RK_OK);
    }
    format_set_unpacked(); /* its rows have one entry each */

    must_open();
    must_scan();
    expect_query("PRAGMA user_version", "2");
    must_open();
    ck_assert_int_eq(append_batch(4, 6, 1, BODY_SIZE), RK_OK);
    must_scan();
    expect_query("PRAGMA user_version", "3");
    expect_keys("1 2 3 6");
}
END_TEST

START_TEST(rows_are_bounded_in_entries_and_bytes)
{
    must_open();
    ck_assert_int_eq(append_batch(1, 130, 1, BODY_SIZE), RK_OK);
    ck_assert_int_eq(append_batch(131, 135, 1, LOG_ROW_SIZE_MAX / 3), RK_OK);
    ck_assert_int_eq(append_batch(136, 137, 1, LOG_ROW_SIZE_MAX), RK_OK);
    must_scan();
    expect_keys("64 128 130 132 134 135 136 137");
}
END_TEST

START_TEST(truncation_and_compaction_can_end_inside_a_row)
{
    must_open();
    ck_assert_int_eq(append_batch(1, 5, 1, BODY_SIZE), RK_OK);
    ck_assert_int_eq(append_batch(6, 15, 1, BODY_SIZE), RK_OK);
    compact_to(store, 8);
    ck_assert_int_eq(append_batch(12, 13, 2, BODY_SIZE), RK_OK);
    expect_query("SELECT group_concat(idx || ':' || length(frame), ' ') FROM log", "11:600 13:200");
    must_open();
    ck_assert_uint_eq(store->bounds.base.index, 8);
    ck_assert_uint_eq(store->bounds.last.index, 13);
    must_scan();
}
END_TEST

/* -- against the model -- */

static void expect_same_read(struct log_store *model, raft_index first, raft_index last,
                             size_t bytes_max)
{
    struct log_store *const stores[] = {store, model};
    struct rk_buf frames[2];
    raft_index read_last[2] = {0};

    for (uint32_t i = 0; i < 2; i++) {
        rk_buf_init(&frames[i], UINT32_MAX);
        ck_assert_int_eq(
            log_store_read(stores[i], first, last, bytes_max, &frames[i], &read_last[i]), RK_OK);
    }
    ck_assert_uint_eq(read_last[0], read_last[1]);
    ck_assert_uint_eq(frames[0].size, frames[1].size);
    ck_assert_int_eq(memcmp(frames[0].data, frames[1].data, frames[0].size), 0);
    rk_buf_done(&frames[0]);
    rk_buf_done(&frames[1]);
}

static raft_index draw_index(struct rk_prng *prng, raft_index first, raft_index last)
{
    return first + rk_prng_below(prng, last - first + 1);
}

/* Two writes in one transaction. Each may truncate the log, so the second may cut the first. */
static void write_randomly(struct rk_prng *prng, struct log_store *model, raft_term term)
{
    struct raft_entry entries[2][BATCH_MAX];
    struct raft_write writes[2] = {{.entries = entries[0]}, {.entries = entries[1]}};
    const struct raft_write *const pointers[] = {&writes[0], &writes[1]};
    raft_index last = store->bounds.last.index;

    for (uint32_t i = 0; i < 2; i++) {
        if (last > store->bounds.base.index && rk_prng_below(prng, 4) == 0) {
            writes[i].truncate_from = draw_index(prng, store->bounds.base.index + 1, last);
            last = writes[i].truncate_from - 1;
        }
        const uint64_t count = rk_prng_below(prng, rk_prng_below(prng, 8) == 0 ? BATCH_MAX : 8);
        while (writes[i].entries_count < count) {
            const uint64_t size_max = rk_prng_below(prng, 50) == 0 ? 2 * LOG_ROW_SIZE_MAX : 400;
            entries[i][writes[i].entries_count++] =
                made_entry(made, ++last, term + i, (uint32_t)rk_prng_below(prng, size_max));
        }
    }
    ck_assert_int_eq(log_store_write(store, pointers, 2), RK_OK);
    ck_assert_int_eq(log_store_write(model, pointers, 2), RK_OK);
}

START_TEST(random_operations_agree_with_the_memory_store)
{
    struct log_store *model =
        log_store_mem_new(&(struct log_store_mem_options){.node_name = "n1", .incarnation = 7});
    const struct log_bounds *bounds = &model->bounds;
    struct rk_prng prng;

    rk_prng_seed(&prng, (uint64_t)_i + 1);
    must_open();
    for (raft_term step = 1; step <= 80 && bounds->last.index + 2 * BATCH_MAX < MADE_INDEX_MAX;
         step++) {
        write_randomly(&prng, model, 2 * step);
        if (bounds->last.index > bounds->base.index && rk_prng_below(&prng, 8) == 0) {
            const raft_index index = draw_index(&prng, bounds->base.index + 1, bounds->last.index);
            compact_to(store, index);
            compact_to(model, index);
        }
        if (rk_prng_below(&prng, 8) == 0) {
            close_store();
            must_open();
        }
        ck_assert_mem_eq(&store->bounds, bounds, sizeof(*bounds));
        if (bounds->last.index > bounds->base.index) {
            const raft_index first = draw_index(&prng, bounds->base.index + 1, bounds->last.index);
            expect_same_read(model, bounds->base.index + 1, bounds->last.index, SIZE_MAX);
            expect_same_read(model, first, draw_index(&prng, first, bounds->last.index),
                             rk_prng_below(&prng, 4000));
        }
    }
    log_store_close(model);
}
END_TEST

/* -- corruption -- */

#define SPOIL_BYTE(key, offset)                                                                    \
    "UPDATE log SET frame = CAST(substr(frame, 1, " #offset ") || x'ff' || substr(frame, " #offset \
    " + 2) AS BLOB) WHERE idx = " #key

/* The rows have the entries 1 to 5, 6 to 10 and 11 to 15. Entries 1 and 2 are compacted. */
static const struct {
    const char *sql;
    raft_index bad_index;
    raft_index last; /* the last index that the node assumes its log had */
} corruptions[] = {
    {SPOIL_BYTE(5, 110), 3, 15}, /* a compacted entry hides those after it */
    {SPOIL_BYTE(10, 10), 6, 15},
    {SPOIL_BYTE(10, 210), 8, 15},
    {SPOIL_BYTE(15, 210), 13, 15},
    {SPOIL_BYTE(15, 410), 15, 15},
    {"DELETE FROM log WHERE idx = 10", 6, 15},
    {"UPDATE log SET frame = x'' WHERE idx = 10", 6, 15},
    {"UPDATE log SET frame = substr(frame, 1, 300) WHERE idx = 15", 13, 15},
    {"UPDATE log SET frame = substr(frame, 101) WHERE idx = 10", 6, 15},
    {"UPDATE log SET frame = (SELECT frame FROM log WHERE idx = 5) WHERE idx = 10", 6, 15},
    {"UPDATE log SET idx = 8 WHERE idx = 10", 8, 15},
    {"UPDATE log SET idx = 12 WHERE idx = 10", 10, 15},
    {"UPDATE log SET idx = 17 WHERE idx = 15", 15, 17},
    {"UPDATE log SET idx = 12 WHERE idx = 15", 12, 15},
    {"UPDATE log SET idx = 1 << 62 WHERE idx = 15", 15, 15},
    {"UPDATE log SET idx = 1 << 62, frame = x'' WHERE idx = 15", 11, 10 + LOG_ROW_ENTRIES_MAX},
};
enum { CORRUPTIONS_COUNT = sizeof(corruptions) / sizeof(corruptions[0]) };

START_TEST(corrupt_entry_is_named_and_can_be_replaced)
{
    raft_index bad_index = 0;

    must_open();
    for (raft_index first = 1; first < 15; first += 5) {
        ck_assert_int_eq(append_batch(first, first + 4, 1, BODY_SIZE), RK_OK);
    }
    compact_to(store, 2);
    close_store();
    execute(corruptions[_i].sql);

    must_open();
    ck_assert_uint_eq(store->bounds.last.index, corruptions[_i].last);
    ck_assert_int_eq(scan(&bad_index), RK_CORRUPT);
    ck_assert_uint_eq(bad_index, corruptions[_i].bad_index);
    ck_assert_int_eq(write_to(store, &(struct raft_write){.truncate_from = bad_index}), RK_OK);
    close_store();

    must_open();
    ck_assert_uint_eq(store->bounds.last.index, bad_index - 1);
    ck_assert_int_eq(append_batch(bad_index, 20, 2, BODY_SIZE), RK_OK);
    must_scan();
}
END_TEST

TEST_SUITE(log_rows)
{
    tcase_add_checked_fixture(tcase, store_begin, store_end);
    tcase_add_test(tcase, first_write_converts_format_2);
    tcase_add_test(tcase, rows_are_bounded_in_entries_and_bytes);
    tcase_add_test(tcase, truncation_and_compaction_can_end_inside_a_row);
    tcase_add_loop_test(tcase, random_operations_agree_with_the_memory_store, 0, 8);
    tcase_add_loop_test(tcase, corrupt_entry_is_named_and_can_be_replaced, 0, CORRUPTIONS_COUNT);
}
