/* session.h -- what a session is, and its bytes: in the command that makes it, in the session table,
 * and in the answer to its renewal. Byte layout: head of session.c.
 *
 * A session is what locks are held by (contract 2.4). It ends by its own wish, or when nobody has
 * renewed it for a time to live, in cluster time; then its keys are let go, all in one entry.
 *
 * Thread: any.
 */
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

/* What becomes of its keys when it ends. Values on disk. */
enum session_behavior { SESSION_RELEASE = 0, SESSION_DELETE = 1 };

struct session_record {
    enum session_behavior behavior;
    bool is_exact;          /* ends after one TTL, not two */
    uint64_t lock_delay_ns; /* 0 .. SESSION_LOCK_DELAY_NS_MAX */
    uint64_t ttl_ms;        /* 0: lives until it is destroyed */
    struct rk_bytes ttl;    /* as it was given */
    struct rk_bytes name;
    struct rk_bytes node; /* 1 .. RK_NODE_NAME_SIZE_MAX bytes */
    uint32_t checks_count;
    struct rk_bytes checks[SESSION_CHECKS_MAX];

    /* Of a session that is tied to the registry; else all zero. Sets have a bit for each of `checks`. */
    struct rk_bytes host; /* of who made it; at most SESSION_HOST_SIZE_MAX bytes */
    uint16_t of_services; /* named as ServiceChecks */
    uint16_t in_registry; /* the others are the serfHealth of the member `node` */
    uint16_t on_host;     /* of these, found on `host` and not on `node` */
};
#define SESSION_LOCK_DELAY_NS_MAX UINT64_C(60000000000)
#define SESSION_TTL_MS_MAX        UINT64_C(86400000)

static inline bool session_set_has(uint16_t set, uint32_t check)
{
    return (set >> check & 1) != 0;
}

/* Appends the encoding; asserts the limits above. */
void session_record_encode(const struct session_record *record, struct rk_buf *buf);
/* Texts are lent from `bytes`. Errors: RK_CORRUPT; *ret is then untouched. */
RK_MUST_USE enum rk_status session_record_decode(struct rk_bytes bytes, struct session_record *ret);

#endif
