/* sm_internal.h -- the state machine's private data and functions. */
#ifndef RK_STATEMACHINE_SM_INTERNAL_H
#define RK_STATEMACHINE_SM_INTERNAL_H

#include <stdbool.h>

#include "omap/omap.h"
#include "registry/registry.h"
#include "statemachine/apps/store.h"
#include "statemachine/command.h"
#include "statemachine/history.h"
#include "statemachine/journal/store.h"
#include "statemachine/losses.h"
#include "statemachine/sm.h"
#include "statemachine/tombstones.h"
#include "statemachine/versions/store.h"

/* table_rows.h says how the maps use the fields of struct omap_entry. */
struct sm {
    struct omap_heap heap;
    struct omap kv;
    struct omap locks;
    struct omap delays;
    struct omap sessions;
    struct omap tokens;
    struct omap ttls;
    struct omap queues;  /* see queue_rows.h */
    struct omap catalog; /* see catalog.c */
    struct omap schemas; /* prefix -> schema */
    struct registry registry;
    struct sm_tombstones tombstones;
    raft_index last_applied;
    raft_index kv_index;
    raft_index session_index; /* last change to `sessions`, not counting renewals */
    uint64_t time_ms;         /* cluster time: the greatest stamp that was applied */
    uint32_t feature_level;   /* the cluster's level */
    bool is_changed;          /* since the last publication */
    struct sm_history history;
    struct sm_versions versions;
    struct sm_apps apps;
    struct sm_journal journal;
    uint64_t answer_cost_max;             /* size limit of a transaction's response; see txn.h */
    raft_index restored_index;            /* index of the last restore since startup, or 0 */
    uint64_t lineage;                     /* the version at which it replaced its predecessor */
    struct sm_known_rights *known_rights; /* owned, may be NULL: command_guarded.c */
    const struct acl_rights *caller; /* the current command's rights; NULL if not ACL-checked */
    raft_index validated_index;      /* from the current command's struct sm_command_annotated */
    struct sm_restore *restore;      /* the restore in progress, or NULL */
    struct sm *successor;            /* see sm_take_successor() */
    struct sm *discarded;            /* see sm_take_discarded() */
    struct sm_revert_writes *revert; /* the current revert's remaining writes, or NULL */
    struct sm_paused *paused;        /* the entry that sm_apply_slice() has begun; NULL: none */
    uint8_t cause;                   /* the enum sm_cause of the current entry's events */
    struct sm_losses losses;

    /* Secondary indexes, which are not part of images. Roots have `held` and `token_clients`. A prefix deletion
     * may leave stale keys in `held` and `deadlines`; `locks` and `ttls` are authoritative. */
    struct omap
        held; /* key: session ID, locked key; modify_index, flags: index and Unix time of the acquisition */
    struct omap checked;   /* key: member name, 0, ID of a session tied to its serfHealth */
    struct omap ties;      /* the same for registry checks: sm_ties.c */
    struct omap placed;    /* key: u8 size and name of a node, ID of one of its sessions */
    uint64_t tokens_bytes; /* total size of the values in `tokens` */
    /* key: client; flags: its keys; lock_index: their bytes; modify_index: the larger of the two shares */
    struct omap token_clients;
    struct omap deadlines; /* key: kind, big-endian u64 cluster time, name of the item */
    struct sm_ttl_hand {   /* position of the scan for stale key deadlines */
        uint64_t time_ms;
        uint32_t size;
        uint8_t key[RK_KEY_SIZE_MAX];
    } ttl_hand;
};

/* sm.c: access to every map by number. */
enum { SM_MAPS_COUNT = 24 };
struct omap *sm_map(struct sm *sm, uint32_t i);

/* sm_kv.c: keys. */
/* Looks up a key. If it is missing, returns false and zeroes all of *ret except its key. */
bool sm_kv_find(const struct sm *sm, struct rk_bytes key, struct omap_entry *ret);
/* Stores the entry: `changed` holds key, value, flags and lock_index, `old` what was there. The caller has
 * passed `old` to sm_versions_record(). */
void sm_kv_store(struct sm *sm, raft_index index, const struct omap_entry *changed,
                 const struct omap_entry *old);
/* Deletes an existing key with its lock and TTL, and leaves a tombstone. */
void sm_kv_remove(struct sm *sm, raft_index index, struct rk_bytes key);

/* command_put.c, command_delete.c: shared with transactions. */
void sm_kv_apply_put(struct sm *sm, const struct sm_place *place, const struct sm_command_put *put,
                     struct sm_result *ret);
/* Performs a put whose condition holds. `old` is from sm_kv_find(). Returns the key's modify index. */
raft_index sm_kv_write(struct sm *sm, const struct sm_place *place,
                       const struct sm_command_put *put, const struct omap_entry *old);
