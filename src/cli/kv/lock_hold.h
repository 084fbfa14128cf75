/* lock_hold.h -- runs a command while a lock is held.
 *
 * The lock counts as lost when the cluster reports that, or when no renewal has succeeded for one TTL. In
 * the second case, one more TTL remains to stop the command before another client can acquire the lock.
 *
 * Thread: the main one. */
#ifndef RK_CLI_KV_LOCK_HOLD_H
#define RK_CLI_KV_LOCK_HOLD_H

#include "cli/kv/lock.h"
#include "cli/process/supervisor.h"
#include "cli/signals.h"

struct lock_held {
    struct supervisor_report report; /* report.was_cut means that the lock was lost */
    int signal;                      /* last termination signal received, or 0 */
    const char *advice;              /* for the error that prevented renewal, or NULL */
};

/* Renews the lock until the command and all its descendants have exited, and forwards `signals` to them. If raftkv is killed,
 * the supervisor gives the lock back once they have exited, unless that is before `keep_until_ms`.
 * Errors: those of supervisor_start() and supervisor_end(). */
RK_MUST_USE enum rk_status lock_hold(struct lock *lock, const struct signals *signals, char **argv,
                                     uint64_t keep_until_ms, struct lock_held *ret);

/* Renews the session until `until_ms` or an interrupt. Returns false if the session has ended. */
bool lock_linger(struct lock *lock, uint64_t until_ms);

#endif
