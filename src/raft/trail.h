/* trail.h -- the "trail", an in-memory map from log index to term.
 *
 * The core needs only the index and term of an entry, so it stores runs of entries with the same term.
 * Lookups need no disk access, and the whole log fits in the core's fixed memory.
 *
 *    base            runs[0]       runs[1]              last
 *    (snapshot) | i  i  i  i  i | i  i  i  i  i  i  i  i |
 *
 * Thread and memory: embedded in struct raft. */
#ifndef RK_RAFT_TRAIL_H
#define RK_RAFT_TRAIL_H

#include <stdbool.h>

#include "raft/raft.h"
#include "raft/types.h"

/* Invariant: base.index <= last_index; runs ascend in index and in term, the first begins at
 * base.index + 1 when there is one, and there is none exactly when the log is empty. */
struct trail {
    struct raft_entry_id base; /* the last entry that a snapshot replaced */
    raft_index last_index;
    uint32_t runs_count;
    struct raft_trail_run runs[RAFT_TRAIL_RUNS_MAX];
};

/* `runs` cover base.index + 1 .. last.index, of which `last` is the last entry (asserted). */
void trail_init(struct trail *trail, struct raft_entry_id base, struct raft_entry_id last,
                const struct raft_trail_run *runs, uint32_t runs_count);

/* The last entry; base when the log is empty. */
struct raft_entry_id trail_last(const struct trail *trail);

/* Whether `index` is in base.index .. last_index. */
bool trail_has(const struct trail *trail, raft_index index);

/* Returns the term at `index`. Requires trail_has() (asserted), so it never invents a term. */
raft_term trail_term(const struct trail *trail, raft_index index);

/* True when the log holds exactly this entry (Log Matching, 3.5). */
bool trail_matches(const struct trail *trail, struct raft_entry_id id);

/* The greatest entry whose index and term are both at most those of `id`; base if there is none.
 * No entry between it and id.index can be shared with a log that has `id` (conflict hint, 3.5). */
struct raft_entry_id trail_guess(const struct trail *trail, struct raft_entry_id id);

/* Returns the number of runs that can still be added. */
uint32_t trail_room(const struct trail *trail);

/* Appends `count` entries. `term` must not decrease, and a new term needs a free run (both asserted). */
void trail_append(struct trail *trail, raft_term term, uint32_t count);

/* Drops the entries up to `index`, the new base; base.index <= index <= last_index (asserted). */
void trail_compact(struct trail *trail, raft_index index);

/* Drops all entries. The log continues after `base`. */
void trail_reset(struct trail *trail, struct raft_entry_id base);

/* Drops the entries from `from` on; base.index < from <= last_index (asserted). */
void trail_truncate(struct trail *trail, raft_index from);

#endif
