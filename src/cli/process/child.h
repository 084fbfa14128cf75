/* child.h -- the command that `service run`, `env` or a watch runs: under a guard (guard.h), in this
 * program's process group and at its terminal, with the signals that this program gets passed on.
 *
 * Thread: the main one.
 */
#ifndef RK_CLI_PROCESS_CHILD_H
#define RK_CLI_PROCESS_CHILD_H

#include "cli/cli.h"
#include "cli/process/guard.h"
#include "cli/signals.h"

struct child {
    struct cli *cli;
    struct guard_command command; /* its environment and input may be set before each start */
    struct signals signals;
    struct guard guard;
    /* For requests and rests: they end when a signal has come or the command has ended. */
    int interrupts[CLIENT_INTERRUPTS_MAX];
    uint64_t kill_timeout_ms;
    uint64_t kill_ms; /* when it is killed; UINT64_MAX: it was not told to end */
    int signal;       /* the last that was taken; 0: none */
    bool is_typed;    /* that one, at the terminal */
    int stop_signal;  /* the last SIGINT, SIGQUIT or SIGTERM of them; 0: none */
};

/* From now on signals wait to be taken. False: they cannot, which is said, and there is nothing to close. */
RK_MUST_USE bool child_open(struct child *child, struct cli *cli, const struct args *args,
                            struct guard_command command);
/* Returns `status`; where that tells of a signal which this program got, it ends by that too. */
enum cli_exit child_close(struct child *child, int status);

/* False: nothing was started, which is said. Else child_wait() must follow. */
RK_MUST_USE bool child_start(struct child *child);
/* True from child_start() until child_wait() returns. */
bool child_is_started(const struct child *child);
bool child_has_ended(const struct child *child);
/* Passes signals on until it has ended, or until `until_ms` (rk_boottime_ms()). Returns whether it has ended. */
bool child_wait_until(struct child *child, uint64_t until_ms);
/* Passes signals on until it has ended. Returns its status as a shell says it; CLI_REFUSED, with that said,
 * when its guard was killed. */
int child_wait(struct child *child);

/* Takes the next signal that has come. False: there is none. */
bool child_signal_take(struct child *child);
/* Passes that one on: a stop to all that the command started, any other to the command alone. */
void child_signal_pass(struct child *child);
/* Both, for all that have come. */
void child_signals_pass(struct child *child);
/* The status of a program that the stop signal has ended, or else the last one. */
int child_signal_status(const struct child *child);

/* Sends a signal as if it were passed on. SIGKILL follows SIGTERM after the kill timeout. */
void child_send(struct child *child, int signal);

#endif
