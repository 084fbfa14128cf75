#include "storage/log_db_erase.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"

enum {
    SLICE_US = 10000,
    SLICE_STEPS_MAX = 32,     /* each step handles 64 pages */
    REWRITE_PAGES_MAX = 1024, /* no write becomes durable during a rewrite, so it must be short */
};

static int run(sqlite3 *db, const char *sql)
{
    return sqlite3_exec(db, sql, NULL, NULL, NULL);
}

static int query_number(sqlite3 *db, const char *sql, int64_t *ret)
{
    sqlite3_stmt *statement = NULL;
    int code = sqlite3_prepare_v2(db, sql, -1, &statement, NULL);

    if (code == SQLITE_OK) {
        code = sqlite3_step(statement);
    }
    *ret = code == SQLITE_ROW ? sqlite3_column_int64(statement, 0) : 0;
    (void)sqlite3_finalize(statement); /* repeats the error of the step */
    return code == SQLITE_ROW ? SQLITE_OK : code;
}

int log_db_load_erasing(sqlite3 *db, bool *ret)
{
    int64_t count = 0;
    const int code = query_number(db, "SELECT count(*) FROM meta WHERE key = 'erasing'", &count);

    *ret = count > 0;
    return code;
}

int log_db_set_erasing(sqlite3 *db, bool is_erasing)
{
    char sql[96];

    if (!is_erasing) {
        return run(db, "DELETE FROM meta WHERE key = 'erasing'; PRAGMA secure_delete = FAST");
    }
    (void)snprintf(sql, sizeof(sql),
                   "INSERT OR REPLACE INTO meta VALUES('erasing', '1', %" PRIu32 ")",
                   log_db_meta_checksum("erasing", "1"));
    return run(db, sql);
}

/* Fills free pages with pages from the end of the file, and shortens the file. */
static int drop_free_pages(sqlite3 *db, int64_t *ret_left)
{
    uint64_t until_us = 0;
    uint32_t steps = 0;
    int code = SQLITE_OK;

    do {
        code = run(db, "PRAGMA incremental_vacuum(64)");
        if (code == SQLITE_OK) {
            code = query_number(db, "PRAGMA freelist_count", ret_left);
        }
        if (code == SQLITE_OK && steps == 0) {
            /* The first write to an empty WAL syncs its header, which must not use up the slice. */
            code = sqlite3_db_cacheflush(db);
            until_us = rk_monotonic_us() + SLICE_US;
        }
    } while (code == SQLITE_OK && *ret_left > 0 && ++steps < SLICE_STEPS_MAX &&
             rk_monotonic_us() < until_us);
    return code;
}

static int rewrite_if_small(sqlite3 *db, enum log_scrub *ret)
{
    int64_t pages = 0;
    const int code = query_number(db, "PRAGMA page_count", &pages);

    *ret = pages <= REWRITE_PAGES_MAX ? LOG_SCRUB_REWRITTEN : LOG_SCRUB_DONE;
    return code == SQLITE_OK && *ret == LOG_SCRUB_REWRITTEN ? run(db, "VACUUM") : code;
}

int log_db_scrub(sqlite3 *db, struct log_rows *rows, raft_index base, enum log_scrub *ret)
{
    int64_t free_pages = 0;
    int code = run(db, "PRAGMA secure_delete = ON; BEGIN IMMEDIATE");

    *ret = LOG_SCRUB_MORE;
    if (code == SQLITE_OK) {
        code = log_rows_trim(rows, base);
    }
    if (code == SQLITE_OK) {
        code = drop_free_pages(db, &free_pages);
    }
    if (code == SQLITE_OK) {
        code = run(db, "COMMIT");
    }
    if (code == SQLITE_OK && free_pages == 0) {
        code = rewrite_if_small(db, ret);
    }
    if (code == SQLITE_OK) {
        code = sqlite3_wal_checkpoint_v2(db, NULL, SQLITE_CHECKPOINT_TRUNCATE, NULL, NULL);
    }
    /* The cached pages still have what log_vfs.c has cleared in the file, and would bring it back into the WAL. */
    return code == SQLITE_OK ? sqlite3_db_release_memory(db) : code;
}
