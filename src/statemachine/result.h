/* result.h -- the result of applying a command, which is returned to its proposer. */
#ifndef RK_STATEMACHINE_RESULT_H
#define RK_STATEMACHINE_RESULT_H

#include <stdbool.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/status.h"
#include "raft/types.h"
#include "statemachine/session.h"

/* The reason why a command was rejected. The values are sent between nodes: never renumber them. */
enum sm_reason {
    SM_DONE = 0,
    SM_STALE_INDEX = 1,       /* a check-and-set failed */
    SM_LOCK_HELD = 2,         /* by another session; for a delete, by the one in the body */
    SM_LOCK_DELAYED = 3,      /* the last holder's lock-delay is not over */
    SM_SESSION_UNKNOWN = 4,   /* no such session */
    SM_SESSION_MISSING = 5,   /* the request named no session */
    SM_NOT_HOLDER = 6,        /* release by a session that does not hold the lock */
    SM_TOO_MANY_LOCKS = 7,    /* exceeds SM_SESSION_LOCKS_MAX */
    SM_TOO_MANY_SESSIONS = 8, /* exceeds SM_SESSIONS_MAX */
    SM_ROLLED_BACK = 9,       /* an operation of the transaction failed: see txn.h */
    SM_KEY_MISSING = 10,      /* 10 to 14: mainly for transaction operations */
    SM_INDEX_DIFFERS = 11,
    SM_SESSION_DIFFERS = 12,
    SM_KEY_EXISTS = 13,
    SM_RESULT_TOO_LARGE = 14,  /* the data read would not fit in a response */
    SM_TOKEN_REUSED = 15,      /* the idempotency key belongs to a different request */
    SM_TOO_MANY_TOKENS = 16,   /* exceeds SM_TOKENS_MAX or SM_TOKENS_BYTES_MAX */
    SM_CHECK_IS_CRITICAL = 17, /* a new session would depend on a failing check */
    SM_RESTORE_BROKEN = 18,    /* interrupted, or the records do not match the begin */
    SM_NODE_UNKNOWN = 19,      /* 19 to 23: registry errors */
    SM_SERVICE_UNKNOWN = 20,
    SM_CHECK_UNKNOWN = 21,
    SM_TOO_MANY_SERVICES = 22, /* or checks: registry/registry.h */
    SM_CHECK_HAS_NO_TTL = 23,
    SM_DENIED = 24, /* the ACL token lacks permission: access/authorize.h */
    SM_HISTORY_DISABLED = 25,
    SM_HISTORY_GONE = 26,        /* a version that a revert needs is unavailable */
    SM_VALIDATION_OUTDATED = 27, /* schemas.h */
    SM_INVALID_CHAIN = 28,       /* apps/chain.h; since feature level 10 */
    SM_QUEUE_FULL = 29,          /* queue.h */
    SM_CHECK_TAKEN = 30,         /* the body is "instance NUL check"; since feature level 15 */
    SM_QUOTA_EXCEEDED = 31,      /* the body is a struct sm_quota_excess (quotas.h) */
    SM_REASONS_COUNT,
};

/* Whether the reason is that of a write or a transaction whose check of a modify index failed. */
static inline bool sm_reason_is_conflict(enum sm_reason reason)
{
    return reason == SM_STALE_INDEX || reason == SM_ROLLED_BACK;
}

struct sm_result {
    bool accepted;           /* reason is SM_DONE */
    bool is_filtered;        /* keys were left out that the ACL token may not read */
    enum sm_reason reason;   /* nothing changed unless this is SM_DONE */
    raft_index index;        /* the command's log index */
    raft_index modify_index; /* the key's index afterwards; 0 if it does not exist */
    /* For an acquired or already held lock, its fencing token: the index at which this holder acquired it.
     * Otherwise 0. */
    raft_index fence;
    /* Owned. A new session's ID, a renewed session's record, or a transaction's results (txn.h). */
    struct rk_buf body;
};

/* Initializes an empty result with SM_DONE. */
void sm_result_init(struct sm_result *result);
void sm_result_done(struct sm_result *result);
/* Moves *from into the initialized *to, leaving *from empty. */
void sm_result_move(struct sm_result *to, struct sm_result *from);

/* The size limit of a result body that is saved under an idempotency key. */
enum { SM_ONCE_BODY_SIZE_MAX = 256 << 10 };

/* The encoding of the result of a forwarded write has at most SM_RESULT_SIZE_MAX bytes. */
enum { SM_RESULT_FIXED_SIZE = 28, SM_RESULT_BODY_SIZE_MAX = 2 << 20 };
enum { SM_RESULT_SIZE_MAX = SM_RESULT_FIXED_SIZE + SM_RESULT_BODY_SIZE_MAX };
void sm_result_encode(const struct sm_result *result, struct rk_buf *buf);
/* *ret must be initialized; the body is copied into it. Errors: RK_CORRUPT; *ret is then untouched. */
RK_MUST_USE enum rk_status sm_result_decode(struct rk_bytes bytes, struct sm_result *ret);

#endif
