/* versions.h -- reads the key history: old versions of keys, and keys as they were at an index.
 *
 * Each recorded write leaves an undo record with its metadata and the state that it replaced. The state of a key after
 * index I is therefore in its first record after I, or in the live key if there is none. When records are evicted, a
 * gap marks the keys and indexes that can no longer be reconstructed. docs/internals/storage.md has the design.
 *
 * The history of a key with a TTL, of a lock key and of a key under an excluded prefix is normally not recorded. A
 * read at an index returns such a key only if its value at that index is still known.
 *
 * Thread: any, on a held root. All returned bytes are valid while the root is held.
 */
#ifndef RK_STATEMACHINE_VERSIONS_VERSIONS_H
#define RK_STATEMACHINE_VERSIONS_VERSIONS_H

#include "acl/rights.h"
#include "statemachine/apps/apps.h"
#include "statemachine/command.h"
#include "statemachine/query.h"

/* A key, or all keys with a prefix. */
struct sm_versions_scope {
    struct rk_bytes key;
    bool is_prefix;
};

/* -- settings -- */

/* Whether a write that may change keys should be wrapped in SM_COMMAND_ANNOTATED. This is also true for the first
 * writes of a cluster that may be about to enable history. The leader removes a wrapper that it cannot use.
 * Apps record authors even while history is disabled. */
static inline bool sm_versions_want_annotation(const struct sm_root *root)
{
    return root->versions.state.is_enabled ||
           (!root->versions.state.is_configured && root->kv_index == 0) || sm_apps_count(root) > 0;
}

extern const struct sm_versions_state sm_versions_defaults;

/* Returns the current settings, with all bits of `fields` set. */
struct sm_command_versions_config sm_versions_config(const struct sm_root *root);

struct sm_versions_usage {
    uint64_t size;      /* bytes of memory */
    uint64_t limit;     /* max_size, or less if max-state-size leaves less room */
    uint64_t count;     /* recorded writes that are retained */
    uint64_t evictions; /* recorded writes that the retention limits have removed */
};
struct sm_versions_usage sm_versions_usage(const struct sm_root *root);

/* Whether the history is enabled, but could not undo a deletion of all keys. Keys that it never records are no loss.
 * Examines at most 16,384 keys. */
bool sm_versions_would_lose_all(const struct sm_root *root);

/* Returns the Unix time from which SM_COMMAND_VERSIONS_TRIM has keys to sweep, or UINT64_MAX. */
uint64_t sm_versions_sweep_due_ms(const struct sm_versions_root *versions);

/* -- points in time -- */

/* Returns the Unix time that a write without an annotation, such as an expiry, gets at cluster time `time_ms`. */
uint64_t sm_versions_wall_ms(const struct sm_versions_state *state, uint64_t time_ms);

struct sm_versions_point {
    raft_index index;
    uint64_t wall_ms; /* Unix time; 0: unknown */
};

enum sm_versions_status {
    SM_VERSIONS_AVAILABLE,
    SM_VERSIONS_DISABLED,
    SM_VERSIONS_GONE, /* the point precedes the oldest retained one */
    SM_VERSIONS_EXCLUDED, /* the scope is under an excluded prefix, or the key was a lock or had a TTL */
    SM_VERSIONS_FUTURE,    /* the index has not been applied */
    SM_VERSIONS_AMBIGUOUS, /* the clock jumped, and the time fits several states of the scope */
};

/* Whether the scope can be read as it was after `index`. Sets *ret_oldest for SM_VERSIONS_GONE. O(log n). */
enum sm_versions_status sm_versions_check(const struct sm_root *root,
                                          struct sm_versions_scope scope, raft_index index,
                                          struct sm_versions_point *ret_oldest);

/* Finds an index at which the scope was as it was at `wall_ms`: that of its last change up to that time. The index is
 * valid only for this scope. Returns as sm_versions_check(), or SM_VERSIONS_AMBIGUOUS. *ret is the index or the
 * oldest point. The work is linear in the number of the scope's records after that time. */
enum sm_versions_status sm_versions_resolve_time(const struct sm_root *root,
                                                 struct sm_versions_scope scope, uint64_t wall_ms,
                                                 struct sm_versions_point *ret);

/* The two functions above accept a prefix in which some keys were erased, and reads omit those keys. Returns whether
 * that is the case after `index`. *ret is then the oldest point at which the prefix is complete. */
bool sm_versions_erased_since(const struct sm_root *root, struct sm_versions_scope scope,
                              raft_index index, struct sm_versions_point *ret);

/* -- keys at an index; sm_versions_check() must have returned SM_VERSIONS_AVAILABLE -- */

/* Returns false if the key did not exist after `index`. */
bool sm_versions_get(const struct sm_root *root, struct rk_bytes key, raft_index index,
                     struct sm_kv_entry *ret);

struct sm_versions_cursor {
    struct sm_kv_cursor live;
    struct sm_kv_entry next_live;
    bool has_live;
    const struct omap_item
        *next_record; /* the first record after `index` of the next changed key */
    raft_index index;
};

enum sm_versions_step {
    SM_VERSIONS_END,
    SM_VERSIONS_FOUND,
    SM_VERSIONS_SKIPPED, /* a key that did not exist at the index; only the key is set */
};

/* Iterates over a prefix in key order. `root` and `prefix` are borrowed. */
void sm_versions_cursor_init(struct sm_versions_cursor *cursor, const struct sm_root *root,
                             struct rk_bytes prefix, raft_index index);
/* Examines one key in O(log n), so that the caller can bound its work. */
enum sm_versions_step sm_versions_cursor_next(struct sm_versions_cursor *cursor,
                                              struct sm_kv_entry *ret);
/* Moves forward to the first key >= `key`, which is not borrowed. */
void sm_versions_cursor_seek(struct sm_versions_cursor *cursor, struct rk_bytes key);

/* -- the change log -- */

struct sm_version {
    struct rk_bytes key;
    raft_index index;  /* 0: the version came with a restored backup, and has no index here */
    uint64_t position; /* orders versions; with `key`, it is the cursor for the next page */
    uint8_t cause;     /* enum sm_cause; SM_CAUSE_NONE: the write itself is not in the history */
    uint64_t wall_ms;  /* 0 with SM_CAUSE_NONE */
    struct sm_author author;
    bool is_deleted;
    bool is_prefix; /* `key` is a deleted prefix that had too many keys to record them */
    bool has_value; /* false for a deletion, and if an unrecorded write replaced the value */
    struct rk_bytes value;
    uint64_t flags;
};

struct sm_versions_query {
    struct sm_versions_scope scope;
    const struct acl_rights *reader; /* omits the keys that it may not read; NULL: none */
    raft_index since_index;          /* only versions after this index; 0: all */
    uint64_t since_wall_ms;          /* only versions after this time; 0: all */
    uint64_t after_position; /* position of the last version of the previous page; 0: first page */
    struct rk_bytes after_key; /* key of the same version */
};

/* Returns the after_position of a page that begins with the versions of `index`, which must not precede the last restore. */
uint64_t sm_versions_position_after(const struct sm_root *root, raft_index index);

/* Stores up to `capacity` versions, newest first and by key within one index, and returns their number. Request one
 * more than a page holds to learn whether more remain. The log of a single key also has the values whose writes are
 * not in the history. The work is linear in `capacity` plus the scope's records that precede the page. */
uint32_t sm_versions_log(const struct sm_root *root, const struct sm_versions_query *query,
                         struct sm_version *ret, uint32_t capacity);

#endif
