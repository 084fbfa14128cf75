/* image.h -- the whole replicated state at one root as a run of records, and back.
 *
 * It is what a snapshot's file holds (storage/snap_store.h adds frames, checks and the place in the
 * log). A record is a type, which names its table, and a body of bounded size, so that writer
 * and reader need the memory of one record, whatever the state's size. The writer reads a held root
 * and stops nobody; what the reader builds is a new state machine beside the old one, so that an
 * image that fails changes nothing (pitfalls 72, 73).
 *
 * Canonical: equal states give equal records, byte by byte, whatever made them (pitfall 74), and
 * nothing else is accepted. All that commands can change is in it (pitfall 75): a table that is
 * left out would make the digest differ, which is a record of its own.
 *
 * Byte layout: head of image.c. Thread: any; the root must be held, a reader is one owner's.
 */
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
    SM_IMAGE_RECORD_SIZE_TARGET = 64 * 1024, /* a record takes entries until it has so many bytes */
    SM_IMAGE_KEY_SIZE_MAX = RK_KEY_SIZE_MAX + UNDO_KEY_EXTRA,
    SM_IMAGE_VALUE_SIZE_MAX = SM_SCHEMA_SIZE_MAX,
    SM_IMAGE_ENTRY_SIZE_MAX = 40 + SM_IMAGE_KEY_SIZE_MAX + SM_IMAGE_VALUE_SIZE_MAX,
    SM_IMAGE_RECORD_SIZE_MAX = SM_IMAGE_RECORD_SIZE_TARGET + SM_IMAGE_ENTRY_SIZE_MAX,
};

struct sm_image_writer {
    struct sm_root root;
    uint32_t table; /* position among the tables, 0: the numbers are next */
    struct omap_place place;
    bool has_place; /* `place` is the next entry of this table */
    struct sm_history_writer history;
    raft_index damaged_index; /* that modified an entry which is not what it was; 0: none yet */
};

/* The root stays held until the last record is written. What was written is good for nothing if the
 * writer has a damaged_index then: memory has changed by itself. */
void sm_image_writer_init(struct sm_image_writer *writer, const struct sm_root *root);

/* Appends the body of the next record, at most SM_IMAGE_RECORD_SIZE_MAX bytes. False: there is none
 * any more; buf and *ret_type are then untouched. */
bool sm_image_write(struct sm_image_writer *writer, struct rk_buf *buf, uint8_t *ret_type);

struct sm_image_reader;

struct sm_image_reader *sm_image_reader_new(void);
void sm_image_reader_free(struct sm_image_reader *reader); /* NULL is allowed */

/* Takes the next record in. Errors: RK_CORRUPT (unknown type, out of order, not what a writer
 * writes): the reader is then good for nothing but sm_image_reader_free(). */
RK_MUST_USE enum rk_status sm_image_read(struct sm_image_reader *reader, uint8_t type,
                                         struct rk_bytes body);

/* The records were all: gives the state machine, ready for sm_publish(), to the caller, who frees
 * it. Errors: RK_CORRUPT (no numbers came, or the digest of what was built is not what they say);
 * *ret is then untouched. */
RK_MUST_USE enum rk_status sm_image_finish(struct sm_image_reader *reader, struct sm **ret);

/* --- looking at an image without building the state --- */

struct sm_image_summary {
    raft_index last_applied;
    uint64_t time_ms;
    uint64_t digest;                              /* of the state */
    uint64_t size;                                /* of the state after a restore (size.h) */
    uint64_t counts[SM_IMAGE_TABLE_TYPE_MAX + 1]; /* entries, by type */
    uint32_t feature_level;
    uint64_t services_count; /* instances that are registered */
};

/* A reader that keeps no entries: its memory is bounded, whatever the image's size. */
struct sm_image_reader *sm_image_checker_new(void);

/* The records were all. Errors: as of sm_image_finish(); but whether the keys of locks and of times to live
 * are there is not known: their entries stand in the order of keys, to be compared with those. */
RK_MUST_USE enum rk_status sm_image_check(const struct sm_image_reader *checker,
                                          struct sm_image_summary *ret);
/* Whether the session was in the image; any value of a lock may be asked for. */
bool sm_image_has_session(const struct sm_image_reader *checker, struct rk_bytes id);

/* Takes the next entry off the front of a table's record. Errors: RK_CORRUPT. */
RK_MUST_USE enum rk_status sm_image_entry_next(struct rk_bytes *rest, struct omap_entry *ret);

#endif
