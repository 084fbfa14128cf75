#include "cli/kv/lock_hold.h"

#include <sys/prctl.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "base/min.h"
#include "cli/backoff.h"
#include "cli/connections.h"
#include "cli/lookup.h"
#include "cli/process/descendants.h"

enum {
    REST_MS = 500,                 /* pause after a failed request */
    TURN_MS = 50,                  /* pause between reads, in case the key changes often */
    KILL_MS = 5000,                /* from SIGTERM to SIGKILL, at most */
    GONE_KILL_MS = 800,            /* the same after losing the lock; within the 1 s lock-delay */
    ORPHAN_RELEASE_MS = 15 * 1000, /* how long the supervisor tries to release the lock, at most */
};

struct holding {
    struct lock *lock;
    const struct signals *signals;
    struct supervisor supervisor;
    int signal;
    uint64_t stop_until_ms; /* deadline for exiting after SIGTERM; UINT64_MAX if none */
    uint64_t keep_until_ms;
    bool is_lost;
    const char *advice;
};

static bool is_user_signal(int signal)
{
    return signal == SIGUSR1 || signal == SIGUSR2;
}

static struct supervisor_order order_make(const struct holding *holding, int signal, bool is_typed)
{
    const uint64_t ttl_ms = holding->lock->ttl_ms;
    const uint64_t term_ms = holding->lock->renewed_ms + ttl_ms;
    const uint64_t kill_ms = term_ms + rk_min_u64(KILL_MS, ttl_ms / 2);

    return (struct supervisor_order){.signal = signal,
                                     .is_typed = is_typed,
                                     .is_forwarded = true,
                                     .is_for_command = is_user_signal(signal),
                                     .term_ms = term_ms,
                                     .kill_ms = rk_min_u64(kill_ms, holding->stop_until_ms)};
}

static void tell(const struct holding *holding, int signal, bool is_typed)
{
    const struct supervisor_order order = order_make(holding, signal, is_typed);

    supervisor_send(&holding->supervisor, &order);
}

/* Forwards pending signals. Only SIGTERM sets a deadline for the command to exit. */
static void signals_pass(struct holding *holding)
{
    bool is_typed = false;

    for (int signal = signals_next(holding->signals, &is_typed); signal != 0;
         signal = signals_next(holding->signals, &is_typed)) {
        /* systemd can send SIGHUP after SIGTERM, which must not turn the stop into a reload. */
        if (!is_user_signal(signal) && (signal != SIGHUP || holding->signal == 0)) {
            holding->signal = signal;
        }
        if (signal == SIGTERM && holding->stop_until_ms == UINT64_MAX) {
            holding->stop_until_ms = rk_boottime_ms() + holding->lock->ttl_ms;
        }
        tell(holding, signal, is_typed);
    }
}

static void lose(struct holding *holding)
{
    const uint64_t now_ms = rk_boottime_ms();

    holding->is_lost = true;
    supervisor_send(&holding->supervisor, &(struct supervisor_order){
                                              .term_ms = now_ms, .kill_ms = now_ms + GONE_KILL_MS});
}

/* Renews the session if that is due. Otherwise, watches the key to detect the loss of the lock. */
static void keep(struct holding *holding)
{
    struct lock *lock = holding->lock;
    const uint64_t now_ms = rk_boottime_ms();
    const uint64_t due_ms = lock_renewal_due_ms(lock);
    const enum lock_answer answer =
        now_ms >= due_ms ? lock_renew(lock) : lock_look(lock, due_ms - now_ms);

    if (answer == LOCK_YES || lock->call.response.advice != NULL) {
        holding->advice = lock->call.response.advice;
    }
    if (answer == LOCK_NO) {
        lose(holding);
    } else if (answer == LOCK_YES) {
        tell(holding, 0, false);
        lock_flags_set(lock);
    }
    if (answer == LOCK_YES && now_ms >= due_ms) {
        lock_gate_release(lock);
    }
    (void)lock_rest(lock, answer == LOCK_YES ? TURN_MS : jitter_ms(REST_MS));
}

/* The processes of a killed supervisor have become this one's. That includes daemons, which now look like any other orphan.
 * The session is kept for as long as one of them cannot be killed. */
static void orphans_kill(struct lock *lock, struct descendants *orphans)
{
    while (descendants_signal(orphans, SIGKILL) > 0 && lock_rest(lock, TURN_MS)) {
        while (waitpid(-1, NULL, WNOHANG) > 0) {
        }
        if (rk_boottime_ms() >= lock_renewal_due_ms(lock)) {
            (void)lock_renew(lock);
        }
    }
}

/* Runs in the supervisor. Its signals stay blocked and unread, so they must not interrupt the requests. */
static void orphan_give_back(void *context)
{
    const struct holding *holding = context;

    if (rk_boottime_ms() >= holding->keep_until_ms) {
        connections_abandon();
        lookup_abandon();
        holding->lock->interrupts[0] = 0;
        holding->lock->ttl_ms = rk_min_u64(holding->lock->ttl_ms, ORPHAN_RELEASE_MS);
        (void)lock_give_back(holding->lock);
    }
}

bool lock_linger(struct lock *lock, uint64_t until_ms)
{
    enum lock_answer answer = LOCK_YES;

    for (uint64_t now_ms = rk_boottime_ms(); now_ms < until_ms && answer != LOCK_NO;
         now_ms = rk_boottime_ms()) {
        const uint64_t due_ms = rk_min_u64(
            answer == LOCK_YES ? lock_renewal_due_ms(lock) : now_ms + jitter_ms(REST_MS), until_ms);
        if (!lock_rest(lock, due_ms > now_ms ? due_ms - now_ms : 0)) {
            break;
        }
        lock->index = 0;
        answer = due_ms < until_ms ? lock_renew(lock) : lock_look(lock, 0);
    }
    return answer != LOCK_NO;
}

enum rk_status lock_hold(struct lock *lock, const struct signals *signals, char **argv,
                         uint64_t keep_until_ms, struct lock_held *ret)
{
    struct holding holding = {.lock = lock,
                              .signals = signals,
                              .stop_until_ms = UINT64_MAX,
                              .keep_until_ms = keep_until_ms};
    const struct supervisor_order order = order_make(&holding, 0, false);
    const struct supervisor_command command = {.what = "lock",
                                               .argv = argv,
                                               .leftovers = SUPERVISOR_AWAIT,
                                               .forwards_signals = true,
                                               .on_orphaned = orphan_give_back,
                                               .context = &holding};
    const int interrupt = lock->interrupts[0];
    struct descendants orphans = {.what = "lock"};

    descendants_exclude_present(&orphans); /* those of a shell that ran raftkv with exec */
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);
    enum rk_status status =
        supervisor_start(&holding.supervisor, &command, &signals->before, &order);
    if (status != RK_OK) {
        return status;
    }
    lock->interrupts[0] = signals->fd;
    lock->interrupts[1] = holding.supervisor.line;
    lock->index = 0;
    while (!supervisor_has_ended(&holding.supervisor)) {
        signals_pass(&holding);
        if (holding.is_lost) {
            (void)lock_rest(lock, REST_MS);
        } else {
            keep(&holding);
        }
    }
    signals_pass(&holding);
    lock->interrupts[0] = interrupt;
    lock->interrupts[1] = 0;
    ret->advice = holding.advice;
    ret->signal = holding.signal;
    status = supervisor_end(&holding.supervisor, &ret->report);
    if (status != RK_OK) {
        orphans_kill(lock, &orphans);
    }
    (void)prctl(PR_SET_CHILD_SUBREAPER, 0);
    return status;
}
