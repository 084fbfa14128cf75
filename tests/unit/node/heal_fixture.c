#include "unit/node/heal_fixture.h"

#include <check.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>

#include "base/frame.h"
#include "base/min.h"
#include "storage/log_store_sqlite.h"
#include "unit/node/node_fixture.h"

enum { FILLING = 300, BATCH = 16 };

char dir[TEST_DIR_SIZE];
char message[512];
struct node_start_options start;
struct membership membership;
struct membership changed;
raft_index changes_at;
bool is_packed;

/* Where and how each entry was written. */
static struct written_entry {
    raft_index row_key;
    size_t offset; /* in the row */
    size_t size;
    uint64_t chain;
} written[LAST + 1];

void execute(const char *sql)
{
    sqlite3 *db = NULL;

    ck_assert_int_eq(sqlite3_open(test_dir_path(dir, "raft.db"), &db), SQLITE_OK);
    ck_assert_int_eq(sqlite3_exec(db, sql, NULL, NULL, NULL), SQLITE_OK);
    ck_assert_int_eq(sqlite3_close(db), SQLITE_OK);
}

enum rk_status try_open_stores(void)
{
    const uint64_t incarnation = fixture_incarnation("n1");
    const struct log_store_sqlite_options options = {
        .path = test_dir_path(dir, "raft.db"), .node_name = "n1", .incarnation = incarnation};
    bool is_new = false;

    start = (struct node_start_options){.options = &fixture.options};
    const enum rk_status status =
        log_store_sqlite_open(&options, &start.store, message, sizeof(message));
    if (status != RK_OK) {
        return status;
    }
    ck_assert_int_eq(high_water_open(test_dir_path(dir, "high-water"), incarnation, &start.water,
                                     &is_new, message, sizeof(message)),
                     RK_OK);
    ck_assert_int_eq(snap_store_file_open(test_dir_path(dir, "snapshots"), &start.snaps, message,
                                          sizeof(message)),
                     RK_OK);
    return RK_OK;
}

void open_stores(void)
{
    ck_assert_int_eq(try_open_stores(), RK_OK);
}

void close_stores(void)
{
    log_store_close(start.store);
    high_water_close(start.water);
    snap_store_close(start.snaps);
    start = (struct node_start_options){.store = NULL};
}

static bool is_changed_at(raft_index index)
{
    return changes_at != 0 && index >= changes_at;
}

static const struct membership *membership_at(raft_index index)
{
    return is_changed_at(index) ? &changed : &membership;
}

/* Builds the entry `index` in `frame`, which the caller frees. The first entry is the configuration. */
static struct raft_entry make_entry(raft_index index, struct rk_buf *frame)
{
    const struct rk_frame_place place = {
        .term = 1, .index = index, .chain_previous = written[index - 1].chain};
    const uint8_t type = index == 1 || index == changes_at ? RAFT_ENTRY_CONFIG : RAFT_ENTRY_NOOP;

    rk_buf_init(frame, 65536);
    const size_t begin = rk_frame_begin(frame, type);
    if (type == RAFT_ENTRY_CONFIG) {
        membership_encode(membership_at(index), frame);
    } else { /* so that the log takes several pages */
        memset(rk_buf_extend(frame, FILLING), (int)index, FILLING);
    }
    rk_frame_end(frame, begin);
    written[index].chain = rk_frame_seal(frame->data, (uint32_t)frame->size, &place);
    written[index].size = frame->size;
    return (struct raft_entry){
        .id = {1, index}, .type = (enum raft_entry_type)type, .frame = rk_buf_bytes(frame)};
}

void fill_log(void)
{
    while (start.store->bounds.last.index < LAST) {
        const raft_index first = start.store->bounds.last.index + 1;
        const raft_index last = is_packed ? rk_min_u64(first + BATCH - 1, LAST) : first;
        struct raft_entry entries[BATCH];
        struct rk_buf frames[BATCH];
        const struct raft_write write = {.has_hard_state = first == 1,
                                         .hard_state = {.term = 1, .vote = 3},
                                         .entries = entries,
                                         .entries_count = (uint32_t)(last - first + 1)};
        const struct raft_write *const writes[] = {&write};
        size_t offset = 0;

        for (raft_index index = first; index <= last; index++) {
            entries[index - first] = make_entry(index, &frames[index - first]);
            written[index].row_key = last;
            written[index].offset = offset;
            offset += written[index].size;
        }
        ck_assert_int_eq(log_store_write(start.store, writes, 1), RK_OK);
        for (uint32_t i = 0; i < write.entries_count; i++) {
            rk_buf_done(&frames[i]);
        }
    }
}

/* Replaces `size` bytes at `offset` of an entry with `zeros_count` zeros. A row that becomes empty is deleted. */
static void splice_entry(raft_index index, size_t offset, size_t size, size_t zeros_count)
{
    const size_t at = written[index].offset + offset;
    char sql[256];

    (void)snprintf(sql, sizeof(sql),
                   "UPDATE log SET frame = CAST(substr(frame, 1, %zu) || zeroblob(%zu) ||"
                   " substr(frame, %zu) AS BLOB) WHERE idx = %u;"
                   "DELETE FROM log WHERE length(frame) = 0",
                   at, zeros_count, at + size + 1, (unsigned)written[index].row_key);
    execute(sql);
}

void remove_entry(raft_index index)
{
    splice_entry(index, 0, written[index].size, 0);
}

void damage_entry(raft_index index)
{
    splice_entry(index, 0, written[index].size, 80);
}

void damage_payload(raft_index index)
{
    splice_entry(index, FILLING / 2, 1, 1);
}

/* A snapshot of the state at the entry `index`, recorded in the database. */
static void take(raft_index index)
{
    const raft_index config_index = is_changed_at(index) ? changes_at : 1;
    const struct snap_info info = {.ref = {.id = {1, index}},
                                   .chain = written[index].chain,
                                   .config_index = config_index,
                                   .membership = *membership_at(index)};

    fixture_store_snapshot(start.snaps, start.store, &info, 5);
}

const char *path_of_snapshot(raft_index index)
{
    static char name[TEST_DIR_SIZE];

    (void)snprintf(name, sizeof(name), "snapshots/snap-%016x-%016x.rks", 1U, (unsigned)index);
    return test_dir_path(dir, name);
}

void damage_snapshot(raft_index index)
{
    FILE *file = fopen(path_of_snapshot(index), "r+");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_eq(fseek(file, 100, SEEK_SET), 0);
    ck_assert_int_ne(fputc('X', file), EOF);
    ck_assert_int_eq(fclose(file), 0);
}

void make_directory(raft_index base)
{
    bool is_more = true;

    open_stores();
    fill_log();
    take(OLDER);
    take(NEWEST);
    while (base > 0 && is_more) {
        ck_assert_int_eq(log_store_compact(start.store, base, 1000, &is_more), RK_OK);
    }
    ck_assert_int_eq(high_water_vote(start.water, &start.store->hard_state), RK_OK);
    close_stores();
}
