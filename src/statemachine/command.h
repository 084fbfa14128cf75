/* command.h -- the state machine's commands, and their versioned encoding as the body of a
 * RAFT_ENTRY_COMMAND frame. Byte layouts are at the top of command.c and of each command's file.
 *
 * The receiving node encodes a command once, and each node decodes it at apply. Decoding validates
 * everything and never reads past its input (fuzzed). Older encodings stay readable (golden files). */
#ifndef RK_STATEMACHINE_COMMAND_H
#define RK_STATEMACHINE_COMMAND_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/status.h"
#include "base/text/json_write.h"
#include "raft/types.h"
#include "registry/maintenance.h"
#include "registry/registry.h"
#include "statemachine/acl_commands.h"
#include "statemachine/apps/actions.h"
#include "statemachine/apps/instance_commands.h"
#include "statemachine/query.h"
#include "statemachine/quotas.h"
#include "statemachine/session.h"

/* X(type, on-disk value, descriptor). Never renumber or remove a row. Each descriptor is a struct
 * sm_command_kind, defined in the file that implements the command. */
#define SM_COMMAND_TABLE(X)                                                  \
    X(SM_COMMAND_KV_PUT, 1, sm_kind_kv_put)                                  \
    X(SM_COMMAND_KV_DELETE, 2, sm_kind_kv_delete)                            \
    X(SM_COMMAND_KV_DELETE_PREFIX, 3, sm_kind_kv_delete_prefix)              \
    X(SM_COMMAND_KV_OP, 4, sm_kind_kv_op)                                    \
    X(SM_COMMAND_SESSION_CREATE, 5, sm_kind_session_create)                  \
    X(SM_COMMAND_SESSION_DESTROY, 6, sm_kind_session_destroy)                \
    X(SM_COMMAND_SESSION_RENEW, 7, sm_kind_session_renew)                    \
    X(SM_COMMAND_SESSION_PAUSE, 140, sm_kind_session_pause)                  \
    X(SM_COMMAND_EXPIRE, 8, sm_kind_expire)                                  \
    X(SM_COMMAND_TXN, 9, sm_kind_txn)                                        \
    X(SM_COMMAND_ONCE, 10, sm_kind_once)                                     \
    X(SM_COMMAND_KV_PUT_TTL, 11, sm_kind_kv_put_ttl)                         \
    X(SM_COMMAND_EXPIRE_KEYS, 12, sm_kind_expire_keys)                       \
    X(SM_COMMAND_RESTORE_BEGIN, 13, sm_kind_restore_begin)                   \
    X(SM_COMMAND_RESTORE_RECORD, 14, sm_kind_restore_record)                 \
    X(SM_COMMAND_RESTORE_END, 15, sm_kind_restore_end)                       \
    X(SM_COMMAND_FEATURE_LEVEL, 16, sm_kind_feature_level)                   \
    X(SM_COMMAND_NODE_SET, 20, sm_kind_node_set)                             \
    X(SM_COMMAND_NODE_CLEAR, 21, sm_kind_node_clear)                         \
    X(SM_COMMAND_KV_RENAME, 22, sm_kind_kv_rename)                           \
    X(SM_COMMAND_REGISTER, 23, sm_kind_register)                             \
    X(SM_COMMAND_DEREGISTER, 24, sm_kind_deregister)                         \
    X(SM_COMMAND_RESTORE_BEGIN_REGISTRY, 25, sm_kind_restore_begin_registry) \
    X(SM_COMMAND_CHECK_SET, 26, sm_kind_check_set)                           \
    X(SM_COMMAND_TXN_REGISTRY, 27, sm_kind_txn_registry)                     \
    X(SM_COMMAND_CHECK_REPORT, 28, sm_kind_check_report)                     \
    X(SM_COMMAND_JOURNAL, 150, sm_kind_journal)                              \
    X(SM_COMMAND_TTL_CLOCK, 50, sm_kind_ttl_clock)                           \
    X(SM_COMMAND_REMOVAL_CLOCK, 103, sm_kind_removal_clock)                  \
    X(SM_COMMAND_MAINTENANCE, 29, sm_kind_maintenance)                       \
    X(SM_COMMAND_SESSION_CREATE_TIED, 30, sm_kind_session_create_tied)       \
    X(SM_COMMAND_EVENT_FIRE, 32, sm_kind_event_fire)                         \
    X(SM_COMMAND_COORDINATE_SET, 33, sm_kind_coordinate_set)                 \
    X(SM_COMMAND_QUERY_CREATE, 34, sm_kind_query_create)                     \
    X(SM_COMMAND_QUERY_UPDATE, 35, sm_kind_query_update)                     \
    X(SM_COMMAND_QUERY_DELETE, 36, sm_kind_query_delete)                     \
    X(SM_COMMAND_QUERY_CREATE_EXTENDED, 73, sm_kind_query_create_extended)   \
    X(SM_COMMAND_QUERY_UPDATE_EXTENDED, 74, sm_kind_query_update_extended)   \
    X(SM_COMMAND_GUARDED, 37, sm_kind_guarded)                               \
    X(SM_COMMAND_ACL_BOOTSTRAP, 38, sm_kind_acl_bootstrap)                   \
    X(SM_COMMAND_ACL_SET, 39, sm_kind_acl_set)                               \
    X(SM_COMMAND_ACL_DELETE, 40, sm_kind_acl_delete)                         \
    X(SM_COMMAND_ACL_PUT_BASIC, 51, sm_kind_acl_put_basic)                   \
    X(SM_COMMAND_ACL_PUT, 52, sm_kind_acl_put)                               \
    X(SM_COMMAND_ACL_PUT_9, 100, sm_kind_acl_put_9)                          \
    X(SM_COMMAND_ACL_PUT_10, 121, sm_kind_acl_put_10)                        \
    X(SM_COMMAND_ACL_CONFIG, 120, sm_kind_acl_config)                        \
    X(SM_COMMAND_ACL_REMOVE, 53, sm_kind_acl_remove)                         \
    X(SM_COMMAND_ACL_LOGIN, 54, sm_kind_acl_login)                           \
    X(SM_COMMAND_ACL_PURGE, 55, sm_kind_acl_purge)                           \
    X(SM_COMMAND_RESTORE_BEGIN_6, 56, sm_kind_restore_begin_6)               \
    X(SM_COMMAND_RESTORE_BEGIN_6_KEEP, 57, sm_kind_restore_begin_6_keep)     \
    X(SM_COMMAND_REGISTER_DISPLACING, 41, sm_kind_register_displacing)       \
    X(SM_COMMAND_DEREGISTER_IF, 42, sm_kind_deregister_if)                   \
    X(SM_COMMAND_REGISTER_KEPT, 127, sm_kind_register_kept)                  \
    X(SM_COMMAND_CATALOG_REGISTER, 62, sm_kind_catalog_register)             \
    X(SM_COMMAND_CATALOG_DEREGISTER, 63, sm_kind_catalog_deregister)         \
    X(SM_COMMAND_TXN_NODES, 64, sm_kind_txn_nodes)                           \
    X(SM_COMMAND_SESSION_CREATE_REMOTE, 43, sm_kind_session_create_remote)   \
    X(SM_COMMAND_ANNOTATED, 80, sm_kind_annotated)                           \
    X(SM_COMMAND_VERSIONS_CONFIG, 81, sm_kind_versions_config)               \
    X(SM_COMMAND_VERSIONS_TRIM, 82, sm_kind_versions_trim)                   \
    X(SM_COMMAND_KV_FORGET, 83, sm_kind_kv_forget)                           \
    X(SM_COMMAND_KV_REVERT, 84, sm_kind_kv_revert)                           \
    X(SM_COMMAND_KV_REVERT_BATCH, 91, sm_kind_kv_revert_batch)               \
    X(SM_COMMAND_RESTORE_BEGIN_7, 85, sm_kind_restore_begin_7)               \
    X(SM_COMMAND_RESTORE_BEGIN_7_KEEP, 86, sm_kind_restore_begin_7_keep)     \
    X(SM_COMMAND_RESTORE_BEGIN_N, 87, sm_kind_restore_begin_n)               \
    X(SM_COMMAND_RESTORE_BEGIN_N_KEEP, 88, sm_kind_restore_begin_n_keep)     \
    X(SM_COMMAND_SCHEMA, 90, sm_kind_schema)                                 \
    X(SM_COMMAND_SCHEMA_EXTENDED, 92, sm_kind_schema_extended)               \
    X(SM_COMMAND_APP_SET, 110, sm_kind_app_set)                              \
    X(SM_COMMAND_APP_REPORT, 111, sm_kind_app_report)                        \
    X(SM_COMMAND_APP_MERGED, 112, sm_kind_app_merged)                        \
    X(SM_COMMAND_APP_PLAN, 113, sm_kind_app_plan)                            \
    X(SM_COMMAND_APP_CONTROL, 114, sm_kind_app_control)                      \
    X(SM_COMMAND_APP_HEARTBEAT, 115, sm_kind_app_heartbeat)                  \
    X(SM_COMMAND_APP_FREEZE, 116, sm_kind_app_freeze)                        \
    X(SM_COMMAND_SECRET_ADD, 125, sm_kind_secret_add)                        \
    X(SM_COMMAND_SECRET_REMOVE, 126, sm_kind_secret_remove)                  \
    X(SM_COMMAND_QUOTA_SET, 141, sm_kind_quota_set)                          \
    X(SM_COMMAND_QUOTA_DELETE, 142, sm_kind_quota_delete)                    \
    X(SM_COMMAND_QUEUE_JOIN, 130, sm_kind_queue_join)                        \
    X(SM_COMMAND_QUEUE_LEAVE, 131, sm_kind_queue_leave)                      \
    X(SM_COMMAND_RESTORE_BEGIN_KEEP_TOKENS, 45, sm_kind_restore_begin_keep_tokens)

