/* types.h -- the basic Raft types (dissertation, Figure 3.1). It declares no functions and depends only on
 * base/bytes.h, so every folder may include it. */
#ifndef RK_RAFT_TYPES_H
#define RK_RAFT_TYPES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

typedef uint64_t raft_term;    /* 0 only before the first election */
typedef uint64_t raft_index;   /* 1-based; 0 means "before the first entry" */
typedef uint64_t raft_node_id; /* 0 means none; below 2^53, so exact in JSON */

/* Identifies a log entry. Using a struct prevents callers from swapping term and index. */
struct raft_entry_id {
    raft_term term;
    raft_index index;
};

/* Values on disk and wire: never renumber. */
enum raft_entry_type { RAFT_ENTRY_NOOP = 1, RAFT_ENTRY_COMMAND = 2, RAFT_ENTRY_CONFIG = 3 };

enum {
    RAFT_VOTERS_MAX = 9,
    RAFT_LEARNERS_MAX = 9,
    RAFT_MEMBERS_MAX = 2 * RAFT_VOTERS_MAX + RAFT_LEARNERS_MAX, /* old and new may be disjoint */
};

/* A cluster configuration. It is joint (dissertation 4.3) if `old_voters_count` > 0: every decision then
 * needs a majority of both `voters` and `old_voters`. Each list is sorted by ID. */
struct raft_config {
    raft_node_id voters[RAFT_VOTERS_MAX];
    uint32_t voters_count;
    raft_node_id old_voters[RAFT_VOTERS_MAX];
    uint32_t old_voters_count;
    raft_node_id learners[RAFT_LEARNERS_MAX];
    uint32_t learners_count;
};

struct raft_entry {
    struct raft_entry_id id;
    enum raft_entry_type type;
    const struct raft_config *config; /* RAFT_ENTRY_CONFIG: decoded by the node; else NULL */
    /* Header and payload (base/frame.h), opaque to the core. In a proposal, the header is not yet written. */
    struct rk_bytes frame;
};

struct raft_hard_state {
    raft_term term;
    raft_node_id vote; /* candidate voted for in `term`, or 0 */
};

/* Snapshot metadata (dissertation 5.1), with the full configuration including old voters and learners. The
 * core does not see the snapshot's data. */
struct raft_snapshot {
    struct raft_entry_id id;   /* the last entry it covers; {0, 0}: no snapshot */
    raft_index config_index;   /* index of the entry with `config`; <= id.index */
    struct raft_config config; /* as of id.index */
};

enum { RAFT_WRITE_ENTRIES_MAX = 256 };

/* An atomic change to the persistent state, applied in field order. The core emits it, and the log store
 * consumes it without any conversion. */
struct raft_write {
    bool has_hard_state; /* false: term and vote are unchanged */
    struct raft_hard_state hard_state;
    /* If not NULL, a snapshot from the leader whose file is already durable. It replaces the whole log,
     * which then continues after snapshot->id. */
    const struct raft_snapshot *snapshot;
    raft_index truncate_from;         /* 0: keep all; else drop entries >= this index */
    const struct raft_entry *entries; /* contiguous, continuing the truncated log */
    uint32_t entries_count;           /* 0 .. RAFT_WRITE_ENTRIES_MAX */
};

/* Entries first_index, first_index + 1, ... up to the next run have this term. */
struct raft_trail_run {
    raft_index first_index;
    raft_term term;
};

#endif
