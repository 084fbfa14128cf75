/* rows.h -- the rows of the journal's map. docs/internals/on-disk-format.md has the byte layouts.
 *
 *    RING INDEX SEQUENCE   an event. Both numbers are inverted, so that the newest event of a ring comes first.
 *    C                     struct journal_state
 *    D RING NAME           a service or machine that is down; flags: the index of the change that caused it
 *    F RING                flags: see journal_dropped_ms()
 *
 * Thread: any; no state. */
#ifndef RK_STATEMACHINE_JOURNAL_ROWS_H
#define RK_STATEMACHINE_JOURNAL_ROWS_H

#include "statemachine/journal/journal.h"

enum { JOURNAL_ROW_STATE = 'C', JOURNAL_ROW_DOWN = 'D', JOURNAL_ROW_DROPPED = 'F' };
enum { JOURNAL_STATE_SIZE = 32 };

/* Storage for a key. The functions that fill it return its bytes. */
struct journal_key {
    uint8_t bytes[2 + REGISTRY_NAME_SIZE_MAX];
};
struct rk_bytes journal_event_key(struct journal_key *key, enum journal_ring ring,
                                  struct journal_place place);
/* For the other rows. JOURNAL_ROW_STATE has JOURNAL_NO_RING. `name` is truncated to REGISTRY_NAME_SIZE_MAX bytes. */
struct rk_bytes journal_note_key(struct journal_key *key, uint8_t row, enum journal_ring ring,
                                 struct rk_bytes name);

/* Returns zeros if there is no such row. */
struct omap_entry journal_row_find(const struct omap_node *rows, struct rk_bytes key);
struct journal_event journal_event_of(const struct omap_item *item);

bool journal_row_is_legal(const struct omap_entry *row);

#endif