#define SM_COMMAND_ENUM(type, value, kind) type = (value),
enum sm_command_type { SM_COMMAND_TABLE(SM_COMMAND_ENUM) };
#undef SM_COMMAND_ENUM

/* X(cause, name shown to clients): the reason for a key change event. The values start at 1 and are stored
 * on disk, so add new ones at the end. */
#define SM_CAUSE_TABLE(X)                                          \
    X(SM_CAUSE_PUT, "put")                                         \
    X(SM_CAUSE_DELETE, "delete")                                   \
    X(SM_CAUSE_DELETE_PREFIX, "delete-prefix")                     \
    X(SM_CAUSE_ACQUIRE, "acquire")                                 \
    X(SM_CAUSE_RELEASE, "release")                                 \
    X(SM_CAUSE_SESSION_DESTROY, "session-destroy")                 \
    X(SM_CAUSE_EXPIRE, "expire") /* a TTL ran out */               \
    X(SM_CAUSE_TXN, "txn")                                         \
    X(SM_CAUSE_CHECK, "check") /* a check of its session failed */ \
    X(SM_CAUSE_RENAME, "rename")                                   \
    X(SM_CAUSE_REVERT, "revert")

#define SM_CAUSE_ENUM(cause, text) cause,
enum sm_cause { SM_CAUSE_NONE, SM_CAUSE_TABLE(SM_CAUSE_ENUM) SM_CAUSES_END };
#undef SM_CAUSE_ENUM
const char *sm_cause_text(uint8_t cause);

