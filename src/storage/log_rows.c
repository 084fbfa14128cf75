#include "storage/log_rows.h"

#include "base/assert.h"
#include "base/frame.h"
#include "base/limits.h"

enum statement {
    STATEMENT_INSERT,
    STATEMENT_SELECT,
    STATEMENT_COPY_START,
    STATEMENT_DELETE,
    STATEMENT_CUT_START,
    STATEMENT_SIZES,
};

static const char *const statement_sql[LOG_ROWS_STATEMENTS_COUNT] = {
    [STATEMENT_INSERT] = "INSERT INTO log(idx, frame) VALUES(?1, ?2)",
    [STATEMENT_SELECT] = "SELECT idx, frame FROM log WHERE idx >= ?1 ORDER BY idx",
    /* A corrupt row can repeat the entries of the previous row, which then already has this key. */
    [STATEMENT_COPY_START] = "INSERT OR IGNORE INTO log(idx, frame) VALUES(?1, ?2)",
    [STATEMENT_DELETE] = "DELETE FROM log WHERE idx >= ?1",
    [STATEMENT_CUT_START] = "UPDATE log SET frame = ?2 WHERE idx = ?1",
    [STATEMENT_SIZES] = "SELECT idx, length(frame) FROM log WHERE idx > ?1 ORDER BY idx",
};

int log_rows_open(struct log_rows *rows, sqlite3 *db)
{
    rk_buf_init(&rows->packed, RK_FRAME_SIZE_MAX);
    rk_buf_init(&rows->sealed, (size_t)RK_FRAME_SIZE_MAX + SEAL_OVERHEAD);
    rk_buf_init(&rows->opened, RK_FRAME_SIZE_MAX);
    return log_db_prepare(db, statement_sql, rows->statements, LOG_ROWS_STATEMENTS_COUNT);
}

void log_rows_close(struct log_rows *rows)
{
    log_db_finalize(rows->statements, LOG_ROWS_STATEMENTS_COUNT);
    rk_buf_done(&rows->packed);
    rk_buf_done(&rows->sealed);
    rk_buf_done(&rows->opened);
}

/* -- appending -- */

static void bind_row(sqlite3_stmt *statement, int position, raft_index key, struct rk_bytes frames)
{
    log_db_bind_u64(statement, position, key);
    const int code =
        sqlite3_bind_blob64(statement, position + 1, frames.data, frames.size, SQLITE_STATIC);
    RK_ASSERT(code == SQLITE_OK);
}

static int row_write(struct log_rows *rows, enum statement statement, raft_index key,
                     struct rk_bytes frames)
{
    if (rows->key.number != 0) {
        rk_buf_reset(&rows->sealed);
        seal_append(&(struct seal){SEAL_LOG_ROW, rows->key, rows->incarnation, key}, frames,
                    &rows->sealed);
        frames = rk_buf_bytes(&rows->sealed);
    }
    bind_row(rows->statements[statement], 1, key, frames);
    return log_db_run(rows->statements[statement]);
}

static int insert_packed(struct log_rows *rows, uint32_t count)
{
    const struct raft_entry *last = rows->waiting[count - 1];

    if (count == 1) {
        return row_write(rows, STATEMENT_INSERT, last->id.index, last->frame);
    }
    rk_buf_reset(&rows->packed);
    for (uint32_t i = 0; i < count; i++) {
        rk_buf_append(&rows->packed, rows->waiting[i]->frame.data, rows->waiting[i]->frame.size);
    }
    RK_ASSERT(!rows->packed.overflowed);
    return row_write(rows, STATEMENT_INSERT, last->id.index, rk_buf_bytes(&rows->packed));
}

int log_rows_flush(struct log_rows *rows)
{
    const uint32_t count = rows->waiting_count;

    rows->waiting_count = 0;
    rows->waiting_size = 0;
    return count > 0 ? insert_packed(rows, count) : SQLITE_OK;
}

int log_rows_append(struct log_rows *rows, const struct raft_entry *entry)
{
    const bool fits = rows->waiting_count < LOG_ROW_ENTRIES_MAX &&
                      rows->waiting_size + entry->frame.size <= LOG_ROW_SIZE_MAX;
    const int code = fits ? SQLITE_OK : log_rows_flush(rows);

    rows->waiting[rows->waiting_count++] = entry;
    rows->waiting_size += entry->frame.size;
    return code;
}

/* -- reading -- */

/* Iterates over the frames of the row on which a STATEMENT_SELECT stands. */
struct row_reader {
    raft_index key;
    struct rk_bytes rest;
    struct rk_bytes frame; /* the current one */
    raft_index index;      /* index of the current frame */
};

/* A row that cannot be decrypted has no frames, and so reads as corrupt. log_db_keys_load() has ruled out a missing key.
 * A row that was moved is decrypted, because its frames then show which entries the log had. */
static struct row_reader row_reader_of(struct log_rows *rows)
{
    sqlite3_stmt *select = rows->statements[STATEMENT_SELECT];
    const uint8_t *data = sqlite3_column_blob(select, 1);
    struct rk_bytes frames = {data, data == NULL ? 0 : (uint32_t)sqlite3_column_bytes(select, 1)};
    struct seal seal;

    if (seal_peek(frames, &seal)) {
        seal.kind = SEAL_LOG_ROW;
        seal.container = rows->incarnation;
        const enum rk_status status = seal_open(&seal, frames, &rows->opened);
        RK_MAYBE(status != RK_OK);
        frames = rk_buf_bytes(&rows->opened);
    }
    return (struct row_reader){.key = (raft_index)sqlite3_column_int64(select, 0), .rest = frames};
}

