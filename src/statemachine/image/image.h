/* image.h -- serializes the replicated state at one root into a sequence of records (an "image"), and
 * loads it.
 *
 * An image is the payload of a snapshot file; storage/snap_store.h adds framing, checksums and the log
 * position. Each record has a type, which identifies its table, and a body of bounded size, so only one
 * record is buffered at a time. The writer reads a held root and blocks nobody. The reader builds a
 * separate state machine, so a failed load changes nothing.
 *
 * The encoding is canonical: equal states produce identical bytes, and the reader accepts no other form.
 * The image covers everything that commands can change. It includes the state digest, which detects an
 * omitted table.
 *
 * image.c documents the byte layout. Thread: any; the root must be held, and a reader has one owner. */
#ifndef RK_STATEMACHINE_IMAGE_IMAGE_H
#define RK_STATEMACHINE_IMAGE_IMAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/status.h"
#include "omap/omap.h"
#include "statemachine/image/history_image.h"
#include "statemachine/query.h"
#include "statemachine/schemas.h"
#include "statemachine/sm.h"
#include "statemachine/tables.h"
#include "statemachine/versions/rows.h"

enum {
    SM_IMAGE_RECORD_SIZE_TARGET = 64 * 1024, /* entries are added until a record has this size */
    SM_IMAGE_KEY_SIZE_MAX = RK_KEY_SIZE_MAX + UNDO_KEY_EXTRA,
    SM_IMAGE_VALUE_SIZE_MAX = SM_SCHEMA_SIZE_MAX,
    SM_IMAGE_ENTRY_SIZE_MAX = 40 + SM_IMAGE_KEY_SIZE_MAX + SM_IMAGE_VALUE_SIZE_MAX,
    SM_IMAGE_RECORD_SIZE_MAX = SM_IMAGE_RECORD_SIZE_TARGET + SM_IMAGE_ENTRY_SIZE_MAX,
};

struct sm_image_writer {
    struct sm_root root;
    uint32_t table; /* the current table; 0: the header ("numbers") record is next */
    struct omap_place place;
    bool has_place; /* `place` is the next entry of this table */
    struct sm_history_writer history;
    raft_index damaged_index; /* modify index of an entry that failed its hash check, or 0 */
};

/* The root must stay held until the last record is written. If damaged_index is set by then, memory is
 * corrupt and the output must be discarded. */
void sm_image_writer_init(struct sm_image_writer *writer, const struct sm_root *root);

/* Appends the body of the next record, at most SM_IMAGE_RECORD_SIZE_MAX bytes. At the end, returns false
 * and leaves `buf` and *ret_type untouched. */
bool sm_image_write(struct sm_image_writer *writer, struct rk_buf *buf, uint8_t *ret_type);

struct sm_image_reader;

struct sm_image_reader *sm_image_reader_new(void);
void sm_image_reader_free(struct sm_image_reader *reader); /* NULL is allowed */

/* Loads the next record. Errors: RK_CORRUPT (unknown type, out of order or not canonical), after which the
 * reader can only be freed. */
RK_MUST_USE enum rk_status sm_image_read(struct sm_image_reader *reader, uint8_t type,
                                         struct rk_bytes body);

/* Call this after the last record. Passes ownership of the state machine, ready for sm_publish(), to the
 * caller. Errors: RK_CORRUPT (an earlier error, no header record, inconsistent tables, or a digest mismatch);
 * *ret is then untouched. */
RK_MUST_USE enum rk_status sm_image_finish(struct sm_image_reader *reader, struct sm **ret);

/* --- verifying an image without building the state --- */

struct sm_image_summary {
    raft_index last_applied;
    uint64_t time_ms;
    uint64_t digest;                              /* the state digest */
    uint64_t size;                                /* size of the state after a restore (size.h) */
    uint64_t counts[SM_IMAGE_TABLE_TYPE_MAX + 1]; /* entries, by type */
    uint32_t feature_level;
    uint64_t services_count; /* registered instances */
    bool has_acls;
};

/* A reader that keeps no entries: its memory is bounded, whatever the image's size. */
struct sm_image_reader *sm_image_checker_new(void);

/* Call this after the last record. Errors: as for sm_image_finish(), except that it does not verify that
 * the keys of locks and TTLs exist. Those tables are sorted by key, so the caller can compare them. */
RK_MUST_USE enum rk_status sm_image_check(const struct sm_image_reader *checker,
                                          struct sm_image_summary *ret);
/* Returns true if the image has this session. `id` may be the value of any lock entry. */
bool sm_image_has_session(const struct sm_image_reader *checker, struct rk_bytes id);

/* Consumes the next entry from a table record. Errors: RK_CORRUPT. */
RK_MUST_USE enum rk_status sm_image_entry_next(struct rk_bytes *rest, struct omap_entry *ret);

#endif
