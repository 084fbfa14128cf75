/* raftkv lock: waits for a lock and runs a command while it holds it. */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/limits.h"
#include "base/min.h"
#include "base/text/parse.h"
#include "cli/backoff.h"
#include "cli/commands.h"
#include "cli/kv/lock.h"
#include "cli/kv/lock_hold.h"
#include "cli/kv/lock_slots.h"
#include "cli/kv/lock_survey.h"
#include "cli/signals.h"
#include "cli/terminal.h"

enum {
    RETRY_MS = 500,  /* between two requests of which the first was in vain */
    BY_SIGNAL = 128, /* added to its number: a shell's status of who ended so */
    FENCE_SIZE = 24,
    OVERTIME_MS = 1000, /* after --wait: for the last response, and again to end the session */
    ATTEMPT_MS = 2000,  /* before that overtime begins, even if --wait is shorter */
    GATE_MS =
        1000, /* for a single attempt with --limit, because it must pass others who make theirs */
};

struct waiting {
    const struct cli *cli;
    struct lock lock;
    struct lock_queue queue;
    struct lock_slots slots; /* if the limit is more than 1 */
    struct lock_survey survey;
    struct signals signals;     /* those that end a wait, and interrupt its requests */
    struct signals all_signals; /* also SIGUSR1 and SIGUSR2, which mean nothing without a command */
    const char *ttl;            /* for people */
    uint32_t limit;
    uint64_t at_least_ms;
    bool is_try;
    bool is_surveyed;
    bool announces;         /* it has yet to tell a terminal whom it waits for */
    bool was_free;          /* the key was free after the last failed attempt to lock it */
    uint64_t until_ms;      /* UINT64_MAX: as long as it takes */
    uint64_t gate_until_ms; /* the end of a single attempt with --limit; 0 before it */
    int timer;              /* interrupts the requests that outlast --wait; 0: none */
    int signal;             /* that came meanwhile; 0: none */
    bool is_unguarded;      /* something may run on: the lock ends with its session */
};

/* While nothing runs yet, a signal ends it all. */
static bool is_signalled(struct waiting *waiting)
{
    bool is_typed = false;

    for (int signal = signals_next(&waiting->all_signals, &is_typed); signal != 0;
         signal = signals_next(&waiting->all_signals, &is_typed)) {
        waiting->signal = signal != SIGUSR1 && signal != SIGUSR2 ? signal : waiting->signal;
    }
    return waiting->signal != 0;
}

/* `at_ms` is 0 to stop the timer. */
static void timer_set(struct waiting *waiting, uint64_t at_ms)
{
    const struct itimerspec when = {
        .it_value = {.tv_sec = (time_t)(at_ms / 1000), .tv_nsec = (long)(at_ms % 1000) * 1000000}};

    if (waiting->timer > 0) {
        (void)timerfd_settime(waiting->timer, TFD_TIMER_ABSTIME, &when, NULL);
        waiting->lock.interrupts[1] = at_ms != 0 ? waiting->timer : 0;
    }
}

/* Reports the failure of the last request, unless the timer has interrupted it. */
static int request_failed(const struct waiting *waiting)
{
    const struct client_response *answer = &waiting->lock.call.response;
    const int timer[CLIENT_INTERRUPTS_MAX] = {waiting->timer};

    if (answer->status == 0 && !client_rest(timer, 0)) {
        return (int)cli_fail(waiting->cli, CLI_REFUSED,
                             "the cluster did not respond within the time of --wait");
    }
    return (int)cli_refused(waiting->cli, "lock", answer);
}

/* A node names the TTL in nanoseconds, and its bounds, of which the least is a setting of the cluster. */
static int session_refused(const struct waiting *waiting)
{
    const struct client_response *answer = &waiting->lock.call.response;
    char words[128];
    char least[32];
    char most[32];
    int64_t least_ns = 0;
    struct rk_buf half;

    (void)snprintf(words, sizeof(words), "%.*s", (int)answer->body.size,
                   answer->body.size > 0 ? (const char *)answer->body.data : "");
    if (sscanf(words, "Invalid Session TTL '%*[0-9]', must be between [%31[0-9a-z.]=%31[0-9a-z.]]",
               least, most) != 2 ||
        rk_parse_duration(least, &least_ns) != RK_OK) {
        return request_failed(waiting);
    }
    rk_buf_init(&half, sizeof(least));
    rk_duration_append_ns((uint64_t)least_ns / 2, &half); /* an exact session has twice the TTL */
    cli_note(waiting->cli, "--ttl %s: must be from %.*s to %s", waiting->ttl, (int)half.size,
             (const char *)half.data, most);
    rk_buf_done(&half);
    return CLI_REFUSED;
}

