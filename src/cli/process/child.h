/* child.h -- runs the child command of `service run`, `env` or a watch under a supervisor process (supervisor.h).
 * The child shares raftkv's process group and terminal, and raftkv forwards signals to it.
 *
 * Thread: the main one. */
#ifndef RK_CLI_PROCESS_CHILD_H
#define RK_CLI_PROCESS_CHILD_H

#include "cli/cli.h"
#include "cli/process/supervisor.h"
#include "cli/signals.h"

struct child {
    struct cli *cli;
    struct supervisor_command command; /* its environment and input may be set before each start */
    struct signals signals;
    struct supervisor supervisor;
    /* Become readable when a signal arrives or the command exits, to interrupt requests and sleeps. */
    int interrupts[CLIENT_INTERRUPTS_MAX];
    uint64_t kill_timeout_ms;
    uint64_t kill_ms; /* SIGKILL deadline; UINT64_MAX until SIGTERM is sent */
    int signal;       /* last signal received, or 0 */
    bool is_typed;    /* `signal` came from the terminal */
    int stop_signal;  /* last SIGINT, SIGQUIT or SIGTERM received, or 0 */
};

/* Starts queueing signals. On failure, prints an error and returns false; do not call child_close() then. */
RK_MUST_USE bool child_open(struct child *child, struct cli *cli, const struct args *args,
                            struct supervisor_command command);
/* Returns `status`. If it denotes a signal that raftkv received, main() will raise that signal again, unless
 * it is SIGQUIT. */
enum cli_exit child_close(struct child *child, int status);

/* On failure, prints an error and returns false. On success, the caller must call child_wait(). */
RK_MUST_USE bool child_start(struct child *child);
/* True from child_start() until child_wait() returns. */
bool child_is_started(const struct child *child);
bool child_has_ended(const struct child *child);
/* Forwards signals until the command exits or `until_ms` (rk_boottime_ms()). Returns whether it exited. */
bool child_wait_until(struct child *child, uint64_t until_ms);
/* Forwards signals until the command exits, and returns its shell-style exit status. If the supervisor was
 * killed, prints an error and returns CLI_REFUSED. */
int child_wait(struct child *child);

/* Dequeues a pending signal into child->signal. Returns false if there is none. */
bool child_signal_take(struct child *child);
/* Forwards child->signal to the command. SIGINT, SIGQUIT and SIGTERM also go to its descendants, unless
 * --stop-signal replaces them. */
void child_signal_pass(struct child *child);
/* Dequeues and forwards all pending signals. */
void child_signals_pass(struct child *child);
/* Forwards pending signals, except for a stop signal. Returns false once one has arrived. */
bool child_continues(struct child *child);
/* Forwards that stop signal, after the time of --drain if the flag is given. */
void child_stop(struct child *child, const struct args *args);
/* Returns 128 plus stop_signal, or plus the last signal if there was no stop signal. */
int child_signal_status(const struct child *child);

/* Sends a signal as child_signal_pass() would. SIGKILL follows SIGTERM after the kill timeout. */
void child_send(struct child *child, int signal);

#endif
