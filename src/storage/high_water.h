/* high_water.h -- a copy of the last log position, term and vote, stored outside the database.
 *
 * SQLite silently ignores its WAL from the first corrupt frame onward, so one flipped bit can produce a
 * valid but shorter log that lacks acknowledged entries. A node whose log ends before the mark must not
 * vote or campaign until a leader has resent them. The mark also preserves a vote that the database lost.
 *
 * The mark is flushed within HIGH_WATER_LAG_MS of a write to the log, and is durable one sync later. Losses within
 * that window are not detected.
 * The term and vote are durable here before a response is sent. The mark must never be ahead of the log,
 * so update it after log_store_write().
 *
 * Thread: the disk thread. The 8 KiB file is preallocated and written in place, so it works on a full
 * disk. */
#ifndef RK_STORAGE_HIGH_WATER_H
#define RK_STORAGE_HIGH_WATER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/status.h"
#include "raft/types.h"

enum { HIGH_WATER_LAG_MS = 200 };

struct high_water_mark {
    struct raft_entry_id last; /* {0, 0}: the log was empty */
    uint64_t chain;            /* hash chain value at `last` */
    struct raft_hard_state hard_state;
};

struct high_water;

/* Opens or creates the file. The nonzero `incarnation` ties it to its data directory. *ret_is_new reports
 * that it was created, which means that it had been deleted if the log is not empty.
 * Errors: RK_IO, RK_FULL, RK_CORRUPT (both copies are corrupt; the node must not vote until it is
 * replaced), RK_CONFLICT (another incarnation). `message` then has the reason, and the outputs are
 * unchanged. */
RK_MUST_USE enum rk_status high_water_open(const char *path, uint64_t incarnation,
                                           struct high_water **ret, bool *ret_is_new, char *message,
                                           size_t message_size);

/* Returns the current mark, valid until the next call on `water`. */
const struct high_water_mark *high_water_mark(const struct high_water *water);

/* Immediately persists the term and vote in both copies, if they changed.
 * Errors: RK_IO, RK_FULL. The process must then stop, and all later calls fail. */
RK_MUST_USE enum rk_status high_water_vote(struct high_water *water,
                                           const struct raft_hard_state *hard_state);

/* Records that the durable log ends at `last`. The update waits for high_water_flush(). Errors: as above. */
RK_MUST_USE enum rk_status high_water_advance(struct high_water *water, struct raft_entry_id last,
                                              uint64_t chain);

/* Durably raises both copies to at least `last`, before data up to there is discarded. Errors: as above. */
RK_MUST_USE enum rk_status high_water_raise(struct high_water *water, struct raft_entry_id last,
                                            uint64_t chain);

/* Returns when high_water_flush() is due, or UINT64_MAX if no update is pending. */
uint64_t high_water_deadline_ms(const struct high_water *water);

/* Writes and syncs the pending update. `now_ms` is monotonic. Errors: as above. */
RK_MUST_USE enum rk_status high_water_flush(struct high_water *water, uint64_t now_ms);

/* From now on, high_water_flush() leaves its sync to a thread, so that the log can be written meanwhile. The next
 * write to the file waits for that sync, which bounds the lag. So does high_water_close(). */
void high_water_sync_in_background(struct high_water *water);

/* Reports whether a write or sync has failed, without waiting for the sync in flight. Errors: as above. */
RK_MUST_USE enum rk_status high_water_status(const struct high_water *water);

/* The rk_monotonic_ms() at which the background sync began; 0: none is in flight. Thread: any. */
uint64_t high_water_busy_since_ms(const struct high_water *water);

void high_water_close(struct high_water *water); /* does not flush; NULL is allowed */

/* Whether a log that ends at `last` has reached the mark. It compares by (term, index), so a log that lost
 * entries fails, and one whose entries a newer leader replaced passes. */
bool high_water_is_reached(const struct high_water_mark *mark, struct raft_entry_id last);

/* Returns the newer of the hard states in the log store and the mark, since either may have lost its last
 * write. Errors: RK_CORRUPT (two votes in one term); *ret is then unchanged. */
RK_MUST_USE enum rk_status high_water_hard_state(const struct high_water_mark *mark,
                                                 const struct raft_hard_state *stored,
                                                 struct raft_hard_state *ret);

#endif
