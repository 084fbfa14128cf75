/* writes.h -- tracks pending disk writes and derives the log's durable index.
 *
 * Writes are completed by number. A truncation lowers the last index of all earlier writes, so completing
 * a write of truncated entries does not mark their replacements as durable.
 *
 * When the ring is full, a new write is merged into the newest slot, which keeps its older time. Merged
 * writes count as durable only when the last one completes, which is late but safe. */
#ifndef RK_RAFT_WRITES_H
#define RK_RAFT_WRITES_H

#include <stdbool.h>

#include "raft/types.h"

enum { WRITES_SLOTS_MAX = 64 };

struct writes_slot {
    uint64_t number;       /* newest write in this slot */
    raft_index last_index; /* last written entry that is still in the log */
    uint64_t since_ms;     /* when the slot's oldest write was issued */
};

/* Invariants: persisted <= newest, with equality if there are no slots. From slot to slot, `number`
 * increases and last_index does not decrease. */
struct writes {
    uint64_t newest;          /* number of the latest write; 0 before the first */
    uint64_t persisted;       /* every write up to here is durable */
    raft_index durable_index; /* the log is durable up to here */
    uint32_t first;
    uint32_t count;
    struct writes_slot slots[WRITES_SLOTS_MAX];
};

/* Starts with no pending writes and a log that is durable up to `durable_index`. */
void writes_init(struct writes *writes, raft_index durable_index);

/* Records write `newest` as pending. After that write, the log ends at `last_index`. */
void writes_add(struct writes *writes, raft_index last_index, uint64_t now_ms);

/* Records a truncation: earlier writes no longer count for entries >= `from`. */
void writes_truncate(struct writes *writes, raft_index from);

/* Marks all writes up to `number` as durable. Repeated and old numbers are ignored. */
void writes_persisted(struct writes *writes, uint64_t number);

/* Whether any write is not yet durable. */
bool writes_pending(const struct writes *writes);

/* Returns the age of the oldest pending write, or 0 if there is none. */
uint64_t writes_age_ms(const struct writes *writes, uint64_t now_ms);

#endif