void sm_kv_apply_delete(struct sm *sm, raft_index index, const struct sm_command_delete *command,
                        struct sm_result *ret);
void sm_kv_apply_delete_prefix(struct sm *sm, raft_index index,
                               const struct sm_command_delete_prefix *command);

/* command_revert.c: makes the writes in sm->revert until about `budget` bytes are copied, and frees it after the last. */
void sm_revert_write(struct sm *sm, const struct sm_place *place, uint64_t budget);

/* sm_ttl.c: keys with a TTL. */
/* Returns the key's TTL, or 0 if it has none. */
uint64_t sm_ttl_of(const struct sm *sm, struct rk_bytes key);
/* Makes the key expire `ttl_ms` from now, or never if that is 0. */
void sm_ttl_set(struct sm *sm, const struct sm_place *place, struct rk_bytes key, uint64_t ttl_ms);
/* Removes the TTLs of a deleted prefix. */
void sm_ttl_drop_prefix(struct sm *sm, struct rk_bytes prefix);
/* Returns false, leaving *ret untouched, if the key has no TTL. */
bool sm_ttl_find(const struct sm *sm, struct rk_bytes key, struct omap_entry *ret);
/* Removes a bounded number of stale deadlines, so that the earliest one normally belongs to a live key. */
void sm_ttl_tidy(struct sm *sm);
/* Lists expired keys; see sm_find_expired(). */
void sm_ttl_find_expired(const struct sm *sm, const struct sm_place *now, struct rk_buf *items,
                         struct sm_command_expire *ret);

/* sm_tell.c: adds events to the event buffer. */
/* Call this after storing the entry. */
void sm_tell_set(struct sm *sm, const struct omap_entry *entry);
void sm_tell_removed(struct sm *sm, raft_index index, struct rk_bytes key);
/* Call this before deleting a prefix. A large deletion becomes a single event. */
void sm_tell_removing_prefix(struct sm *sm, raft_index index, struct rk_bytes prefix);

/* sm_lock.c: locks. */
/* Checks whether the operation may acquire a lock held by `holder` (NULL if free). `taken` is the number
 * of locks that this entry has already acquired. */
enum sm_reason sm_lock_check(struct sm *sm, const struct sm_place *place, const struct sm_kv_op *op,
                             const struct rk_uuid *holder, uint32_t taken);
/* Apply an acquire or release that has already been validated. */
void sm_lock_take(struct sm *sm, const struct sm_place *place, const struct sm_kv_op *op,
                  struct sm_result *ret);
void sm_lock_give_back(struct sm *sm, const struct sm_place *place, const struct sm_kv_op *op,
                       struct sm_result *ret);
/* Returns false if the key is not locked. *ret_index is the log index of the acquisition. */
bool sm_lock_holder(const struct sm *sm, struct rk_bytes key, struct rk_uuid *ret,
                    raft_index *ret_index);
bool sm_lock_is_of(const struct sm *sm, struct rk_bytes key, const struct rk_uuid *id);
/* Protects a held lock until it is free: an unconditional delete of the key is rejected, and any other starts the lock delay.
 * Returns whether that is a change. */
bool sm_lock_protect(struct sm *sm, struct rk_bytes key);
/* Removes the key's lock, if any. With `is_forced`, its queue waits for the holder's lock delay, and so does
 * every acquire if the lock was protected. */
void sm_lock_drop(struct sm *sm, struct rk_bytes key, bool is_forced);
/* The same, with `is_forced`, for the locks of a deleted prefix. */
void sm_lock_drop_prefix(struct sm *sm, struct rk_bytes prefix);
/* Releases the key's lock, if any, and keeps the key's value and flags. */
void sm_lock_let_go(struct sm *sm, raft_index index, struct rk_bytes key);
/* Returns the end of the key's lock delay, or 0. */
uint64_t sm_lock_delay_end_ms(const struct sm *sm, struct rk_bytes key);
/* Whether the session would have reached its limit with `taken` more locks. */
bool sm_lock_has_too_many(struct sm *sm, const struct rk_uuid *id, uint32_t taken);
/* Releases or deletes the keys of an ending session, with a lock delay until `delay_until_ms`. */
void sm_lock_drop_all(struct sm *sm, raft_index index, const struct rk_uuid *id, bool deletes_keys,
                      uint64_t delay_until_ms);
/* Removes a bounded number of the lock delays that have expired by `time_ms`. */
void sm_lock_sweep_delays(struct sm *sm, uint64_t time_ms);
/* The *_rebuild() functions recreate the secondary indexes after an image is loaded. */
void sm_lock_rebuild(struct sm *sm);
void sm_lock_follow(struct sm *sm, const struct omap_entry *lock); /* indexes one lock */