struct sm_command_put {
    struct rk_bytes key;   /* 1 .. RK_KEY_SIZE_MAX bytes */
    struct rk_bytes value; /* 0 .. RK_VALUE_SIZE_MAX bytes */
    uint64_t flags;
    bool has_cas;
    bool is_hotfix;  /* it may exceed quotas by a tenth; needs feature level 15 */
    uint64_t cas;    /* 0: only if absent; else only if modify_index equals it */
    uint64_t ttl_ms; /* KV_PUT_TTL: 1 .. SM_KEY_TTL_MS_MAX; KV_PUT: 0 (no expiry) */
};
#define SM_KEY_TTL_MS_MAX UINT64_C(315360000000) /* ten years */

struct sm_command_delete {
    struct rk_bytes key;
    bool has_cas;
    uint64_t cas; /* 0: never deletes an existing key; else only if modify_index equals it */
};

struct sm_command_delete_prefix {
    struct rk_bytes prefix; /* an empty prefix deletes all keys */
};

/* Rejections: SM_KEY_MISSING, SM_STALE_INDEX, SM_LOCK_HELD (for `key`), SM_KEY_EXISTS (for `new_key`). */
struct sm_command_rename {
    struct rk_bytes key;     /* 1 .. RK_KEY_SIZE_MAX bytes */
    struct rk_bytes new_key; /* same limits */
    bool has_cas;
    uint64_t cas; /* only if modify_index of `key` equals it */
};

/* The verbs of transaction operations. The values are stored on disk. */
enum sm_kv_verb {
    SM_KV_SET = 1,
    SM_KV_CAS = 2,    /* sets if modify_index is `index`, or, for 0, if there is no such key */
    SM_KV_LOCK = 3,   /* sets the key and acquires its lock for a session */
    SM_KV_UNLOCK = 4, /* sets the key and releases its lock */
    SM_KV_GET = 5,
    SM_KV_GET_OR_EMPTY = 6,
    SM_KV_GET_TREE = 7,
    SM_KV_CHECK_INDEX = 8,
    SM_KV_CHECK_SESSION = 9, /* without a session, checks that the key is unlocked */
    SM_KV_CHECK_NOT_EXISTS = 10,
    SM_KV_DELETE = 11,
    SM_KV_DELETE_TREE = 12,
    SM_KV_DELETE_CAS = 13, /* succeeds if the key is missing */

