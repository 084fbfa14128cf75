/* sm.h -- the write side of the replicated state machine: applies commands in log order and returns
 * results.
 *
 * It is deterministic: no clock, randomness, I/O or threads. The maps are copy-on-write. sm_publish()
 * freezes the state as a root that readers may hold indefinitely, and later commands copy the tree nodes
 * that they modify. Replaced nodes are kept until sm_reclaim() learns that no older root is held. There
 * are no reference counts or atomics here; node/common/root.h tracks the readers.
 *
 * A deletion leaves a tombstone (one for a whole prefix), so that indexes never decrease. Beyond
 * SM_TOMBSTONES_MAX, the older half is dropped and root.tombstone_floor rises to its highest index. That
 * floor is the minimum index of every prefix.
 *
 * Thread: the node thread. */
#ifndef RK_STATEMACHINE_SM_H
#define RK_STATEMACHINE_SM_H

#include "base/bytes.h"
#include "base/status.h"
#include "raft/types.h"
#include "statemachine/command.h"
#include "statemachine/query.h"
#include "statemachine/result.h"

enum {
    SM_TOMBSTONES_MAX = 65536,
    SM_SESSIONS_MAX = 65536,
    SM_TOKENS_MAX = 65536,          /* stored idempotency keys */
    SM_TOKENS_BYTES_MAX = 64 << 20, /* total size of their saved results */
    SM_CHECK_SESSIONS_MAX = 256,    /* sessions tied to one check; bounds the work when it fails */
    SM_SESSION_LOCKS_MAX = 2048,    /* per session; one entry releases them all */
};

struct sm;

struct sm *sm_new(void);
void sm_free(struct sm *sm); /* also invalidates held roots; NULL is allowed */

/* An entry's log position, and the time at which the leader appended it. */
struct sm_place {
    raft_term term;
    raft_index index;
    uint64_t time_ms; /* cluster time */
};

/* Applies the encoded command of the entry at `place`. Indexes must increase (asserted). The caller frees
 * *ret with sm_result_done(). Errors: RK_CORRUPT for an unknown command; *ret is then untouched, and the
 * caller must stop the node, because skipping the entry would make it diverge. */
RK_MUST_USE enum rk_status sm_apply(struct sm *sm, const struct sm_place *place,
                                    struct rk_bytes command, struct sm_result *ret);

/* Applies one slice of the revert at `place`, and returns true if more remain. Pass the same entry to sm_apply() next,
 * which applies whatever remains. Until then, sm_view() and sm_publish() return the state before the entry, so calling
 * this only spreads the work. */
bool sm_apply_slice(struct sm *sm, const struct sm_place *place, struct rk_bytes command);

/* Speeds up applying these commands next, by overlapping their cache misses. It changes no state, and ignores invalid
 * commands. */
enum { SM_PREFETCH_MAX = 32 };
void sm_prefetch(const struct sm *sm, const struct rk_bytes *commands, uint32_t count);

/* Notes that entries without a command (no-op, configuration) up to `place` are applied. */
void sm_skip(struct sm *sm, const struct sm_place *place);

/* Returns the cluster time of the next expiry (session, key, maintenance, lock delay, idempotency key), or
 * UINT64_MAX. Cleanup that clients cannot observe may be deferred by a second. */
uint64_t sm_next_deadline_ms(const struct sm *sm);

/* Builds the expiry command for the leader to propose at the term and time `now`: one batch of sessions or
 * keys, earliest deadline first. The empty buffer `items` provides its storage. Returns false, leaving
 * both untouched, if nothing has expired. */
bool sm_find_expired(const struct sm *sm, const struct sm_place *now, struct rk_buf *items,
                     struct sm_command *ret);

/* Finds the next member (the first if `after` is empty) that has sessions tied to its serfHealth. The name
 * is valid until the next change. Returns false at the end. */
bool sm_tied_next(const struct sm *sm, struct rk_bytes after, struct rk_bytes *ret_node);
uint64_t sm_tied_count(const struct sm *sm, struct rk_bytes node);

/* Freezes the current state as a root, which is cheap. Versions start at 1 and advance only if something,
 * including last_applied, has changed. */
struct sm_root sm_publish(struct sm *sm);

/* Returns an unpublished root for the owning thread, valid until the next change. */
struct sm_root sm_view(const struct sm *sm);
struct registry_root sm_registry(const struct sm *sm); /* the same for only the registry */

/* For a state machine that replaces another: continues the root versions above `version`. */
void sm_continue(struct sm *sm, uint64_t version);

/* Frees up to `budget` nodes and items that only roots older than `oldest_version` can reach. No such root
 * may be held. The last published root is always kept. Returns true if more remain. */
bool sm_reclaim(struct sm *sm, uint64_t oldest_version, uint32_t budget);

/* Publishes a root that is held for long, as a snapshot's is. It replaces the root pinned before,
 * which must have been released. */
struct sm_root sm_publish_pinned(struct sm *sm);
/* As sm_reclaim(), but `oldest_version` may ignore the pinned root. Frees only the tree nodes that
 * are newer than it: each write copies kilobytes of them, which would otherwise pile up. */
bool sm_reclaim_unpinned(struct sm *sm, uint64_t oldest_version, uint32_t budget);

/* Returns the cluster's applied feature level (base/feature_levels.h), which never decreases. */
uint32_t sm_feature_level(const struct sm *sm);

/* Returns sm_digest() of the current state, including unpublished changes. */
uint64_t sm_digest_now(const struct sm *sm);

/* Bytes held: live and not yet reclaimed. For metrics and tests. */
uint64_t sm_memory(const struct sm *sm);

#endif