static bool is_unreachable(const struct client_response *answer)
{
    return answer->status == 0 && answer->outcome == CLIENT_OUTCOME_NOT_DONE;
}

/* The first session has a time limit, so that a wrong address or a cluster that is down is reported. */
static int session_open(struct waiting *waiting)
{
    struct lock *lock = &waiting->lock;
    const uint64_t until_ms = rk_min_u64(rk_boottime_ms() + lock->ttl_ms, waiting->until_ms);
    enum lock_answer answer = lock_open(lock);

    while (answer == LOCK_UNCLEAR && !is_unreachable(&lock->call.response) &&
           rk_boottime_ms() < until_ms && !is_signalled(waiting)) {
        (void)lock_rest(lock, jitter_ms(RETRY_MS));
        answer = lock_open(lock);
    }
    if (answer == LOCK_YES) {
        return CLI_DONE;
    }
    return is_signalled(waiting) ? BY_SIGNAL + waiting->signal : session_refused(waiting);
}

/* Returns when another attempt may succeed. A key that is free after a refusal has just been released, or is in its lock delay. */
static void turn_await(struct waiting *waiting, struct lock *lock, enum lock_answer answer)
{
    const bool was_free = waiting->was_free;

    if (answer == LOCK_NO && (waiting->slots.is_past_gate || lock_queue_is_used(&waiting->queue))) {
        return; /* the next attempt waits by itself */
    }
    lock->index = 0;
    const bool is_seen = answer == LOCK_NO && lock_look(lock, 0) == LOCK_NO;
    const uint64_t until_ms =
        rk_min_u64(is_seen ? lock_renewal_due_ms(lock) : UINT64_MAX, waiting->until_ms);
    const uint64_t now_ms = rk_boottime_ms();
    const uint64_t left_ms = until_ms > now_ms ? until_ms - now_ms : 0;
    waiting->was_free = is_seen && lock->is_free;
    if (!is_seen || (lock->is_free ? was_free : lock_look(lock, left_ms) == LOCK_UNCLEAR)) {
        (void)lock_rest(lock, rk_min_u64(jitter_ms(RETRY_MS), left_ms));
    }
}

/* Renews the session when that is due. A waiter has nothing to lose, so it replaces a session that has expired in an outage.
 * Returns LOCK_NO if the session has ended too early for that, because destroying it is a way to cancel the wait. */
static enum lock_answer session_keep(struct lock *lock)
{
    enum lock_answer answer = lock->session[0] != '\0' ? LOCK_YES : lock_open(lock);

    if (answer == LOCK_YES && rk_boottime_ms() >= lock_renewal_due_ms(lock)) {
        answer = lock_renew(lock);
    }
    if (answer == LOCK_NO && rk_boottime_ms() >= lock->renewed_ms + lock->ttl_ms) {
        lock_forget_session(lock);
        return LOCK_UNCLEAR;
    }
    return answer;
}

static int busy_report(struct waiting *waiting)
{
    if (!waiting->is_try || !lock_survey_is_busy(&waiting->survey)) {
        (void)lock_survey(&waiting->lock, waiting->limit, false, &waiting->survey);
    }
    lock_survey_print(&waiting->survey, &waiting->lock, "");
    return CLI_BUSY;
}

static uint32_t other_limit(const struct waiting *waiting)
{
    return waiting->slots.other_limit != 0 ? waiting->slots.other_limit
                                           : waiting->survey.other_limit;
}

static int limit_refused(const struct waiting *waiting)
{
    if (other_limit(waiting) == 1) {
        return (int)cli_fail(waiting->cli, CLI_REFUSED, "%s is in use without --limit",
                             waiting->lock.name);
    }
    return (int)cli_fail(waiting->cli, CLI_REFUSED, "%s is in use with --limit %u",
                         waiting->lock.name, other_limit(waiting));
}