    /* Operations on a node, instance or check, in TXN_REGISTRY or TXN_NODES. The key is the row key
     * (registry/key.h), and the value is the record. */
    SM_REGISTRY_GET = 14,
    SM_REGISTRY_SET = 15,
    SM_REGISTRY_CAS = 16,    /* as SM_KV_CAS */
    SM_REGISTRY_DELETE = 17, /* cascades; succeeds if the item is missing */
    SM_REGISTRY_DELETE_CAS = 18,
};

struct sm_kv_op {
    enum sm_kv_verb verb;
    struct rk_bytes key; /* 1 .. RK_KEY_SIZE_MAX bytes; a tree verb's prefix may be empty */
    struct rk_bytes value;
    uint64_t flags;
    raft_index index;
    bool has_session;
    struct rk_uuid session; /* all zeros matches no session */
};

/* QUEUE_JOIN takes a free lock for which nobody waits, or gives the session a place (queue.h). QUEUE_LEAVE ends the ticket's place. A
 * result with a fence means that the session holds the lock. Rejections of a join: SM_SESSION_UNKNOWN, SM_TOO_MANY_LOCKS, SM_QUEUE_FULL.
 * Both are rejected with SM_STALE_INDEX if they may belong to a late copy of a request. */
struct sm_command_queue {
    struct rk_bytes key;
    struct rk_uuid session;
    uint64_t ticket; /* identifies the request; not 0 */
    uint64_t owner;  /* join: see struct sm_waiter, as for `flags` */
    uint64_t flags;
    raft_index after; /* 0, or an index that was committed before the request was sent */
    bool is_repeat;   /* join: takes the place from another ticket only if it has lapsed */
    bool gives_back;  /* leave: releases a lock that was granted to the ticket */
};

/* Transaction limits. The size leaves room for the command header and an SM_COMMAND_ONCE wrapper. */
enum {
    SM_TXN_TREES_MAX = 256,
    SM_TXN_SIZE_MAX = RK_COMMAND_SIZE_MAX - 256,
};
struct sm_command_txn {
    uint32_t count;        /* 0 .. RK_TXN_OPS_MAX, with at most SM_TXN_TREES_MAX tree verbs */
    struct rk_bytes ops;   /* the encoded operations; at most SM_TXN_SIZE_MAX bytes */
    bool identifies_nodes; /* set by decoding a TXN_NODES */
};
/* Returns the encoded size: the key, the value, and 20 to 44 bytes of overhead. */
uint32_t sm_kv_op_size(const struct sm_kv_op *op);
void sm_kv_op_append(const struct sm_kv_op *op, struct rk_buf *buf);
/* Consumes one operation from *rest. Returns false at the end. */
bool sm_kv_op_next(struct rk_bytes *rest, struct sm_kv_op *ret);

/* SM_COMMAND_ONCE wraps a command with an idempotency key (`token`), so that retries apply it only once.
 * It cannot wrap an expiry or another ONCE. */
enum { SM_TOKEN_SIZE_MAX = 128 };
#define SM_ONCE_WINDOW_MS_MAX UINT64_C(86400000)
struct sm_command_once {
    struct rk_bytes client;  /* whose share the key counts towards (once.h); may be empty */
    struct rk_bytes token;   /* 1 .. SM_TOKEN_SIZE_MAX bytes */
    uint8_t fingerprint[16]; /* request hash; detects reuse of the key for another request */
    uint64_t window_ms;      /* how long the result is kept, 1 .. SM_ONCE_WINDOW_MS_MAX */
    struct rk_bytes command; /* encoded */
};

struct sm_command_session {
    struct rk_uuid id;
    struct session_record record; /* only for creation; has a host if tied or remote */
    bool needs_node;              /* CREATE_TIED: the node is not a member and must be registered */
};

/* The leader proposes expirations in bounded batches. A batch takes effect only if its entry has that
 * leader's term. Sessions that have since been renewed and keys that have since been written are skipped. */
struct sm_expire_item {
    struct rk_uuid id;
    raft_index renew_index;
};
enum {
    SM_EXPIRE_ITEMS_MAX = 256,
    SM_EXPIRE_KEYS_MAX = 512,               /* keys per entry */
    SM_EXPIRE_KEYS_BYTES_TARGET = 64 * 1024 /* soft limit on their total size */
};
struct sm_expire_key {
    struct rk_bytes key;
    raft_index ttl_index; /* index of the write that set the TTL */
};

struct sm_command_expire {
    raft_term term;
    uint32_t count;        /* 0 .. SM_EXPIRE_ITEMS_MAX; expired lock delays need no item */
    struct rk_bytes items; /* encoded sessions, or keys for EXPIRE_KEYS */
};
void sm_expire_item_append(const struct sm_expire_item *item, struct rk_buf *buf);
struct sm_expire_item sm_expire_item_at(const struct sm_command_expire *expire, uint32_t i);
void sm_expire_key_append(const struct sm_expire_key *item, struct rk_buf *buf);
/* Consumes one key from *rest. Returns false at the end. */
bool sm_expire_key_next(struct rk_bytes *rest, struct sm_expire_key *ret);

