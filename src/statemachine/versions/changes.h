/* changes.h -- lists the key history with one item for each log entry, however many keys it has changed.
 *
 * Thread: any, on a held root. All returned bytes are valid while the root is held. */
#ifndef RK_STATEMACHINE_VERSIONS_CHANGES_H
#define RK_STATEMACHINE_VERSIONS_CHANGES_H

#include "statemachine/versions/versions.h"

/* It covers only the keys that the query selects. */
struct sm_change {
    struct rk_bytes name; /* the key, or the deepest folder that has all keys */
    bool is_prefix;
    bool is_unrecorded; /* it deleted a prefix that had too many keys to record or count them */
    uint8_t cause;      /* enum sm_cause */
    uint64_t keys_count;
    struct rk_bytes deleted_key; /* one of each, if any */
    struct rk_bytes written_key;
    raft_index index;  /* as in struct sm_version, like the next three */
    uint64_t position; /* the `after_position` of the next page is one less */
    uint64_t wall_ms;
    struct sm_author author;
};

struct sm_change_filter {
    bool (*accepts)(const void *context, const struct sm_change *change); /* not by its name */
    const void *context;
};

/* Stores up to `capacity` changes of a prefix, newest first, and returns their number. `after_key` is ignored. The work is linear
 * in the number of the prefix's records that are newer than the last result. */
uint32_t sm_versions_changes(const struct sm_root *root, const struct sm_versions_query *query,
                             struct sm_change_filter filter, struct sm_change *ret,
                             uint32_t capacity);

/* Returns the Unix time after which the history has all changes of the prefix, or 0 if it lacks none. */
uint64_t sm_versions_complete_since_ms(const struct sm_root *root, struct rk_bytes prefix);

#endif
