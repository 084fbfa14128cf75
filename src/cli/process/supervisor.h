/* supervisor.h -- runs a command, and terminates it and its descendants at a deadline.
 *
 * The supervisor is a separate process between raftkv and the command, so it enforces the deadline even if
 * raftkv is blocked, stopped or killed. It signals descendants in any process group (descendants.h). Process listings show it
 * as raftkv-guard.
 *
 * Thread: the main one. Times are those of rk_boottime_ms(). */
#ifndef RK_CLI_PROCESS_SUPERVISOR_H
#define RK_CLI_PROCESS_SUPERVISOR_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/status.h"

struct supervisor {
    pid_t pid;
    int line; /* socket to the supervisor; readable once all processes have exited */
};

/* How to treat descendants that are still running when the command exits by itself. */
enum supervisor_leftovers {
    SUPERVISOR_AWAIT,
    SUPERVISOR_END, /* SIGTERM a second later, SIGKILL after five more */
    SUPERVISOR_LEAVE,
};

struct supervisor_command {
    const char *what; /* the raftkv subcommand, for messages */
    char **argv;
    char **environment; /* NULL: inherit. argv[0] is always looked up in raftkv's PATH */
    int input;          /* the descriptor that becomes its standard input */
    int output;         /* the same for its standard output; 0: inherit */
    enum supervisor_leftovers leftovers;
    bool forwards_signals; /* orders may have is_forwarded */
    /* If set, an order for SIGTERM sends this signal instead, and only to the command. Requires SUPERVISOR_END. */
    int stop_signal;
    /* If set, runs in the supervisor once all processes have exited, provided that raftkv has died. The supervisor has a copy
     * of raftkv's memory from the start of the command, but none of its descriptors or threads. */
    void (*on_orphaned)(void *context);
    void *context;
};

/* An instruction to the supervisor. Its deadlines replace the previous ones. */
struct supervisor_order {
    int signal;        /* to send immediately, or 0 */
    bool is_forwarded; /* raftkv has received the signal, perhaps together with its process group */
    bool is_typed;     /* the terminal has already delivered it to that group */
    bool is_for_command; /* signal only the command, not its descendants */
    uint64_t term_ms;    /* when to send SIGTERM; cannot be revoked once it has passed */
    uint64_t kill_ms;    /* when to send SIGKILL */
};

struct supervisor_report {
    int status;       /* shell-style exit status; 126 or 127 if exec failed */
    bool was_cut;     /* term_ms passed while processes were still running */
    bool was_refused; /* a process could not be signaled, which has been printed */
};

/* Keeps the sockets that are opened from now on out of all commands. libcurl opens some without close-on-exec, also on
 * other threads. Commands still get the sockets that raftkv has inherited. */
void supervisor_hide_later_sockets(void);

/* Starts the command with the signal mask `mask`. Errors: RK_IO (errno): nothing was started. */
RK_MUST_USE enum rk_status supervisor_start(struct supervisor *supervisor,
                                            const struct supervisor_command *command,
                                            const sigset_t *mask,
                                            const struct supervisor_order *order);

void supervisor_send(const struct supervisor *supervisor, const struct supervisor_order *order);

/* Whether supervisor_end() would return at once. */
bool supervisor_has_ended(const struct supervisor *supervisor);

/* Waits until all processes have exited. Errors: RK_UNKNOWN: the supervisor was killed, which also kills the
 * command, but its descendants may still be running. */
RK_MUST_USE enum rk_status supervisor_end(struct supervisor *supervisor,
                                          struct supervisor_report *ret);

#endif