/* Raises the cluster's feature level to at least `level` (base/feature_levels.h). */
struct sm_command_feature_level {
    uint32_t level; /* not 0 */
};

/* Sets the clock of the journal (journal/journal.h), and adds events. Only the leader proposes it, from feature level 15 on. */
struct sm_command_journal {
    uint64_t wall_ms;        /* the current Unix time; not 0 */
    raft_index judged_index; /* the journal then has the outages of services up to this entry */
    bool lacks_outages;      /* except those that the leader had to drop */
    struct rk_bytes events;  /* from journal_event_write() */
};

/* The leader's report on a cluster member. It takes effect only if its entry has the term `term`. NODE_SET
 * stores the fields. NODE_CLEAR, for a member that is not passing, ends one batch of the sessions tied to
 * its check, and deletes the member's row if none remain and `is_gone` is set. */
struct sm_command_node {
    raft_term term;
    struct rk_bytes name;        /* 1 .. RK_NODE_NAME_SIZE_MAX bytes */
    enum sm_check_status status; /* NODE_SET only, like `id` and `address` */
    raft_node_id id;
    struct rk_bytes address; /* peer host:port; at most RK_ADDRESS_SIZE_MAX bytes */
    bool is_gone;            /* NODE_CLEAR only */
};

/* One step of a restore: begin, record or end. A new record type needs a begin command with a new feature
 * level, because every member must be able to read the log. */
enum { SM_RESTORE_TYPE_MAX = 18 };
#define SM_RESTORE_RECORDS_MAX (UINT64_C(1) << 40)
/* These need feature level 15. */
enum sm_restore_option {
    SM_RESTORE_KEEPS_SERVICES = 1, /* the present machines stay (registry/machines.h) */
    SM_RESTORE_JOINS_PREFIXES = 2, /* the present secret prefixes stay, even if the tokens go */
    SM_RESTORE_MAY_END_ACLS = 4,   /* the present ACL objects go, even if the backup has none */
    SM_RESTORE_OPTIONS = 7,
};
struct sm_command_restore {
    uint64_t id;           /* random; the same in all steps of one restore */
    uint64_t number;       /* begin: the record count; record: its number, from 1 */
    uint64_t digest;       /* begin: the digest of all records */
    uint32_t level;        /* BEGIN_N: the backup's feature level */
    uint16_t options;      /* BEGIN_N: enum sm_restore_option */
    uint8_t record_type;   /* record: an enum sm_image_type */
    struct rk_bytes body;  /* record: its body */
    struct rk_bytes event; /* end: empty, or from feature level 15 on its event for the journal */
};

static inline bool sm_restore_carries_level(enum sm_command_type type)
{
    return type == SM_COMMAND_RESTORE_BEGIN_N || type == SM_COMMAND_RESTORE_BEGIN_N_KEEP;
}

static inline bool sm_restore_keeps_tokens(enum sm_command_type type)
{
    return type == SM_COMMAND_RESTORE_BEGIN_KEEP_TOKENS ||
           type == SM_COMMAND_RESTORE_BEGIN_6_KEEP || type == SM_COMMAND_RESTORE_BEGIN_7_KEEP ||
           type == SM_COMMAND_RESTORE_BEGIN_N_KEEP;
}

/* Only RESTORE_BEGIN_N and RESTORE_BEGIN_N_KEEP are still written. The others occur in stored logs. */
static inline bool sm_command_begins_restore(enum sm_command_type type)
{
    return type == SM_COMMAND_RESTORE_BEGIN || type == SM_COMMAND_RESTORE_BEGIN_REGISTRY ||
           type == SM_COMMAND_RESTORE_BEGIN_6 || type == SM_COMMAND_RESTORE_BEGIN_7 ||
           type == SM_COMMAND_RESTORE_BEGIN_N || sm_restore_keeps_tokens(type);
}

/* Rejections if a required item is missing: SM_NODE_UNKNOWN, SM_SERVICE_UNKNOWN, SM_CHECK_UNKNOWN. */
struct sm_command_deregister {
    enum registry_kind kind;
    bool must_exist;
    struct rk_bytes node;
    struct rk_bytes id;      /* empty to remove the node and everything on it */
    struct rk_bytes service; /* if not empty, this instance must exist on the node */
    /* DEREGISTER_IF only; not empty. The command fails with SM_STALE_INDEX unless a check of the instance
     * has these notes. */
    struct rk_bytes notes;
};

