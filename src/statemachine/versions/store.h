/* store.h -- records the key history and changes its settings, for the state machine's commands.
 *
 * By default, the history leaves out locks and keys with a TTL, because they change often. A write is recorded if it
 * stores, replaces or deletes an ordinary value: one that has no TTL and was not written by an acquire, a release or the
 * end of a session. Locking an ordinary key is therefore recorded, but later releases and acquisitions are not.
 *
 * A key does not store the kind of its last write. If a key has been acquired since it was created, its value therefore
 * counts as ordinary only while the history has a record of the plain put that wrote it.
 *
 * Writes under an excluded prefix, and writes to keys that contain a zero byte, are never recorded.
 *
 * Thread: the node thread.
 */
#ifndef RK_STATEMACHINE_VERSIONS_STORE_H
#define RK_STATEMACHINE_VERSIONS_STORE_H

#include "omap/omap.h"
#include "statemachine/sm.h"

/* A recursive delete of more keys or bytes than this leaves a gap and one record for the whole prefix. From level 15 on,
 * excluded prefixes do not count, and neither do the bytes of locks and keys with a TTL. */
enum { SM_VERSIONS_DELETE_KEYS_MAX = 16384, SM_VERSIONS_DELETE_BYTES_MAX = 32 << 20 };

struct sm_versions {
    struct omap records; /* rows.h describes both maps */
    struct omap notes;
    struct sm_versions_state state;

    /* The log entry that is being applied. */
    struct sm_versions_entry {
        struct sm_place place;
        uint32_t feature_level;
        bool has_time; /* state.wall_ms is the time of this entry */
        uint32_t records_count;
        uint32_t shared_count;  /* records that refer to a shared author */
        uint32_t deleted_count; /* keys that recursive deletes have examined */
        uint64_t bytes;         /* total size of the records */
    } entry;
    struct rk_buf author; /* author of the entry, encoded; empty: none */
    struct rk_buf value;  /* scratch space for a record */
};

/* The caller initializes and clears the maps. */
void sm_versions_init(struct sm_versions *versions);
void sm_versions_done(struct sm_versions *versions);

/* Call these before and after every command. The second enforces the size limit. */
void sm_versions_begin_entry(struct sm_versions *versions, const struct sm_place *place,
                             uint32_t feature_level);
void sm_versions_end_entry(struct sm_versions *versions);
void sm_versions_annotate(struct sm_versions *versions, const struct sm_command_annotated *wrapper);

/* The state in which a write leaves the key. SM_WRITE_LOCK can be combined with SM_WRITE_TTL. */
enum sm_write_kind { SM_WRITE_PLAIN = 0, SM_WRITE_TTL = 1, SM_WRITE_LOCK = 2, SM_WRITE_DELETE = 4 };

/* Call these before changing the key, its lock or its TTL. `old` is from sm_kv_find(). `kind` is a set of
 * enum sm_write_kind. */
void sm_versions_record(struct sm *sm, const struct omap_entry *old, uint32_t kind);
void sm_versions_record_delete_prefix(struct sm *sm, struct rk_bytes prefix);

void sm_versions_configure(struct sm *sm, const struct sm_command_versions_config *config);
void sm_versions_trim(struct sm_versions *versions, const struct sm_command_versions_trim *trim);

/* Continues the history of a backup, which ends at `backup_index`, from the restore at `place`. A backup without
 * history settings gets those of `current`. */
void sm_versions_restore(struct sm_versions *restored, const struct sm_versions *current,
                         raft_index backup_index, const struct sm_place *place);

#endif