/* Returns false at the end of the row, and at a frame that is corrupt or disagrees with the row's key. */
static bool row_reader_next(struct row_reader *row)
{
    struct rk_frame frame;
    uint32_t size = 0;

    if (rk_frame_read(row->rest, &frame, &size) != RK_OK ||
        (size == row->rest.size ? frame.index != row->key : frame.index >= row->key)) {
        return false;
    }
    row->frame = (struct rk_bytes){.data = row->rest.data, .size = size};
    row->index = frame.index;
    row->rest.data += size;
    row->rest.size -= size;
    return true;
}

/* Moves to the entry `index`, which is in the current row or starts the next one. Only the first row of a read may
 * start with earlier entries. */
static enum rk_status seek(struct log_rows *rows, struct row_reader *row, raft_index index)
{
    const bool is_first = row->frame.data == NULL;

    if (row->rest.size == 0) {
        const int code = sqlite3_step(rows->statements[STATEMENT_SELECT]);
        if (code != SQLITE_ROW) {
            return code == SQLITE_DONE ? RK_CORRUPT : log_db_status(code);
        }
        *row = row_reader_of(rows);
    }
    do {
        if (!row_reader_next(row)) {
            return RK_CORRUPT;
        }
    } while (is_first && row->index < index);
    return row->index == index ? RK_OK : RK_CORRUPT;
}

enum rk_status log_rows_read(struct log_rows *rows, raft_index first, raft_index last,
                             size_t bytes_max, struct rk_buf *buf, raft_index *ret_last)
{
    sqlite3_stmt *select = rows->statements[STATEMENT_SELECT];
    const size_t start = buf->size;
    struct row_reader row = {.key = 0};
    raft_index index = first - 1;
    enum rk_status status = RK_OK;

    log_db_bind_u64(select, 1, first);
    do {
        status = seek(rows, &row, ++index);
        if (status == RK_OK) {
            rk_buf_append(buf, row.frame.data, row.frame.size);
            status = rk_buf_status(buf);
        }
    } while (status == RK_OK && index < last && buf->size - start < bytes_max);
    const int reset_code = sqlite3_reset(select); /* repeats the error of the last step */
    if (status == RK_OK) {
        RK_ASSERT(reset_code == SQLITE_OK);
        *ret_last = index;
    }
    return status;
}

int log_rows_count_oldest(struct log_rows *rows, raft_index base, uint64_t bytes, uint64_t *ret)
{
    sqlite3_stmt *select = rows->statements[STATEMENT_SIZES];
    uint64_t sum = 0;

    *ret = 0;
    log_db_bind_u64(select, 1, base);
    while (sum < bytes && sqlite3_step(select) == SQLITE_ROW) {
        *ret = (raft_index)sqlite3_column_int64(select, 0) - base;
        sum += (uint64_t)sqlite3_column_int64(select, 1);
    }
    return sqlite3_reset(select); /* repeats the error of the last step */
}

int log_rows_last_index(struct log_rows *rows, raft_index key, raft_index *ret)
{
    sqlite3_stmt *select = rows->statements[STATEMENT_SELECT];
    struct rk_frame frame;
    uint32_t size = 0;

    *ret = 0;
    log_db_bind_u64(select, 1, key);
    if (sqlite3_step(select) == SQLITE_ROW) {
        struct rk_bytes rest = row_reader_of(rows).rest;
        while (rk_frame_read(rest, &frame, &size) == RK_OK) {
            rest.data += size;
            rest.size -= size;
            *ret = rest.size == 0 ? frame.index : 0;
        }
    }
    return sqlite3_reset(select); /* repeats the error of the step */
}

/* -- truncating -- */

/* Splits the row of the entry `from` before that entry, and copies one side to rows->packed. The copy is empty unless the
 * row also has the previous entry. */
static int row_split(struct log_rows *rows, raft_index from, bool keeps_start, raft_index *ret_key)
{
    sqlite3_stmt *select = rows->statements[STATEMENT_SELECT];

    rk_buf_reset(&rows->packed);
    log_db_bind_u64(select, 1, from);
    if (sqlite3_step(select) == SQLITE_ROW) {
        struct row_reader row = row_reader_of(rows);
        const struct rk_bytes whole = row.rest;
        bool is_found = false;
        while (!is_found && row_reader_next(&row) && row.index < from) {
            is_found = row.index == from - 1;
        }
        if (is_found) {
            rk_buf_append(&rows->packed, keeps_start ? whole.data : row.rest.data,
                          keeps_start ? whole.size - row.rest.size : row.rest.size);
        }
        *ret_key = row.key;
    }
    const int code = sqlite3_reset(select); /* repeats the error of the step */
    return rows->packed.overflowed ? SQLITE_CORRUPT : code;
}

int log_rows_truncate(struct log_rows *rows, raft_index from)
{
    raft_index key = 0;
    int code = row_split(rows, from, true, &key);

    RK_ASSERT(rows->waiting_count == 0);
    if (code == SQLITE_OK && rows->packed.size > 0) {
        code = row_write(rows, STATEMENT_COPY_START, from - 1, rk_buf_bytes(&rows->packed));
    }
    if (code == SQLITE_OK) {
        log_db_bind_u64(rows->statements[STATEMENT_DELETE], 1, from);
        code = log_db_run(rows->statements[STATEMENT_DELETE]);
    }
    return code;
}

int log_rows_trim(struct log_rows *rows, raft_index base)
{
    raft_index key = 0;
    const int code = row_split(rows, base + 1, false, &key);

    if (code != SQLITE_OK || rows->packed.size == 0) {
        return code;
    }
    return row_write(rows, STATEMENT_CUT_START, key, rk_buf_bytes(&rows->packed));
}