/* The response may have been held up, for example while this process was stopped, and the lock may have been lost since. Within
 * one lock delay of the request, no successor can have got it yet. */
static enum lock_answer turn_take(struct waiting *waiting)
{
    struct lock *lock = &waiting->lock;
    const enum lock_answer answer = lock_queue_take(&waiting->queue, lock, waiting->until_ms);

    if (answer == LOCK_YES && !lock_queue_is_used(&waiting->queue)) {
        return lock_protect(lock);
    }
    if (answer != LOCK_YES || rk_boottime_ms() < waiting->queue.sent_ms + LOCK_DELAY_MS) {
        return answer;
    }
    lock->index = 0;
    return lock_look(lock, 0);
}

/* A single attempt must not wait for long at a gate whose holder has died. */
static enum lock_answer slot_take(struct waiting *waiting)
{
    if (waiting->gate_until_ms == 0) {
        waiting->gate_until_ms = waiting->is_try ? rk_boottime_ms() + GATE_MS : UINT64_MAX;
    }
    const enum lock_answer answer =
        lock_slots_take(&waiting->slots, &waiting->queue, &waiting->lock,
                        rk_min_u64(waiting->until_ms, waiting->gate_until_ms));
    waiting->gate_until_ms = answer == LOCK_NO ? waiting->gate_until_ms : 0;
    return answer;
}

static enum lock_answer free_take(struct lock *lock)
{
    const enum lock_answer answer = lock_take(lock);

    return answer == LOCK_YES ? lock_protect(lock) : answer;
}

/* Without --limit, --try joins no queue. It looks first, so that it does not overtake a waiter. */
static enum lock_answer attempt(struct waiting *waiting)
{
    struct lock *lock = &waiting->lock;
    const bool needs_holder = waiting->is_try || waiting->announces;

    if (needs_holder || !waiting->is_surveyed) {
        if (!lock_survey(lock, waiting->limit, !needs_holder && waiting->limit == 1,
                         &waiting->survey)) {
            return LOCK_UNCLEAR;
        }
        waiting->is_surveyed = true;
        if (waiting->survey.other_limit != 0) {
            return LOCK_REFUSED;
        }
    }
    if (needs_holder && lock_survey_is_busy(&waiting->survey)) {
        const struct lock_survey *survey = &waiting->survey;
        /* An attempt that cannot overtake a waiter is still made, because it shows a token that may not lock the key. */
        if (waiting->is_try) {
            return waiting->limit == 1 && (survey->held_count > 0 || survey->waiters_count == 0)
                       ? free_take(lock)
                       : LOCK_NO;
        }
        lock_survey_print(&waiting->survey, lock, "waiting, because ");
        waiting->announces = false;
    }
    if (waiting->limit > 1) {
        return slot_take(waiting);
    }
    return waiting->is_try ? free_take(lock) : turn_take(waiting);
}

/* With --limit, a refusal at the gate says nothing about the slots. */
static bool has_try_failed(const struct waiting *waiting)
{
    return waiting->is_try &&
           (waiting->limit == 1 || waiting->slots.is_past_gate ||
            lock_survey_is_busy(&waiting->survey) || rk_boottime_ms() >= waiting->gate_until_ms);
}

/* The process may have been paused since the last renewal, and may have lost the lock since it was granted. */
static bool is_renewal_recent(const struct lock *lock)
{
    return rk_boottime_ms() < lock->renewed_ms + (lock->ttl_ms * 2 / 3);
}

