/* journal.h -- the stored events of the cluster log (`raftkv log`). Changes of keys are not among them, because the key
 * history has those (versions/changes.h).
 *
 * Each event belongs to a ring of bounded size, which drops its oldest events, so one kind of event cannot push out another.
 * An event holds only names, codes and numbers: a sentence could not be reworded without making replicas diverge.
 * The journal begins with the first SM_COMMAND_JOURNAL. docs/internals/cluster-log.md has the design.
 *
 * Thread: any, on a held root. Returned bytes are valid while the root is held. */
#ifndef RK_STATEMACHINE_JOURNAL_JOURNAL_H
#define RK_STATEMACHINE_JOURNAL_JOURNAL_H

#include "base/codec.h"
#include "statemachine/command.h"

/* X(ring, the kind that clients see). The values start at 1 and are stored on disk, so add new ones at the end. */
#define JOURNAL_RINGS(X)       \
    X(APP, "app")              \
    X(ACL, "acl")              \
    X(SCHEMA, "schema")        \
    X(SECRET, "secret")        \
    X(QUOTA, "quota")          \
    X(HISTORY, "history")      \
    X(DRAIN, "drain")          \
    X(RESTORE, "restore")      \
    X(MEMBERSHIP, "member")    \
    X(BROKEN_LOCK, "lock")     \
    X(ROLLOUT, "rollout")      \
    X(SERVICE, "service")      \
    X(MACHINE, "machine")      \
    X(MEMBER_HEALTH, "member") \
    X(LEADER, "leader")        \
    X(LOST_LOCK, "lock")

/* X(action, the name that clients see, ring, the ACL resource of its object). The values are stored like those of the rings. */
#define JOURNAL_ACTIONS(X)                                       \
    X(APP_SET, "app-set", APP, APP)                              \
    X(APP_DELETE, "app-delete", APP, APP)                        \
    X(APP_PROMOTE, "app-promote", APP, APP)                      \
    X(APP_ABORT, "app-abort", APP, APP)                          \
    X(APP_RETRY, "app-retry", APP, APP)                          \
    X(APP_ROLLBACK, "app-rollback", APP, APP)                    \
    X(APP_HOTFIX, "app-hotfix", APP, APP)                        \
    X(APP_FREEZE, "app-freeze", APP, APP)                        \
    X(APP_UNFREEZE, "app-unfreeze", APP, APP)                    \
    X(TOKEN_CREATE, "token-create", ACL, ACL)                    \
    X(TOKEN_UPDATE, "token-update", ACL, ACL)                    \
    X(TOKEN_DELETE, "token-delete", ACL, ACL)                    \
    X(POLICY_CREATE, "policy-create", ACL, ACL)                  \
    X(POLICY_UPDATE, "policy-update", ACL, ACL)                  \
    X(POLICY_DELETE, "policy-delete", ACL, ACL)                  \
    X(ROLE_CREATE, "role-create", ACL, ACL)                      \
    X(ROLE_UPDATE, "role-update", ACL, ACL)                      \
    X(ROLE_DELETE, "role-delete", ACL, ACL)                      \
    X(METHOD_CREATE, "auth-method-create", ACL, ACL)             \
    X(METHOD_UPDATE, "auth-method-update", ACL, ACL)             \
    X(METHOD_DELETE, "auth-method-delete", ACL, ACL)             \
    X(RULE_CREATE, "binding-rule-create", ACL, ACL)              \
    X(RULE_UPDATE, "binding-rule-update", ACL, ACL)              \
    X(RULE_DELETE, "binding-rule-delete", ACL, ACL)              \
    X(ACL_BOOTSTRAP, "acl-bootstrap", ACL, ACL)                  \
    X(READABLE_SECRETS, "acl-readable-secrets", ACL, ACL)        \
    X(SCHEMA_SET, "schema-set", SCHEMA, KEY)                     \
    X(SCHEMA_DELETE, "schema-delete", SCHEMA, KEY)               \
    X(SECRET_ADD, "secret-add", SECRET, KEY)                     \
    X(SECRET_REMOVE, "secret-remove", SECRET, KEY)               \
    X(QUOTA_SET, "quota-set", QUOTA, KEY)                        \
    X(QUOTA_DELETE, "quota-delete", QUOTA, KEY)                  \
    X(HISTORY_ENABLE, "history-enable", HISTORY, OPERATOR)       \
    X(HISTORY_DISABLE, "history-disable", HISTORY, OPERATOR)     \
    X(HISTORY_CONFIGURE, "history-configure", HISTORY, OPERATOR) \
    X(HISTORY_ERASE, "history-erase", HISTORY, KEY)              \
    X(SERVICE_DRAIN, "service-drain", DRAIN, SERVICE)            \
    X(SERVICE_UNDRAIN, "service-undrain", DRAIN, SERVICE)        \
    X(INSTANCE_DRAIN, "instance-drain", DRAIN, SERVICE)          \
    X(INSTANCE_UNDRAIN, "instance-undrain", DRAIN, SERVICE)      \
    X(MACHINE_DRAIN, "machine-drain", DRAIN, NODE)               \
    X(MACHINE_UNDRAIN, "machine-undrain", DRAIN, NODE)           \
    X(RESTORE, "restore", RESTORE, OPERATOR)                     \
    X(RECOVER, "recover", RESTORE, OPERATOR)                     \
    X(MEMBER_ADD, "member-add", MEMBERSHIP, OPERATOR)            \
    X(MEMBER_PROMOTE, "member-promote", MEMBERSHIP, OPERATOR)    \
    X(MEMBER_REMOVE, "member-remove", MEMBERSHIP, OPERATOR)      \
    X(MEMBER_REPLACE, "member-replace", MEMBERSHIP, OPERATOR)    \
    X(MEMBER_UPDATE, "member-update", MEMBERSHIP, OPERATOR)      \
    X(MEMBER_REPAIR, "member-repair", MEMBERSHIP, OPERATOR)      \
    X(LEADER_TRANSFER, "leader-transfer", MEMBERSHIP, OPERATOR)  \
    X(LOCK_BREAK, "lock-break", BROKEN_LOCK, KEY)                \
    X(ROLLOUT_START, "rollout-start", ROLLOUT, APP)              \
    X(ROLLOUT_END, "rollout-end", ROLLOUT, APP)                  \
    X(SERVICE_DOWN, "service-down", SERVICE, SERVICE)            \
    X(SERVICE_UP, "service-up", SERVICE, SERVICE)                \
    X(MACHINE_DOWN, "machine-down", MACHINE, NODE)               \
    X(MACHINE_UP, "machine-up", MACHINE, NODE)                   \
    X(MEMBER_DOWN, "member-down", MEMBER_HEALTH, NODE)           \
    X(MEMBER_UP, "member-up", MEMBER_HEALTH, NODE)               \
    X(LEADER_ELECTED, "leader-elected", LEADER, OPERATOR)        \
    X(LOCK_LOST, "lock-lost", LOST_LOCK, KEY)