/* Returns an upper bound on the number of locks that the session holds. */
uint64_t sm_lock_count(const struct sm *sm, const struct rk_uuid *id);

/* sm_queue.c: the queues of locks. These run inside an entry, except for the last. */
void sm_queue_join(struct sm *sm, const struct sm_command_queue *command, struct sm_result *ret);
void sm_queue_leave(struct sm *sm, const struct sm_command_queue *command, struct sm_result *ret);
/* The session has acquired the lock, possibly again. */
void sm_queue_acquired(struct sm *sm, struct rk_bytes key, const struct rk_uuid *session);
/* An acquire without a queue has found the lock held. */
void sm_queue_refused(struct sm *sm, struct rk_bytes key);
/* The lock has become free. If `delayed_by` is not NULL, the queue waits for the lock delay of that session. */
void sm_queue_freed(struct sm *sm, struct rk_bytes key, const struct rk_uuid *delayed_by);
/* Call it before the locks of a deleted prefix are removed. */
void sm_queue_deleting_prefix(struct sm *sm, struct rk_bytes prefix);
/* The holder has released the lock itself. */
void sm_queue_released(struct sm *sm, struct rk_bytes key, const struct rk_uuid *session);
void sm_queue_end_session(struct sm *sm, const struct rk_uuid *session);
/* Serves a bounded number of the queues that are due. */
void sm_queue_hand_over(struct sm *sm);
/* Returns the modify index to report for a write of this entry. If a hand-over is about to give the key the same index, it returns
 * the one before. Otherwise the writer could pass a check-and-set on the next holder's version, and so delete that holder's lock. */
raft_index sm_queue_reported_index(const struct sm *sm, struct rk_bytes key,
                                   raft_index modify_index);
void sm_queue_rebuild(struct sm *sm);

/* sm_catalog.c: cluster members, and the sessions tied to their serfHealth. */
/* Ends one bounded batch of the sessions that are tied to the member's check. */
void sm_catalog_end_tied(struct sm *sm, const struct sm_place *place, struct rk_bytes node);
bool sm_catalog_is_critical(const struct sm *sm, struct rk_bytes node);
void sm_catalog_tie(struct sm *sm, struct rk_bytes node, const struct rk_uuid *id);
void sm_catalog_untie(struct sm *sm, struct rk_bytes node, const struct rk_uuid *id);
void sm_catalog_rebuild(struct sm *sm);
void sm_catalog_follow(struct sm *sm, const struct omap_entry *session); /* indexes one session */

/* sm_placed.c: sessions by node. */
void sm_placed_add(struct sm *sm, struct rk_bytes node, const struct rk_uuid *id);
void sm_placed_remove(struct sm *sm, struct rk_bytes node, const struct rk_uuid *id);

/* sm_ties.c: sessions that end when a check fails. */
bool sm_ties_has_member(const struct session_record *record); /* uses a member's serfHealth */
/* Looks the checks of a new session up on its node and then on its host, or with `prefers_host` in the opposite
 * order, and sets record->on_host. Refused: SM_CHECK_UNKNOWN,
 * SM_CHECK_IS_CRITICAL, SM_TOO_MANY_SESSIONS, with the check's ID in *ret_check. */
enum sm_reason sm_ties_find(const struct sm *sm, struct session_record *record, bool prefers_host,
                            struct rk_buf *ret_check);
void sm_ties_add(struct sm *sm, const struct session_record *record, const struct rk_uuid *id);
void sm_ties_remove(struct sm *sm, const struct session_record *record, const struct rk_uuid *id);
/* The registry.on_check_lost callback. Marks the check's sessions for sm_ties_end_lost(). */
void sm_ties_lose(void *context, const struct registry_item *check);
/* The same for the sessions of a deregistered node. A member stays in the catalog and keeps its sessions. */
void sm_ties_lose_node(struct sm *sm, struct rk_bytes node);
void sm_ties_end_lost(struct sm *sm, const struct sm_place *place);
/* These two replace sm_ties_lose() and sm_ties_lose_node() while a restore builds `sm`, and leave the sessions to the leader's
 * expiry. A session that the state `present` still has is known to have outlived its host. */
void sm_ties_expire(void *context, const struct registry_item *check);
void sm_ties_expire_node(struct sm *sm, struct rk_bytes node, const struct sm *present);

/* sm_restore.c: restores from backups. */
/* Called before each entry. Aborts a restore unless the entry is its next step. `command` may be NULL. */
void sm_restore_pass(struct sm *sm, const struct sm_place *place, const struct sm_command *command);
void sm_restore_apply_begin(struct sm *sm, const struct sm_place *place,
                            const struct sm_command *command);