/* Until it is held, by a session that was renewed just before. */
static int lock_await(struct waiting *waiting)
{
    struct lock *lock = &waiting->lock;
    uint64_t denied_since_ms = 0;
    bool has_waited = false;
    bool was_late = false;

    for (;;) {
        const enum lock_answer alive = session_keep(lock);
        const enum lock_answer answer = alive == LOCK_YES ? attempt(waiting) : alive;
        const bool is_late = rk_boottime_ms() >= waiting->until_ms;
        if (is_signalled(waiting)) {
            return BY_SIGNAL + waiting->signal;
        }
        if (answer == LOCK_YES && is_renewal_recent(lock)) {
            return CLI_DONE;
        }
        if (answer == LOCK_YES && was_late) {
            return (int)cli_fail(waiting->cli, CLI_REFUSED,
                                 "the cluster responds too slowly for --ttl %s", waiting->ttl);
        }
        if (answer == LOCK_YES) {
            was_late = is_late;
            continue;
        }
        if (other_limit(waiting) != 0) {
            return limit_refused(waiting);
        }
        if (alive == LOCK_NO) {
            return (int)cli_refused(waiting->cli,
                                    "lock: the session was invalidated while waiting for the lock",
                                    &lock->call.response);
        }
        if (answer == LOCK_NO && (has_try_failed(waiting) || is_late)) {
            return busy_report(waiting);
        }
        const bool is_denied = lock->call.response.is_denied;
        const bool is_rotating =
            is_denied && has_waited &&
            credentials_may_be_rotating(&waiting->cli->credentials, &denied_since_ms);
        if (((answer == LOCK_REFUSED || is_denied) && !is_rotating) || is_late) {
            return request_failed(waiting);
        }
        denied_since_ms = is_denied ? denied_since_ms : 0;
        has_waited = true;
        turn_await(waiting, lock, answer);
    }
}

/* A signal other than a reload ends this wait too. The command has finished, so its status stands. */
static void remainder_await(struct waiting *waiting, uint64_t until_ms)
{
    if ((waiting->signal == 0 || waiting->signal == SIGHUP) &&
        !lock_linger(&waiting->lock, until_ms)) {
        cli_note(waiting->cli, "warning: %s was lost before the time of --at-least had passed",
                 waiting->lock.name);
    }
    (void)is_signalled(waiting); /* it would interrupt the release */
}

/* The command's status, unless the lock was lost. */
static int command_run(struct waiting *waiting, const char *variable, char **argv)
{
    const struct cli *cli = waiting->cli;
    struct lock_held held = {.signal = 0};
    const uint64_t keep_until_ms = rk_boottime_ms() + waiting->at_least_ms;
    char fence[FENCE_SIZE];

    (void)snprintf(fence, sizeof(fence), "%llu", (unsigned long long)waiting->lock.fence);
    (void)setenv(variable, fence, 1);
    (void)fflush(cli->out);
    const enum rk_status status =
        lock_hold(&waiting->lock, &waiting->all_signals, argv, keep_until_ms, &held);
    waiting->signal = held.signal;
    waiting->is_unguarded = status == RK_UNKNOWN;
    if (status == RK_OK && !held.report.was_cut) {
        remainder_await(waiting, keep_until_ms);
        return held.report.status;
    }
    if (status == RK_OK) {
        fprintf(cli->err, "raftkv: lock: %s was lost; %s%s%s\n", waiting->lock.name,
                held.report.was_refused ? "the command may have run on without it"
                                        : "the command was stopped",
                held.advice != NULL ? "; " : "", held.advice != NULL ? held.advice : "");
    } else {
        fprintf(cli->err, "raftkv: lock: cannot supervise the command: %s\n",
                status == RK_IO ? strerror(errno) : "the supervisor process was killed");
    }
    return CLI_REFUSED;
}

static int lock_run(struct waiting *waiting, const char *variable, char **argv)
{
    if (!waiting->is_try && waiting->until_ms != UINT64_MAX) {
        waiting->timer = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC);
        timer_set(waiting,
                  rk_max_u64(waiting->until_ms, rk_boottime_ms() + ATTEMPT_MS) + OVERTIME_MS);
    }
    int result = session_open(waiting);
    if (result == CLI_DONE) {
        result = lock_await(waiting);
        lock_queue_leave(&waiting->queue);
        timer_set(waiting, result == CLI_DONE ? 0 : rk_boottime_ms() + OVERTIME_MS);
        const bool was_held = result == CLI_DONE;
        result = was_held ? command_run(waiting, variable, argv) : result;
        if (!waiting->is_unguarded && !lock_give_back(&waiting->lock)) {
            fprintf(
                waiting->cli->err,
                was_held
                    ? "raftkv: lock: could not release %s; it will be released when its session "
                      "expires\n"
                    : "raftkv: lock: the command was not run; its session for %s could not be "
                      "ended, and will expire\n",
                waiting->lock.name);
        }
    }
    return result;
}

