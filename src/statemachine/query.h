/* query.h -- reads a published root (an immutable version of the state) without locks or copies.
 *
 * A root can be copied and queried on any thread while it is held, that is, while its version is protected
 * from reclamation (node/common/root.h). Results borrow from the root. */
#ifndef RK_STATEMACHINE_QUERY_H
#define RK_STATEMACHINE_QUERY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "raft/types.h"
#include "registry/read.h"
#include "statemachine/session.h"

/* The extent of the event buffer (history.h) at one root. */
struct sm_history_segment;
struct sm_history_view {
    const struct sm_history_segment *first;
    const struct sm_history_segment *last;
    uint32_t last_size; /* bytes of the last segment */
    raft_index floor;   /* index of the last evicted event */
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
    uint64_t offset;           /* position = index + offset (versions/rows.h) */
    raft_index restored_index; /* index of the last restore, or 0 */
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

struct sm_apps_root {
    const struct omap_node
        *rows; /* apps/rows.h describes both maps; NULL until the first app is defined */
    const struct omap_node *orders;
};

/* One immutable version of everything the state machine holds. */
struct sm_root {
    const struct omap_node *kv;
    const struct omap_node *locks; /* these seven: see sm_internal.h */
    const struct omap_node *held;
    const struct omap_node *delays;
    const struct omap_node *sessions;
    const struct omap_node *placed;
    const struct omap_node *tokens;
    const struct omap_node *token_clients;
    uint64_t tokens_bytes;
    const struct omap_node *ttls;
    const struct omap_node *queues;         /* see queue.h */
    const struct omap_node *catalog;        /* see catalog.c */
    const struct omap_node *schemas;        /* see schemas.h */
    struct registry_root registry;          /* the service catalog and ACLs */
    const struct omap_node *journal;        /* see journal/journal.h */
    const struct omap_node *tombstones;     /* the young generation; see tombstones.h */
    const struct omap_node *tombstones_old; /* the old generation, which is dropped next */
    uint64_t version;                       /* increases with every publication that has changes */
    raft_index last_applied;
    raft_term last_term;        /* term of last_applied if the publisher sets it, otherwise 0 */
    uint64_t time_ms;           /* cluster time of the last applied entry */
    raft_index kv_index;        /* greatest index of any change to the map, deletions included */
    raft_index session_index;   /* index of the last change to the session table */
    raft_index tombstone_floor; /* highest index of a dropped tombstone; see sm.h */
    uint32_t feature_level;     /* the cluster's level: base/feature_levels.h */
    raft_index restored_index;  /* index of the last restore since startup, or 0 */
    raft_index acl_index;       /* index of the last ACL change; 0 before ACL bootstrap */
    uint64_t lineage;           /* changes when the in-memory state machine is replaced */
    struct sm_history_view history;
    struct sm_versions_root versions;
    struct sm_apps_root apps;
};

struct sm_kv_entry {
    struct rk_bytes key;
    struct rk_bytes value;
    uint64_t flags;
    raft_index create_index;
    raft_index modify_index;
    uint64_t lock_index;
    bool is_locked;
    bool is_protected; /* the lock was acquired with a queue, so a delete must be conditional */
    struct rk_uuid session; /* the lock holder */
    uint64_t ttl_ms;        /* set by the last write; 0 if the key does not expire */
};

/* Returns false, leaving *ret untouched, if the key does not exist. */
bool sm_kv_get(const struct sm_root *root, struct rk_bytes key, struct sm_kv_entry *ret);

/* Walks the keys with a prefix in byte order. */
struct sm_kv_cursor {
    const struct sm_root *root; /* borrowed while the cursor is used */
    struct rk_bytes prefix;     /* borrowed */
    struct rk_bytes after;      /* borrowed; the last key returned */
    bool started;
    bool inclusive; /* next returns the first key >= `after`, not the first one past it */
    const struct omap_node *leaf; /* the leaf that holds `after`; avoids a new search */
    uint32_t slot;
};
void sm_kv_cursor_init(struct sm_kv_cursor *cursor, const struct sm_root *root,
                       struct rk_bytes prefix);
/* The next entry, or false at the end. O(log n), O(1) amortised where the map allows it. */
bool sm_kv_cursor_next(struct sm_kv_cursor *cursor, struct sm_kv_entry *ret);
/* Jumps to the first key >= `key` (for separators): never backwards. */
void sm_kv_cursor_seek(struct sm_kv_cursor *cursor, struct rk_bytes key);

uint64_t sm_kv_count(const struct sm_root *root, struct rk_bytes prefix);

/* Return the X-Consul-Index of a read, which is never 0 and never decreases. For a key it is its
 * modify_index, and for a prefix the highest index of a write or deletion under it. For a missing key or a
 * prefix that was never used, it is the index of the whole map. */
raft_index sm_kv_index_of_key(const struct sm_root *root, struct rk_bytes key);
raft_index sm_kv_index_of_prefix(const struct sm_root *root, struct rk_bytes prefix);

/* Whether the result of a write is recorded under this idempotency key (SM_COMMAND_ONCE). */
bool sm_once_is_recorded(const struct sm_root *root, struct rk_bytes token);
/* Whether that result is a conflict (sm_reason_is_conflict()) of the request with this fingerprint. */
bool sm_once_is_conflict(const struct sm_root *root, struct rk_bytes token,
                         const uint8_t *fingerprint);

/* The kinds of data that a blocking query can watch. */
enum sm_topic_kind {
    SM_TOPIC_NONE,
    SM_TOPIC_KEY,
    SM_TOPIC_PREFIX,
    SM_TOPIC_SESSIONS,
    SM_TOPIC_NODES,          /* nodes and their addresses */
    SM_TOPIC_CHECKS,         /* health checks */
    SM_TOPIC_CATALOG,        /* nodes, and the instances of services on them */
    SM_TOPIC_SERVICE,        /* one service's instances, with their nodes and checks */
    SM_TOPIC_SERVICE_LOOKUP, /* the same for the service that sm_lookup_service() finds */
    SM_TOPIC_EVENTS,         /* these three: registry/extra.h */
    SM_TOPIC_COORDINATES,
    SM_TOPIC_QUERIES,
    SM_TOPIC_ACL, /* any ACL object */
    SM_TOPIC_APP, /* one app's existence, definition, merge status and versions, but not its reports */
    SM_TOPIC_APPS, /* all apps with their inputs and reports, and all instances and checks */
    SM_TOPIC_ACQUIRED, /* a session acquires a lock; the topic's key is the session's ID and then the key */
    SM_TOPIC_NODE,        /* one node with its instances; see sm_node_state() */
    SM_TOPIC_NODE_HEALTH, /* the same with its checks */
    SM_TOPIC_KINDS_COUNT
};
struct acl_rights;
struct sm_topic_instance {
    struct rk_bytes node;
    struct rk_bytes id; /* empty for an unknown instance */
};
struct sm_topic {
    enum sm_topic_kind kind;
    struct rk_bytes key; /* borrowed: a key, a prefix or a name; empty for a table */
    const struct acl_rights
        *reader; /* borrowed; if set, a prefix or lookup covers only readable items */
    /* Borrowed. If set, SM_TOPIC_APP also covers the version that is assigned to this instance. */
    const struct sm_topic_instance *instance;
};

/* A topic's X-Consul-Index at a root. If nothing matches the topic, is_absent is set and the index is that
 * of the whole map. */
struct sm_topic_state {
    raft_index index;
    bool is_absent;
    uint64_t digest; /* of the data, if the index can rise without a change to it; otherwise 0 */
};
struct sm_topic_state sm_topic_state(const struct sm_root *root, const struct sm_topic *topic);

struct sm_session {
    struct rk_uuid id;
    struct session_record record; /* borrowed */
    raft_index create_index;
    uint64_t ends_ms; /* cluster time; 0: never */
};

struct sm_held_lock {
    struct rk_bytes key; /* borrowed */
    struct rk_uuid session;
    raft_index acquire_index;
    bool is_protected;
    /* Unix time, or 0 if the key history was disabled or this node has the lock from a snapshot. It is not replicated. */
    uint64_t acquired_wall_ms;
};
/* Finds the next lock by key, or the first if `after` is empty. Returns false at the end. */
bool sm_lock_next(const struct sm_root *root, struct rk_bytes after, struct sm_held_lock *ret);
/* Returns the index at which the session acquired the key's lock, or 0 if it does not hold it. */
raft_index sm_lock_fence(const struct sm_root *root, struct rk_bytes key, const struct rk_uuid *id);
/* Advances *key, which is empty at first, to the next key that the session has locked. Returns false at the end. */
bool sm_lock_next_of(const struct sm_root *root, const struct rk_uuid *id, struct rk_bytes *key);

/* Returns false, leaving *ret untouched, if the session does not exist. */
bool sm_session_get(const struct sm_root *root, const struct rk_uuid *id, struct sm_session *ret);
/* Finds the next session by ID, or the first if `id` is NULL. Returns false at the end. */
bool sm_session_next(const struct sm_root *root, const struct rk_uuid *id, struct sm_session *ret);
/* The same among the sessions of a node, whose name has at most RK_NODE_NAME_SIZE_MAX bytes. */
bool sm_session_next_on(const struct sm_root *root, struct rk_bytes node, const struct rk_uuid *id,
                        struct sm_session *ret);
/* X-Consul-Index of all session reads. Never 0. */
raft_index sm_session_index(const struct sm_root *root);

/* --- cluster members --- */

/* The built-in service that every member provides. */
#define SM_SERVICE_OF_MEMBERS "consul"

/* Stored on disk. 2 is reserved for "warning", which member checks do not use. */
enum sm_check_status { SM_CHECK_PASSING = 1, SM_CHECK_CRITICAL = 3 };

struct sm_node {
    struct rk_bytes name;        /* borrowed, like `address` */
    raft_node_id id;             /* 0: it left the cluster while healthy and awaits removal */
    struct rk_bytes address;     /* peer host:port */
    enum sm_check_status status; /* serfHealth status */
    raft_index create_index;     /* shared by the node and its check */
    raft_index modify_index;     /* excludes changes to the check */
    raft_index check_modify_index;
};

/* Returns false, leaving *ret untouched, if there is no such member. */
bool sm_node_get(const struct sm_root *root, struct rk_bytes name, struct sm_node *ret);
/* Returns the address without port and brackets. *ret_port is 0 if there is no port. */
struct rk_bytes sm_node_host(const struct sm_node *node, uint16_t *ret_port);
/* Finds the next member by name, or the first if `after` is empty. Returns false at the end. */
bool sm_node_next(const struct sm_root *root, struct rk_bytes after, struct sm_node *ret);
/* X-Consul-Index of nodes, of checks, and of nodes plus services. Each covers members and registered
 * items, and is never 0. */
raft_index sm_nodes_index(const struct sm_root *root);
raft_index sm_checks_index(const struct sm_root *root);
raft_index sm_catalog_index(const struct sm_root *root);
/* X-Consul-Index of a service's instances, nodes and checks. Sets *ret_is_absent if it has no instances. */
raft_index sm_service_index(const struct sm_root *root, struct rk_bytes service,
                            bool *ret_is_absent);
/* The state of SM_TOPIC_NODE or SM_TOPIC_NODE_HEALTH. Removals are recorded only for whole tables, so any of them
 * raises the index. If no node has exactly this name, the digest is 0 and the index is the applied one, because
 * the name may then stand for any other node. */
struct sm_topic_state sm_node_state(const struct sm_root *root, const struct sm_topic *topic);

/* --- the event buffer --- */

enum sm_event_type {
    SM_EVENT_PUT = 1,
    SM_EVENT_DELETE,
    SM_EVENT_DELETE_PREFIX, /* all keys under `key`, if too many for separate events */
};

struct sm_event {
    enum sm_event_type type;
    uint8_t cause;     /* enum sm_cause, in command.h */
    raft_index index;  /* log index */
    uint32_t sequence; /* among the entry's events, from 1 */
    bool is_last;      /* the entry's last event */
    struct rk_bytes key;
    struct rk_bytes value; /* this and the following fields: SM_EVENT_PUT only */
    uint64_t flags;
    raft_index create_index;
    uint64_t lock_index;
};

/* A stream position: just after the event with this index and sequence number. */
enum { SM_EVENT_SEQUENCE_LAST = 0x7fffffff };
struct sm_event_place {
    raft_index index;
    uint32_t sequence; /* SM_EVENT_SEQUENCE_LAST: after all events of the index */
};

struct sm_event_cursor {
    struct sm_history_view view;
    const struct sm_history_segment *segment;
    uint32_t offset;
    struct sm_event_place after;
};

/* Positions the cursor in a root, which must stay held. Returns false, leaving *cursor untouched, if some
 * later event has been evicted. */
RK_MUST_USE bool sm_events_seek(struct sm_event_cursor *cursor, const struct sm_root *root,
                                struct sm_event_place after);
/* Returns the next event, which borrows from the root, or false at the end. */
bool sm_events_next(struct sm_event_cursor *cursor, struct sm_event *ret);

/* Returns a hash of the state's contents, independent of tree shape and write order, for comparing
 * replicas. */
uint64_t sm_digest(const struct sm_root *root);

#endif