/* Updates the status of a TTL check. Rejections: SM_CHECK_UNKNOWN, SM_CHECK_HAS_NO_TTL. */
struct sm_command_check {
    enum registry_status status;
    struct rk_bytes node;
    struct rk_bytes id;
    struct rk_bytes output; /* at most REGISTRY_TEXT_SIZE_MAX bytes */
    uint64_t sequence;      /* apps/sequence.h; 0: none */
};

/* The leader's clocks: node/leader/check_clock.h. All but the last count from the beginning of its term. */
struct sm_command_removal_clock {
    uint64_t elapsed_ms;   /* as in SM_COMMAND_TTL_CLOCK */
    uint64_t instances_ms; /* the time during which removals of instances were not halted */
    uint64_t hosts_ms;     /* the same for hosts */
    uint64_t outage_ms;    /* for how long a network fault has been suspected */
};

/* Writes a row of registry/extra.h.
 * Events are never rejected; the result's body is the record.
 * Coordinates: rejected with SM_NODE_UNKNOWN or SM_TOO_MANY_SERVICES (the table is full).
 * Queries: rejected with SM_TOO_MANY_SERVICES, SM_KEY_MISSING (nothing to update or delete), SM_KEY_EXISTS
 * (name in use) or SM_SESSION_UNKNOWN. The result's body is the stored query's ID. */
struct sm_command_extra {
    struct rk_bytes name;
    struct rk_bytes record;
};

/* Sets the schema of a prefix (schemas.h), or deletes it if `text` is empty. Rejections: SM_STALE_INDEX,
 * SM_KEY_MISSING (nothing to delete), SM_TOO_MANY_SERVICES (the table is full). */
struct sm_command_schema {
    struct rk_bytes prefix; /* 1 .. SM_SCHEMA_PREFIX_SIZE_MAX bytes */
    struct rk_bytes text;   /* at most SM_SCHEMA_SIZE_MAX bytes */
    uint8_t format;         /* an enum sm_schema_format */
    bool has_cas;
    uint64_t cas; /* 0: the prefix must have no schema */
};

/* Wraps a command that runs on behalf of an ACL token. Rejection: SM_DENIED, with the reason in the body. */
enum { SM_GUARDED_FIXED_SIZE = 20, SM_GUARDED_OPTION_STRICT = 2 };
struct sm_command_guarded {
    struct rk_uuid accessor;
    bool allows_by_default;
    bool is_strict;          /* see struct acl_rights */
    struct rk_bytes command; /* encoded; or empty, if the caller appends it */
};

/* -- key history (versions/versions.h) -- */

enum {
    SM_AUTHOR_ADDRESS_SIZE_MAX = 64,
    SM_AUTHOR_DESCRIPTION_SIZE_MAX = 256,
    SM_AUTHOR_MESSAGE_SIZE_MAX = 1024,
    SM_ANNOTATED_FIXED_SIZE = 42, /* without the strings; fits around the largest transaction */
};
#define SM_WALL_MS_MAX UINT64_C(253402300799999) /* the end of the year 9999 */

/* The author of a write, and its message. Any part may be empty. The strings are arbitrary bytes. */
struct sm_author {
    bool has_accessor;
    bool is_outside_sync; /* since level 11: a transaction that did not declare itself a sync */
    struct rk_uuid accessor;
    struct rk_bytes description; /* the ACL token's description at the time of the write */
    struct rk_bytes address;     /* the client's address */
    struct rk_bytes message;
};
uint32_t sm_author_size(const struct sm_author *author);
void sm_author_encode(const struct sm_author *author, struct rk_buf *buf);
/* Decodes the start of `bytes`, into which *ret points. Errors: RK_CORRUPT. */
RK_MUST_USE enum rk_status sm_author_decode(struct rk_bytes bytes, struct sm_author *ret);

/* The outermost wrapper: ANNOTATED(GUARDED(ONCE(command))). It also works while history is disabled. */
struct sm_command_annotated {
    struct sm_author author;
    uint64_t wall_ms;           /* Unix time at the node that received the request */
    raft_index validated_index; /* index at which the values passed the schemas, or 0 */
    struct rk_bytes command;    /* encoded; or empty, if the caller appends it */
};
struct sm_command;
/* Whether the command can change keys or is an event of the journal, and so may be the innermost command of the wrapper. Below
 * feature level 15, the only such events are the definitions and freezes of apps. */
bool sm_command_may_be_annotated(const struct sm_command *command);
bool sm_command_changes_keys(enum sm_command_type type);
/* Returns the command inside a valid SM_COMMAND_ANNOTATED, and any other bytes unchanged. */
struct rk_bytes sm_command_unannotated(struct rk_bytes command);
/* Sets the time in a valid SM_COMMAND_ANNOTATED to `wall_ms` if the two differ by more than `skew_max_ms`. Returns
 * whether it did. */
