/* rows.h -- the rows of the key history, for the files of this folder and for snapshots.
 *
 * Rows are ordered by position instead of index. A position is an index plus state.offset, which each restore raises,
 * so the versions in a backup precede all later ones whatever their indexes were. A row's position is its
 * modify_index. docs/internals/on-disk-format.md has the byte layouts.
 *
 * Thread: any, on a held root.
 */
#ifndef RK_STATEMACHINE_VERSIONS_ROWS_H
#define RK_STATEMACHINE_VERSIONS_ROWS_H

#include "omap/omap.h"
#include "statemachine/versions/versions.h"

/* -- the records map: a key, a NUL and a position --
 *
 * A record holds the state that its write replaced, so the current value is never duplicated, and a key that is older
 * than the history needs no special treatment. The map tracks the highest position in each subtree, so a listing at an
 * index visits only the records of the keys that have changed. */

enum undo_bit {
    UNDO_DELETES = 1,
    UNDO_IS_EXCLUDED = 2, /* the write left a lock or TTL key, whose next write may go unrecorded */
    UNDO_IS_PREFIX = 4,   /* see struct sm_version */
    UNDO_HAS_BEFORE = 8,  /* the key existed */
    UNDO_FOLLOWS = 16,    /* `before` is what the key's previous record wrote */
    UNDO_SHARES_AUTHOR = 32, /* the author is in a NOTE_AUTHOR row */
};

struct undo_record {
    struct rk_bytes key;
    uint64_t position;
    uint64_t wall_ms;
    uint32_t ordinal; /* counts the key's records, including evicted ones */
    uint8_t cause;
    uint8_t bits;              /* a set of enum undo_bit */
    struct rk_bytes author;    /* encoded; may be empty */
    struct sm_kv_entry before; /* with UNDO_HAS_BEFORE */
};

/* A row's key and value may exceed the size limits of a key and value by this many bytes. */
enum { UNDO_KEY_EXTRA = 9, UNDO_VALUE_EXTRA = 2048 };

/* Storage for the key of a row in either map. The functions that fill it return its bytes. */
struct row_key {
    uint8_t bytes[RK_KEY_SIZE_MAX + UNDO_KEY_EXTRA];
};
struct rk_bytes undo_row_key(struct row_key *row, struct rk_bytes key, uint64_t position);
/* The prefix of all records of the scope. */
struct rk_bytes undo_row_prefix(struct row_key *row, struct sm_versions_scope scope);

void undo_encode(const struct undo_record *record, struct rk_buf *value);
void undo_read(const struct omap_item *item, struct undo_record *ret);
struct rk_bytes undo_key_of(const struct omap_item *item);
/* Finds the key's first record after `position`, or its last one before `position`. */
bool undo_find_after(const struct omap_node *records, struct rk_bytes key, uint64_t position,
                     struct undo_record *ret);
bool undo_find_before(const struct omap_node *records, struct rk_bytes key, uint64_t position,
                      struct undo_record *ret);
/* Returns the totals of the key's records. */
struct omap_total undo_total(const struct omap_node *records, struct rk_bytes key);
/* Returns the ordinal of the key's newest record, or 0 if it has none. */
uint32_t undo_writes_count(const struct omap_node *records, struct rk_bytes key);
/* Returns the first record after `position` of the first key in `prefix` that has one and is after `cut`. */
const struct omap_item *undo_next_changed(const struct omap_node *records, struct rk_bytes prefix,
                                          struct omap_cut cut, uint64_t position);
/* Whether `live` is the state that `record`, the key's newest, wrote. */
bool undo_wrote(const struct sm_versions_state *state, const struct undo_record *record,
                const struct sm_kv_entry *live);

/* -- the notes map: the key is one of these bytes and a name. `flags` holds a time or a count. The
 * comments have the form "name: contents". -- */

enum note_kind {
    NOTE_AUTHOR = 'a',   /* a position: an author, and how many records share it */
    NOTE_ERASED = 'e',   /* a prefix, or a key and a NUL: its newest erased record */
    NOTE_FLOOR = 'f',    /* a key that still has records: its newest evicted record */
    NOTE_GAP = 'g',      /* the start of a key range: its end, and its newest missing write */
    NOTE_SWEEP = 's',    /* no name: the key at which the current sweep continues */
    NOTE_STEP = 't',     /* a position: a step of the clock (timeline.h) */
    NOTE_TERM = 'u',     /* no name: the term in which the clock was last set */
    NOTE_EXCLUDES = 'x', /* no name: the excluded prefixes */
};
enum { NOTE_STEP_SIZE = 9, NOTE_TERM_SIZE = 8 }; /* value sizes of these notes */
struct rk_bytes note_row_key(struct row_key *row, enum note_kind kind, struct rk_bytes name);
struct rk_bytes note_position_key(struct row_key *row, enum note_kind kind, uint64_t position);
static inline struct rk_bytes note_author_key(struct row_key *row, uint64_t position)
{
    return note_position_key(row, NOTE_AUTHOR, position);
}
bool note_find(const struct omap_node *notes, struct rk_bytes row_key, struct omap_entry *ret);

/* Returns the encoded list of excluded prefixes. */
struct rk_bytes versions_excludes(const struct omap_node *notes);
bool versions_list_covers(struct rk_bytes excludes, struct rk_bytes key);

/* -- the state -- */

static inline uint64_t versions_position(const struct sm_versions_state *state, raft_index index)
{
    return index + state->offset;
}

/* Returns 0 for a position before the last restore. */
static inline raft_index versions_index(const struct sm_versions_state *state, uint64_t position)
{
    return position >= state->offset + state->restored_index ? position - state->offset : 0;
}

static inline uint64_t versions_limit(const struct sm_versions_state *state)
{
    return state->size_cap < state->max_size ? state->size_cap : state->max_size;
}

uint64_t versions_size(const struct omap_node *records, const struct omap_node *notes);

/* -- snapshots -- */

enum { VERSIONS_STATE_SIZE = 112 };
void versions_state_encode(const struct sm_versions_state *state, uint8_t ret[VERSIONS_STATE_SIZE]);
/* Errors: RK_CORRUPT. */
RK_MUST_USE enum rk_status versions_state_decode(struct rk_bytes bytes,
                                                 struct sm_versions_state *ret);
bool undo_row_is_legal(const struct omap_entry *entry);
bool note_row_is_legal(const struct omap_entry *entry);

#endif
