/* query.h -- reading the state machine at one published root: no locks, no copies.
 *
 * A root is a value: copy it, hold it as long as somebody keeps its version from being reclaimed
 * (node/common/root.h), query it on any thread. What a query lends lives as long as the root is held.
 */
#ifndef RK_STATEMACHINE_QUERY_H
#define RK_STATEMACHINE_QUERY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "raft/types.h"
#include "registry/read.h"
#include "statemachine/session.h"

/* How far the history of changes reached: history.h. */
struct sm_history_segment;
struct sm_history_view {
    const struct sm_history_segment *first;
    const struct sm_history_segment *last;
    uint32_t last_size; /* bytes of the last segment */
    raft_index floor;   /* of the last event that was given up */
};

/* The settings and counters of the key history (versions/versions.h). All zero until it is first configured. */
struct sm_versions_state {
    bool is_configured;
    bool is_enabled;
    bool includes_locks;
    bool includes_ttl;
    bool has_excludes;
    uint64_t max_size;
    uint64_t max_versions;
    uint64_t max_age_ms;
    uint64_t size_cap;         /* see struct sm_command_versions_trim */
    uint64_t offset;           /* from an index to a position (versions/rows.h) */
    raft_index restored_index; /* of the last restore; 0: none */
    uint64_t floor_position;   /* no key can be read at an earlier position */
    uint64_t floor_ms;         /* Unix time of the floor; SM_WALL_MS_MAX: not known yet */
    uint64_t wall_ms;          /* Unix time of the latest write */
    uint64_t wall_set_ms;      /* cluster time at which wall_ms was set */
    uint64_t oldest_ms;        /* outside a sweep, no record is older than this Unix time */
    uint64_t swept_ms;         /* Unix time of the last sweep */
    uint64_t evictions;
};

struct sm_versions_root {
    const struct omap_node *records; /* versions/rows.h describes both maps */
    const struct omap_node *notes;
    struct sm_versions_state state;
};

/* One immutable version of everything the state machine holds. */
struct sm_root {
    const struct omap_node *kv;
    const struct omap_node *locks; /* these five: see sm_internal.h */
    const struct omap_node *delays;
    const struct omap_node *sessions;
    const struct omap_node *tokens;
    const struct omap_node *ttls;
    const struct omap_node *catalog;        /* see catalog.c */
    const struct omap_node *schemas;        /* see schemas.h */
    struct registry_root registry;          /* what clients registered */
    const struct omap_node *tombstones;     /* the younger ones; see kv.c */
    const struct omap_node *tombstones_old; /* given up together, next */
    uint64_t version; /* of this root; rises with every publication that changed something */
    raft_index last_applied;
    raft_term last_term;        /* of that entry, where who publishes the root notes it; else 0 */
    uint64_t time_ms;           /* cluster time of the last applied entry */
    raft_index kv_index;        /* greatest index of any change to the map, deletions included */
    raft_index session_index;   /* of the last change to the session table */
    raft_index tombstone_floor; /* greatest index of a tombstone that was given up; see sm.h */
    uint32_t feature_level;     /* of the cluster: feature.h */
    raft_index restored_index; /* of the restore that this state came by since the start; 0: none */
    raft_index acl_index;      /* of the last change of a token or policy; 0: never bootstrapped */
    uint64_t lineage;          /* differs once another state has taken this one's place in memory */
    struct sm_history_view history;
    struct sm_versions_root versions;
};

struct sm_kv_entry {
    struct rk_bytes key;
    struct rk_bytes value;
    uint64_t flags;
    raft_index create_index;
    raft_index modify_index;
    uint64_t lock_index;
    bool is_locked;
    struct rk_uuid session; /* that holds the lock */
    uint64_t ttl_ms;        /* that its last write gave it; 0: it stays */
};

/* False: no such key; *ret is then untouched. */
bool sm_kv_get(const struct sm_root *root, struct rk_bytes key, struct sm_kv_entry *ret);

/* Walks the keys with a prefix in byte order. */
struct sm_kv_cursor {
    const struct sm_root *root; /* borrowed while the cursor is used */
    struct rk_bytes prefix;     /* borrowed */
    struct rk_bytes after;      /* lent: last key returned */
    bool started;
    bool inclusive; /* next returns the first key >= `after`, not the first one past it */
    const struct omap_node *leaf; /* where `after` stands, so that the next one is beside it */
    uint32_t slot;
};
void sm_kv_cursor_init(struct sm_kv_cursor *cursor, const struct sm_root *root,
                       struct rk_bytes prefix);
/* The next entry, or false at the end. O(log n), O(1) amortised where the map allows it. */
bool sm_kv_cursor_next(struct sm_kv_cursor *cursor, struct sm_kv_entry *ret);
/* Jumps to the first key >= `key` (for separators): never backwards. */
void sm_kv_cursor_seek(struct sm_kv_cursor *cursor, struct rk_bytes key);

uint64_t sm_kv_count(const struct sm_root *root, struct rk_bytes prefix);

/* X-Consul-Index of a read (contract 1.7). Never 0, never falls from one root to a later one.
 * Of a key that exists: its modify_index. Missing key: the map's index. Of a prefix: the greatest
 * modify_index below it, deletions counted; nothing there ever: the map's index. */
raft_index sm_kv_index_of_key(const struct sm_root *root, struct rk_bytes key);
raft_index sm_kv_index_of_prefix(const struct sm_root *root, struct rk_bytes prefix);

/* Whether the result of a write is recorded under this idempotency key (SM_COMMAND_ONCE). */
bool sm_once_is_recorded(const struct sm_root *root, struct rk_bytes token);