bool sm_annotation_correct_time(uint8_t *command, uint64_t wall_ms, uint64_t skew_max_ms);

enum sm_versions_field {
    SM_VERSIONS_FIELD_ENABLED = 1,
    SM_VERSIONS_FIELD_SIZE = 2,
    SM_VERSIONS_FIELD_VERSIONS = 4,
    SM_VERSIONS_FIELD_AGE = 8,
    SM_VERSIONS_FIELD_EXCLUDES = 16,
    SM_VERSIONS_FIELD_LOCKS = 32,
    SM_VERSIONS_FIELD_TTL = 64,
    SM_VERSIONS_FIELDS_ALL = 127,
};
enum {
    SM_VERSIONS_SIZE_MIN = 16 << 10,
    SM_VERSIONS_SIZE_DEFAULT = 32 << 20,
    SM_VERSIONS_SIZE_MAX = 256 << 20,
    SM_VERSIONS_PER_KEY_DEFAULT = 1000,
    SM_VERSIONS_PER_KEY_MAX = 1000000,
    SM_VERSIONS_AGE_MS_MIN = 1000,
    SM_VERSIONS_EXCLUDES_MAX = 64,
};

/* Changes the settings in `fields`. Disabling history discards it, and excluding a prefix discards the history of
 * that prefix. Never rejected. */
struct sm_command_versions_config {
    uint8_t fields; /* a set of enum sm_versions_field */
    bool is_enabled;
    bool includes_locks;
    bool includes_ttl;
    uint64_t max_size;        /* SM_VERSIONS_SIZE_MIN .. SM_VERSIONS_SIZE_MAX bytes */
    uint64_t max_versions;    /* per key, 2 .. SM_VERSIONS_PER_KEY_MAX; 0: no limit */
    uint64_t max_age_ms;      /* SM_VERSIONS_AGE_MS_MIN .. SM_KEY_TTL_MS_MAX; 0: no limit */
    struct rk_bytes excludes; /* up to SM_VERSIONS_EXCLUDES_MAX prefixes, none of them empty */
    uint64_t wall_ms;         /* the current Unix time */
};
bool sm_versions_config_is_legal(const struct sm_command_versions_config *config);
void sm_versions_exclude_append(struct rk_bytes prefix, struct rk_buf *buf);
/* Removes the first prefix from `rest`. Returns false at the end. */
bool sm_versions_exclude_next(struct rk_bytes *rest, struct rk_bytes *ret);

/* A key that contains a NUL byte has no history. Only a transaction can create one. */
static inline bool sm_versions_key_is_legal(struct rk_bytes key)
{
    return key.size <= RK_KEY_SIZE_MAX && (key.size == 0 || memchr(key.data, 0, key.size) == NULL);
}

/* Advances the history's clock and enforces the retention limits. Only the leader proposes it. */
struct sm_command_versions_trim {
    uint64_t wall_ms;
    uint64_t size_cap; /* the room that max-state-size leaves, at most SM_VERSIONS_SIZE_MAX */
};

/* Discards the history of a key or prefix. The live keys stay. It also erases versions of apps (apps/apps.h).
 * Rejection: SM_HISTORY_DISABLED, unless sm_forget_is_possible(). */
struct sm_command_forget {
    struct rk_bytes key; /* sm_versions_key_is_legal(); only a prefix may be empty */
    bool is_prefix;
};

static inline bool sm_forget_is_possible(const struct sm_root *root)
{
    return root->versions.state.is_enabled || root->apps.rows != NULL;
}

/* Executes the plan of versions/revert.h atomically. Rejections: SM_HISTORY_DISABLED, SM_HISTORY_GONE (any other
 * failure of sm_versions_check()), SM_STALE_INDEX (the guard), SM_RESULT_TOO_LARGE (the plan exceeds a limit of
 * revert.h and `limit` is 0).
 *
 * SM_COMMAND_KV_REVERT_BATCH has `changes` instead of `to`, `after` and `limit`, and does not read the history. It skips
 * the keys that were written after `guard`, and is rejected with SM_STALE_INDEX only after a restore. */
struct sm_command_revert {
    struct rk_bytes key; /* as for a forget */
    bool is_prefix;
    raft_index to;
    raft_index guard;        /* the keys must not have been written after this index */
    struct rk_bytes after;   /* only keys after this one; sm_versions_key_is_legal() */
    uint32_t limit;          /* makes this a batch of at most so many changes; 0: all or nothing */
    struct rk_bytes changes; /* sm_revert_batch_is_legal() */
};