void sm_restore_apply_record(struct sm *sm, const struct sm_place *place,
                             const struct sm_command_restore *command, struct sm_result *ret);
void sm_restore_apply_end(struct sm *sm, const struct sm_place *place, struct sm_result *ret);
void sm_restore_discard(struct sm *sm);

/* An image reader that adapts entries for a restore. `restore` is borrowed; its time may advance between
 * records. */
struct sm_image_restore {
    raft_index index;       /* log index of the restore's end */
    uint64_t time_ms;       /* this cluster's time */
    uint64_t image_time_ms; /* the source cluster's time in the image; set by the reader */
};
struct sm_image_reader *sm_image_reader_new_restoring(struct sm_image_restore *restore);
/* Passes ownership of the state machine built so far to the caller. */
struct sm *sm_image_reader_take(struct sm_image_reader *reader);
/* Used by that reader to adapt a restored entry, and to update the secondary indexes. */
void sm_restore_adapt(const struct sm_image_restore *restore, uint8_t type,
                      struct omap_entry *entry);
void sm_restore_follow(struct sm *sm, uint8_t type, const struct omap_entry *entry);

/* command_once.c: idempotent requests. */
/* Removes a bounded number of the idempotency keys that have expired by `time_ms`. */
void sm_once_sweep(struct sm *sm, uint64_t time_ms);
void sm_once_rebuild(struct sm *sm);
/* Counts a row that was added to `tokens`. */
void sm_once_follow(struct sm *sm, const struct omap_entry *entry);

/* sm.c: dispatches a decoded command. */
void sm_apply_command(struct sm *sm, const struct sm_place *place, const struct sm_command *command,
                      struct sm_result *ret);
/* sm_session.c: the session table. */
/* Returns false, leaving *ret untouched, if the session does not exist. */
bool sm_session_find(const struct sm *sm, const struct rk_uuid *id, struct omap_entry *ret);
/* Stores a session. `before_ms` is its previous deadline, or 0 if it had none. */
void sm_session_put(struct sm *sm, const struct omap_entry *entry, uint64_t before_ms);
/* Gives the session a deadline in the past that no renewal or restore moves, so that the leader expires it. */
enum { SM_SESSION_OVERDUE = 1 };
void sm_session_set_overdue(struct sm *sm, const struct rk_uuid *id);
/* Ends the session, if it exists, and releases or deletes its locked keys, according to its behavior. */
void sm_session_end(struct sm *sm, const struct sm_place *place, const struct rk_uuid *id);
/* Returns the deadline of a session that is renewed at `time_ms`, or 0 for never. */
uint64_t sm_session_ends_ms(const struct omap_entry *entry, uint64_t time_ms);
bool sm_session_exists(const struct sm *sm, const struct rk_uuid *id);
/* Returns the session's lock delay, or 0 if it does not exist. */
uint64_t sm_session_delay_ms(const struct sm *sm, const struct rk_uuid *id);
/* Lists expired sessions; see sm_find_expired(). */
void sm_session_find_expired(const struct sm *sm, const struct sm_place *now, struct rk_buf *items,
                             struct sm_command_expire *ret);

/* sm_deadline.c: the index of expiry times. */
/* Adds two times, saturating at a time that is never reached. */
uint64_t sm_time_add(uint64_t a_ms, uint64_t b_ms);
enum sm_deadline_kind {
    SM_DEADLINE_SESSION = 1,
    SM_DEADLINE_DELAY = 2,
    SM_DEADLINE_TOKEN = 3,
    SM_DEADLINE_KEY = 4,
    SM_DEADLINE_QUEUE = 5,
};
struct sm_deadline {
    uint64_t time_ms;
    enum sm_deadline_kind kind;
    struct rk_bytes name; /* a session ID or a key */
};
void sm_deadline_add(struct sm *sm, const struct sm_deadline *deadline);
void sm_deadline_rebuild(struct sm *sm);
/* Indexes an entry whose flags hold its deadline (0: none). */
void sm_deadline_follow(struct sm *sm, enum sm_deadline_kind kind, const struct omap_entry *entry);
void sm_deadline_remove(struct sm *sm, const struct sm_deadline *deadline);
/* Find the earliest deadline of a kind, or the one after `before`. Return false if there is none. The name
 * is valid until the next sm_reclaim(). */
bool sm_deadline_first(const struct sm *sm, enum sm_deadline_kind kind, struct sm_deadline *ret);
bool sm_deadline_next(const struct sm *sm, const struct sm_deadline *before,
                      struct sm_deadline *ret);

/* command_extra.c: deletes the prepared queries that are bound to the session. */
void sm_queries_drop(struct sm *sm, raft_index index, const struct rk_uuid *id);

#endif
