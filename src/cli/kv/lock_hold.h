/* lock_hold.h -- runs a command while a lock is held.
 *
 * The lock counts as lost when the cluster says so, or when no renewal came through for a TTL. Then there
 * is as much time again until somebody else can have it, and the command's end fits into that.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_KV_LOCK_HOLD_H
#define RK_CLI_KV_LOCK_HOLD_H

#include "cli/kv/lock.h"
#include "cli/process/guard.h"
#include "cli/signals.h"

struct lock_held {
    struct guard_report report; /* was_cut: the lock was lost */
    int signal;                 /* the last that came to end this program; 0: none */
    const char *advice;         /* of the refusal that kept it from being renewed; NULL: none */
};

/* Renews the lock until the command and all that it has started have ended; signals are passed on to
 * them. Errors: those of guard_start() and guard_end(). */
RK_MUST_USE enum rk_status lock_hold(struct lock *lock, const struct signals *signals, char **argv,
                                     struct lock_held *ret);

#endif