/* Returns a valid command without its SM_COMMAND_ANNOTATED and SM_COMMAND_GUARDED wrappers. */
static inline struct rk_bytes sm_command_unguarded(struct rk_bytes command)
{
    if (*command.data == SM_COMMAND_ANNOTATED) {
        command = sm_command_unannotated(command);
    }
    const uint32_t skip = *command.data == SM_COMMAND_GUARDED ? SM_GUARDED_FIXED_SIZE : 0;

    return (struct rk_bytes){.data = command.data + skip, .size = command.size - skip};
}

/* -- apps (apps/apps.h) -- */

/* Defines an app, or deletes it with its versions and reports. An identical definition changes nothing, and another
 * service name removes the reports. The result's modify_index is that of the definition. Rejections: SM_STALE_INDEX,
 * SM_KEY_MISSING (nothing to delete), SM_TOO_MANY_SERVICES (too many apps or distinct layers). */
struct sm_command_app_set {
    struct rk_bytes name;
    struct rk_bytes record; /* from sm_app_definition_encode(); empty for a deletion */
    bool has_cas;
    raft_index cas; /* 0: the app must not exist */
};

/* Whether the encoded command creates ACL tokens, by bootstrap or restore, or is sent in the name of one. */
bool sm_command_shows_tokens(struct rk_bytes command);

struct sm_command {
    enum sm_command_type type;
    union {
        struct sm_command_put put;
        struct sm_command_delete delete;
        struct sm_command_delete_prefix delete_prefix;
        struct sm_kv_op op;
        struct sm_command_queue queue;
        struct sm_command_session session;
        struct sm_command_expire expire;
        struct sm_command_txn txn;
        struct sm_command_once once;
        struct sm_command_restore restore;
        struct sm_command_feature_level feature_level;
        struct sm_command_journal journal;
        struct sm_command_node node;
        struct sm_command_rename rename;
        struct sm_command_extra extra;
        struct sm_command_schema schema;
        struct rk_bytes secret_prefix; /* rejections: SM_TOO_MANY_SERVICES, SM_KEY_MISSING */
        struct sm_quota quota;
        struct sm_command_guarded guarded;
        struct sm_command_annotated annotated;
        struct sm_command_versions_config versions_config;
        struct sm_command_versions_trim versions_trim;
        struct sm_command_forget forget;
        struct sm_command_revert revert;
        struct sm_command_app_set app_set;
        struct sm_app_report app_report;
        struct sm_command_heartbeat heartbeat;
        struct rk_bytes app_merged; /* one or more items from sm_app_merged_append() */
        struct rk_bytes app_plan;   /* one or more items from sm_plan_append() */
        struct sm_command_app_control app_control;
        struct sm_command_app_freeze app_freeze;
        struct sm_command_acl acl;
        struct sm_command_acl_purge acl_purge;
        bool acl_keeps_secrets; /* ACL_CONFIG */
        /* Rejections: SM_NODE_UNKNOWN, SM_TOO_MANY_SERVICES, or SM_SERVICE_UNKNOWN and SM_CHECK_TAKEN with the body "service ID,
         * NUL, check ID". With keeps_status, if a passing instance changed its address, a successful result has four NUL-terminated
         * strings: node, ID, old and new address. REGISTER_DISPLACING always has these four, possibly empty, followed by the node and ID
         * of each displaced instance. So does CATALOG_REGISTER, which SM_KEY_EXISTS rejects if the node's name is reserved (lookup.h). */
        struct registry_registration registration;
        struct sm_command_deregister deregister;
        struct sm_command_check check;
        uint64_t ttl_clock_ms;
        struct session_pause pause;
        struct sm_command_removal_clock removal_clock;
        /* Rejections: SM_SERVICE_UNKNOWN, SM_TOO_MANY_SERVICES. */
        struct registry_maintenance maintenance;
        struct rk_bytes reports; /* 1 .. REGISTRY_REPORT_ITEMS_MAX items: registry/report.h */
    };
};

/* Appends the encoding (no frame). Asserts the limits above: the caller has checked its input. */
void sm_command_encode(const struct sm_command *command, struct rk_buf *buf);

/* *ret points into `bytes`. Errors: RK_CORRUPT (unknown encoding or a limit exceeded); *ret is then
 * untouched. */
RK_MUST_USE enum rk_status sm_command_decode(struct rk_bytes bytes, struct sm_command *ret);

/* Renders an encoded command as a JSON object for inspection. Values and names are truncated to
 * SM_SHOWN_SIZE_MAX bytes. */
enum { SM_SHOWN_SIZE_MAX = 256 };
void sm_command_show(struct rk_bytes body, struct rk_json *json);

#endif