#define JOURNAL_RING_ENUM(ring, kind) JOURNAL_RING_##ring,
enum journal_ring { JOURNAL_NO_RING, JOURNAL_RINGS(JOURNAL_RING_ENUM) JOURNAL_RINGS_END };
#undef JOURNAL_RING_ENUM

#define JOURNAL_ACTION_ENUM(action, text, ring, resource) JOURNAL_##action,
enum journal_action { JOURNAL_NO_ACTION, JOURNAL_ACTIONS(JOURNAL_ACTION_ENUM) JOURNAL_ACTIONS_END };
#undef JOURNAL_ACTION_ENUM

struct journal_action_info {
    const char *text;
    enum journal_ring ring;
    enum acl_resource resource;
};
extern const struct journal_action_info journal_actions[JOURNAL_ACTIONS_END];
extern const char *const journal_kinds[JOURNAL_RINGS_END];

/* These affect the replicated state and must not change. */
enum {
    JOURNAL_RING_SIZE_MAX = 512 << 10,
    JOURNAL_ENTRY_EVENTS_MAX =
        512, /* an entry's further events are dropped, which bounds its work */
};

/* Events are ordered by the index of their entry, and then by their sequence number, which starts at 1. */
struct journal_place {
    raft_index index;
    uint32_t sequence;
};

/* All strings may be empty, and have at most RK_KEY_SIZE_MAX bytes. */
struct journal_event {
    enum journal_action action;
    bool is_prefix;       /* `name` stands for all names that begin with it */
    struct rk_bytes name; /* of the object */
    struct rk_bytes node; /* of an instance or a lock's holder; needs node:read, as does its `id` */
    struct rk_bytes id;   /* of an instance, session or ACL object; or a member's address */
    struct rk_bytes cause;  /* a code */
    struct rk_bytes holder; /* the name of a lock's session; needs session:read */
    uint64_t numbers[2];    /* api/cluster/log_event.c shows their meaning for each action */
    uint64_t wall_ms;       /* Unix time; when writing, 0 stands for that of the entry */
    struct sm_author author;
    struct journal_place place; /* set by reading, and not encoded */
};

void journal_event_write(struct rk_buf *out, const struct journal_event *event);
/* The strings point into the input. Sets in->has_failed if it is invalid. */
struct journal_event journal_event_read(struct rk_reader *in);

/* Returns the action that a command records if it changes anything, or JOURNAL_NO_ACTION. */
enum journal_action journal_action_of(const struct sm_command *command);

/* Records an event at the last applied index, for a tool that rewrites a stopped node's state. It does nothing below the journal's feature level. */
struct sm;
void journal_add_offline(struct sm *sm, const struct journal_event *event);

struct journal_state {
    uint64_t began_ms; /* Unix time; 0: the journal has not begun */
    uint64_t wall_ms;  /* the leader's clock at the cluster time `time_ms` */
    uint64_t time_ms;
    raft_index judged_index; /* see struct sm_command_journal */
};
struct journal_state journal_state_get(const struct omap_node *rows);

/* Converts a cluster time that is not before state->time_ms. */
static inline uint64_t journal_wall_ms(const struct journal_state *state, uint64_t time_ms)
{
    return state->wall_ms + (time_ms > state->time_ms ? time_ms - state->time_ms : 0);
}

/* Returns the Unix time of the newest event that the ring has dropped, or 0. */
uint64_t journal_dropped_ms(const struct omap_node *rows, enum journal_ring ring);

/* Whether the latest event of this service or machine is that it went down. */
bool journal_is_down(const struct omap_node *rows, enum journal_ring ring, struct rk_bytes name);

/* Lists the events of several rings, newest first. */
struct journal_cursor {
    const struct omap_node *rows;
    struct omap_place next[JOURNAL_RINGS_END];
};
/* `rings` has the bit 1 << ring for each ring. The listing begins with the newest event that is older than `before`. */
void journal_cursor_init(struct journal_cursor *cursor, const struct omap_node *rows,
                         uint32_t rings, struct journal_place before);
bool journal_cursor_next(struct journal_cursor *cursor, struct journal_event *ret);

#endif
