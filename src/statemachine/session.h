/* session.h -- the session record and its encoding (see session.c), used in the create command, the
 * session table and renewal results.
 *
 * Sessions own locks. A session ends when it is destroyed or its TTL expires in cluster time. All its
 * locks are then released in one log entry.
 *
 * Thread: any. */
#ifndef RK_STATEMACHINE_SESSION_H
#define RK_STATEMACHINE_SESSION_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/status.h"
#include "base/uuid.h"

enum {
    SESSION_NAME_SIZE_MAX = 512,
    SESSION_TTL_TEXT_SIZE_MAX = 64,
    SESSION_CHECKS_MAX = 16,
    SESSION_CHECK_SIZE_MAX = 128,
    SESSION_HOST_SIZE_MAX = 255,
    SESSION_RECORD_SIZE_MAX = 4096,
};

/* Selects what happens to a session's locked keys when it ends. The values are stored on disk. */
enum session_behavior { SESSION_RELEASE = 0, SESSION_DELETE = 1 };

struct session_record {
    enum session_behavior behavior;
    bool is_exact;          /* expires after one TTL instead of two */
    uint64_t lock_delay_ns; /* 0 .. SESSION_LOCK_DELAY_NS_MAX */
    uint64_t ttl_ms;        /* 0: lives until it is destroyed */
    struct rk_bytes ttl;    /* the TTL as the client spelled it */
    struct rk_bytes name;
    struct rk_bytes node; /* 1 .. RK_NODE_NAME_SIZE_MAX bytes */
    uint32_t checks_count;
    struct rk_bytes checks[SESSION_CHECKS_MAX];

    /* Zero unless the session is tied to the registry. Each mask has one bit per element of `checks`. */
    struct rk_bytes host; /* the creator's host; at most SESSION_HOST_SIZE_MAX bytes */
    uint16_t of_services; /* checks listed in ServiceChecks */
    uint16_t in_registry; /* registry checks; the rest are the serfHealth of member `node` */
    uint16_t on_host;     /* registry checks that belong to `host` instead of `node` */
};
#define SESSION_LOCK_DELAY_NS_MAX UINT64_C(60000000000)
#define SESSION_TTL_MS_MAX        UINT64_C(86400000)

/* Postpones the expiry of the sessions from `first` to `last`, but not beyond that of a renewal. */
struct session_pause {
    uint64_t duration_ms;
    struct rk_uuid first, last;
};

static inline bool session_set_has(uint16_t set, uint32_t check)
{
    return (set >> check & 1) != 0;
}

/* Appends the encoding; asserts the limits above. */
void session_record_encode(const struct session_record *record, struct rk_buf *buf);
/* The strings point into `bytes`. Errors: RK_CORRUPT; *ret is then untouched. */
RK_MUST_USE enum rk_status session_record_decode(struct rk_bytes bytes, struct session_record *ret);

#endif
