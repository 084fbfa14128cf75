/* error_code.h -- the stable codes of error responses, shared by the server and the CLI.
 *
 * Never rename a released code. docs/reference/errors.md describes each one. Thread: any. */
#ifndef RK_BASE_NET_ERROR_CODE_H
#define RK_BASE_NET_ERROR_CODE_H

#include <stdint.h>

#include "base/bytes.h"

#define ERROR_CODE_HEADER "X-Raftkv-Error"

/* X(constant, name, the HTTP status whose general code it is, or 0 for a specific code) */
#define ERROR_CODE_TABLE(X)                                          \
    X(ERROR_BAD_REQUEST, "bad-request", 400)                         \
    X(ERROR_FORBIDDEN, "forbidden", 403)                             \
    X(ERROR_NOT_FOUND, "not-found", 404)                             \
    X(ERROR_METHOD_NOT_ALLOWED, "method-not-allowed", 405)           \
    X(ERROR_CONFLICT, "conflict", 409)                               \
    X(ERROR_GONE, "gone", 410)                                       \
    X(ERROR_PRECONDITION_FAILED, "precondition-failed", 412)         \
    X(ERROR_TOO_LARGE, "too-large", 413)                             \
    X(ERROR_UNPROCESSABLE, "unprocessable", 422)                     \
    X(ERROR_TOO_MANY_REQUESTS, "too-many-requests", 429)             \
    X(ERROR_SERVER_ERROR, "server-error", 500)                       \
    X(ERROR_UNAVAILABLE, "unavailable", 503)                         \
    X(ERROR_TLS_REQUIRED, "tls-required", 0)                         \
    X(ERROR_ACL_DISABLED, "acl-disabled", 0)                         \
    X(ERROR_TOKEN_NOT_FOUND, "token-not-found", 0)                   \
    X(ERROR_AUTH_METHOD_NOT_FOUND, "auth-method-not-found", 0)       \
    X(ERROR_PERMISSION_DENIED, "permission-denied", 0)               \
    X(ERROR_APP_NOT_READABLE, "app-not-readable", 0)                 \
    X(ERROR_ACL_ALREADY_BOOTSTRAPPED, "acl-already-bootstrapped", 0) \
    X(ERROR_KEY_NOT_FOUND, "key-not-found", 0)                       \
    X(ERROR_UNKNOWN_PATH, "unknown-path", 0)                         \
    X(ERROR_MEMBER_CHANGE_IN_FLIGHT, "member-change-in-flight", 0)   \
    X(ERROR_MEMBER_NAME_IN_USE, "member-name-in-use", 0)             \
    X(ERROR_MEMBER_STILL_RUNNING, "member-still-running", 0)         \
    X(ERROR_TRANSACTION_TOO_LARGE, "transaction-too-large", 0)       \
    X(ERROR_QUOTA_EXCEEDED, "quota-exceeded", 0)                     \
    X(ERROR_BREAKS_APP, "breaks-app", 0)                             \
    X(ERROR_EXPOSES_SECRET, "exposes-secret", 0)                     \
    X(ERROR_IRREVERSIBLE_DELETE, "irreversible-delete", 0)           \
    X(ERROR_BACKUP_TOO_LARGE, "backup-too-large", 0)                 \
    X(ERROR_BACKUP_KEY_MISSING, "backup-key-missing", 0)             \
    X(ERROR_UNDO_NOT_SAVED, "undo-not-saved", 0)                     \
    X(ERROR_INVALID_SESSION, "invalid-session", 0)                   \
    X(ERROR_NO_LEADER, "no-leader", 0)                               \
    X(ERROR_NODE_UNAVAILABLE, "node-unavailable", 0)                 \
    X(ERROR_FEATURE_LEVEL_TOO_LOW, "feature-level-too-low", 0)       \
    X(ERROR_STATE_FULL, "state-full", 0)                             \
    X(ERROR_DISK_FULL, "disk-full", 0)

#define ERROR_CODE_ENUM(constant, name, status) constant,
enum error_code { ERROR_NONE, ERROR_CODE_TABLE(ERROR_CODE_ENUM) ERROR_CODES_COUNT };
#undef ERROR_CODE_ENUM

/* Returns a static string. `code` must not be ERROR_NONE. */
const char *error_code_name(enum error_code code);

/* Returns ERROR_NONE if the name is unknown. */
enum error_code error_code_of_name(struct rk_bytes name);

/* Returns the general code for an HTTP status of at least 400. */
enum error_code error_code_of_status(uint32_t status);

/* Returns the specific code of an error that arrived as a text alone, or ERROR_NONE. Such errors come from Consul,
 * and from the leader, because the peer protocol has no codes. */
enum error_code error_code_of_text(uint32_t status, struct rk_bytes text);

#endif