/* What a blocking read watches. */
enum sm_topic_kind {
    SM_TOPIC_NONE,
    SM_TOPIC_KEY,
    SM_TOPIC_PREFIX,
    SM_TOPIC_SESSIONS,
    SM_TOPIC_NODES,          /* who there is, and where */
    SM_TOPIC_CHECKS,         /* how they are */
    SM_TOPIC_CATALOG,        /* nodes, and the instances of services on them */
    SM_TOPIC_SERVICE,        /* of one service all that is shown with its instances */
    SM_TOPIC_SERVICE_LOOKUP, /* the same for the service that sm_lookup_service() finds */
    SM_TOPIC_EVENTS,         /* these three: registry/extra.h */
    SM_TOPIC_COORDINATES,
    SM_TOPIC_QUERIES,
    SM_TOPIC_ACL, /* any ACL object */
    SM_TOPIC_KINDS_COUNT
};
struct acl_rights;
struct sm_topic {
    enum sm_topic_kind kind;
    struct rk_bytes key; /* borrowed: a key, a prefix, a service's name; of a table empty */
    const struct acl_rights
        *reader; /* borrowed; of a prefix or lookup: only what it may read counts. NULL: all */
};

/* Where a topic stands at a root: the index that a read of it has, and whether there is nothing
 * that could have an index of its own, so that the whole map's stands in. */
struct sm_topic_state {
    raft_index index;
    bool is_absent;
};
struct sm_topic_state sm_topic_state(const struct sm_root *root, const struct sm_topic *topic);

struct sm_session {
    struct rk_uuid id;
    struct session_record record; /* lent */
    raft_index create_index;
    uint64_t ends_ms; /* cluster time; 0: never */
};

struct sm_held_lock {
    struct rk_bytes key; /* lent */
    struct rk_uuid session;
    raft_index acquire_index;
};
/* The lock after the key `after`; empty: the first. False: there is none. */
bool sm_lock_next(const struct sm_root *root, struct rk_bytes after, struct sm_held_lock *ret);

/* False: no such session; *ret is then untouched. */
bool sm_session_get(const struct sm_root *root, const struct rk_uuid *id, struct sm_session *ret);
/* The session after `id` in the order of ids; NULL: the first. False: there is none. */
bool sm_session_next(const struct sm_root *root, const struct rk_uuid *id, struct sm_session *ret);
/* X-Consul-Index of all that is said about sessions. Never 0. */
raft_index sm_session_index(const struct sm_root *root);

/* --- the cluster's own nodes --- */

/* The service that each of them has. */
#define SM_SERVICE_OF_MEMBERS "consul"

/* Values on disk; 2 is kept for a warning, which these checks do not know. */
enum sm_check_status { SM_CHECK_PASSING = 1, SM_CHECK_CRITICAL = 3 };

struct sm_node {
    struct rk_bytes name;        /* lent, as the address */
    raft_node_id id;             /* 0: it was well when it left the cluster, and is about to go */
    struct rk_bytes address;     /* host:port of the peer side */
    enum sm_check_status status; /* of its serfHealth */
    raft_index create_index;     /* of node and check */
    raft_index modify_index;     /* of the node */
    raft_index check_modify_index;
};

/* False: no such node; *ret is then untouched. */
bool sm_node_get(const struct sm_root *root, struct rk_bytes name, struct sm_node *ret);
/* Its address without port and brackets. *ret_port: 0 where it has none. */
struct rk_bytes sm_node_host(const struct sm_node *node, uint16_t *ret_port);
/* The node after `after` in the order of names; empty: the first. False: there is none. */
bool sm_node_next(const struct sm_root *root, struct rk_bytes after, struct sm_node *ret);
/* X-Consul-Index of what is said about nodes, about checks, about nodes and services, those that
 * clients registered too. Never 0. */
raft_index sm_nodes_index(const struct sm_root *root);
raft_index sm_checks_index(const struct sm_root *root);
raft_index sm_catalog_index(const struct sm_root *root);
/* Of all that is shown with the instances of a service. *ret_is_absent: it has none. */
raft_index sm_service_index(const struct sm_root *root, struct rk_bytes service,
                            bool *ret_is_absent);

/* --- the last changes, one by one --- */

enum sm_event_type {
    SM_EVENT_PUT = 1,
    SM_EVENT_DELETE,
    SM_EVENT_DELETE_PREFIX, /* of more keys than are told one by one: all that begin with `key` */
};

struct sm_event {
    enum sm_event_type type;
    uint8_t cause;     /* what made the change: enum sm_cause, in command.h */
    raft_index index;  /* of the entry */
    uint32_t sequence; /* among the entry's events, from 1 */
    bool is_last;      /* of them */
    struct rk_bytes key;
    struct rk_bytes value; /* SM_EVENT_PUT, as the following */
    uint64_t flags;
    raft_index create_index;
    uint64_t lock_index;
};

/* A place between two events: behind the one with this index and sequence. */
enum { SM_EVENT_SEQUENCE_LAST = 0x7fffffff };
struct sm_event_place {
    raft_index index;
    uint32_t sequence; /* SM_EVENT_SEQUENCE_LAST: behind all of the index */
};

struct sm_event_cursor {
    struct sm_history_view view;
    const struct sm_history_segment *segment;
    uint32_t offset;
    struct sm_event_place after;
};

/* Goes to the place, at a root that stays held. False: what follows it is not all there any more;
 * *cursor is then untouched. */
RK_MUST_USE bool sm_events_seek(struct sm_event_cursor *cursor, const struct sm_root *root,
                                struct sm_event_place after);
/* The next event, lent while the root is held; false at the end. */
bool sm_events_next(struct sm_event_cursor *cursor, struct sm_event *ret);

/* Independent of the map's shape and history: equal on replicas that hold the same. */
uint64_t sm_digest(const struct sm_root *root);

#endif
