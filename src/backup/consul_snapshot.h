/* consul_snapshot.h -- reads a file that `consul snapshot save` wrote, for `raftkv migrate consul`.
 *
 * The reader streams the file. Its memory use depends on the largest record, not on the size of the
 * file. It skips record types and members that it does not know, so that it can read the snapshots of
 * later Consul versions. Only raftkv links this module.
 *
 * The checksums are at the end of the file. A caller that must not act on a damaged file therefore
 * calls consul_snapshot_verify() first.
 *
 * Thread: any.
 */
#ifndef RK_BACKUP_CONSUL_SNAPSHOT_H
#define RK_BACKUP_CONSUL_SNAPSHOT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

enum { CONSUL_SNAPSHOT_MESSAGE_SIZE = 256 };

struct consul_key {
    struct rk_bytes key; /* not terminated, and not necessarily UTF-8 */
    struct rk_bytes value;
    struct rk_bytes namespace; /* these two are empty except in Consul Enterprise */
    struct rk_bytes partition;
    uint64_t flags;
    bool is_locked; /* a session holds the key */
};

/* Each object has the shape of the response that is named beside its kind. Times are RFC 3339 strings
 * in UTC, and a hash is base64. An empty list or map may be null, as in Consul's API. In a string
 * that is not UTF-8, U+FFFD replaces the invalid bytes, as in Consul's API.
 *
 * Consul writes each node before its instances, and those before its checks. It writes tokens before
 * policies, policies before roles, and binding rules before auth methods. The Name in a link to a
 * policy or role may be empty or out of date; only the ID is reliable. */
enum consul_object_kind {
    CONSUL_NODE,         /* an element of GET /v1/catalog/nodes */
    CONSUL_SERVICE,      /* {"Node": {...}, "Service": {...}}, as in GET /v1/health/service/NAME */
    CONSUL_CHECK,        /* an element of GET /v1/health/state/any */
    CONSUL_SESSION,      /* an element of GET /v1/session/list */
    CONSUL_QUERY,        /* an element of GET /v1/query, with its Token */
    CONSUL_TOKEN,        /* GET /v1/acl/token/ID, with its SecretID */
    CONSUL_POLICY,       /* GET /v1/acl/policy/ID */
    CONSUL_ROLE,         /* GET /v1/acl/role/ID */
    CONSUL_BINDING_RULE, /* GET /v1/acl/binding-rule/ID */
    CONSUL_AUTH_METHOD,  /* GET /v1/acl/auth-method/NAME */
    CONSUL_OBJECT_KINDS_COUNT
};

/* A record of any other type. */
struct consul_other {
    uint8_t type;
    const char *name; /* static, such as "config entry"; "unknown record" for an unknown type */
    bool is_internal; /* Consul's own bookkeeping, such as a tombstone or an index: not user data */
    bool is_of_acls;  /* only a cluster with ACLs has such records */
};

/* Any callback may be NULL. The arguments are valid until the callback returns; json_incref() keeps
 * an object. A status other than RK_OK stops the reader, which returns that status. */
struct consul_snapshot_visitor {
    void *context;
    /* In key order within a namespace. */
    enum rk_status (*on_key)(void *context, const struct consul_key *key);
    enum rk_status (*on_object)(void *context, enum consul_object_kind kind, json_t *object);
    enum rk_status (*on_other)(void *context, const struct consul_other *other);
};

struct consul_snapshot_summary {
    uint64_t index; /* index of the last Raft log entry in the snapshot */
    uint64_t keys_count;
    uint64_t objects_counts[CONSUL_OBJECT_KINDS_COUNT];
    uint64_t others_count;
};

/* Reads the file `fd` from its start with pread(), and passes each record to `visitor`. The caller may
 * read the same file any number of times.
 *
 * Errors: RK_INVALID (not a Consul snapshot), RK_CORRUPT (damaged or truncated), RK_TOO_LARGE (a record
 * exceeds a limit), RK_IO. `message` then names the cause, but not the file. If a callback stopped the
 * reader, `message` is empty. */
RK_MUST_USE enum rk_status consul_snapshot_read(int fd,
                                                const struct consul_snapshot_visitor *visitor,
                                                struct consul_snapshot_summary *ret,
                                                char message[CONSUL_SNAPSHOT_MESSAGE_SIZE]);

/* Verifies the checksums and decodes every record. After RK_OK, consul_snapshot_read() can only fail
 * if a callback fails, the file changes, or the disk fails. Errors: as above. */
RK_MUST_USE enum rk_status consul_snapshot_verify(int fd, struct consul_snapshot_summary *ret,
                                                  char message[CONSUL_SNAPSHOT_MESSAGE_SIZE]);

#endif