/* `lock -- reboot now` lacks the name, and must not run `now`. */
static bool is_usable(const struct args *args)
{
    const char *name = args->words[1];
    const bool is_command = args->words_behind + 1 == args->words_count && name[0] != '-';

    return !is_command && name[0] != '\0' && strlen(name) <= RK_KEY_SIZE_MAX &&
           args->words_count > 2;
}

static uint64_t wait_until(const struct args *args)
{
    if (args_has(args, ARGS_TRY)) { /* it outlasts an election, but not an outage */
        return rk_boottime_ms() + 2 * args->ttl_ms;
    }
    if (args_has(args, ARGS_WAIT) && args->wait_ms == 0 && args->limit > 1) {
        return rk_boottime_ms() + GATE_MS;
    }
    return args_has(args, ARGS_WAIT) ? rk_boottime_ms() + args->wait_ms : UINT64_MAX;
}

static bool signals_open(struct waiting *waiting)
{
    if (signals_take(&waiting->signals) != RK_OK) {
        return false;
    }
    if (signals_take_with_user(&waiting->all_signals) != RK_OK) {
        signals_give_back(&waiting->signals);
        return false;
    }
    waiting->all_signals.before = waiting->signals.before;
    return true;
}

/* A late SIGUSR1 would kill raftkv as soon as it is unblocked. */
static void signals_close(struct waiting *waiting)
{
    sigset_t user;

    (void)sigemptyset(&user);
    (void)sigaddset(&user, SIGUSR1);
    (void)sigaddset(&user, SIGUSR2);
    while (sigtimedwait(&user, NULL, &(struct timespec){0}) > 0) {
    }
    signals_give_back(&waiting->all_signals);
    signals_give_back(&waiting->signals);
}

enum cli_exit cmd_lock(struct cli *cli, const struct args *args)
{
    char *argv[ARGS_WORDS_MAX + 1] = {NULL};
    char default_ttl[32];
    (void)snprintf(default_ttl, sizeof(default_ttl), "%s (the default)",
                   command_flag(command_find(args->words), ARGS_TTL).default_value);
    struct waiting waiting = {.cli = cli,
                              .ttl = args_has(args, ARGS_TTL) ? args->given[ARGS_TTL] : default_ttl,
                              .limit = (uint32_t)args->limit,
                              .at_least_ms = args->at_least_ms,
                              .is_try = args_has(args, ARGS_TRY) ||
                                        (args_has(args, ARGS_WAIT) && args->wait_ms == 0),
                              .announces = terminal_behind(cli->err) != NULL,
                              .until_ms = wait_until(args)};

    if (!is_usable(args)) {
        fputs("raftkv: lock: usage: lock NAME [--try | --wait TIME] -- COMMAND [ARGUMENT]...\n",
              cli->err);
        return CLI_USAGE;
    }
    if (args->limit > LOCK_SLOTS_MAX) {
        return cli_fail(cli, CLI_USAGE, "--limit is at most %d", LOCK_SLOTS_MAX);
    }
    if (args->limit > 1 && strlen(args->words[1]) + LOCK_SLOTS_SUFFIX_SIZE > RK_KEY_SIZE_MAX) {
        return cli_fail(cli, CLI_USAGE, "the name is too long for --limit");
    }
    for (uint32_t i = 2; i < args->words_count; i++) {
        argv[i - 2] = (char *)(uintptr_t)args->words[i]; /* execvp() changes nothing */
    }
    if (!signals_open(&waiting)) {
        fprintf(cli->err, "raftkv: lock: %s\n", strerror(errno));
        return CLI_REFUSED;
    }
    lock_init(&waiting.lock, cli, args->words[1], args->ttl_ms);
    waiting.lock.interrupts[0] = waiting.signals.fd;
    waiting.lock.value = args->lock_value;
    waiting.lock.deletes_key = args->lock_value != NULL;
    if (waiting.limit > 1) {
        lock_slots_init(&waiting.slots, &waiting.lock, waiting.limit);
    }
    const int result = lock_run(&waiting, args->fence_env, argv);
    if (waiting.timer > 0) {
        (void)close(waiting.timer);
    }
    lock_done(&waiting.lock);
    signals_close(&waiting);
    if (waiting.signal != SIGQUIT && result == BY_SIGNAL + waiting.signal) { /* no core of ours */
        cli->signal = waiting.signal;
    }
    return (enum cli_exit)result;
}
